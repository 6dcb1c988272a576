import { describe, expect, test } from 'vitest';
import { formatRebootAnswer } from '../../exporter/cli/may-reboot/command.ts';
import { parseRebootSimulation } from '../../exporter/collectors/pacemaker/parse/simulation.ts';
import type { HaGuest, ProxmoxState } from '../../exporter/collectors/proxmox/state.ts';
import { createDemoCorosync } from '../../exporter/demo/scenario.ts';
import { VERDICT } from '../../exporter/formats/reboot-verdict.ts';
import type { ClusterState } from '../../exporter/health/state.ts';
import { ClusterMonitor } from '../../exporter/monitor/cluster-monitor.ts';
import { findBlockingProblems } from '../../exporter/reboot/failing-checks.ts';
import { VotequorumFlag } from '../../src/index.ts';
import { evaluate } from '../support/evaluate.ts';
import { decideReboot } from '../support/reboot.ts';
import {
  buildCluster,
  buildPacemaker,
  buildPacemakerNode,
  buildReading,
  buildResource,
} from '../support/states.ts';

const web = [
  buildResource('vip', ['node1'], { group: 'web' }),
  buildResource('nginx', ['node1'], { group: 'web' }),
];
const bans = ['node2', 'node3'].map((node) => ({
  id: `cli-ban-vip-on-${node}`,
  resource: 'vip',
  node,
}));

/** The result of simulating the reboot of node1. */
const buildProof = (findings = '') =>
  parseRebootSimulation(`<proof node="node1" state="complete">${findings}</proof>`);

const approval = (node: string) => ({ yes: true, reason: `${node} may reboot.` });
const refusal = (pattern: RegExp) => ({
  yes: false,
  reason: expect.stringMatching(pattern),
});

const listNotChecked = (state: ClusterState, dryRun = false) =>
  decideReboot(state, undefined, { dryRun }).notChecked ?? [];

/** Returns the checks that block a node's reboot, and verifies that the decision agrees. */
function listBlockers(snapshot: ClusterState, node: string): string[] {
  const state = evaluate(snapshot);
  const ids = [
    ...new Set(findBlockingProblems([node], state).map(({ check }) => check.id)),
  ];
  expect(decideReboot(state, node).yes).toBe(ids.length === 0);
  return ids;
}

test('a node may reboot if the others keep quorum and can run its services', () => {
  const state = buildCluster({
    pacemaker: buildPacemaker(web, { reboot: buildProof() }),
  });
  expect(decideReboot(state)).toMatchObject(approval('node1'));
  expect(decideReboot(state, 'node2')).toMatchObject(approval('node2'));
});

test('a reboot that would lose quorum is refused, with the votes', () => {
  expect(listBlockers(buildCluster({ nodes: 2 }), 'node2')).toEqual([
    'CorosyncOneVoteFromQuorumLoss',
  ]);
  expect(decideReboot(buildCluster({ nodes: 2 }), 'node2')).toMatchObject(
    refusal(/^Do not reboot node2\. Losing node2 would lose quorum: .*2 votes/),
  );
  const flags = VotequorumFlag.VOTEQUORUM_INFO_TWONODE;
  expect(listBlockers(buildCluster({ nodes: 2, flags, needed: 1 }), 'node2')).toEqual(
    [],
  );
});

test('a refusal for quorum is permanent only if no vote can return', () => {
  expect(decideReboot(buildCluster({ nodes: 2 }))).toMatchObject({
    permanent: true,
    procedure: expect.arrayContaining([
      expect.stringMatching(/shut down cleanly.*corosync-quorumtool -e 1\. Risk: /),
    ]),
  });
  expect(decideReboot(buildCluster({ absent: [3] }))).toMatchObject(
    refusal(/would lose quorum/),
  );
});

test.each([
  ['could run on the other node', '', /^Follow these steps/],
  ['is pinned', '<pinned resource="vip"/>', /^Follow these steps/],
  ['would stop anyway', '<stops resource="vip"/>', /^Let vip run on another node/],
])(
  'two Pacemaker nodes that need both votes, with a service that %s',
  (_, risks, nextStep) => {
    const answer = decideReboot(
      buildCluster({
        nodes: 2,
        pacemaker: buildPacemaker(web, { reboot: buildProof(risks) }, 2),
        notReady: { 1: ['vip', 'nginx'] },
        cause: { kind: 'quorumAfterFailure' },
      }),
    );
    expect(answer.nextStep).toMatch(nextStep);
  },
);

test.each([
  ['has no host list', [], /pcmk_host_list/],
  [
    'has failed to fence',
    [{ kind: 'fencingFailed', node: 'node1', by: 'node2', time: 1 }],
    /--history node1/,
  ],
] as const)(
  'the steps need --accept-unknown if the fence device %s',
  (_, events, nextStep) => {
    const power = buildResource('power', ['node2'], {
      agent: 'stonith:fence_xvm',
      targets: 'unknown',
    });
    const nodes = [1, 2].map((id) => buildPacemakerNode(id, { fencedBy: [['power']] }));
    const state = buildCluster({
      nodes: 2,
      pacemaker: buildPacemaker([...web, power], {
        reboot: buildProof(),
        nodes,
        events,
      }),
      notReady: { 1: ['vip', 'nginx'] },
      cause: { kind: 'quorumAfterFailure' },
    });
    expect(decideReboot(state)).toMatchObject({
      code: 'PacemakerFailoverUnknown',
      nextStep: expect.stringMatching(nextStep),
      procedure: undefined,
    });
    expect(
      decideReboot(state, 'node1', { acceptsUnknown: true }).procedure,
    ).toBeDefined();
    // node2 has nothing to stop.
    expect(decideReboot(state, 'node2').code).toBe('CorosyncOneVoteFromQuorumLoss');
  },
);

test('the only node gets its steps, although its services have nowhere to go', () => {
  const reboot = buildProof('<stops resource="vip"/>');
  const state = buildCluster({
    nodes: 1,
    pacemaker: buildPacemaker(web, { reboot }, 1),
    notReady: { 1: ['vip', 'nginx'] },
    cause: { kind: 'noOtherNode' },
  });
  expect(decideReboot(state).procedure).toBeDefined();
  const broken = {
    ...state,
    problems: [...state.problems, ...buildCluster({ pacemaker: 'silent' }).problems],
  };
  expect(decideReboot(broken)).toMatchObject({
    code: 'PacemakerDown',
    procedure: undefined,
  });
});

describe('two nodes with no-quorum-policy=ignore', () => {
  const buildPair = (groupNames: readonly string[], noQuorumPolicy = 'ignore') =>
    buildCluster({
      nodes: 2,
      pacemaker: buildPacemaker(web, {
        noQuorumPolicy,
        nodes: [1, 2].map((id) => buildPacemakerNode(id)),
        reboot: buildProof(),
      }),
      groups: ['crmd', 'corosync-exporter', ...groupNames].map((name) => ({
        name,
        members: { 1: 1, 2: 1 },
      })),
    });

  test('may reboot, and the approval announces the page', () => {
    expect(decideReboot(buildPair([])).assumptions).toContainEqual(
      expect.stringContaining('CorosyncQuorumLost'),
    );
    expect(listBlockers(buildPair([]), 'node1')).toEqual([]);
    expect(listBlockers(buildPair([], 'stop'), 'node1')).toEqual([
      'CorosyncOneVoteFromQuorumLoss',
    ]);
  });

  test.each(['dlm:controld', 'pve_dcdb_v1', 'sbd:cluster', 'unknown'])(
    'may not reboot while the CPG group %s is in use',
    (name) => {
      expect(listBlockers(buildPair([name]), 'node1')).toContain(
        'CorosyncOneVoteFromQuorumLoss',
      );
    },
  );
});

test('without quorum, no node may reboot', () => {
  for (const node of ['node1', 'node2'])
    expect(listBlockers(buildCluster({ absent: [2, 3] }), node)).toEqual([
      'CorosyncNodeWithoutQuorum',
    ]);
});

test('a node with a full disk blocks every reboot, because its Corosync would exit or not start', () => {
  const healthy = buildCluster({ nodes: 5 });
  const state = {
    ...healthy,
    peerReports: {
      ...healthy.peerReports,
      2: { quorate: true, isStateDirWritable: false },
    },
  };
  expect(listBlockers(state, 'node1')).toEqual(['CorosyncCannotWrite']);
  expect(listBlockers(state, 'node2')).toEqual(['CorosyncCannotWrite']);
});

test('an offline node blocks the others, but not itself', () => {
  const state = buildCluster({ nodes: 5, absent: [5] });
  expect(listBlockers(state, 'node2')).toEqual(['CorosyncNodeMissing']);
  expect(listBlockers(state, 'node5')).toEqual([]);
});

test.each(['standby', 'maintenance'])(
  'a node in %s blocks the others, but not itself',
  (condition) => {
    const nodes = [
      buildPacemakerNode(1),
      buildPacemakerNode(2, { [condition]: true }),
      buildPacemakerNode(3),
    ];
    const state = buildCluster({ pacemaker: buildPacemaker([], { nodes }) });
    expect(listBlockers(state, 'node1')).toEqual(['PacemakerUnattended']);
    expect(listBlockers(state, 'node2')).toEqual([]);
  },
);

test('a node that has lost a cluster daemon blocks the others, but not itself', () => {
  const state = buildCluster({
    groups: [{ name: 'cib', members: { 1: 1, 2: 1, 3: 0 } }],
  });
  expect(listBlockers(state, 'node2')).toEqual(['CorosyncCpgGroupIncomplete']);
  expect(listBlockers(state, 'node3')).toEqual([]);
});

test('a service that cannot fail over, or is partly failed, blocks only its own node', () => {
  const broken = [
    ...web.slice(0, 1),
    buildResource('nginx', [], { group: 'web', failed: true }),
  ];
  const [healthy, failed] = [web, broken].map((resources) =>
    buildCluster({
      pacemaker: buildPacemaker(resources, { bans }),
      notReady: { 1: ['vip'] },
    }),
  ) as [ClusterState, ClusterState];
  expect(listBlockers(healthy, 'node1')).toEqual(['PacemakerFailoverNotReady']);
  expect(listBlockers(failed, 'node1')).toEqual(['PacemakerResourceDown']);
  for (const state of [healthy, failed])
    expect(listBlockers(state, 'node2')).toEqual([]);
});

test('a starting service blocks all nodes, because its start can still fail', () => {
  const state = buildCluster({
    pacemaker: buildPacemaker([buildResource('db', [], { starting: ['node2'] })]),
  });
  for (const node of ['node1', 'node2', 'node3'])
    expect(listBlockers(state, node)).toEqual(['PacemakerResourceStarting']);
});

test('a pinned service is named in the approval, but a forgotten ban is a refusal', () => {
  const withBans = (prefix: string) =>
    buildCluster({
      pacemaker: buildPacemaker(web, {
        bans: bans.map((ban) => ({ ...ban, id: `${prefix}-${ban.node}` })),
        reboot: buildProof('<pinned resource="vip"/><pinned resource="nginx"/>'),
      }),
      notReady: { 1: ['vip', 'nginx'] },
    });
  expect(decideReboot(withBans('vip-not-on'))).toMatchObject({
    yes: true,
    reason: 'node1 may reboot. web will be down until it returns.',
  });
  expect(listBlockers(withBans('cli-ban-vip-on'), 'node1')).toEqual([
    'PacemakerFailoverNotReady',
  ]);
});

describe('anything unknown is a refusal', () => {
  const azure = buildResource('fence', ['node2'], {
    agent: 'stonith:fence_azure_arm',
    targets: 'unknown',
  });
  test.each([
    ['no exporter on the node', { peerReports: {} }, 'PacemakerFailoverUnknown'],
    [
      'no prediction yet',
      { peerReports: { 1: { quorate: true } } },
      'PacemakerFailoverUnknown',
    ],
    [
      'unknown fence targets',
      { pacemaker: buildPacemaker([], { resources: [azure, ...web] }) },
      'PacemakerFailoverUnknown',
    ],
    ['no member list', { members: undefined }, 'CorosyncMembershipUnknown'],
    ['no votes', { votes: undefined }, 'CorosyncQuorumMarginUnknown'],
    ['no DRBD helper', { drbd: 'unwatched' }, 'CorosyncExporterHelperMissing'],
    ...['pacemaker', 'proxmox', 'drbd'].map(
      (name) =>
        [
          `an unknown format of ${name}-status`,
          { [name]: 'incompatible' },
          'CorosyncExporterHelperOutdated',
        ] as const,
    ),
    ['no Corosync', { up: false }, 'CorosyncDown'],
    ['no response from Pacemaker', { pacemaker: 'silent' }, 'PacemakerDown'],
    [
      'a failed collector',
      { collectorErrors: { drbd: 'Error' } },
      'CorosyncExporterCollectorFailed',
    ],
  ] as const)('%s', (_, fields, id) => {
    const state = buildCluster({ pacemaker: buildPacemaker(web), ...fields });
    expect(listBlockers(state, 'node1')).toEqual([id]);
  });

  test('but a node without services needs no prediction', () => {
    const state = buildCluster({ pacemaker: buildPacemaker(web), peerReports: {} });
    expect(listBlockers(state, 'node2')).toEqual([]);
  });

  test.each([
    ['pacemaker', 'crmd'],
    ['proxmox', 'pve_dcdb_v1'],
  ])('%s without its helper is not mistaken for absent', (collector, name) => {
    const state = buildCluster({
      groups: [{ name, members: { 1: 1, 2: 0 } }],
      [collector]: 'unwatched',
    });
    expect(listBlockers(state, 'node1')).toContain('CorosyncExporterHelperMissing');
    expect(listBlockers(state, 'node2')).toEqual([]);
  });

  test('a helper of another release is the only reason given, not the checks that it leaves unknown', () => {
    const answer = decideReboot(buildCluster({ drbd: 'incompatible' }), 'node1');
    expect(answer).toMatchObject({
      code: 'CorosyncExporterHelperOutdated',
      permanent: true,
    });
    expect(JSON.stringify(answer)).not.toContain('DrbdBlocked');
  });

  test('but a node that only votes, and has no helper, does not block the others', () => {
    const groups = [{ name: 'crmd', members: { 2: 1, 3: 1 } }];
    expect(
      listBlockers(buildCluster({ groups, pacemaker: 'unwatched' }), 'node2'),
    ).toEqual([]);
  });

  test('a Pacemaker change that has not been simulated yet', () => {
    const withPacemaker = (options: object) =>
      buildCluster({ pacemaker: buildPacemaker(web, options) });
    expect(
      decideReboot(withPacemaker({ isSimulationPending: true }), 'node2'),
    ).toMatchObject(refusal(/simulation is still running/));
  });

  test('a refresh that fails, or reveals a problem', async () => {
    let drbd: 'absent' | 'silent' = 'absent';
    const reader = {
      name: 'drbd',
      report: () => ({ state: { drbd: buildReading(drbd) } as never }),
      refresh: async () => '',
    };
    const monitor = new ClusterMonitor({
      corosync: createDemoCorosync(),
      joinsGroups: true,
      readers: [reader],
    });
    expect(await monitor.reboots.decide({ node: 'node2' })).toMatchObject(
      approval('node2'),
    );
    reader.refresh = async () => 'No response.';
    expect(await monitor.reboots.decide({ node: 'node2' })).toMatchObject(
      refusal(/No response/),
    );
    reader.refresh = async () => {
      drbd = 'silent';
      return '';
    };
    expect(await monitor.reboots.decide({ node: 'node2' })).toMatchObject(
      refusal(/status of DRBD on node1 is unknown/),
    );
  });
});

describe('node names', () => {
  test("a node can be named as in Pacemaker, where that differs from Corosync's name", () => {
    const nodes = [
      buildPacemakerNode(1, { name: 'db1' }),
      buildPacemakerNode(2),
      buildPacemakerNode(3),
    ];
    const pacemaker = buildPacemaker([buildResource('vip', ['db1'])], { nodes });
    const state = buildCluster({ pacemaker, notReady: { 1: ['vip'] } });
    for (const name of ['db1', 'node1'])
      expect(decideReboot(state, name)).toMatchObject(refusal(/vip cannot fail over/));
  });

  test.each(['node9', ''])('the unknown name "%s" is the only reason given', (name) => {
    expect(decideReboot(buildCluster({ absent: [3] }), name)).toMatchObject({
      yes: false,
      reason: `Unknown node "${name}". The cluster nodes are node1, node2 and node3.`,
      permanent: true,
    });
  });

  test('a removed node is unknown, although Pacemaker still lists it', () => {
    const nodes = [1, 2, 3, 4].map((id) => buildPacemakerNode(id));
    const state = buildCluster({ pacemaker: buildPacemaker([], { nodes }) });
    expect(decideReboot(state, 'node4')).toMatchObject(
      refusal(/^Unknown node "node4"/),
    );
  });

  test('a remote node is refused as such, not as unknown', () => {
    const nodes = [
      ...[1, 2, 3].map((id) => buildPacemakerNode(id)),
      buildPacemakerNode(4, { id: undefined, name: 'compute1' }),
    ];
    const state = buildCluster({ pacemaker: buildPacemaker([], { nodes }) });
    expect(decideReboot(state, 'compute1')).toMatchObject(
      refusal(/^compute1 is a Pacemaker remote node/),
    );
  });
});

describe('on Proxmox VE', () => {
  const guest: HaGuest = {
    id: 'vm:101',
    node: 'node1',
    state: 'started',
    requestedState: 'started',
    running: true,
    failedNodes: [],
    maxRelocate: 1,
    restrictions: [],
  };
  const nodes = [1, 2, 3].map((id) => ({
    id,
    name: `node${id}`,
    online: true,
    state: 'online',
    isLrmActive: true,
  }));
  const buildProxmox = (fields: Partial<ProxmoxState>) =>
    buildCluster({
      proxmox: {
        timestampMs: 0,
        master: 'node1',
        isManagerActive: true,
        disarmed: false,
        rules: [],
        events: [],
        nodes,
        guests: [guest],
        ...fields,
      },
    });

  test('a guest with a local disk blocks its own node', () => {
    const restrictions = [
      { cause: 'scsi0 is on a local storage', command: 'true', allowedNodes: [] },
    ];
    const state = buildProxmox({ guests: [{ ...guest, restrictions }] });
    expect(listBlockers(state, 'node1')).toEqual(['ProxmoxFailoverNotReady']);
    expect(listBlockers(state, 'node2')).toEqual([]);
  });

  test('the approval lists the guests that move, and assumes maintenance mode', () => {
    expect(decideReboot(buildProxmox({}))).toMatchObject({
      services: [{ name: 'vm:101', effect: 'moves' }],
      assumptions: [expect.stringContaining('maintenance')],
    });
    expect(decideReboot(buildProxmox({}), 'node2').services).toEqual([]);
  });

  test('guests that must stay apart are a permanent refusal, with the command that stops one', () => {
    const guests = nodes.map(({ id, name }) => ({
      ...guest,
      id: `vm:10${id}`,
      node: name,
    }));
    const rule = {
      name: 'r1',
      kind: 'negative',
      guests: guests.map(({ id }) => id),
      nodes: {},
      strict: false,
    } as const;
    expect(decideReboot(buildProxmox({ guests, rules: [rule] }))).toMatchObject({
      yes: false,
      permanent: true,
      nextStep: expect.stringContaining('stop vm:101 for the reboot'),
    });
  });

  test('the approval has one line with the stop command for each pinned guest', () => {
    const rule = {
      name: 'r1',
      kind: 'node-affinity',
      guests: [guest.id],
      nodes: { node1: 0 },
      strict: true,
    } as const;
    const { yes, reason } = decideReboot(buildProxmox({ rules: [rule] }));
    expect(yes).toBe(true);
    expect(reason.split('\n')).toEqual([
      'node1 may reboot. vm:101 will be down until it returns.',
      expect.stringMatching(/^ha-manager set vm:101 --state stopped {3}# /),
    ]);
  });

  test('the approval names the running guests outside HA, also when a peer asks', () => {
    const state = buildProxmox({
      unmanagedGuestCounts: { node1: 2, node2: 1 },
      unmanagedGuests: [
        { id: 'vm:200', node: 'node1', condition: 'running' },
        { id: 'vm:201', node: 'node1', condition: 'stopped' },
        { id: 'ct:202', node: 'node1', condition: undefined },
        { id: 'vm:203', node: 'node2', condition: 'running' },
      ],
    });
    const answer = decideReboot(state);
    expect(formatRebootAnswer(answer)).toContain(
      '\nStops with the node: vm:200, ct:202\n',
    );
    expect(formatRebootAnswer(decideReboot(state, 'node3'))).not.toContain(
      'Stops with',
    );
    const { unmanagedGuestIds } = answer;
    const sent = JSON.stringify(VERDICT.encode({ kind: 'safe', unmanagedGuestIds }));
    expect(VERDICT.decode(JSON.parse(sent))).toMatchObject({ unmanagedGuestIds });
  });

  test('the guests outside HA are counted, or listed as not checked', () => {
    const state = buildProxmox({ unmanagedGuestCounts: { node1: 4 } });
    const counts = [undefined, 'node2', 'node9'].map(
      (node) => decideReboot(state, node).unmanagedGuests,
    );
    expect(counts).toEqual([4, 0, undefined]);
    expect(formatRebootAnswer(decideReboot(state))).toContain('4 guests outside HA');
    expect(formatRebootAnswer(decideReboot(state, 'node2'))).not.toContain('0 guests');
    const phrase = 'the number of guests outside HA';
    expect(listNotChecked(state)).not.toContain(phrase);
    expect(listNotChecked(buildProxmox({}))).toContain(phrase);
    const withoutQuorum = buildCluster({ absent: [2, 3] });
    expect(listNotChecked(withoutQuorum)).not.toContain(phrase);
  });

  test('two nodes without a quorum device get the procedure, which stops HA before the reboot', () => {
    const { proxmox } = buildProxmox({ nodes: nodes.slice(0, 2) });
    const { permanent, procedure } = decideReboot(buildCluster({ nodes: 2, proxmox }));
    expect(permanent).toBe(true);
    expect(procedure?.join('\n')).toMatch(
      /stop pve-ha-lrm.*\nReboot node1.*\n.*shut down cleanly.*pvecm expected 1\. Risk: /,
    );
  });

  test('the loss of quorum does not hide that a guest has a local disk', () => {
    const restrictions = [
      { cause: 'scsi0 is on a local storage', command: 'true', allowedNodes: [] },
    ];
    const guests = [{ ...guest, restrictions }];
    const { proxmox } = buildProxmox({ nodes: nodes.slice(0, 2), guests });
    expect(decideReboot(buildCluster({ nodes: 2, proxmox }))).toMatchObject({
      ...refusal(/local storage/),
      procedure: undefined,
    });
  });

  test('other nodes in maintenance block a reboot', () => {
    const state = buildProxmox({
      guests: [],
      nodes: nodes.map((node) => ({ ...node, state: 'maintenance' })),
    });
    expect(listBlockers(state, 'node2')).toEqual(['ProxmoxMaintenance']);
  });
});

test('an unreadable corosync.conf is listed as not checked', () => {
  const listRisks = (isConfigFileUnknown: boolean) =>
    listNotChecked(buildCluster({ isConfigFileUnknown })).join();
  expect(listRisks(true)).toContain('corosync.conf');
  expect(listRisks(false)).not.toContain('corosync.conf');
});

test('an approval names an invisible Ceph, and with DRBD the choice of the kernel, as not checked', () => {
  const kernel = expect.stringContaining('if the boot loader selects one');
  expect(listNotChecked(buildCluster())).toContainEqual(
    expect.stringContaining('Ceph in an isolated container'),
  );
  expect(listNotChecked(buildCluster())).not.toContainEqual(kernel);
  expect(listNotChecked(buildCluster({ drbd: { resources: [] } }))).toContainEqual(
    kernel,
  );
});
