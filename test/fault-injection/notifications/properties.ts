// The properties that the notifications of every scenario must have, in three setups:
//
// 1. A loss of quorum opens a page of its own (shipped, manual), and reaches the shipped chat as soon.
// 2. Missing data of up to two minutes neither starts nor ends an alert.
// 3. While a node is away unplanned, or quorum is lost, an alert about that is open, without a gap.
// 4. A message reports an alert that began or ended (shipped, manual).
// 5. Planned work sends nothing.
// 6. A silence hides no other fault. This is property 3, while a silence is active.
import type {
  Alertmanager,
  DeliveredAlert,
  Notification,
} from '../../lab/alertmanager.ts';
import { formatAlertName } from '../../lab/prometheus.ts';

/**
 * The Alertmanagers that one Prometheus feeds: with the `shipped` configuration, with an `ordinary`
 * one, and with the ordinary one plus the route from the `manual`.
 */
export type Setup = 'shipped' | 'ordinary' | 'manual';

/** What an Alertmanager has sent. */
export type Deliveries = Pick<Alertmanager, 'notifications' | 'listIncidents'>;

/** What is true of a cluster for some time. A scenario knows this, because it has caused it. */
export type Situation =
  | { readonly kind: 'quorum lost'; readonly pagedWithinSeconds: number }
  | { readonly kind: 'node away'; readonly node: string }
  | { readonly kind: 'missing data' | 'planned work' };

/** A situation, with its times in milliseconds since the epoch. */
export type Period = Situation & { readonly fromMs: number; untilMs: number };

const QUORUM_ALERTS = ['CorosyncQuorumLost', 'CorosyncSilent'];
/** The titles of those alerts, with the default templates and with ours. */
const QUORUM_TITLE = /CorosyncQuorumLost|CorosyncSilent|quorum lost|a working Corosync/;
const ABSENT_NODE_ALERTS = [
  'CorosyncDown',
  'CorosyncExporterDown',
  'CorosyncNodeMissing',
  'CorosyncNodeVanished',
  'CorosyncNodeWithoutQuorum',
];

/** Whether an alert reports a fault. An alert about the whole cluster covers each of its nodes. */
const reportsFault = ({ status, labels }: DeliveredAlert, fault: Situation): boolean =>
  status === 'firing' &&
  (QUORUM_ALERTS.includes(`${labels.alertname}`) ||
    (fault.kind === 'node away' &&
      labels.node === fault.node &&
      ABSENT_NODE_ALERTS.includes(`${labels.alertname}`)));

const isWithin = ({ fromMs, untilMs }: Period, atMs: number): boolean =>
  atMs >= fromMs && atMs <= untilMs;

/** Formats the time since the start of a period. An event that never happened has no time. */
const formatDelay = ({ fromMs }: Period, atMs: number | undefined): string =>
  atMs === undefined ? 'never' : `after ${Math.ceil((atMs - fromMs) / 1000)} s`;

/** Formats a notification as its receiver and its alerts. */
export const formatNotification = ({ receiver, alerts }: Notification): string =>
  `${receiver}: ${alerts.map((alert) => `${formatAlertName(alert)} ${alert.status}`).join(', ')}`;

/** A measurement, or a violation of a property. */
export interface Finding {
  readonly text: string;
  readonly isViolation: boolean;
}

const createViolation = (text: string): Finding => ({ text, isViolation: true });

/** Property 1. */
function checkPage(
  setup: Setup,
  deliveries: Deliveries,
  loss: Period & { kind: 'quorum lost' },
): Finding[] {
  const check = (event: string, atMs: number | undefined): Finding => ({
    text: `the loss of quorum ${event} ${formatDelay(loss, atMs)}`,
    isViolation:
      setup !== 'ordinary' &&
      (atMs ?? Infinity) > loss.fromMs + 1000 * loss.pagedWithinSeconds,
  });
  const page = deliveries
    .listIncidents()
    .find(
      ({ title, openedAtMs }) => openedAtMs >= loss.fromMs && QUORUM_TITLE.test(title),
    );
  const message = deliveries.notifications.find(
    ({ receiver, alerts, receivedAtMs }) =>
      receiver === 'operators' &&
      receivedAtMs >= loss.fromMs &&
      alerts.some((alert) => reportsFault(alert, loss)),
  );
  return [
    check('opened a page', page?.openedAtMs),
    ...(setup === 'shipped' ? [check('reached the chat', message?.receivedAtMs)] : []),
  ];
}

/** Property 2. A message can come minutes after the change that it reports. */
function checkNoChange({ notifications }: Deliveries, gap: Period): Finding[] {
  const hasChanged = ({ status, startsAt, endsAt }: DeliveredAlert): boolean =>
    isWithin(gap, Date.parse(status === 'firing' ? startsAt : endsAt));
  return notifications
    .filter(({ alerts }) => alerts.some(hasChanged))
    .map((each) => createViolation(`missing data caused ${formatNotification(each)}`));
}

/**
 * Properties 3 and 6. The latest notification of each group says which of its alerts are open. The
 * shipped file can be used without a pager, so there only the chat counts.
 */
function checkOpenAlert(
  setup: Setup,
  deliveries: Deliveries,
  fault: Period,
): Finding[] {
  const name = fault.kind === 'node away' ? fault.node : 'quorum';
  const openGroups = new Set<string>();
  const findings: Finding[] = [];
  for (const notification of deliveries.notifications) {
    const { receiver, groupKey, alerts, receivedAtMs } = notification;
    if (receivedAtMs > fault.untilMs) break;
    if (setup === 'shipped' && receiver !== 'operators') continue;
    const group = `${receiver} ${groupKey}`;
    if (alerts.some((alert) => reportsFault(alert, fault))) openGroups.add(group);
    else if (!openGroups.delete(group) || openGroups.size > 0) continue;
    // The end of an earlier fault can be reported during this one, before its first alert.
    else if (alerts.some(({ endsAt }) => Date.parse(endsAt) > fault.fromMs))
      findings.push(
        createViolation(
          `no alert about ${name} was open ${formatDelay(fault, receivedAtMs)}, since ${formatNotification(notification)}`,
        ),
      );
  }
  // The ordinary configuration can hold back a second loss for its `group_interval`.
  const isWaiting =
    setup === 'ordinary' &&
    fault.kind === 'quorum lost' &&
    deliveries.notifications.some(
      ({ alerts, receivedAtMs }) =>
        receivedAtMs < fault.fromMs &&
        alerts.some((alert) => reportsFault(alert, fault)),
    );
  if (openGroups.size === 0 && findings.length === 0 && !isWaiting)
    findings.push(createViolation(`no alert about ${name} was delivered`));
  return findings;
}

/** Property 4. No scenario lasts as long as the `repeat_interval`. */
function checkNoRepetition({ notifications }: Deliveries): Finding[] {
  const reported = new Map<string, string>();
  return notifications
    .filter(({ receiver, alerts }) => {
      const news = alerts.filter(({ fingerprint, status, endsAt }) => {
        const key = `${receiver} ${fingerprint}`;
        const state = status === 'firing' ? status : endsAt;
        const isNew = reported.get(key) !== state;
        reported.set(key, state);
        return isNew;
      });
      return news.length === 0;
    })
    .map((each) => createViolation(`nothing was new in ${formatNotification(each)}`));
}

/** Property 5. */
const checkNoMessage = ({ notifications }: Deliveries, work: Period): Finding[] =>
  notifications
    .filter(({ receivedAtMs }) => isWithin(work, receivedAtMs))
    .map((each) => createViolation(`planned work caused ${formatNotification(each)}`));

/** Checks what one Alertmanager has sent against what has happened to the cluster. */
export function checkProperties(
  setup: Setup,
  deliveries: Deliveries,
  periods: readonly Period[],
): Finding[] {
  const checkPeriod = (period: Period): Finding[] => {
    switch (period.kind) {
      case 'quorum lost':
        return [
          ...checkPage(setup, deliveries, period),
          ...checkOpenAlert(setup, deliveries, period),
        ];
      case 'node away':
        return checkOpenAlert(setup, deliveries, period);
      case 'missing data':
        return checkNoChange(deliveries, period);
      case 'planned work':
        return checkNoMessage(deliveries, period);
    }
  };
  return [
    ...periods.flatMap(checkPeriod),
    ...(setup === 'ordinary' ? [] : checkNoRepetition(deliveries)),
  ];
}
