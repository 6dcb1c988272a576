import * as fc from 'fast-check';
import { afterEach, expect, test, vi } from 'vitest';
import { isNodeFailure } from '../../exporter/model/event.ts';
import { hours, minutes, SimulatedCluster } from './simulated-cluster.ts';

afterEach(() => vi.useRealTimers());

const IDS = [1, 2, 3];
const scenarios = fc.record({
  lateIds: fc.shuffledSubarray(IDS, { minLength: 1 }),
  delayMs: fc.constantFrom(minutes, 10 * minutes, 4 * hours),
  crashedIds: fc.oneof(fc.constant(IDS), fc.subarray(IDS, { minLength: 1 })),
  bootOrder: fc.shuffledSubarray(IDS, { minLength: IDS.length }),
});

/** Lists by how much each crash of a node is misdated in the history of an observer. */
async function listErrorsMs(
  cluster: SimulatedCluster,
  observerId: number,
  nodeId: number,
  crashedAt: number,
): Promise<number[]> {
  const { events } = await cluster.readState(observerId);
  return events
    .filter(isNodeFailure)
    .filter(({ node, died }) => died && node.id === nodeId)
    .map(({ time }) => Math.abs(time - crashedAt));
}

/** A crash without a witness is dated at the last heartbeat. */
const ONE_RIGHT_DATE = [expect.toSatisfy((errorMs: number) => errorMs < minutes)];

test.each(
  await fc.sample(scenarios, {
    numRuns: Number(process.env.RUNS ?? 12),
    seed: Number(process.env.SEED ?? 47),
  }),
)(
  'a crash is dated correctly by late exporters, also while nodes are off: %j',
  async ({ lateIds, delayMs, crashedIds, bootOrder }) => {
    const cluster = await SimulatedCluster.start();
    await cluster.shutDown(...lateIds);
    await cluster.bootWithoutExporter(...lateIds);
    for (const id of lateIds) {
      await cluster.advance(delayMs);
      await cluster.startExporter(id);
    }
    await cluster.run('settle, 3 h');
    const crashedAt = cluster.now;
    await cluster.crash(...crashedIds);
    for (const bootedId of bootOrder.filter((id) => crashedIds.includes(id))) {
      await cluster.run(`5 min, boot ${bootedId}`);
      for (const observer of cluster.machinesWithExporter)
        for (const id of crashedIds.filter((each) => cluster.machine(each).isOn))
          expect(await listErrorsMs(cluster, observer.id, id, crashedAt)).toEqual(
            ONE_RIGHT_DATE,
          );
    }
  },
);

test.each([
  [2 * hours, '20 min'],
  [2 * hours, '5 h'],
  [-2 * hours, '20 min'],
])(
  'a late exporter whose clock is wrong by %i ms does not move a crash of %s',
  async (errorMs, outage) => {
    const cluster = await SimulatedCluster.start();
    await cluster.run(
      `shutDown 3, setClock 3 ${errorMs}, bootWithoutExporter 3, 1 min, startExporter 3, settle, 3 h`,
    );
    const crashedAt = cluster.now;
    await cluster.run(`crash 1 2 3, ${outage}, boot 1 2 3`);
    for (const id of IDS)
      expect(await listErrorsMs(cluster, 1, id, crashedAt)).toEqual(ONE_RIGHT_DATE);
  },
);
