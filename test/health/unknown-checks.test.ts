import { expect, test } from 'vitest';
import { collectors } from '../../exporter/collectors/index.ts';
import { allChecks } from '../../exporter/health/catalog.ts';
import { exporterCheckSource } from '../../exporter/health/evaluate.ts';
import { type CheckSource, runChecks } from '../../exporter/health/run-checks.ts';
import type { ClusterSnapshot } from '../../exporter/health/state.ts';
import type { CheckDefinition } from '../../exporter/model/check.ts';
import type { CheckFinder } from '../../exporter/model/check-finder.ts';
import { createProblem } from '../../exporter/model/problem.ts';
import { buildCluster } from '../support/states.ts';

// Every declared check runs here with a finder that always fails, and with placeholders for
// its inputs. So a problem that disappears has been lost by the evaluation.

const sources: readonly CheckSource<ClusterSnapshot>[] = [
  ...collectors,
  exporterCheckSource,
];

const listInputs = (finder?: CheckFinder): readonly string[] =>
  finder ? [...finder.needs, ...finder.needsToResolve, ...finder.uses] : [];

const listIds = (checks: readonly CheckDefinition[]): string[] =>
  [...new Set(checks.map(({ id }) => id))].sort();

function run(
  source: CheckSource<ClusterSnapshot>,
  { missing, throwing }: { missing?: string; throwing?: string },
) {
  const checks = source.checks.map((check) => {
    const find = () => {
      if (check.id === throwing) throw new Error('a bug');
      return [createProblem(check, {}, { command: 'true' })];
    };
    return { ...check, finder: { ...(check.finder as CheckFinder), find } };
  });
  const checkInputs = Object.fromEntries(
    checks
      .flatMap(({ finder }) => listInputs(finder))
      .map((name) => [name, () => (name === missing ? undefined : true)]),
  );
  const cluster = buildCluster();
  const results = runChecks(
    [{ name: source.name, checks, checkInputs }],
    cluster,
    cluster.manager,
  );
  return {
    failing: listIds(results.failing.map(({ check }) => check)),
    unknown: [...results.unknownChecks.keys()].sort(),
  };
}

test('every check in the catalog has a finder', () => {
  const found = sources.flatMap(({ checks }) => checks.filter(({ finder }) => finder));
  expect(listIds(found)).toEqual(listIds(allChecks));
});

test.each(sources)(
  '$name: a missing input makes the checks that need it unknown, and no other',
  (source) => {
    const select = (matches: (finder: CheckFinder) => boolean) =>
      listIds(source.checks.filter(({ finder }) => finder && matches(finder)));
    for (const missing of new Set(
      source.checks.flatMap(({ finder }) => listInputs(finder)),
    ))
      expect(run(source, { missing }), missing).toEqual({
        failing: select(({ needs }) => !needs.includes(missing)),
        unknown: select(({ needs, needsToResolve }) =>
          [...needs, ...needsToResolve].includes(missing),
        ),
      });
  },
);

test.each(sources)(
  '$name: a finder that throws makes its check alone unknown',
  (source) => {
    const ids = listIds(source.checks);
    for (const throwing of ids)
      expect(run(source, { throwing })).toEqual({
        failing: ids.filter((id) => id !== throwing),
        unknown: [throwing],
      });
  },
);
