import * as fc from 'fast-check';
import { afterEach, expect, test, vi } from 'vitest';
import { type AbsenceReason, explainAbsence } from '../../exporter/model/absence.ts';
import { getAbsence, isNodeDeparture } from '../../exporter/model/event.ts';
import { RebootLock } from '../../exporter/reboot/lock/reboot-lock.ts';
import { hours, minutes, SimulatedCluster, seconds } from './simulated-cluster.ts';

// Random nights of a simulated cluster, in which the cause of each absence is known. NIGHTS and
// SEED select others.

afterEach(() => vi.useRealTimers());

interface Fault {
  /** The right explanation. */
  readonly reason: AbsenceReason;
  /** Explanations that are true, but say less. */
  readonly weaker?: readonly AbsenceReason[];
  readonly affectsAll?: boolean;
  /** `wait` lasts a random time, in which the exporter of `other` may be suspended. */
  run(
    cluster: SimulatedCluster,
    id: number,
    other: number,
    wait: () => Promise<void>,
  ): Promise<void>;
}

const listIds = ({ machines }: SimulatedCluster) => machines.map(({ id }) => id);
const isolate = (cluster: SimulatedCluster, id: number) =>
  cluster.partition(
    listIds(cluster).filter((each) => each !== id),
    [id],
  );

const faults: Record<string, Fault> = {
  approvedReboot: {
    reason: 'approvedReboot',
    weaker: ['shutDown'],
    async run(cluster, id, _, wait) {
      const spies = [
        vi
          .spyOn(RebootLock.prototype, 'holder', 'get')
          .mockReturnValue({ id, name: `node${id}` }),
        vi
          .spyOn(RebootLock.prototype, 'expiresAt', 'get')
          .mockImplementation(() => Date.now() + 9 * minutes),
      ];
      await cluster.shutDown(id);
      await wait();
      await cluster.boot(id);
      for (const spy of spies) spy.mockRestore();
    },
  },
  stopAll: {
    reason: 'clusterStopped',
    weaker: ['shutDown'],
    affectsAll: true,
    async run(cluster, _id, _other, wait) {
      for (const id of listIds(cluster)) await cluster.stopCorosync(id);
      await wait();
      for (const id of listIds(cluster)) await cluster.restartCorosync(id);
    },
  },
  isolationWithFencing: {
    reason: 'isolatedAndFenced',
    weaker: ['fenced', 'isolatedAndReset'],
    async run(cluster, id, other, wait) {
      await isolate(cluster, id);
      await cluster.crash(id);
      cluster.recordFencing(id, other);
      await wait();
      await cluster.heal();
      await cluster.boot(id);
    },
  },
  failedStop: {
    reason: 'fencedAfterFailedStop',
    weaker: ['fenced'],
    async run(cluster, id, other, wait) {
      await cluster.failStop('web', id);
      cluster.recordFencing(id, other);
      await cluster.crash(id);
      await wait();
      await cluster.boot(id);
    },
  },
  crashWithFencing: {
    reason: 'fenced',
    weaker: ['crashed'],
    async run(cluster, id, other, wait) {
      await cluster.crash(id);
      cluster.recordFencing(id, other);
      await wait();
      await cluster.boot(id);
    },
  },
  switchFailure: {
    reason: 'watchdogReset',
    weaker: ['isolatedAndReset'],
    affectsAll: true,
    async run(cluster, _id, _other, wait) {
      await cluster.partition(...listIds(cluster).map((id) => [id]));
      for (let i = 0; i < 3; i += 1) await cluster.advance(14 * seconds);
      await cluster.crash(...listIds(cluster));
      await wait();
      await cluster.heal();
      await cluster.boot(...listIds(cluster));
    },
  },
  crash: {
    reason: 'crashed',
    async run(cluster, id, _, wait) {
      await cluster.crash(id);
      await wait();
      await cluster.boot(id);
    },
  },
  powerFailure: {
    reason: 'crashed',
    affectsAll: true,
    async run(cluster, id, _, wait) {
      // The nodes do not fail at the same moment.
      await cluster.crash(...listIds(cluster).filter((each) => each !== id));
      await cluster.crash(id);
      await wait();
      await cluster.boot(...listIds(cluster));
    },
  },
  pause: {
    reason: 'paused',
    async run(cluster, id, _, wait) {
      await cluster.pause(id, wait);
    },
  },
  isolation: {
    reason: 'isolated',
    async run(cluster, id, _, wait) {
      await isolate(cluster, id);
      await wait();
      await cluster.heal();
    },
  },
};

const nights = fc.record({
  // Most clocks are right.
  clockErrorsMs: fc.array(
    fc.constantFrom(0, 0, 0, 0, 2 * seconds, -20 * seconds, 5 * minutes, -hours),
    { minLength: 3, maxLength: 4 },
  ),
  incidents: fc.array(
    fc.record({
      name: fc.constantFrom(...Object.keys(faults)),
      node: fc.nat(11),
      delayMs: fc.constantFrom(3 * minutes, 20 * minutes, 2 * hours),
      durationMs: fc.constantFrom(30 * seconds, 3 * minutes, 40 * minutes),
      hasLateMessages: fc.boolean(),
    }),
    { minLength: 1, maxLength: 2 },
  ),
});
type Night = typeof nights extends fc.Arbitrary<infer Value> ? Value : never;

/** Plays a night, and grades what each node says about each absence. */
async function gradeNight({ clockErrorsMs, incidents }: Night): Promise<string[]> {
  const cluster = new SimulatedCluster(
    clockErrorsMs.length,
    Date.parse('2026-07-15T00:00Z'),
  );
  const ids = listIds(cluster);
  for (const id of ids) cluster.machine(id).clockErrorMs = clockErrorsMs[id - 1] ?? 0;
  cluster.watchdogSeconds = 60;
  cluster.startResource('web', 1);
  await cluster.boot(...ids);
  const truth: { id: number; fault: Fault; name: string }[] = [];
  for (const { name, node, delayMs, durationMs, hasLateMessages } of incidents) {
    await cluster.settle();
    await cluster.advance(delayMs);
    const fault = faults[name] as Fault;
    const id = 1 + (node % ids.length);
    const other = 1 + (id % ids.length);
    await fault.run(cluster, id, other, async () => {
      if (hasLateMessages) await cluster.suspendExporter(other, 25 * seconds);
      await cluster.advance(durationMs);
    });
    for (const each of fault.affectsAll ? ids : [id])
      truth.push({ id: each, fault, name });
  }
  const grades: string[] = [];
  for (const observer of ids) {
    const { events } = await cluster.readState(observer);
    const absences = events.filter(isNodeDeparture).map(getAbsence).reverse();
    for (const id of ids) {
      const said = absences
        .filter(({ node }) => node.id === id)
        .map((absence) => explainAbsence(absence).reason);
      const actual = truth.filter((each) => each.id === id);
      for (let i = 0; i < Math.max(said.length, actual.length); i += 1) {
        const { fault, name } = actual[i] ?? {};
        const weaker = fault
          ? ['left', 'leftUnexpectedly', ...(fault.weaker ?? [])]
          : [];
        if (said[i] === fault?.reason) grades.push('specific');
        else if (weaker.includes(`${said[i]}`)) grades.push('vague');
        else grades.push(`node${observer} says ${said[i]} for ${name} of node${id}`);
      }
    }
  }
  return grades;
}

// Each was once explained wrongly. An incident is its name, node, delay in minutes and duration.
test.for([
  [[0, -20, 0], 'crashWithFencing 4 120 180', 'powerFailure 11 20 30'],
  [[0, -20, 2, 2], 'crashWithFencing 9 120 2400', 'switchFailure 1 3 180 late'],
  [[0, -3600, -20], 'powerFailure 10 120 30', 'failedStop 3 120 30'],
  [[0, 0, -20, 300], 'crashWithFencing 1 3 30', 'powerFailure 4 3 180'],
  [[0, 300, 0], 'failedStop 10 20 30 late', 'powerFailure 2 20 180'],
  [[300, 0, 0, 0], 'powerFailure 0 3 30 late', 'approvedReboot 11 3 30'],
  [[300, 0, 300], 'switchFailure 4 120 30 late', 'failedStop 7 3 180 late'],
] as const)(
  'with clocks that are off by %j s, each absence keeps its cause and its order',
  async ([clockErrors, ...incidents]) => {
    const grades = await gradeNight({
      clockErrorsMs: clockErrors.map((error) => error * seconds),
      incidents: incidents
        .map((text) => text.split(' '))
        .map(([name = '', node, delay, duration, late]) => ({
          name,
          node: Number(node),
          delayMs: Number(delay) * minutes,
          durationMs: Number(duration) * seconds,
          hasLateMessages: late !== undefined,
        })),
    } as Night);
    expect(grades.filter((grade) => grade.includes('says'))).toEqual([]);
  },
);

test('in random nights, no node gives a wrong cause, and nine in ten are specific', async () => {
  const numRuns = Number(process.env.NIGHTS ?? 20);
  const counts = { specific: 0, vague: 0 };
  const wrong: string[] = [];
  for (const night of await fc.sample(nights, {
    numRuns,
    seed: Number(process.env.SEED ?? 1),
    unbiased: true,
  })) {
    const errors: string[] = [];
    for (const grade of await gradeNight(night))
      if (grade === 'specific' || grade === 'vague') counts[grade] += 1;
      else errors.push(grade);
    if (errors.length > 0) wrong.push(`${JSON.stringify(night)}: ${errors.join('; ')}`);
  }
  if (process.env.NIGHTS)
    console.log({ ...counts, nightsWithWrongCause: wrong.length });
  expect(wrong).toEqual([]);
  expect(counts.specific).toBeGreaterThanOrEqual(9 * counts.vague);
}, 3_600_000);
