// Compares the meter with a model that knows every millisecond, on simulated announcements.
import * as fc from 'fast-check';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { TOKEN_AGE_KEY } from '../../exporter/corosync/progress/announcements.ts';
import { BlockedTimeMeter } from '../../exporter/corosync/progress/blocked-time.ts';
import { TotemStateTracker } from '../../exporter/corosync/progress/totem-state.ts';
import { scaleRuns } from '../support/quick-run.ts';

const STEP_MS = 100;
const TICK_MS = 1500;
const UPTIME_MS = 86_400_000;

let now = 0;
beforeEach(() => void vi.spyOn(performance, 'now').mockImplementation(() => now));
afterEach(() => vi.restoreAllMocks());

/** `idle` and `busy` serve the clients. In `wait` the token is missing, and in `freeze` Corosync does not run. */
type Kind = 'idle' | 'busy' | 'wait' | 'gather' | 'sync' | 'freeze';
interface Phase {
  kind: Kind;
  steps: number;
  /** `stats.clear` runs at the beginning. */
  clears?: boolean;
}
interface Scenario {
  tokenMs: number;
  phases: Phase[];
  /** The exporter drains after this many steps. */
  drainSteps: number;
  firstTickStep: number;
  /** An old Corosync adds this to the age after 49 days of uptime. */
  ageOffsetMs: number;
}

/** Plays a scenario. Returns the meter, and when each blocked step has ended. */
function play({ tokenMs, phases, drainSteps, firstTickStep, ageOffsetMs }: Scenario) {
  now = 0;
  const timeouts = { maxRestMs: tokenMs / 2, changeMs: 2.2 * tokenMs };
  const meter = new BlockedTimeMeter(() => true);
  const totem = new TotemStateTracker(0);
  const queue: [string, number][] = [];
  const drain = () => {
    for (const [name, value] of queue.splice(0)) {
      const key = `stats.srp.${name}`;
      const event = { kind: 'cmap', key, change: 'modify', value } as const;
      if (key === TOKEN_AGE_KEY) {
        totem.handleTick(event);
        meter.addTick(totem.getBlockedMs(timeouts));
      } else totem.handleStateChange(event);
    }
  };
  const stats = {
    gather_entered: 1,
    operational_entered: 1,
    time_since_token_last_received: 0,
  };
  const announced = { ...stats };
  const blockedAt: number[] = [];
  let [tokenAt, tickAt, isGathering] = [0, firstTickStep * STEP_MS, false];
  for (const { kind, steps, clears } of phases) {
    if (clears)
      [stats.gather_entered, stats.operational_entered, tokenAt] = [
        0,
        0,
        now - UPTIME_MS,
      ];
    if (isGathering && kind !== 'gather') stats.operational_entered += 1;
    isGathering = kind === 'gather';
    const waitedMs = now - tokenAt;
    for (let step = 0; step < steps; step++) {
      if (isGathering && (step * STEP_MS) % tokenMs === 0) stats.gather_entered += 1;
      now += STEP_MS;
      const restMs = kind === 'busy' ? 0 : 0.19 * tokenMs;
      const hasToken = kind !== 'wait' && kind !== 'freeze';
      const isLast = step === steps - 1;
      if (
        hasToken &&
        (now - Math.max(tokenAt, now - step * STEP_MS - STEP_MS) >= restMs ||
          (step === 0 && !clears) ||
          isLast)
      )
        tokenAt = now;
      const isLongWait = kind === 'wait' && waitedMs + steps * STEP_MS > tokenMs / 2;
      if (isLongWait || isGathering || kind === 'sync') blockedAt.push(now);
      if (now >= tickAt && (kind !== 'freeze' || isLast)) {
        tickAt = now + TICK_MS;
        // The clock has milliseconds, so the age repeats only if the token never rests.
        const jitterMs = kind === 'busy' ? 0 : (now / STEP_MS) % 7;
        stats.time_since_token_last_received = now - tokenAt + jitterMs + ageOffsetMs;
        for (const [name, value] of Object.entries(stats))
          if (announced[name] !== value) queue.push([name, value]);
        Object.assign(announced, stats);
      }
      if (kind === 'sync' || (now / STEP_MS) % drainSteps === 0) drain();
      if (kind === 'sync') meter.addSync(STEP_MS);
    }
  }
  drain();
  return { meter, blockedAt };
}

const phase = (kinds: Kind[], minSteps: number, maxSteps: number) =>
  fc.record({
    kind: fc.constantFrom(...kinds),
    steps: fc.integer({ min: minSteps, max: maxSteps }),
  });
const scenario = (phases: fc.Arbitrary<Phase[]>): fc.Arbitrary<Scenario> =>
  fc.record({
    tokenMs: fc.constantFrom(1000, 3000, 10_000, 30_000),
    phases,
    // The last value is an exporter that is stopped throughout.
    drainSteps: fc.constantFrom(10, 150, 160, 1e9),
    firstTickStep: fc.integer({ min: 1, max: 15 }),
    ageOffsetMs: fc.constantFrom(0, 2 ** 32),
  });
const SERVING: Phase = { kind: 'idle', steps: 16 };
/** Separates faults by a tick. Within one, the order of Totem's states is unknown. */
const withTokens = (phases: Phase[]) => phases.flatMap((each) => [each, SERVING]);
const anyPhases = fc
  .array(phase(['idle', 'busy', 'wait', 'gather', 'sync'], 1, 600), { maxLength: 16 })
  .map(withTokens);
const check = (property) =>
  fc.assert(property, { seed: 1400, numRuns: scaleRuns(500) });

/** The ticks date each end of a fault to 1.5 s, and miss a wait that is long only between two of them. */
const getToleranceSeconds = ({ phases, tokenMs }: Scenario) =>
  phases.reduce((sum, { kind, steps }) => {
    const ms = steps * STEP_MS;
    const isBorderline =
      kind === 'wait' && ms > tokenMs / 2 && ms <= tokenMs / 2 + TICK_MS;
    return (
      sum +
      (isBorderline ? ms : kind === 'wait' || kind === 'gather' ? TICK_MS + 10 : 0) /
        1000
    );
  }, 0.01);

test('the total is the blocked time, give or take a tick for each fault', () =>
  check(
    fc.property(scenario(anyPhases), (each) => {
      const { meter, blockedAt } = play(each);
      const errorSeconds = meter.totalSeconds - (blockedAt.length * STEP_MS) / 1000;
      expect(Math.abs(errorSeconds)).toBeLessThanOrEqual(getToleranceSeconds(each));
    }),
  ));

test('no second counts twice, however quickly the faults alternate', () =>
  check(
    fc.property(
      scenario(
        fc.array(phase(['wait', 'gather', 'sync'], 1, 30), {
          minLength: 40,
          maxLength: 80,
        }),
      ),
      (each) => {
        expect(play(each).meter.totalSeconds).toBeLessThanOrEqual(
          (now + TICK_MS) / 1000,
        );
      },
    ),
  ));

test('the recent time is that of the last three minutes, also if the announcements were queued', () =>
  check(
    fc.property(
      scenario(
        fc
          .array(phase(['idle', 'wait', 'gather'], 200, 1500), { maxLength: 8 })
          .map(withTokens),
      ),
      (each) => {
        const { meter, blockedAt } = play(each);
        const seconds =
          (blockedAt.filter((at) => at > now - 180_000).length * STEP_MS) / 1000;
        expect(Math.abs(meter.recent.seconds - seconds)).toBeLessThanOrEqual(
          getToleranceSeconds(each) + TICK_MS / 1000,
        );
      },
    ),
  ));

test('a busy ring, which announces nothing, makes the recent time expire too', () => {
  const phases: Phase[] = [
    { kind: 'wait', steps: 1000 },
    { kind: 'busy', steps: 2000 },
  ];
  const { meter } = play({
    tokenMs: 3000,
    phases,
    drainSteps: 160,
    firstTickStep: 1,
    ageOffsetMs: 0,
  });
  expect(meter.totalSeconds).toBeCloseTo(100, -0.5);
  expect(meter.recent).toMatchObject({ seconds: 0, pauseSeconds: 180 });
});

test('a healthy ring, stats.clear and a freeze of Corosync count nothing', () =>
  check(
    fc.property(
      scenario(
        fc.array(
          fc.oneof(
            phase(['idle', 'busy'], 1, 300).chain((each) =>
              fc.boolean().map((clears) => ({ ...each, clears })),
            ),
            phase(['freeze'], 100, 2000),
          ),
          { maxLength: 20 },
        ),
      ),
      (each) => {
        expect(play(each).meter.totalSeconds).toBe(0);
      },
    ),
  ));

test('a tick that contains a synchronization and a gather counts once', () => {
  const meter = new BlockedTimeMeter(() => true);
  meter.addTick(0);
  for (let tick = 0; tick < 10; tick++) {
    meter.addSync(800);
    meter.addTick(TICK_MS);
  }
  expect(meter.totalSeconds).toBe(15);
});

test('a wait after a synchronization without ticks loses at most one tick', () => {
  const meter = new BlockedTimeMeter(() => true);
  for (let sample = 0; sample < 100; sample++) meter.addSync(100);
  for (let tick = 1; tick <= 4; tick++) meter.addTick(tick * TICK_MS);
  expect(meter.totalSeconds).toBe(10 + 4.5);
});
