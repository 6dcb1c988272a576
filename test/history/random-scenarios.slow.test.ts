import * as fc from 'fast-check';
import { afterEach, expect, test, vi } from 'vitest';
import { isNodeFailure } from '../../exporter/model/event.ts';
import { hours, minutes, SimulatedCluster, seconds } from './simulated-cluster.ts';

afterEach(() => vi.useRealTimers());

/** The steps of a scenario. Each acts on the chosen nodes that are on, or on those that are off. */
const actions = {
  crash: (cluster: SimulatedCluster, on: number[]) => cluster.crash(...on),
  boot: (cluster: SimulatedCluster, _: number[], off: number[]) => cluster.boot(...off),
  shutDown: (cluster: SimulatedCluster, on: number[]) => cluster.shutDown(...on),
  upgrade: (cluster: SimulatedCluster, on: number[]) => cluster.upgradeExporter(...on),
  /** The first node loses power while the exporters of all chosen nodes are stopped. */
  async crashDuringUpgrade(cluster: SimulatedCluster, on: number[]) {
    for (const id of on) await cluster.stopExporter(id, 'upgraded');
    await cluster.crash(...on.slice(0, 1));
    for (const id of on.slice(1)) await cluster.startExporter(id);
    await cluster.poll();
  },
  async restartCorosync(cluster: SimulatedCluster, on: number[]) {
    const partitions = on.map((id) => cluster.machine(id).partitionId);
    for (const id of on) await cluster.stopCorosync(id);
    await cluster.advance(minutes);
    for (const [i, id] of on.entries())
      await cluster.restartCorosync(id, partitions[i]);
  },
  async split(cluster: SimulatedCluster, on: number[]) {
    const others = cluster.machines
      .map(({ id }) => id)
      .filter((id) => !on.includes(id));
    await cluster.partition(on, others);
  },
  heal: (cluster: SimulatedCluster) => cluster.heal(),
  /** The hardware clock has an empty battery, or is set to another time zone. */
  async skewClock(cluster: SimulatedCluster, _: number[], off: number[]) {
    const errors = [-hours, 2 * hours, 20 * seconds - cluster.now];
    for (const id of off) cluster.machine(id).clockErrorMs = errors[id % 3] ?? 0;
  },
  async correctClock(cluster: SimulatedCluster, on: number[]) {
    for (const id of on) await cluster.setClock(id);
  },
};

interface Step {
  readonly action: keyof typeof actions;
  readonly ids: readonly number[];
  readonly delayMs: number;
}

interface Scenario {
  readonly size: number;
  readonly steps: readonly Step[];
}

const step = fc.record({
  action: fc.constantFrom(...(Object.keys(actions) as (keyof typeof actions)[])),
  ids: fc.subarray([1, 2, 3, 4, 5], { minLength: 1 }),
  delayMs: fc.constantFrom(20 * seconds, minutes, 3 * minutes, 20 * minutes),
});
const scenarios = fc.record({
  size: fc.constantFrom(2, 3, 3, 3, 4, 5),
  steps: fc.array(step, { minLength: 2, maxLength: 7 }),
});

/** Runs a scenario, and lists the differences between the status pages and what happened. */
async function findErrors({ size, steps }: Scenario): Promise<string[]> {
  const cluster = await SimulatedCluster.start(size);
  const allIds = cluster.machines.map(({ id }) => id);
  const isOn = (id: number) => cluster.machine(id).isOn;
  const crashes: { readonly id: number; readonly time: number }[] = [];
  const trace: string[] = [];
  for (const { action, ids, delayMs } of steps) {
    await cluster.advance(delayMs);
    const [on, off] = [true, false].map((is) =>
      ids.filter((id) => allIds.includes(id) && isOn(id) === is),
    ) as [number[], number[]];
    const time = cluster.now;
    await actions[action](cluster, on, off);
    const crashed =
      action === 'crash' ? on : action === 'crashDuringUpgrade' ? on.slice(0, 1) : [];
    crashes.push(...crashed.map((id) => ({ id, time })));
    trace.push(
      `${new Date(time).toISOString().slice(11, 19)} ${action} ${action === 'boot' || action === 'skewClock' ? off : on}`,
    );
  }
  await cluster.heal();
  await cluster.boot(...allIds.filter((id) => !isOn(id)));
  await actions.correctClock(cluster, allIds);
  await cluster.poll();

  const errors: string[] = [];
  const pages = [];
  for (const id of allIds) {
    const { events } = await cluster.readState(id);
    const reported = events.filter(isNodeFailure).filter(({ died }) => died);
    for (const each of allIds) {
      const [actualTimes, reportedTimes] = [
        crashes.filter((crash) => crash.id === each).map(({ time }) => time),
        reported
          .filter(({ node }) => node.id === each)
          .map(({ time, evidence }) => evidence?.ranUntil ?? time),
      ];
      const isRight =
        actualTimes.length === reportedTimes.length &&
        actualTimes.every((time) =>
          reportedTimes.some((date) => Math.abs(date - time) < 3 * minutes),
        );
      const texts = [actualTimes, reportedTimes].map((times) =>
        times.map((time) => new Date(time).toISOString().slice(11, 19)),
      );
      if (!isRight)
        errors.push(
          `node${id} reports that node${each} crashed at ${texts[1]}, not ${texts[0]}`,
        );
    }
    pages.push((await cluster.getIncidents(id)).join('; '));
  }
  if (new Set(pages).size > 1) errors.push(...pages);
  return errors.length > 0 ? [`${size} nodes: ${trace.join(', ')}`, ...errors] : [];
}

test('in random scenarios, every status page reports each crash once, at about the right time', async () => {
  const numRuns = Number(process.env.RUNS ?? 20);
  const seed = Number(process.env.SEED ?? 47);
  const failures: string[] = [];
  for (const scenario of await fc.sample(scenarios, { numRuns, seed })) {
    const errors = await findErrors(scenario);
    if (errors.length > 0) failures.push(errors.join('\n'));
  }
  expect(failures.join('\n\n')).toBe('');
}, 3_600_000);
