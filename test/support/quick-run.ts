/** `npm test` sets this variable. */
export const IS_QUICK_RUN = process.env.QUICK_TESTS === '1';

/**
 * Returns how many random cases a property test runs: in a quick run, the first tenth. The soak
 * group `properties` runs all of them.
 */
export const scaleRuns = (runs: number): number =>
  IS_QUICK_RUN ? Math.ceil(runs / 10) : runs;
