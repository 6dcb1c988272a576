import { expect, test } from 'vitest';
import { decideReboot } from '../../support/reboot.ts';
import { buildCluster } from '../../support/states.ts';
import {
  assess,
  buildPinRule,
  type Files,
  identifyProblem,
  readState,
  started,
  status,
} from './pve.ts';

const running = started('node1');
const NOT_READY = 'ProxmoxFailoverNotReady vm:100 node1';
const STOPPED = 'ProxmoxGuestDown/stopped vm:100';
const IN_ERROR = 'ProxmoxGuestDown/error vm:100';
const STARTING = 'ProxmoxGuestDown/starting vm:100';

interface Case {
  readonly title: string;
  /** The entry of vm:100 in ha/manager_status. */
  readonly service: object;
  readonly files?: Files;
  readonly lrms?: Readonly<Record<string, object>>;
  readonly members?: readonly number[];
  /** The expected problem of vm:100, if any, and a part of its cause. */
  readonly expected?: readonly [problem: string, cause: string];
}

test.each<Case>([
  { title: 'a running guest has no problem', service: running },
  {
    title: 'a guest cannot fail over to nodes in maintenance',
    service: running,
    lrms: { node2: { mode: 'maintenance' }, node3: { mode: 'maintenance' } },
    expected: [NOT_READY, 'node2 and node3 are in maintenance mode'],
  },
  {
    title: 'the maintenance comes before the affinity rule that it makes decisive',
    service: running,
    lrms: { node3: { mode: 'maintenance' } },
    files: {
      'ha/rules.cfg':
        'node-affinity: two\n\tnodes node1,node3\n\tresources vm:100\n\tstrict 1\n',
    },
    expected: [NOT_READY, 'node3 is in maintenance mode, and the HA rule two allows'],
  },
  {
    title: 'a node whose LRM restarts is not in maintenance',
    service: running,
    lrms: { node2: { mode: 'restart' }, node3: { mode: 'restart' } },
    expected: [NOT_READY, 'node2 and node3 are in restart mode'],
  },
  {
    title: 'a guest on the only online node cannot fail over',
    service: running,
    members: [1],
    expected: [NOT_READY, 'no other node is online'],
  },
  {
    title: 'a frozen guest cannot fail over',
    service: { ...running, state: 'freeze' },
    expected: [NOT_READY, 'freeze state until pve-ha-lrm on node1 is back'],
  },
  {
    title: 'with max_relocate 0, every target needs the mapped device',
    service: started('node3'),
    files: {
      'ha/resources.cfg': 'vm: 100\n\tmax_relocate 0\n',
      'mapping/pci.cfg': 'gpu\n\tmap node=node2\n\tmap node=node3\n',
      '100.conf': 'hostpci0: mapping=gpu',
    },
    expected: [
      'ProxmoxFailoverNotReady vm:100 node3',
      'gpu, which exists only on node2 and node3',
    ],
  },
  {
    title: 'a guest in the error state is down',
    service: { ...running, state: 'error' },
    expected: [IN_ERROR, 'state error'],
  },
  {
    title: 'a frozen guest that its node reports as stopped is down',
    service: { ...running, state: 'freeze' },
    files: { guests: 'vm:100 node1 stopped' },
    expected: [STOPPED, 'freeze state'],
  },
  {
    title: 'a guest that still runs in the error state cannot fail over',
    service: { ...running, state: 'error' },
    files: { guests: 'vm:100 node1 running' },
    expected: [NOT_READY, 'state error'],
  },
  {
    title: 'a missing storage explains the error state',
    service: { ...running, state: 'error' },
    files: { '100.conf': 'ide2: gone:' },
    expected: [IN_ERROR, 'ide2 is on gone, a storage that does not exist'],
  },
  {
    title: 'a guest that is paused by an I/O error is down',
    service: running,
    files: { guests: 'vm:100 node1 io-error' },
    expected: [STOPPED, 'paused (io-error)'],
  },
  {
    title: 'a guest that the operator has paused is not starting',
    service: running,
    files: { guests: 'vm:100 node1 paused' },
    expected: [STOPPED, 'the guest is paused'],
  },
  {
    title: 'a started guest that its node reports as stopped is starting',
    service: running,
    files: { guests: 'vm:100 node1 stopped' },
    expected: [STARTING, 'starting the guest on node1'],
  },
  {
    title: 'a stopped guest on a node without an LRM is down',
    service: running,
    lrms: { node1: { timestamp: 0 } },
    files: { guests: 'vm:100 node1 stopped' },
    expected: [STOPPED, 'pve-ha-lrm on node1 is not responding'],
  },
  {
    title: 'a guest on a deleted node is down',
    service: started('node4'),
    files: { 'ha/resources.cfg': 'vm: 100\n', guests: 'vm:101 node1 running' },
    expected: [STOPPED, 'configuration file is missing'],
  },
  {
    title: 'a guest without a configuration is reported even if it should be stopped',
    service: { node: null, state: 'request_stop' },
    files: { 'ha/resources.cfg': 'vm: 100\n\tstate stopped\n' },
    expected: [STOPPED, 'configuration file is missing'],
  },
  {
    title: 'a guest that was deleted together with its HA resource has no problem',
    service: running,
    files: { guests: 'vm:101 node1 running' },
  },
  {
    // The node was isolated for a minute, and rejoined before its watchdog reset it.
    title: 'a guest on an online node that is being fenced is down',
    service: { node: 'node1', state: 'fence' },
    expected: [
      STOPPED,
      'node1 is being fenced, and the HA manager needs up to four minutes',
    ],
  },
  {
    title: 'a guest that is rebalanced at its start is starting on the target',
    service: { node: 'node1', state: 'request_start_balance', target: 'node2' },
    expected: [STARTING, 'starting the guest on node2'],
  },
  {
    title: 'a live migration is no problem',
    service: { node: 'node1', state: 'migrate', target: 'node2' },
  },
])('$title', ({ service, files, lrms, members, expected }) => {
  const { problems } = assess(
    { ...status({ 'vm:100': service }, {}, lrms), ...files },
    { members, keepsQuorum: true },
  );
  const found = problems
    .filter(({ labels }) => labels.guest === 'vm:100')
    .map((problem) => [identifyProblem(problem), problem.cause]);
  expect(found).toEqual(
    expected ? [[expected[0], expect.stringContaining(expected[1])]] : [],
  );
});

test('a container is down while it moves, and blocks all reboots', () => {
  const moving = { node: 'node1', state: 'migrate', target: 'node2' };
  const { problems } = assess(status({ 'ct:101': moving }));
  expect(problems.map(identifyProblem)).toEqual(['ProxmoxGuestDown/relocating ct:101']);
  expect(problems).toMatchObject([
    {
      severity: 'warning',
      cause: expect.stringContaining('node2'),
      blocksRebootOf: 'all',
    },
  ]);
});

test('a guest that is pinned to its node is no problem, and has a stop command', () => {
  const assessWith = (files: Files) =>
    assess({ ...status({ 'vm:100': running }), ...files });
  const pinned = assessWith(buildPinRule('vm:100', 'node1'));
  expect(pinned.problems).toEqual([]);
  expect(pinned.services[0]?.status).toMatchObject({
    level: 'off',
    text: 'pinned to its node',
    cause: 'the HA rule pin allows the guest only on node1',
    // Released playbooks run this line as root.
    stopCommand: expect.stringMatching(
      /^ha-manager set vm:100 --state stopped {3}# .*$/,
    ),
  });
  const inGroup = assessWith({
    'ha/resources.cfg': 'vm: 100\n\tgroup pin\n',
    'ha/groups.cfg': 'group: pin\n\tnodes node1\n\trestricted 1\n',
  });
  expect(inGroup.services[0]?.status.level).toBe('off');
});

test('a guest whose only allowed node was removed from the cluster cannot fail over', () => {
  const files = {
    ...status({ 'vm:100': running }),
    ...buildPinRule('vm:100', 'node4'),
  };
  const { services, problems } = assess(files);
  expect(services[0]?.status).toMatchObject({
    text: 'cannot fail over',
    cause: 'the HA rule pin allows the guest only on node4',
  });
  expect(problems).toMatchObject([{ blocksRebootOf: ['node1'], owners: ['node1'] }]);
});

test('a guest in the error state may have to return to the node with its local disk', () => {
  const error = { node: 'node2', state: 'error', failed_nodes: ['node2'] };
  const disk = { 'storage.cfg': 'zfspool: tank\n', '100.conf': 'scsi0: tank:' };
  expect(assess({ ...status({ 'vm:100': error }), ...disk }).problems).toMatchObject([
    {
      cause: expect.stringContaining('must be moved back to its previous node'),
      command: expect.stringMatching(/^ssh node2 journalctl -u pve-ha-lrm .* runbook /),
    },
  ]);
});

test.each([
  ['vm:100 node1', 0, 'state unknown'],
  ['vm:100 node1 running', 0, 'can fail over'],
  ['vm:100 node1', undefined, 'can fail over'],
])(
  'with the report "%s" and the LRM timestamp %s, a guest has the status "%s"',
  (guests, timestamp, text) => {
    const lrms = timestamp === undefined ? {} : { node1: { timestamp } };
    const { services } = assess({ ...status({ 'vm:100': running }, {}, lrms), guests });
    expect(services[0]?.status.text).toBe(text);
  },
);

test('an unknown state does not hide a local disk', () => {
  const files = {
    ...status({ 'vm:100': running }, {}, { node1: { timestamp: 0 } }),
    guests: 'vm:100 node1',
    'storage.cfg': 'zfspool: tank\n',
    '100.conf': 'scsi0: tank:vm-100-disk-0',
  };
  const cluster = buildCluster({ proxmox: readState(files) });
  expect(decideReboot(cluster, 'node1', { acceptsUnknown: true })).toMatchObject({
    verdict: 'harmful',
    code: 'ProxmoxFailoverNotReady',
  });
});

test('a pinned guest in an unknown state is announced as down', () => {
  const files = {
    ...status({ 'vm:100': running }, {}, { node1: { timestamp: 0 } }),
    ...buildPinRule('vm:100', 'node1'),
    guests: 'vm:100 node1',
  };
  const cluster = buildCluster({ proxmox: readState(files) });
  expect(decideReboot(cluster, 'node1', { acceptsUnknown: true }).reason).toMatch(
    /vm:100 will be down until it returns\.\nha-manager /,
  );
});

test('an approval names what the failover prediction of a guest has not checked', () => {
  const proxmox = readState(status({ 'vm:100': running }));
  expect(decideReboot(buildCluster({ proxmox })).notChecked).toContainEqual(
    expect.stringMatching(/memory.*bridges.*CPU type/),
  );
});
