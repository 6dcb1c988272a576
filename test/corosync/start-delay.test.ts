import { expect, test } from 'vitest';
import { createDemoCorosync } from '../../exporter/demo/scenario.ts';
import type { AlertDelayOverride } from '../../exporter/health/overrides.ts';
import { HistoryStore } from '../../exporter/history/storing/store.ts';
import { ClusterMonitor } from '../../exporter/monitor/cluster-monitor.ts';
import { pass, read } from '../support/simulation.ts';

const CHECK = 'CorosyncNodeWithoutQuorum';
const ALONE = [1];
const ALL = [1, 2, 3, 4, 5];

/** A node with a history that outlasts its exporter. */
class MonitoredNode {
  readonly corosync = createDemoCorosync();
  readonly #historyStore = new HistoryStore();
  readonly #overrides: readonly AlertDelayOverride[];
  #monitor: ClusterMonitor | undefined;

  constructor(
    tokenMs: number,
    members: number[],
    overrides: AlertDelayOverride[] = [],
  ) {
    this.#overrides = overrides;
    this.corosync.configure({ 'runtime.config.totem.token': tokenMs });
    this.corosync.join(members);
    this.startExporter();
  }

  startExporter(): void {
    this.#monitor = new ClusterMonitor({
      corosync: this.corosync,
      joinsGroups: false,
      historyStore: this.#historyStore,
      settings: { overrides: this.#overrides },
    });
    void this.#monitor.watch();
  }

  async join(members: number[]): Promise<void> {
    await pass(5);
    this.corosync.join(members);
  }

  async restartCorosync(): Promise<void> {
    await pass(5);
    this.corosync.condition = 'stopped';
    await pass(5);
    this.corosync.join(ALONE);
    this.corosync.condition = 'running';
  }

  async readAlertAfter(seconds: number) {
    await pass(seconds);
    return (await read(this.#monitor)).alerts.find(({ check }) => check.id === CHECK);
  }
}

test.each([
  [3_000, 20],
  [13_000, 20],
  [20_000, 30],
  [30_000, 45],
])(
  'with a token of %i ms, a node that has just started has %i s to gain quorum',
  async (tokenMs, seconds) => {
    const node = new MonitoredNode(tokenMs, ALONE);
    await node.readAlertAfter(1);
    expect((await node.readAlertAfter(seconds - 4))?.state).toBe('pending');
    expect((await node.readAlertAfter(5))?.state).toBe('firing');
  },
);

test('a node that loses quorum has 20 s, also for an exporter that starts afterwards', async () => {
  const node = new MonitoredNode(30_000, ALL);
  await node.join(ALONE);
  expect((await node.readAlertAfter(2))?.forSeconds).toBe(20);
  node.startExporter();
  expect((await node.readAlertAfter(2))?.forSeconds).toBe(20);
});

test('each start of Corosync has the longer delay, until the node has had quorum', async () => {
  const node = new MonitoredNode(30_000, ALL);
  await node.restartCorosync();
  expect((await node.readAlertAfter(3))?.forSeconds).toBe(45);
  await node.join(ALL);
  await node.join(ALONE);
  expect((await node.readAlertAfter(2))?.forSeconds).toBe(20);
});

test('a restart of Corosync does not interrupt the alert about a loss of quorum', async () => {
  const node = new MonitoredNode(30_000, ALL);
  await node.join(ALONE);
  await node.readAlertAfter(1);
  expect((await node.readAlertAfter(21))?.state).toBe('firing');
  await node.restartCorosync();
  expect((await node.readAlertAfter(3))?.state).toBe('firing');
});

test('an override applies to a start as it is', async () => {
  const override = { key: CHECK, selector: { checkId: CHECK }, forSeconds: 5 };
  const node = new MonitoredNode(30_000, ALONE, [override]);
  expect((await node.readAlertAfter(2))?.forSeconds).toBe(5);
});
