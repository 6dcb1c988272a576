import { expect, test } from 'vitest';
import { diagnoseCluster } from '../../exporter/cli/doctor/findings.ts';
import type { ClusterState } from '../../exporter/health/state.ts';
import { formatProblemImpact, type Problem } from '../../exporter/model/problem.ts';
import { listProblems } from '../support/evaluate.ts';
import { buildCluster } from '../support/states.ts';

const listFailures = (state: ClusterState) =>
  diagnoseCluster(state).filter(({ level }) => level === 'FAIL');

test('a link that is down fails, with its check ID, cause, impact and next step', () => {
  const state = buildCluster({ broken: [[1, 2]] });
  const problem = listProblems(state)[0] as Problem;
  expect(listFailures(state)).toEqual([
    {
      level: 'FAIL',
      text: 'CorosyncLinkDown: Link 0 between node1 and node2 is down',
      details: [
        `Cause: ${problem.cause}.`,
        `Impact: ${formatProblemImpact(problem)}`,
        `Next step: ${problem.command}`,
      ],
    },
  ]);
});

test('an offline node is only a note', () => {
  const state = buildCluster({ absent: [3] });
  expect(listFailures(state)).toEqual([]);
  expect(diagnoseCluster(state).map(({ text }) => text)).toContain(
    'CorosyncNodeMissing: node3 is offline',
  );
});

test('an isolated node fails, with the fault of its own network if one is known', () => {
  expect(listFailures(buildCluster({ absent: [2, 3] }))).toMatchObject([
    { text: 'No link reaches another node' },
  ]);
  const localLinkFaults = [
    { link: 0, cause: 'node1 has no carrier on eth0', command: 'ip link' },
  ];
  expect(listFailures(buildCluster({ absent: [2, 3], localLinkFaults }))).toMatchObject(
    [{ text: 'node1 has no carrier on eth0' }],
  );
});
