import type { Problem } from '../model/problem.ts';

/**
 * Returns a test for whether one of the failing checks inhibits a problem. The rules are in
 * the `inhibitedBy` field of each check.
 */
export function createIsInhibitedPredicate(
  failing: readonly Problem[],
): (problem: Problem) => boolean {
  const sources = new Set<string>();
  for (const { check, labels } of failing) {
    sources.add(check.id);
    for (const [name, value] of Object.entries(labels))
      sources.add(`${check.id} ${name}=${value}`);
  }
  return ({ check: { inhibitedBy = [] }, labels }) =>
    inhibitedBy.some((source) =>
      sources.has(
        typeof source === 'string'
          ? source
          : `${source.id} ${source.equal}=${labels[source.equal]}`,
      ),
    );
}

/**
 * Lengthens the alert delay of failover checks while a node is out of service, such as in
 * standby, because a lack of failover targets is expected then. A node for which exporter.yml
 * mutes the out-of-service check is taken to be out permanently, and lengthens no delay.
 */
export function extendAlertDelaysDuringPlannedWork(
  problems: readonly Problem[],
  applyOverrides: (problem: Problem) => Problem,
): readonly Problem[] {
  const hasPlannedWork = problems.some(
    (problem) =>
      problem.check.isPlannedWork && applyOverrides(problem).forSeconds !== Infinity,
  );
  if (!hasPlannedWork) return problems;
  return problems.map((problem) => {
    const forSeconds = problem.check.forSecondsDuringPlannedWork;
    return forSeconds === undefined ? problem : { ...problem, forSeconds };
  });
}
