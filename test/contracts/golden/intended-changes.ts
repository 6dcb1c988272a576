/** Released output that a later version changes on purpose. */
interface IntendedChange {
  readonly reason: string;
  /** Matches the names of the affected scenarios. */
  readonly scenario: RegExp;
  /** Matches the paths that a failing test prints. Keep it as narrow as possible. */
  readonly path: RegExp;
}

/** Each entry needs a line in the changelog, and a test of the new behavior. */
const intendedChanges: readonly IntendedChange[] = [];

/** Whether a difference from the release at this path is intended. */
export const isIntendedChange = (scenario: string, path: string): boolean =>
  intendedChanges.some((each) => each.scenario.test(scenario) && each.path.test(path));
