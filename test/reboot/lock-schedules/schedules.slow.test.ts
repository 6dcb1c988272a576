import { expect, test } from 'vitest';
import { Schedule } from './schedule.ts';

// A longer run: LOCK_SEED=5000 LOCK_SCHEDULES=1000 npx vitest run --project slow lock-schedules
const FIRST_SEED = Number(process.env.LOCK_SEED ?? 1);
const SCHEDULES = Number(process.env.LOCK_SCHEDULES ?? 200);

test('no schedule of requests and faults approves two nodes at once, or leaves the lock stuck', {
  timeout: SCHEDULES * 1_000,
}, async () => {
  const violations: string[] = [];
  let approvalCount = 0;
  for (let seed = FIRST_SEED; seed < FIRST_SEED + SCHEDULES; seed += 1) {
    const schedule = new Schedule(seed);
    await schedule.run();
    violations.push(...schedule.violations.map((each) => `seed ${seed}: ${each}`));
    approvalCount += schedule.approvalCount;
  }
  expect(violations).toEqual([]);
  // A lock that refuses everything would pass otherwise.
  expect(approvalCount).toBeGreaterThan(2 * SCHEDULES);
});
