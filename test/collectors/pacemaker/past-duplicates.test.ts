import { expect, test } from 'vitest';
import { buildNagiosCheckResult } from '../../../exporter/cli/check/check.ts';
import { parsePacemakerStatus } from '../../../exporter/collectors/pacemaker/parse/crm-mon.ts';
import { addEventsMissingFromCrmMon } from '../../../exporter/collectors/pacemaker/retained-events.ts';
import type { PacemakerState } from '../../../exporter/collectors/pacemaker/state.ts';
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

/** Parses a status in which `vm` is active on these nodes, after these operations on node2. */
function parseStatus(nodes: string[], tasks: string[], ageMs = 0): PacemakerState {
  const time = new Date(Date.now() - ageMs).toISOString();
  const active = nodes.map((name) => `<node name="${name}" cached="true"/>`);
  const operations = tasks.map(
    (task) => `<operation_history task="${task}" rc="0" last-rc-change="${time}"/>`,
  );
  return parsePacemakerStatus(`<pacemaker-result><nodes><node name="node1"/></nodes>
    <resources><resource id="vm" role="Started" active="true" managed="true">${active.join('')}</resource></resources>
    <node_history><node name="node2"><resource_history id="vm">${operations.join('')}</resource_history></node></node_history>
    </pacemaker-result>`) as PacemakerState;
}

const findsDuplicate = (state: PacemakerState, previous?: PacemakerState): boolean =>
  addEventsMissingFromCrmMon(state, previous).events.some(
    ({ kind }) => kind === 'duplicate',
  );

test('a live migration is no duplicate, and an earlier one hides none', () => {
  const both = ['node1', 'node2'];
  expect(findsDuplicate(parseStatus(both, ['monitor', 'migrate_to', 'stop']))).toBe(
    false,
  );
  expect(findsDuplicate(parseStatus(both, ['migrate_to', 'monitor', 'stop']))).toBe(
    true,
  );
});

test('a second instance that Pacemaker stops between two statuses is found once', () => {
  const before = parseStatus(['node1'], []);
  const after = parseStatus(['node1'], ['probe', 'stop']);
  expect(findsDuplicate(after, before)).toBe(true);
  expect(findsDuplicate(after, after)).toBe(false);
  // A live migration after a refresh ends with a stop on its source.
  expect(
    findsDuplicate(parseStatus(['node1'], ['probe', 'migrate_to', 'stop']), before),
  ).toBe(false);
  // A move after a refresh, and the old history of a node that rejoins.
  expect(findsDuplicate(after, parseStatus(['node2'], ['probe']))).toBe(false);
  expect(
    findsDuplicate(parseStatus(['node1'], ['probe', 'stop'], 600_000), before),
  ).toBe(false);
});
