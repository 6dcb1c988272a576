import { afterAll, beforeAll, describe, test, vi } from 'vitest';
import { Alertmanager } from '../lab/alertmanager.ts';
import {
  type AlertmanagerConfig,
  createConfigFromManual,
  readShippedConfig,
} from '../lab/alertmanager-configs.ts';
import { Lab } from '../lab/lab.ts';

// Tests whom a real Alertmanager notifies, with the shipped routes and with the one in the manual.

let lab: Lab;

beforeAll(async () => {
  lab = await Lab.up({ nodes: 1 });
});
afterAll(() => lab?.down());

/** Less than the `group_interval` of other alerts, in either configuration. */
const WAIT = { timeout: 100_000, interval: 200 };

/** Begins now, as in Prometheus. An older alert would skip the `group_wait`, and leave others behind. */
const createAlert = (alertname: string, severity: string, labels: object = {}) => ({
  labels: { alertname, severity, cluster: 'production', ...labels },
  annotations: { summary: alertname },
  startsAt: new Date(),
});

const QUORUM_LOST = 'CorosyncQuorumLost';
const createQuorumLoss = () => createAlert(QUORUM_LOST, 'critical');
const createResourceDown = (resource: string) =>
  createAlert('PacemakerResourceDown', 'critical', { resource });

const waitForDelivery = (alertmanager: Alertmanager, alert: string) =>
  vi.waitUntil(() => alertmanager.findDelivery(alert), WAIT);

/** Lists what a receiver has been told about the loss of quorum. */
const listQuorumStates = ({ notifications }: Alertmanager, name: string): string[] =>
  notifications
    .filter(({ receiver }) => receiver === name)
    .flatMap(({ alerts }) => alerts)
    .filter(({ labels }) => labels.alertname === QUORUM_LOST)
    .map(({ status }) => status);

/** Sends a loss of quorum, and its end once a receiver has heard of it. Returns the ended alert. */
async function loseAndRegainQuorum(
  alertmanager: Alertmanager,
  receiver: string,
): Promise<object> {
  const waitForState = (state: string) =>
    vi.waitUntil(() => listQuorumStates(alertmanager, receiver).includes(state), WAIT);
  const loss = createQuorumLoss();
  await alertmanager.sendAlerts([loss]);
  await waitForState('firing');
  const ended = { ...loss, endsAt: new Date() };
  await alertmanager.sendAlerts([ended]);
  await waitForState('resolved');
  return ended;
}

/** Prometheus repeats the end of the first loss, which creates a group that then waits. */
async function loseQuorumTwice(alertmanager: Alertmanager, receiver: string) {
  await alertmanager.sendAlerts([await loseAndRegainQuorum(alertmanager, receiver)]);
  await alertmanager.sendAlerts([createQuorumLoss()]);
  await vi.waitUntil(() => listQuorumStates(alertmanager, receiver).length > 2, WAIT);
}

const SETUPS: readonly [string, () => AlertmanagerConfig][] = [
  ['the shipped configuration', readShippedConfig],
  ['the route from the manual', createConfigFromManual],
];

describe.concurrent.for(SETUPS)('with %s', ([, createConfig]) => {
  test('each loss of quorum opens a page of its own, while other alerts are open', async ({
    expect,
  }) => {
    const alertmanager = new Alertmanager(lab, createConfig());
    await alertmanager.sendAlerts([
      createAlert('CorosyncLinkDown', 'warning'),
      createResourceDown('web'),
    ]);
    await waitForDelivery(alertmanager, 'CorosyncLinkDown');
    await vi.waitUntil(() => alertmanager.listIncidents().length > 0, WAIT);
    await loseQuorumTwice(alertmanager, 'pager');

    const pagers = ['pagerduty', 'opsgenie'] as const;
    for (const pager of pagers.filter(
      (each) => alertmanager.listMessages(each).length > 0,
    ))
      await expect
        .poll(
          () =>
            alertmanager
              .listIncidents(pager)
              .map(({ title, resolvedAtMs }) => [
                title,
                resolvedAtMs ? 'resolved' : 'open',
              ]),
          WAIT,
        )
        .toEqual([
          [expect.stringContaining('PacemakerResourceDown'), 'open'],
          [expect.stringContaining(QUORUM_LOST), 'resolved'],
          [expect.stringContaining(QUORUM_LOST), 'open'],
        ]);
  });

  test('a receiver that needs 20 s gets a loss of quorum once', async ({ expect }) => {
    const alertmanager = new Alertmanager(lab, createConfig(), 20);
    await loseAndRegainQuorum(alertmanager, 'pager');
    expect(listQuorumStates(alertmanager, 'pager')).toEqual(['firing', 'resolved']);
  });
});

test.concurrent('without a pager, the chat gets each loss of quorum as soon', async ({
  expect,
}) => {
  const config = readShippedConfig();
  const receivers = config.receivers.map((receiver) =>
    receiver.name === 'pager' ? { name: 'pager' } : receiver,
  );
  const alertmanager = new Alertmanager(lab, { ...config, receivers });
  await loseQuorumTwice(alertmanager, 'operators');
  expect(listQuorumStates(alertmanager, 'operators')).toEqual([
    'firing',
    'resolved',
    'firing',
  ]);
});

test.concurrent('a silence for one service hides neither another service nor a dead node', async ({
  expect,
}) => {
  const alertmanager = new Alertmanager(lab);
  await alertmanager.silence({ resource: 'web' });
  await alertmanager.sendAlerts([
    createResourceDown('web'),
    createResourceDown('db'),
    createAlert('CorosyncNodeMissing', 'warning', { node: 'node3' }),
  ]);
  await waitForDelivery(alertmanager, 'PacemakerResourceDown db');
  await waitForDelivery(alertmanager, 'CorosyncNodeMissing node3');
  expect(alertmanager.findDelivery('PacemakerResourceDown web')).toBeUndefined();
});
