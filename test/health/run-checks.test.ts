import { beforeEach, expect, test, vi } from 'vitest';
import type { CheckInputs } from '../../exporter/collectors/check-inputs.ts';
import { runChecks } from '../../exporter/health/run-checks.ts';
import type { CheckDefinition } from '../../exporter/model/check.ts';
import {
  type CheckInput,
  CheckList,
  NOT_APPLICABLE,
} from '../../exporter/model/check-finder.ts';
import { createProblem, type Problem } from '../../exporter/model/problem.ts';
import { buildCluster } from '../support/states.ts';

interface DerivedInputs {
  readonly names: CheckInput<readonly string[]>;
  readonly analysis: CheckInput<readonly Problem[]>;
}

let checks: CheckList<CheckInputs & DerivedInputs>;
beforeEach(() => {
  checks = new CheckList();
});

const common = {
  severity: 'warning',
  labels: ['name'],
  summary: '',
  impact: '',
  rebootRefusal: { kind: 'none', because: 'It is a test.' },
} as const;
const report = (check: CheckDefinition<'name'>, name: string): Problem =>
  createProblem(check, { name }, { command: 'true' });

/** Runs the defined checks on a cluster whose links are unknown. */
function run(checkInputs: Readonly<Record<string, () => unknown>> = {}) {
  const { failing, unknownChecks, errors } = runChecks(
    [{ name: 'test', checks: [...checks], checkInputs }],
    buildCluster({ links: undefined }),
    { services: [], nodes: [] },
  );
  return {
    failing: failing.map(({ check, labels }) => `${check.id} ${labels.name}`),
    unknown: Object.fromEntries(
      Array.from(unknownChecks, ([id, { missingInputs }]) => [id, missingInputs]),
    ),
    failedCollectors: [...errors.keys()],
  };
}

const PASSES = { failing: [], unknown: {}, failedCollectors: [] };

test('a check that lacks an input is unknown, unless its component is not installed', () => {
  const find = vi.fn(() => []);
  checks.define({ ...common, id: 'A', needs: ['links', 'names'], find });
  expect(run({ names: () => ['a'] })).toEqual({
    ...PASSES,
    unknown: { A: ['links'] },
  });
  expect(run({ names: () => NOT_APPLICABLE })).toEqual(PASSES);
  expect(find).not.toHaveBeenCalled();
});

test('a check that lacks an input to resolve still reports its problems, and is unknown', () => {
  checks.define({
    ...common,
    id: 'A',
    needs: ['localNodeName'],
    needsToResolve: ['links'],
    find: ({ localNodeName }, check) => [report(check, localNodeName)],
  });
  expect(run()).toEqual({
    ...PASSES,
    failing: ['A node1'],
    unknown: { A: ['links'] },
  });
});

test('a finder receives only its declared inputs, and runs once for all variants', () => {
  const received: object[] = [];
  checks.defineVariants(
    {
      ...common,
      id: 'A',
      needs: ['up'],
      uses: ['names'],
      find(inputs, check) {
        received.push(inputs);
        // @ts-expect-error An input that is not declared cannot be used.
        const _: CheckInputs['votes'] = inputs.votes;
        return [report(check.second, 'a')];
      },
    },
    { first: { summary: '' }, second: { summary: '' } },
  );
  expect(run({ names: () => NOT_APPLICABLE })).toEqual({
    ...PASSES,
    failing: ['A a'],
  });
  expect(received).toStrictEqual([{ up: true, names: undefined }]);
});

test('a shared analysis runs once, and keeps the order of the problems of the known checks', () => {
  const share = (id: string, ...needs: 'links'[]) =>
    checks.define({
      ...common,
      id,
      needs: ['analysis', ...needs],
      find: ({ analysis }) => analysis,
    });
  const [A, B, C] = [share('A'), share('B'), share('C', 'links')];
  const analysis = vi.fn(() => [
    report(B, '1'),
    report(C, '2'),
    report(A, '3'),
    report(B, '4'),
  ]);
  expect(run({ analysis })).toEqual({
    ...PASSES,
    failing: ['B 1', 'A 3', 'B 4'],
    unknown: { C: ['links'] },
  });
  expect(analysis).toHaveBeenCalledOnce();
});

test('an input that throws affects only the checks that declare it, in the order of declaration', () => {
  const declare = (id: string, ...needs: 'names'[]) =>
    checks.define({ ...common, id, needs, find: (_, check) => [report(check, 'a')] });
  declare('C');
  declare('B', 'names');
  declare('A');
  const names = () => {
    throw new Error('test bug');
  };
  expect(run({ names })).toEqual({
    failing: ['C a', 'A a'],
    unknown: { B: [] },
    failedCollectors: ['test'],
  });
});
