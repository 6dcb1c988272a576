import { syncBuiltinESMExports } from 'node:module';
import timers from 'node:timers/promises';
import { beforeAll, beforeEach, expect, vi } from 'vitest';
import { createDemo } from '../../exporter/demo/scenario.ts';
import type { SimulatedCorosync } from '../../exporter/demo/simulated-corosync.ts';
import type { ClusterEvent } from '../../exporter/model/event.ts';
import { ClusterMonitor } from '../../exporter/monitor/cluster-monitor.ts';
import { exposeText } from './expose-text.ts';

// Each test of a file that imports this has the real program on a simulated corosync:
// five nodes with two links.
export let corosync: SimulatedCorosync;
export let cluster: ClusterMonitor;
/** As it has reported them. */
export let changes: ClusterEvent[];
let expose: () => Promise<string>;

beforeAll(() => {
  vi.useFakeTimers();
  // They do not reach this module by themselves.
  timers.setTimeout = (delay, value) =>
    new Promise((resolve) => setTimeout(resolve, delay, value as never));
  syncBuiltinESMExports();
});
beforeEach(async () => {
  // Those of the last exporter.
  vi.clearAllTimers();
  corosync = createDemo();
  changes = [];
  cluster = new ClusterMonitor({
    corosync,
    join: true,
    onChange: (change) => changes.push(structuredClone(change)),
  });
  expose = exposeText(cluster);
  void cluster.watch();
  await pass(1);
});

/** The clock stands still, but for this. */
export const pass = (seconds: number) => vi.advanceTimersByTimeAsync(1000 * seconds);

/** Waits for a result while the clock runs on. */
export async function whileTimePasses<T>(promise: Promise<T>): Promise<T> {
  let result: { readonly value: T } | undefined;
  void promise.then((value) => (result = { value }));
  const begin = performance.now();
  while (result === undefined) await vi.advanceTimersByTimeAsync(10);
  expect(performance.now() - begin).toBeLessThan(3_000);
  return result.value;
}

export const read = (from = cluster) => whileTimePasses(from.read());

export async function scrape(
  from = expose,
): Promise<(series: string) => number | undefined> {
  const lines = (await whileTimePasses(from())).split('\n');
  return (series) => {
    const line = lines.find((each) => each.startsWith(`${series} `));
    return line === undefined ? undefined : Number(line.slice(series.length + 1));
  };
}

export const member = (id: number) =>
  `corosync_membership_member{node_id="${id}",node="node${id}"}`;
