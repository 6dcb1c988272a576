import { setTimeout as sleep } from 'node:timers/promises';
import { Alertmanager } from '../../lab/alertmanager.ts';
import {
  createConfigFromManual,
  createOrdinaryConfig,
  readShippedConfig,
} from '../../lab/alertmanager-configs.ts';
import type { Lab } from '../../lab/lab.ts';
import { pollUntil } from '../../lab/processes.ts';
import { findTextDefects } from '../alert-text.ts';
import {
  type ClusterSetup,
  type MonitoredCluster,
  saveLogs,
  withMonitoredCluster,
} from '../monitored-cluster.ts';
import {
  checkProperties,
  type Finding,
  formatNotification,
  type Period,
  type Setup,
  type Situation,
} from './properties.ts';

/** A course of events on a cluster of its own. */
export interface NotificationScenario {
  readonly name: string;
  readonly estimatedSeconds: number;
  readonly setup?: ClusterSetup;
  /** The alerts that must not fire at any time. */
  readonly forbiddenAlerts?: readonly string[];
  /** The exporters cannot supply a cause and a next step. */
  readonly lacksTexts?: boolean;
  play(cluster: NotifyingCluster): Promise<unknown>;
}

/** A monitored cluster whose alerts go to the Alertmanagers of all setups. */
export interface NotifyingCluster extends MonitoredCluster {
  readonly alertmanagers: ReadonlyMap<Setup, Alertmanager>;
  /** The measurements and violations beyond those of the common properties. */
  readonly findings: Finding[];
  /** Records that a situation begins now. It lasts until the returned function is called. */
  begin(situation: Situation): () => void;
}

/** Longer than a scrape, an evaluation and the longest `group_wait`. */
export const DELIVERY_SECONDS = 75;

/** Lets a situation last for a time. */
export const waitSeconds = (seconds: number): Promise<void> => sleep(1000 * seconds);

/** Waits for a condition, and records how long that took. Taking longer is a violation. */
export async function expectWithin(
  { findings }: NotifyingCluster,
  limitSeconds: number,
  event: string,
  condition: () => boolean,
): Promise<void> {
  const startedAtMs = Date.now();
  const hasHappened = await pollUntil(condition, 1000 * limitSeconds, 250);
  const seconds = Math.ceil((Date.now() - startedAtMs) / 1000);
  findings.push({
    text: `${event}: ${hasHappened ? 'after' : 'not within'} ${seconds} s`,
    isViolation: !hasHappened,
  });
}

/** Waits until all setups have delivered an alert. */
export const expectDelivery = (
  cluster: NotifyingCluster,
  alert: string,
  limitSeconds: number,
): Promise<void> =>
  expectWithin(cluster, limitSeconds, `delivery of ${alert} in all setups`, () =>
    [...cluster.alertmanagers.values()].every((each) => each.findDelivery(alert)),
  );

/** Waits until Prometheus no longer fires an alert. */
export const expectResolution = (
  cluster: NotifyingCluster,
  alert: string,
  limitSeconds: number,
): Promise<void> =>
  expectWithin(
    cluster,
    limitSeconds,
    `end of ${alert}`,
    () => !cluster.recorder.isFiring(alert),
  );

/** The rules of an earlier release get the configuration of that release, and no other. */
function startAlertmanagers(
  lab: Lab,
  { rules }: ClusterSetup,
): ReadonlyMap<Setup, Alertmanager> {
  const shipped = new Alertmanager(lab, readShippedConfig(rules));
  if (rules) return new Map([['shipped', shipped]]);
  return new Map([
    ['shipped', shipped],
    ['ordinary', new Alertmanager(lab, createOrdinaryConfig())],
    ['manual', new Alertmanager(lab, createConfigFromManual())],
  ]);
}

function listFindings(
  { forbiddenAlerts = [], lacksTexts }: NotificationScenario,
  { alertmanagers, recorder, findings }: NotifyingCluster,
  periods: readonly Period[],
): Finding[] {
  const violations = [
    ...forbiddenAlerts
      .filter((alert) => recorder.findFirstFiredAtMs(alert) !== undefined)
      .map((alert) => `${alert} fired`),
    ...new Set(lacksTexts ? [] : recorder.alerts.flatMap(findTextDefects)),
  ];
  return [
    ...findings,
    ...violations.map((text) => ({ text, isViolation: true })),
    ...[...alertmanagers].flatMap(([name, alertmanager]) =>
      checkProperties(name, alertmanager, periods).map((finding) => ({
        ...finding,
        text: `${name}: ${finding.text}`,
      })),
    ),
  ];
}

/** Lists the situations and the notifications by time, with the texts of the shipped chat. */
function formatTimeline(
  { alertmanagers }: NotifyingCluster,
  periods: readonly Period[],
  startedAtMs: number,
): string[] {
  const events: [atMs: number, text: string][] = [];
  for (const period of periods) {
    const name = period.kind === 'node away' ? `${period.node} away` : period.kind;
    events.push([period.fromMs, `BEGIN ${name}`]);
    if (period.untilMs < Infinity) events.push([period.untilMs, `END ${name}`]);
  }
  for (const [setup, alertmanager] of alertmanagers) {
    for (const each of alertmanager.notifications)
      events.push([each.receivedAtMs, `${setup} ${formatNotification(each)}`]);
    for (const { receivedAtMs, fields } of alertmanager.listMessages('telegram'))
      events.push([receivedAtMs, `${fields.text}`.replaceAll('\n', '\n    ')]);
  }
  return events
    .sort(([a], [b]) => a - b)
    .map(([atMs, text]) => `${Math.round((atMs - startedAtMs) / 1000)} s: ${text}`);
}

const formatCounts = ({ alertmanagers }: NotifyingCluster): string[] =>
  Array.from(alertmanagers, ([setup, alertmanager]) => {
    const { notifications } = alertmanager;
    const chat = notifications.filter(({ receiver }) => receiver === 'operators');
    return `${setup}: ${chat.length} messages to the chat, ${notifications.length - chat.length} to the pager, ${alertmanager.listIncidents().length} pages`;
  });

/** Plays a scenario, prints what the operator has received, and returns the violations. */
export function runScenario(scenario: NotificationScenario): Promise<string[]> {
  const { name, setup = {} } = scenario;
  let alertmanagers: ReadonlyMap<Setup, Alertmanager>;
  const start = (lab: Lab): string[] => {
    alertmanagers = startAlertmanagers(lab, setup);
    return Array.from(alertmanagers.values(), ({ address }) => address);
  };
  return withMonitoredCluster(
    { ...setup, startAlertmanagers: start },
    async (monitored) => {
      const startedAtMs = Date.now();
      const periods: Period[] = [];
      const begin = (situation: Situation): (() => void) => {
        const period = { ...situation, fromMs: Date.now(), untilMs: Infinity };
        periods.push(period);
        return () => {
          period.untilMs = Date.now();
        };
      };
      const cluster: NotifyingCluster = {
        ...monitored,
        alertmanagers,
        findings: [],
        begin,
      };
      await scenario.play(cluster);

      const findings = listFindings(scenario, cluster, periods);
      const violations = findings.filter(({ isViolation }) => isViolation);
      const lines = [
        name,
        ...formatTimeline(cluster, periods, startedAtMs),
        ...formatCounts(cluster),
        ...findings.map(({ text, isViolation }) =>
          isViolation ? `FAILED ${text}` : text,
        ),
        ...(violations.length > 0 ? [`logs: ${saveLogs(cluster.site)}`] : []),
      ];
      console.log(`${lines.join('\n').replaceAll('\n', '\n  ')}\n`);
      return violations.map(({ text }) => text);
    },
  );
}
