import { getLocalNodeName } from '../corosync/config.ts';
import type { Problem } from '../model/problem.ts';
import { groupBy } from '../util/group-by.ts';
import { formatList } from '../util/text.ts';
import { CorosyncExporterLimitExceeded, createExceededLimitProblem } from './checks.ts';
import type { ClusterSnapshot } from './state.ts';

/** The most problems that all get an alert. More would fill the heap, and delay scrapes. */
const MAX_ALERTS = 6_000;
/**
 * The alerts that each health check keeps beyond `MAX_ALERTS`. Its other problems still appear
 * on the status page, and still block reboots.
 */
const REDUCED_ALERTS_PER_CHECK = 1_000;

/** Selects the problems that get an alert: all of them, unless there are too many. */
export function dropProblemsBeyondAlertLimit(
  problems: readonly Problem[],
): readonly Problem[] {
  const dropped = new Set(
    listOversizedChecks(problems).flatMap((each) =>
      each.slice(REDUCED_ALERTS_PER_CHECK),
    ),
  );
  return dropped.size === 0 ? problems : problems.filter((each) => !dropped.has(each));
}

/** Returns a problem that names the checks for which some problems get no alert, if any. */
export function findAlertLimitProblems(
  state: ClusterSnapshot,
  problems: readonly Problem[],
): readonly Problem[] {
  const checkIds = listOversizedChecks(problems).map(([{ check }]) => check.id);
  if (checkIds.length === 0) return [];
  return [
    createExceededLimitProblem(CorosyncExporterLimitExceeded, getLocalNodeName(state), {
      input: 'number of alerts',
      cause: `there are more than ${MAX_ALERTS} problems, so only ${REDUCED_ALERTS_PER_CHECK} each of ${formatList(checkIds)} have an alert`,
      command: 'corosync-exporter check --now',
    }),
  ];
}

/** Lists the problems of each check that has more than may become alerts. */
function listOversizedChecks(
  problems: readonly Problem[],
): readonly (readonly [Problem, ...Problem[]])[] {
  if (problems.length <= MAX_ALERTS) return [];
  const alerting = problems.filter(({ forSeconds }) => forSeconds !== Infinity);
  if (alerting.length <= MAX_ALERTS) return [];
  return [...groupBy(alerting, ({ check }) => check.id).values()].filter(
    ({ length }) => length > REDUCED_ALERTS_PER_CHECK,
  );
}
