import * as fc from 'fast-check';
import { afterEach, expect, test, vi } from 'vitest';
import { explainAbsence } from '../../exporter/model/absence.ts';
import { getAbsence, isNodeDeparture } from '../../exporter/model/event.ts';
import { hours, SimulatedCluster, seconds } from './simulated-cluster.ts';

afterEach(() => vi.useRealTimers());

const BEGINNINGS = [
  '1 h',
  'shutDown 2, bootWithoutExporter 2, 1 h, startExporter 2, settle, 1 h',
];
const REPAIRS = [
  'stopCorosync 2, restartCorosync 2',
  'stopCorosync 2, upgradeExporter 2, 5 min, restartCorosync 2',
  'stopCorosync 2, restartCorosync 2 1, 1 min, heal',
  'shutDown 2, heal, 1 min, boot 2',
  'stopCorosync 2, shutDown 2, heal, 1 min, boot 2',
  'stopCorosync 2, restartCorosync 2 1, shutDown 2, heal, 1 min, boot 2',
];
const REPAIRS_BY_FAULT: Readonly<Record<string, readonly string[]>> = {
  'blockCorosync 2': REPAIRS,
  'partition 1 | 2': REPAIRS,
  'killCorosync 2': REPAIRS.map((each) => each.replace('stopCorosync 2, ', '')),
  'crash 2': REPAIRS.map((each) => `boot 2, ${each}`),
};

const scenarios = fc
  .constantFrom(...Object.entries(REPAIRS_BY_FAULT))
  .chain(([fault, repairs]) =>
    fc.record({
      size: fc.constantFrom(2, 3, 4),
      beginning: fc.constantFrom(...BEGINNINGS),
      fault: fc.constant(fault),
      delay: fc.constantFrom('1 min', '3 min', '20 min'),
      repair: fc.constantFrom(...repairs),
    }),
  );

/** Lists the absences of node2 since a time, as an observer sees them, oldest first. */
async function listAbsences(
  cluster: SimulatedCluster,
  observerId: number,
  since: number,
) {
  const { events } = await cluster.readState(observerId);
  return events
    .filter(isNodeDeparture)
    .map(getAbsence)
    .filter(({ node, time }) => node.id === 2 && time >= since)
    .map((absence) => ({ time: absence.time, ...explainAbsence(absence) }))
    .reverse();
}

test.each(
  await fc.sample(scenarios, {
    numRuns: Number(process.env.RUNS ?? 24),
    seed: Number(process.env.SEED ?? 47),
  }),
)(
  'a repair does not turn a failure into planned work: %j',
  async ({ size, beginning, fault, delay, repair }) => {
    const cluster = await SimulatedCluster.start(size);
    await cluster.run(beginning);
    const failedAt = cluster.now;
    await cluster.run(`${fault}, ${delay}, ${repair}`);
    for (const { id } of cluster.machines) {
      const [first] = await listAbsences(cluster, id, failedAt);
      expect(first).toMatchObject({ isPlanned: false });
      expect(first?.time).toBeLessThan(failedAt + 10 * seconds);
    }
  },
);

test.each(REPAIRS.slice(0, -1))(
  'a stuck node has still left unexpectedly after: %s',
  async (repair) => {
    const cluster = await SimulatedCluster.start();
    await cluster.run(`${BEGINNINGS[1]}`);
    const failedAt = cluster.now;
    await cluster.run(`blockCorosync 2, 3 min, ${repair}`);
    expect(await listAbsences(cluster, 1, failedAt)).toMatchObject([
      { reason: 'leftUnexpectedly' },
    ]);
  },
);

test.each(
  BEGINNINGS.flatMap((beginning) =>
    ['restartCorosync 2', 'shutDown 2, heal, boot 2'].flatMap((ending) =>
      [0, 50 * seconds, -2 * hours].map((errorMs) => ({ beginning, ending, errorMs })),
    ),
  ),
)(
  'a clean stop is planned work, although a starved exporter notices it late: %j',
  async ({ beginning, ending, errorMs }) => {
    const cluster = await SimulatedCluster.start();
    await cluster.run(`setClock 2 ${errorMs}, ${beginning}`);
    const stoppedAt = cluster.now;
    await cluster.starveExporter(2, () => cluster.run('stopCorosync 2, 3 min'));
    await cluster.run(`1 min, ${ending}`);
    expect(await listAbsences(cluster, 1, stoppedAt)).toMatchObject([
      { isPlanned: true },
    ]);
  },
);

test('an unannounced clean stop stays planned work if the exporter restarts afterwards', async () => {
  const cluster = await SimulatedCluster.start();
  await cluster.run('1 h');
  const stoppedAt = cluster.now;
  await cluster.killCorosync(2, true);
  await cluster.run('3 min, upgradeExporter 2, 1 min, restartCorosync 2');
  expect(await listAbsences(cluster, 1, stoppedAt)).toMatchObject([
    { isPlanned: true },
  ]);
});
