import type { HealthCheckResults } from '../health/evaluate.ts';
import type { UnknownCheck } from '../health/run-checks.ts';
import {
  type Alert,
  formatProblemSummary,
  getProblemKey,
  type Problem,
} from '../model/problem.ts';
import { log } from '../util/log.ts';

/** What a check says about one subject. `failing`: it fails, but raises no alert. */
type CheckState = Alert['state'] | 'failing' | 'unknown or inhibited' | 'ok';

interface CheckResult {
  readonly problem: Problem;
  readonly state: CheckState;
}

/** Logs each change of a health check's state, at the level `debug`. */
export class CheckStateLog {
  /** The last results that were not `ok`, by the key of their problem. */
  readonly #results = new Map<string, CheckResult>();
  #unknownChecks: ReadonlyMap<string, UnknownCheck> = new Map();

  /** Logs how an evaluation and its alerts differ from the previous ones. */
  update(evaluation: HealthCheckResults, alerts: readonly Alert[]): void {
    if (!log.isEnabled('debug')) return;
    this.#logUnknownChecks(evaluation.unknownChecks);
    for (const [key, result] of this.#collectResults(evaluation, alerts)) {
      if (result.state !== this.#results.get(key)?.state) logResult(result);
      if (result.state === 'ok') this.#results.delete(key);
      else this.#results.set(key, result);
    }
  }

  /** Returns the current result for each subject that fails now, or has not yet recovered. */
  #collectResults(
    { problems, isUnknown }: HealthCheckResults,
    alerts: readonly Alert[],
  ): ReadonlyMap<string, CheckResult> {
    const results = new Map<string, CheckResult>();
    const set = (problem: Problem, state: CheckState): void => {
      results.set(getProblemKey(problem), { problem, state });
    };
    for (const { problem } of this.#results.values())
      set(problem, isUnknown(problem) ? 'unknown or inhibited' : 'ok');
    for (const problem of problems) set(problem, 'failing');
    for (const alert of alerts) set(alert, alert.state);
    return results;
  }

  /** Dozens of checks become unknown when Corosync stops, so they share a line. */
  #logUnknownChecks(current: ReadonlyMap<string, UnknownCheck>): void {
    const previous = this.#unknownChecks;
    this.#unknownChecks = current;
    const added = [...current.values()].filter(({ check }) => !previous.has(check.id));
    if (added.length > 0)
      log.debug('Checks became unknown', {
        missing_inputs: [
          ...new Set(added.flatMap((each) => each.missingInputs)),
        ].join(),
        checks: added.map(({ check }) => check.id).join(),
      });
    const removed = [...previous.keys()].filter((id) => !current.has(id));
    if (removed.length > 0)
      log.debug('Checks are no longer unknown', { checks: removed.join() });
  }
}

function logResult({ problem, state }: CheckResult): void {
  const isFailing = state !== 'ok' && state !== 'unknown or inhibited';
  log.debug('Check changed its state', {
    check: problem.check.id,
    ...problem.labels,
    state,
    ...(isFailing && { summary: formatProblemSummary(problem), cause: problem.cause }),
  });
}
