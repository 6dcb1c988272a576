import { expect, onTestFinished, test, vi } from 'vitest';
import { buildNagiosCheckResult } from '../../../exporter/cli/check/check.ts';
import { parsePacemakerStatus } from '../../../exporter/collectors/pacemaker/parse/crm-mon.ts';
import { dropFailedDuplicateInstances } from '../../../exporter/collectors/pacemaker/parse/operation-results.ts';
import { PacemakerStatusReader } from '../../../exporter/collectors/pacemaker/reading/reader.ts';
import { addEventsMissingFromCrmMon } from '../../../exporter/collectors/pacemaker/reading/retained-events.ts';
import type {
  PacemakerResource,
  PacemakerState,
} from '../../../exporter/collectors/pacemaker/state.ts';
import type { ClusterState } from '../../../exporter/health/state.ts';
import { summarizeHealth } from '../../../exporter/status/summary.ts';
import {
  buildCluster,
  buildPacemaker,
  buildPacemakerNode,
  buildResource,
} from '../../support/states.ts';
import { formatIdentity } from './assess.ts';
import { createHelperOutput } from './situation.ts';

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

/** Parses a status in which `vm` is active on these nodes, after these operations (TASK or TASK=CODE) on node2. */
function parseStatus(nodes: string[], tasks: string[], ageMs = 0): PacemakerState {
  const time = new Date(Date.now() - ageMs).toISOString();
  const active = nodes.map((name) => `<node name="${name}" cached="true"/>`);
  const operations = tasks
    .map((each) => each.split('='))
    .map(
      ([task, rc = 0]) =>
        `<operation_history task="${task}" rc="${rc}" last-rc-change="${time}"/>`,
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

test.each([
  ['is restarted there', 'probe start monitor', true],
  ['is found stopped', 'probe=7 start', false],
  ['is left alone', 'probe monitor', false],
])('an instance that is probed, and %s', (_, tasks, isDuplicate) => {
  expect(
    findsDuplicate(
      parseStatus(['node1'], tasks.split(' ')),
      parseStatus(['node1'], []),
    ),
  ).toBe(isDuplicate);
});

/** Formats a status from each node's operations (TASK CALL SECOND). `vm` runs unless it was stopped. */
function formatHistory(node1: string[], node2: string[], managed = true): string {
  const nodes = Object.entries({ node1, node2 });
  const active = nodes
    .filter(([, all]) => all.length > 0 && !/^stop \d/.test(`${all.at(-1)}`))
    .map(([name]) => `<node name="${name}" cached="true"/>`);
  const histories = nodes.map(([name, all]) => {
    const operations = all
      .map((each) => each.split(' '))
      .map(
        ([task, call, second]) =>
          `<operation_history task="${task}" call="${call}" rc="0" last-rc-change="2026-01-01 00:00:${second}Z"/>`,
      );
    return `<node name="${name}"><resource_history id="vm">${operations.join('')}</resource_history></node>`;
  });
  return `<pacemaker-result><nodes><node name="node1" id="1" type="member" online="true"/></nodes>
    <resources><resource id="vm" role="Started" active="true" managed="${managed}">${active.join('')}</resource></resources>
    <node_history>${histories.join('')}</node_history></pacemaker-result>`;
}

const parseHistory = (node1: string[], node2: string[], managed = true) =>
  parsePacemakerStatus(formatHistory(node1, node2, managed)) as PacemakerState;

const OLD = ['start 20 10', 'monitor 21 10'];
const TAKEOVER = ['start 30 20', 'monitor 31 20'];

// biome-ignore format: a table
test.each<[string, string[], string[], number]>([
  ['nothing changes', OLD, TAKEOVER, 0],
  ['the DC replaces the history of the other node', OLD, [], 0],
  ['its probe finds nothing', [], TAKEOVER, 0],
  ['the resource moves back after a boot', ['start 24 40'], ['stop 32 40'], 0],
  ['its probe finds the resource', ['probe 5 40'], TAKEOVER, 1],
  ['Pacemaker begins to stop it there', ['monitor 21 10', 'stop -1 40'], TAKEOVER, 1],
  ['Pacemaker has stopped it there', ['stop 22 40'], TAKEOVER, 1],
  ['Pacemaker is restarting it there', ['monitor 21 10', 'start -1 40'], ['stop 32 40'], 1],
  ['Pacemaker has stopped the other instance', OLD, ['stop 32 40'], 1],
])('a node returns with results from before the failover, and %s', (_, node1, node2, count) => {
  const countDuplicates = ({ events }: PacemakerState) =>
    events.filter(({ kind }) => kind === 'duplicate').length;
  const joining = addEventsMissingFromCrmMon(parseHistory(OLD, TAKEOVER), undefined);
  expect(countDuplicates(joining)).toBe(0);
  expect(joining.resources).toMatchObject([{ duplicates: [], active: [{ node: 'node2' }] }]);
  const next = addEventsMissingFromCrmMon(parseHistory(node1, node2), joining);
  expect(countDuplicates(next)).toBe(count);
});

test.each<[string, string[], string[], boolean]>([
  ['the returning node is the second one', TAKEOVER, OLD, false],
  [
    'it has a result from after the failover',
    ['start 20 10', 'monitor 21 25'],
    [...TAKEOVER, 'monitor 32 30'],
    true,
  ],
  ['both have started in the same second', ['start 20 20'], TAKEOVER, true],
  ['its results have no time', ['start 20 xx'], TAKEOVER, true],
])(
  'two instances are judged by their results if %s',
  (_, node1, node2, isDuplicate) => {
    expect(findsDuplicate(parseHistory(node1, node2))).toBe(isDuplicate);
  },
);

test.each([
  ['has kept running', { 1: 700 }, { 1: 700 }, 1],
  ['is a new process', { 1: 700 }, { 1: 650 }, 0],
  [
    'has the same process ID in a new boot',
    { 1: 700 },
    { 1: 700 },
    0,
    { nextBoot: 'second' },
  ],
  [
    'has stopped its resources without quorum',
    { 1: 700 },
    { 1: 700 },
    0,
    { needed: 2 },
  ],
  [
    'has frozen its resources without quorum',
    { 1: 700 },
    { 1: 700 },
    1,
    { needed: 2, policy: 'freeze' },
  ],
  ['was not seen before', {}, { 1: 700 }, 0],
  ['is unknown', {}, {}, 0],
])(
  'a quick start overwrites the old results of a node whose controller %s',
  async (_, before, after, count, {
    nextBoot = 'first',
    needed = 1,
    policy = 'stop',
  } = {}) => {
    let xml = '';
    let boot = 'first';
    const reader = new PacemakerStatusReader(createHelperOutput(() => xml));
    const read = (node1: string[], node2: string[], pids: Record<number, number>) => {
      xml = formatHistory(node1, node2).replace(
        '<nodes>',
        `<summary><cluster_options no-quorum-policy="${policy}"/></summary>$&`,
      );
      return reader.report(
        buildCluster({
          nodes: 2,
          needed,
          groups: [{ name: 'crmd', members: {}, pids }],
          peerReports: { 1: { quorate: true, boot } },
        }),
      );
    };
    await read(OLD, [], {});
    await read(OLD, [], before);
    await read([], TAKEOVER, {});
    boot = nextBoot;
    await read(OLD, TAKEOVER, after);
    const { events } = await read(['start 24 40'], ['stop 32 40'], after);
    expect(events?.filter(({ kind }) => kind === 'duplicate')).toHaveLength(count);
  },
);

test('old results count for a resource on which Pacemaker does not act', () => {
  expect(findsDuplicate(parseHistory(OLD, TAKEOVER, false))).toBe(true);
});

const stray = (resource: string, node: string) => ({
  resource,
  node,
  foundAt: Date.now(),
});

test.each<
  [string, Partial<PacemakerResource>, PacemakerState['strayInstances'], boolean]
>([
  ['was running nowhere else', { active: [] }, [], false],
  ['had failed on its node', { failed: true }, [], false],
  ['is a clone', { clone: 'all' }, [], false],
  ['is part of a bundle', { bundle: 'all' }, [], false],
  ['is a fence device', { agent: 'stonith:fence_ipmilan' }, [], false],
  ['was found on another node before', {}, [stray('vm', 'node3')], true],
  ['follows another on that node', {}, [stray('db', 'node2')], true],
])(
  'a stopped second instance of a resource that %s',
  (_, details, strayInstances, isDuplicate) => {
    const before = buildPacemaker([buildResource('vm', ['node1'], details)], {
      strayInstances,
    });
    expect(
      findsDuplicate({ ...before, strayInstances: [stray('vm', 'node2')] }, before),
    ).toBe(isDuplicate);
  },
);

test('each further node of a duplicate is an event, which keeps its time', () => {
  const build = (...duplicates: string[]) =>
    buildPacemaker([buildResource('vm', duplicates, { duplicates })]);
  const first = {
    kind: 'duplicate',
    time: 1,
    resource: 'vm',
    node: 'node1',
    other: 'node2',
  } as const;
  const previous = { ...build('node1', 'node2'), events: [first] };
  expect(
    addEventsMissingFromCrmMon(build('node3', 'node2', 'node1'), previous).events,
  ).toEqual([{ ...first, time: expect.any(Number), other: 'node3' }, first]);
});

test('the source of a migration, or a node whose probe has failed, leaves no duplicate behind', () => {
  const vm = buildResource('vm', ['node1', 'node2'], {
    duplicates: ['node1', 'node2'],
    failed: true,
  });
  const events = [
    { kind: 'failed', time: 1, resource: 'vm', node: 'node2', reason: '' },
  ] as const;
  expect(dropFailedDuplicateInstances(vm, { events }).duplicates).toEqual([]);
  expect(
    parseStatus(['node1', 'node2'], ['probe', 'monitor', 'migrate_to']).resources[0]
      ?.duplicates,
  ).toEqual([]);
});

test('no other event, and no duplicate of a deleted resource, says that a service ran twice', () => {
  const state = buildAfterDuplicate(1);
  const pacemaker = buildPacemaker([buildResource('web', ['node1'])]);
  const events = [
    ...state.events,
    { kind: 'started', time: state.time, resource: 'web', node: 'node1' } as const,
  ];
  expect(buildCluster({ pacemaker, events }).problems).toEqual([]);
});

// While a node joins, the DC replaces the operation history, and a status can fall into that.
test.each<[string, Partial<PacemakerState>, number, boolean]>([
  ['had no history for a moment', {}, 5_000, true],
  ['had no history for minutes', {}, 120_000, false],
  [
    'was stopped',
    { events: [{ kind: 'stopped', time: 1, resource: 'vm', node: 'node1' }] },
    5_000,
    false,
  ],
  [
    'was lost with its node',
    { nodes: [buildPacemakerNode(1, { online: false })] },
    5_000,
    false,
  ],
])('a second instance of a resource that %s', (_, changes, gapMs, isDuplicate) => {
  const running = buildPacemaker([buildResource('vm', ['node1'])]);
  const gap = buildPacemaker([buildResource('vm', [])], changes);
  const before = addEventsMissingFromCrmMon(
    gap,
    addEventsMissingFromCrmMon(gap, running),
  );
  vi.setSystemTime(Date.now() + gapMs);
  onTestFinished(() => void vi.useRealTimers());
  expect(
    findsDuplicate({ ...running, strayInstances: [stray('vm', 'node2')] }, before),
  ).toBe(isDuplicate);
});
