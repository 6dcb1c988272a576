import { expect, test } from 'vitest';
import { buildNagiosCheckResult } from '../../../exporter/cli/check/check.ts';
import type { ClusterState } from '../../../exporter/health/state.ts';
import { summarizeHealth } from '../../../exporter/status/summary.ts';
import { buildCluster, buildPacemaker, buildResource } from '../../support/states.ts';
import { formatIdentity } from './assess.ts';

/** Builds a cluster in which both members of the group db were found on node2 and node3. */
function buildAfterDuplicate(hours: number, duplicates: string[] = []): ClusterState {
  const members = ['postgres', 'vip'];
  const time = buildCluster().time - hours * 3_600_000;
  return buildCluster({
    pacemaker: buildPacemaker(
      members.map((id) => buildResource(id, ['node2'], { group: 'db', duplicates })),
    ),
    events: members.map((resource) => ({
      kind: 'duplicate',
      time,
      resource,
      node: 'node2',
      other: 'node3',
    })),
  });
}

test('status and check report for a day that a service ran twice', () => {
  const state = buildAfterDuplicate(23);
  expect(state.problems.map(formatIdentity)).toEqual(['PacemakerResourceRanTwice db']);
  expect(summarizeHealth(state, state.problems).level).toBe('warning');
  expect(buildNagiosCheckResult(state, undefined, true).status).toBe(1);
  expect(buildAfterDuplicate(25).problems).toEqual([]);
});

test('a service that still runs twice has only the critical problem', () => {
  const { problems } = buildAfterDuplicate(0, ['node2', 'node3']);
  expect(problems.map(formatIdentity)).toEqual([
    'PacemakerResourceDuplicate/active db',
  ]);
});
