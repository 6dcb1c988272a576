import { expect, test } from 'vitest';
import { needsOperatorAction } from '../../../exporter/model/problem.ts';
import {
  assess,
  buildPinRule,
  type Files,
  IDLE_LRM,
  identifyProblem,
  seconds,
  started,
  status,
  THREE_GUESTS,
} from './pve.ts';

const buildResources = (id: string): Files => ({
  'ha/resources.cfg': `${id.replace(':', ': ')}\n`,
});
const twentyDaysOld = { timestamp: seconds() - 20 * 86_400 };

const MANAGER_DOWN = 'ProxmoxHaDown/manager';
const QUEUED = { 'ProxmoxGuestQueued/stalled vm:100': 'ha/resources.cfg' };
const expectNoneReady = (cause: string) => ({
  'ProxmoxFailoverNotReady vm:100 node1': cause,
  'ProxmoxFailoverNotReady vm:101 node1': cause,
  'ProxmoxFailoverNotReady ct:102 node2': cause,
});
const NO_MARGIN = {
  ProxmoxNoQuorumMargin: 'node1 and node2',
  ...expectNoneReady('the remaining nodes would lose quorum'),
};

interface Case {
  readonly title: string;
  readonly files: Files;
  readonly members?: readonly number[];
  /** The problems that need action, in order, each with a part of its cause. */
  readonly expected: Readonly<Record<string, string>>;
}

test.each<Case>([
  {
    title: 'a healthy cluster has no problem',
    files: status(THREE_GUESTS),
    expected: {},
  },
  {
    title: 'no guest can fail over while HA is disarmed',
    files: status(THREE_GUESTS, { disarm: {} }),
    expected: {
      [MANAGER_DOWN]: 'HA is disarmed',
      ...expectNoneReady('HA is disarmed'),
    },
  },
  {
    title: 'a dead HA manager is only replaced if its own node fails',
    files: status(THREE_GUESTS, { timestamp: 0 }),
    expected: {
      [MANAGER_DOWN]: 'pve-ha-crm on node1',
      'ProxmoxFailoverNotReady ct:102 node2': 'the HA manager on node1 is not active',
    },
  },
  {
    title: 'a guest waits for an HA manager that has never run',
    files: { ...status({}), ...buildResources('vm:100'), 'ha/manager_status': '' },
    expected: { [MANAGER_DOWN]: 'any online node', ...QUEUED },
  },
  {
    title: 'a guest waits for an HA manager that stopped long ago',
    files: { ...status({}, twentyDaysOld), ...buildResources('vm:100') },
    expected: { [MANAGER_DOWN]: 'pve-ha-crm on node1', ...QUEUED },
  },
  {
    title: 'an HA manager without guests may be idle',
    files: status({}, twentyDaysOld),
    expected: {},
  },
  {
    title: 'without HA guests, the operator may mask the HA services',
    files: status({}, twentyDaysOld, {
      node1: { ...IDLE_LRM, timestamp: 0 },
      node2: { ...IDLE_LRM, timestamp: 0 },
      node3: { ...IDLE_LRM, timestamp: 0 },
    }),
    expected: {},
  },
  {
    title: 'a guest that was just added needs no action',
    files: { ...status(THREE_GUESTS), ...buildResources('vm:200') },
    expected: {},
  },
  {
    title: 'a dead LRM on an idle node endangers the guests of all other nodes',
    files: status(THREE_GUESTS, {}, { node3: { ...IDLE_LRM, timestamp: 0 } }),
    expected: {
      'ProxmoxHaDown/lrm node3': 'has not updated its status',
      ...expectNoneReady('pve-ha-lrm on node3 is not responding'),
    },
  },
  {
    title: 'two of three nodes have no quorum margin',
    files: status(THREE_GUESTS, {}, { node2: IDLE_LRM, node3: IDLE_LRM }),
    members: [1, 2],
    expected: NO_MARGIN,
  },
  {
    title: 'the guests of an offline node are down until they are recovered',
    files: status({
      ...THREE_GUESTS,
      'vm:103': started('node3'),
      'vm:104': started('node3'),
    }),
    members: [1, 2],
    expected: {
      ...NO_MARGIN,
      'ProxmoxGuestDown/stopped vm:103': 'node3 is offline, and the HA manager needs',
      'ProxmoxGuestDown/stopped vm:104': 'node3 is offline, and the HA manager needs',
    },
  },
])('$title', ({ files, members, expected }) => {
  const problems = assess(files, { members }).problems.filter(needsOperatorAction);
  expect(problems.map((problem) => [identifyProblem(problem), problem.cause])).toEqual(
    Object.entries(expected).map(([id, cause]) => [id, expect.stringContaining(cause)]),
  );
});

test('a per-instance alert is raised by the affected node', () => {
  const lrms = { node2: { mode: 'maintenance' }, node3: { timestamp: 0 } };
  const { problems } = assess(status(THREE_GUESTS, { disarm: {} }, lrms));
  const perInstance = problems.filter(({ check }) => check.perInstance);
  expect(perInstance.map((each) => [identifyProblem(each), each.alertingNode])).toEqual(
    [
      [MANAGER_DOWN, 'node1'],
      ['ProxmoxHaDown/lrm node3', 'node3'],
      ['ProxmoxMaintenance node2', 'node2'],
    ],
  );
});

test('a node that is out of service alerts sooner if a guest cannot leave it', () => {
  const findProblems = (mode: string, rules: Files = {}) =>
    assess({ ...status(THREE_GUESTS, {}, { node2: { mode } }), ...rules }).problems;
  expect(findProblems('maintenance')).toMatchObject([
    {
      check: { id: 'ProxmoxMaintenance' },
      labels: { node: 'node2' },
      command: 'ha-manager status',
      forSeconds: 4 * 3600,
      blocksRebootOf: 'others',
    },
  ]);
  expect(findProblems('shutdown', buildPinRule('ct:102', 'node2'))).toMatchObject([
    {
      check: { id: 'ProxmoxNodeShuttingDown' },
      labels: { node: 'node2' },
      cause: 'the HA mode of the node is shutdown, but it still runs ct:102',
      command: expect.stringContaining('see the runbook'),
      forSeconds: 15 * 60,
    },
  ]);
});

test('another node has three minutes to replace the HA manager of a failed node', () => {
  const findProblems = (ageSeconds: number) => {
    const files = status(
      { 'vm:100': started('node2') },
      { timestamp: seconds() - ageSeconds },
    );
    return assess(files, { members: [2, 3], keepsQuorum: true }).problems;
  };
  expect(findProblems(170)).toEqual([]);
  expect(findProblems(200).map(identifyProblem)).toEqual([MANAGER_DOWN]);
});

test('running guests outside HA are counted per node', () => {
  const { problems } = assess({
    ...status({ 'vm:100': started('node1') }),
    guests: [
      // A paused guest still counts as managed.
      'vm:100 node1 io-error',
      'vm:107 node1 running',
      'ct:108 node1 ',
      'vm:109 node1 stopped',
      'vm:110 node2 running',
    ].join('\n'),
  });
  expect(problems.map(identifyProblem)).toEqual([
    'ProxmoxGuestsOutsideHa node1',
    'ProxmoxGuestsOutsideHa node2',
    'ProxmoxGuestDown/stopped vm:100',
  ]);
  expect(problems.slice(0, 2).map(({ cause }) => cause)).toEqual([
    'HA manages 1 of 3 guests',
    'HA manages 0 of 1 guest',
  ]);
});

test('the node that hosts the quorum server is reported if quorum depends on it', () => {
  const files = { ...status(THREE_GUESTS), device: 'ct:102 node2' };
  expect(assess(files, { keepsQuorum: false }).problems[0]).toMatchObject({
    check: { id: 'ProxmoxQdeviceInCluster' },
    labels: { node: 'node2' },
    cause: expect.stringContaining('ct:102'),
    blocksRebootOf: ['node2'],
  });
  expect(assess(files).problems).toEqual([]);
});

test("a locked guest can fail over, but blocks its node's reboot", () => {
  const { problems, services } = assess({
    ...status(THREE_GUESTS),
    ...buildResources('vm:100'),
    '100.conf': 'lock: snapshot',
  });
  expect(services[0]?.status.text).toBe('can fail over');
  expect(problems).toMatchObject([
    {
      check: { id: 'ProxmoxGuestLocked' },
      labels: { guest: 'vm:100' },
      command: expect.stringContaining('ssh node1 pvenode task list'),
      blocksRebootOf: ['node1'],
    },
  ]);
});

test('a stopped LRM does not wait for its frozen guests', () => {
  const frozen = { 'vm:100': started('node2', { state: 'freeze' }) };
  const { problems } = assess(status(frozen, {}, { node2: { mode: 'restart' } }));
  expect(
    problems.find(({ check }) => check.id === 'ProxmoxNodeShuttingDown'),
  ).toMatchObject({
    command: 'ssh node2 systemctl status pve-ha-lrm',
  });
});
