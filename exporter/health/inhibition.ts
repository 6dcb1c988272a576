import type { Problem } from '../model/problem.ts';
import { groupBy } from '../util/group-by.ts';
import { memoizeByObjectIdentity } from '../util/memoize.ts';

/**
 * Returns a test for whether one of the failing checks inhibits a problem. The rules are in
 * the `inhibitedBy` field of each check.
 */
export function createIsInhibitedPredicate(
  failing: readonly Problem[],
): (problem: Problem) => boolean {
  const failingById = groupBy(
    failing.filter(({ inhibitsNothing }) => !inhibitsNothing),
    ({ check }) => check.id,
  );
  // Most checks inhibit no other, so their label values are collected only on demand.
  const collectLabelValues = memoizeByObjectIdentity(
    ({ id, equal }: { readonly id: string; readonly equal: string }) =>
      new Set(failingById.get(id)?.flatMap(({ labels }) => labels[equal] ?? [])),
  );
  return ({ check: { id, inhibitedBy }, labels }) =>
    inhibitedBy?.some((source) =>
      typeof source === 'string'
        ? failingById.get(source)?.some((each) => !each.doesNotInhibit?.includes(id))
        : collectLabelValues(source).has(labels[source.equal] as string),
    ) ?? false;
}

/**
 * Lengthens the alert delay of failover checks while a node is out of service, such as in
 * standby, because a lack of failover targets is expected then. A node for which exporter.yml
 * mutes the out-of-service check, or that is usually off, lengthens no delay.
 */
export function extendAlertDelaysDuringPlannedWork(
  problems: readonly Problem[],
  applyOverrides: (problem: Problem) => Problem,
  usuallyOff: readonly string[] = [],
): readonly Problem[] {
  const hasPlannedWork = problems.some(
    (problem) =>
      problem.check.isPlannedWork &&
      !usuallyOff.includes(problem.labels.node ?? '') &&
      applyOverrides(problem).forSeconds !== Infinity,
  );
  if (!hasPlannedWork) return problems;
  return problems.map((problem) => {
    const forSeconds = problem.check.forSecondsDuringPlannedWork;
    return forSeconds === undefined ? problem : { ...problem, forSeconds };
  });
}
