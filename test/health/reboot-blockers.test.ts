import { expect, test } from 'vitest';
import type { Guest, ProxmoxState } from '../../exporter/collectors/proxmox/state.ts';
import { createDemo } from '../../exporter/demo/scenario.ts';
import { decideReboot } from '../../exporter/health/reboot-blockers.ts';
import { ClusterMonitor } from '../../exporter/monitor/cluster-monitor.ts';
import { VotequorumFlag } from '../../src/index.ts';
import {
  buildCluster,
  buildPacemaker,
  pacemakerNode,
  resource,
} from '../support/states.ts';

const web = [
  resource('vip', ['node1'], { group: 'web' }),
  resource('nginx', ['node1'], { group: 'web' }),
];
const bans = ['node2', 'node3'].map((node) => ({
  id: `cli-ban-vip-on-${node}`,
  resource: 'vip',
  node,
}));
const yes = (node: string) => ({
  yes: true,
  reason: `The other nodes can do without ${node}.`,
});
const no = (reason: string) => ({ yes: false, reason });

test('a node may reboot if the others keep quorum and run its services', () => {
  const state = buildCluster({ pacemaker: buildPacemaker(web) });
  expect(decideReboot(state)).toEqual(yes('node1'));
  expect(decideReboot(state, 'node2')).toEqual(yes('node2'));
});

test('quorum comes first, and is the reason for everything else', () => {
  const lost = no('node2 must not fail: the cluster would lose quorum.');
  expect(decideReboot(buildCluster({ nodes: 2 }), 'node2')).toEqual(lost);
  expect(
    decideReboot(
      buildCluster({
        nodes: 2,
        pacemaker: buildPacemaker(web),
        notReady: { 1: ['vip'] },
      }),
    ).reason,
  ).toContain('node1 must not fail: the cluster would lose quorum.');
  const flags = VotequorumFlag.VOTEQUORUM_INFO_TWONODE;
  expect(decideReboot(buildCluster({ nodes: 2, flags, needed: 1 }), 'node2')).toEqual(
    yes('node2'),
  );
});

test('without quorum, no node may reboot', () => {
  const state = buildCluster({ absent: [2, 3] });
  for (const node of ['node1', 'node2'])
    expect(decideReboot(state, node)).toMatchObject({ yes: false });
});

test('with a full disk elsewhere, the reboot would take that node along', () => {
  const state = buildCluster({ nodes: 5 });
  const views = { ...state.views, 2: { quorate: true, down: {}, canWrite: false } };
  expect(decideReboot({ ...state, views }, 'node1').reason).toMatch(
    /^node2 cannot write to disk/,
  );
  expect(decideReboot({ ...state, views }, 'node2')).toEqual(yes('node2'));
});

test('another node is away, but not the one that shall reboot', () => {
  const state = buildCluster({ nodes: 5, absent: [5] });
  expect(decideReboot(state, 'node2')).toEqual(no('node5 is missing.'));
  expect(decideReboot(state, 'node5')).toEqual(yes('node5'));
});

test.each(['standby', 'maintenance'])(
  'somebody works on another node: %s',
  (condition) => {
    const nodes = [
      pacemakerNode(1),
      pacemakerNode(2, { [condition]: true }),
      pacemakerNode(3),
    ];
    const state = buildCluster({ pacemaker: buildPacemaker([], { nodes }) });
    expect(decideReboot(state, 'node1')).toEqual(no(`node2 is in ${condition}.`));
    expect(decideReboot(state, 'node2')).toEqual(yes('node2'));
  },
);

test('a service cannot fail over, or what is left of it runs there', () => {
  const reason = 'web cannot fail over: a ban keeps vip away from node2 and node3.';
  const broken = [
    ...web.slice(0, 1),
    resource('nginx', [], { group: 'web', failed: true }),
  ];
  const reasonFor = (node: string, resources: typeof web) =>
    decideReboot(
      buildCluster({
        pacemaker: buildPacemaker(resources, { bans }),
        notReady: { 1: ['vip'] },
      }),
      node,
    ).reason;
  expect(reasonFor('node1', web)).toBe(reason);
  expect(reasonFor('node1', broken)).toMatch(/^web is failing/);
  for (const resources of [web, broken])
    expect(reasonFor('node2', resources)).toBe(yes('node2').reason);
});

test('what is not known counts as no', () => {
  const { views, ...state } = buildCluster({ pacemaker: buildPacemaker(web) });
  expect(decideReboot({ ...state, views: {} }, 'node1').reason).toBe(
    'web might not fail over: no exporter reports from node1.',
  );
  expect(decideReboot({ ...state, views: { 1: { quorate: true } } }).reason).toMatch(
    /the prediction is being made/,
  );
  const azure = resource('fence', ['node2'], {
    agent: 'stonith:fence_azure_arm',
    targets: 'unknown',
  });
  const pacemaker = buildPacemaker([], { resources: [azure, ...web] });
  expect(decideReboot(buildCluster({ pacemaker }), 'node1').reason).toBe(
    'web might not fail over: only fence itself knows whether it can switch off node1.',
  );
  // Nothing runs there.
  expect(decideReboot({ ...state, views: {} }, 'node2')).toEqual(yes('node2'));
  expect(decideReboot({ ...state, views, members: undefined }).yes).toBe(false);
  // Corosync refuses the connection that tells them.
  expect(decideReboot({ ...state, views, votes: undefined }, 'node2').reason).toBe(
    'node2 might be needed: the cluster would lose quorum.',
  );
  expect(decideReboot({ ...state, views, drbd: 'unwatched' }, 'node2').reason).toMatch(
    /^DRBD on node1 is not watched/,
  );
  expect(decideReboot({ ...state, views, up: false })).toMatchObject({ yes: false });
  expect(decideReboot({ ...state, views }, '')).toEqual(
    no('No node is called "". There are node1, node2 and node3.'),
  );
  expect(decideReboot(buildCluster({ pacemaker: 'silent' })).reason).toMatch(
    /^Pacemaker on node1 does not answer/,
  );
});

test.each([
  ['pacemaker', 'crmd'],
  ['proxmox', 'pve_dcdb_v1'],
])(
  'a service that does not report is not one that does not exist: %s',
  (source, name) => {
    const groups = [{ name, members: { 1: 1, 2: 0 } }];
    const state = buildCluster({ groups, [source]: 'unwatched' });
    expect(decideReboot(state, 'node1').reason).toMatch(
      / is not watched: nobody tells the exporter which services it runs/,
    );
    expect(decideReboot(state, 'node2')).toEqual(yes('node2'));
  },
);

test('Pacemaker can call a node something else', () => {
  const nodes = [pacemakerNode(1, { name: 'db1' }), pacemakerNode(2), pacemakerNode(3)];
  const pacemaker = buildPacemaker([resource('vip', ['db1'])], { nodes });
  expect(
    decideReboot(buildCluster({ pacemaker, notReady: { 1: ['vip'] } }), 'db1').reason,
  ).toMatch(/^vip cannot/);
});

test('guests of Proxmox VE', () => {
  const guest = {
    node: 'node1',
    state: 'started',
    wanted: 'started',
    running: true,
    failed: [],
    relocations: 1,
  };
  const disk: Guest['ties'] = [
    { reason: ['scsi0 is on tank, a local storage'], nodes: [] },
  ];
  const nodes = [1, 2, 3].map((id) => ({
    id,
    name: `node${id}`,
    online: true,
    state: 'online',
    lrm: true,
  }));
  const proxmox: ProxmoxState = {
    ...{
      time: 0,
      master: 'node1',
      alive: true,
      disarmed: false,
      rules: [],
      events: [],
      nodes,
    },
    guests: ['vm:100', 'vm:101', 'vm:102'].map((id) => ({
      ...guest,
      id,
      ties: id === 'vm:102' ? [] : disk,
    })),
  };
  const state = buildCluster({ proxmox });
  const reason =
    'vm:100 and vm:101 cannot fail over: scsi0 is on tank, a local storage.';
  expect(decideReboot(state)).toEqual(no(reason));
  expect(decideReboot(state, 'node2')).toEqual(yes('node2'));
  const rule = { name: 'rule r1', nodes: { node1: 0 }, strict: true };
  const pinned = {
    ...proxmox,
    guests: [{ ...guest, id: 'vm:101', ties: [] }],
    rules: [{ ...rule, kind: 'nodes', guests: ['vm:101'] }],
  } as const;
  // Its maintenance would wait for the guest.
  expect(decideReboot({ ...state, proxmox: pinned })).toEqual({
    yes: true,
    reason: expect.stringMatching(
      /^The other nodes can do without node1\. vm:101 stops meanwhile\.\nha-manager set vm:101 --state stopped /,
    ),
  });
  const resting = {
    ...proxmox,
    guests: [],
    nodes: nodes.map((node) => ({ ...node, state: 'maintenance' })),
  };
  expect(decideReboot({ ...state, proxmox: resting }, 'node2').reason).toBe(
    'node1 and node3 are in maintenance.',
  );
});

test('a node that only votes does not object to all others for ever', () => {
  const groups = [{ name: 'crmd', members: { 2: 1, 3: 1 } }];
  const state = buildCluster({ groups, pacemaker: 'unwatched' });
  expect(decideReboot(state, 'node2')).toEqual(yes('node2'));
});

test('a node without Pacemaker is perhaps about to leave', () => {
  const groups = [{ name: 'cib', members: { 1: 1, 2: 1, 3: 0 } }];
  expect(decideReboot(buildCluster({ groups }), 'node2')).toEqual(
    no('node3 lacks a daemon: cib is missing there.'),
  );
  expect(decideReboot(buildCluster({ groups }), 'node3')).toEqual(yes('node3'));
});

test('a yes waits until nothing is old, and there is none if that does not work', async () => {
  const doubt = 'Pacemaker does not answer in time. Ask again.';
  let hasChanged = false;
  let answer = '';
  const source = {
    report: () => ({ state: { drbd: hasChanged ? 'silent' : 'absent' } as const }),
    renew: async () => answer,
  };
  const cluster = new ClusterMonitor({
    corosync: createDemo(),
    join: true,
    sources: [source],
  });
  expect(await cluster.acquireRebootLock('node2')).toEqual(yes('node2'));
  answer = doubt;
  expect(await cluster.acquireRebootLock('node2')).toEqual(no(doubt));
  source.renew = async () => {
    hasChanged = true;
    return '';
  };
  expect((await cluster.acquireRebootLock('node2')).reason).toMatch(
    /^DRBD on node1 does/,
  );
});

test('while Pacemaker works on a change, nobody knows what comes of it', () => {
  const state = (options: object) =>
    buildCluster({ pacemaker: buildPacemaker(web, options) });
  expect(decideReboot(state({ settling: true }), 'node2').reason).toMatch(
    /^Something has just changed in Pacemaker/,
  );
  expect(
    decideReboot(state({ settling: true, unasked: true }), 'node2').reason,
  ).toMatch(/^pacemaker-status is older than this exporter/);
});

test('while a service starts, nobody knows whether it can run there', () => {
  const db = resource('db', [], { starting: ['node2'] });
  const state = buildCluster({ pacemaker: buildPacemaker([db]) });
  for (const node of ['node1', 'node2', 'node3'])
    expect(decideReboot(state, node).reason).toContain('db is starting');
});

test('a service that may run on one node only is meant to stop with it', () => {
  const state = (prefix: string) =>
    buildCluster({
      pacemaker: buildPacemaker(web, {
        bans: bans.map((ban) => ({ ...ban, id: `${prefix}-${ban.node}` })),
      }),
      notReady: { 1: ['vip', 'nginx'] },
    });
  expect(decideReboot(state('vip-not-on'))).toEqual({
    yes: true,
    reason: 'The other nodes can do without node1. web stops meanwhile.',
  });
  // Left behind by crm_resource --ban or --move.
  expect(decideReboot(state('cli-ban-vip-on')).yes).toBe(false);
});

test('a node that was removed cannot come back, although Pacemaker still lists it', () => {
  const nodes = [1, 2, 3, 4].map((id) => pacemakerNode(id));
  const state = buildCluster({ pacemaker: buildPacemaker([], { nodes }) });
  expect(decideReboot(state, 'node4').reason).toMatch(/^No node is called "node4"\./);
});

test('an unknown name is the first reason', () => {
  const state = buildCluster({ nodes: 5, absent: [5] });
  expect(decideReboot(state, 'node9').reason).toMatch(/^No node is called "node9"\./);
});
