import { test } from 'vitest';

/** `npm test` sets this variable. `npm run test:all` does not, and so runs everything. */
export const IS_QUICK_RUN = process.env.QUICK_TESTS === '1';

/** Returns how many random cases a property test runs: in a quick run, the first tenth. */
export const scaleRuns = (runs: number): number =>
  IS_QUICK_RUN ? Math.ceil(runs / 10) : runs;

/** Declares a test that a quick run skips. It is for single slow tests in a fast file. */
export const slowTest = test.skipIf(IS_QUICK_RUN);
