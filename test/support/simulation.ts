import { syncBuiltinESMExports } from 'node:module';
import timers from 'node:timers/promises';
import { beforeAll, beforeEach, expect, vi } from 'vitest';
import { createDemoCorosync } from '../../exporter/demo/scenario.ts';
import type { SimulatedCorosync } from '../../exporter/demo/simulated-corosync.ts';
import type { ClusterEvent } from '../../exporter/model/event.ts';
import { ClusterMonitor } from '../../exporter/monitor/cluster-monitor.ts';
import { createScraper } from './expose-text.ts';

// Importing this module gives each test a running ClusterMonitor on a simulated Corosync,
// with fake timers.

/** The simulated Corosync of the current test: five nodes with two links each. */
export let corosync: SimulatedCorosync;
/** The monitor of the current test. Its poll loop is running. */
export let cluster: ClusterMonitor;
/** The events that the monitor has reported, oldest first. */
export let changes: ClusterEvent[];
let expose: () => Promise<string>;

beforeAll(() => {
  vi.useFakeTimers();
  // Fake timers do not cover node:timers/promises.
  timers.setTimeout = (delay, value) =>
    new Promise((resolve) => setTimeout(resolve, delay, value as never));
  syncBuiltinESMExports();
});
beforeEach(async () => {
  // This stops the poll loop of the previous test.
  vi.clearAllTimers();
  corosync = createDemoCorosync();
  changes = [];
  cluster = new ClusterMonitor({
    corosync,
    joinsGroups: true,
    onEvent: (change) => changes.push(structuredClone(change)),
  });
  expose = createScraper(cluster);
  void cluster.watch();
  await pass(1);
});

/** Advances the fake clock, which otherwise does not move. */
export const pass = (seconds: number) => vi.advanceTimersByTimeAsync(1000 * seconds);

/** Advances the fake clock until a promise resolves, which must take less than 3 s. */
export async function whileTimePasses<T>(promise: Promise<T>): Promise<T> {
  let result: { readonly value: T } | undefined;
  void promise.then((value) => (result = { value }));
  const begin = performance.now();
  while (result === undefined) await vi.advanceTimersByTimeAsync(10);
  expect(performance.now() - begin).toBeLessThan(3_000);
  return result.value;
}

/** Reads the cluster state while the fake clock advances. */
export const read = (from = cluster) => whileTimePasses(from.read());

/** Scrapes the metrics, and returns a function that looks up the value of a series. */
export async function scrape(
  from = expose,
): Promise<(series: string) => number | undefined> {
  const lines = (await whileTimePasses(from())).split('\n');
  return (series) => {
    const line = lines.find((each) => each.startsWith(`${series} `));
    return line === undefined ? undefined : Number(line.slice(series.length + 1));
  };
}

/** Returns the series of `corosync_membership_member` for a node. */
export const member = (id: number) =>
  `corosync_membership_member{node_id="${id}",node="node${id}"}`;
