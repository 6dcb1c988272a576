import { globSync, readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { expect, test } from 'vitest';
import { collectors } from '../../exporter/collectors/index.ts';
import { allChecks } from '../../exporter/health/catalog.ts';
import { exporterCheckSource } from '../../exporter/health/evaluate.ts';
import { type CheckSource, runChecks } from '../../exporter/health/run-checks.ts';
import type { ClusterSnapshot } from '../../exporter/health/state.ts';
import type { Check } from '../../exporter/model/check-finder.ts';
import { CheckList } from '../../exporter/model/check-finder.ts';
import { createProblem } from '../../exporter/model/problem.ts';
import { buildCluster } from '../support/states.ts';

// Every declared check runs here with a finder that always fails, and with placeholders for
// its inputs. So a problem that disappears has been lost by the evaluation.

const sources: readonly CheckSource<ClusterSnapshot>[] = [
  ...collectors,
  exporterCheckSource,
];

const listInputs = ({ needs, needsToResolve, uses }: Check) => [
  ...needs,
  ...needsToResolve,
  ...uses,
];

const listIds = (checks: readonly { id: string }[]): string[] =>
  [...new Set(checks.map(({ id }) => id))].sort();

function run(
  source: CheckSource<ClusterSnapshot>,
  { missing, throwing }: { missing?: string; throwing?: string },
) {
  const checks = source.checks.map((check) => {
    const find = () => {
      if (check.id === throwing) throw new Error('a bug');
      return [createProblem(check.variants[0], {}, { command: 'true' })];
    };
    return { ...check, find };
  });
  const checkInputs = Object.fromEntries(
    checks
      .flatMap(listInputs)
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

test('every file that defines checks is in the list of its collector', async () => {
  const files = globSync('exporter/**/*.ts').filter((file) =>
    readFileSync(file, 'utf8').includes('new CheckList<'),
  );
  const modules = await Promise.all(files.map((file) => import(resolve(file))));
  const listed = new Set(sources.flatMap(({ checks }) => checks));
  const forgotten = files.filter((_, index) => {
    const list = Object.values(modules[index]).find(
      (each) => each instanceof CheckList,
    );
    return !list || [...list].some((check) => !listed.has(check));
  });
  expect(forgotten).toEqual([]);
  expect(listIds([...listed])).toEqual(listIds(allChecks));
});

test.each(sources)(
  '$name: a missing input makes the checks that need it unknown, and no other',
  (source) => {
    const select = (matches: (check: Check) => boolean) =>
      listIds(source.checks.filter(matches));
    for (const missing of new Set(source.checks.flatMap(listInputs)))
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
