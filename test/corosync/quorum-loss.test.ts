import { expect, test } from 'vitest';
import { corosyncCollector } from '../../exporter/collectors/corosync/collector.ts';
import type { PacemakerState } from '../../exporter/collectors/pacemaker/state.ts';
import type { RunningCorosyncConfig } from '../../exporter/corosync/config.ts';
import { getCombinedResourceManagerState } from '../../exporter/health/resource-managers.ts';
import { runChecks } from '../../exporter/health/run-checks.ts';
import type { ClusterState } from '../../exporter/health/state.ts';
import { createReading } from '../../exporter/model/component.ts';
import {
  CLEAN_SHUTDOWN_MARKER,
  type ClusterEvent,
} from '../../exporter/model/event.ts';
import type { ResourceManagerState } from '../../exporter/model/service.ts';
import { VotequorumFlag } from '../../src/index.ts';
import { IDLE_LRM, readState, status } from '../collectors/proxmox/pve.ts';
import { buildCluster, buildPacemaker } from '../support/states.ts';
import { listCheckIds } from './find-problems.ts';

/** Returns the cause and the next step of `CorosyncNodeWithoutQuorum`. */
function explain(
  state: ClusterState,
  manager: Partial<ResourceManagerState> = {},
): { cause: string; command: string } {
  const problems = runChecks([corosyncCollector], state, {
    services: [],
    nodes: [],
    ...manager,
  }).failing;
  const { cause = '', command = '' } =
    [...problems].find(({ check }) => check.id === 'CorosyncNodeWithoutQuorum') ?? {};
  return { cause, command };
}

const withConfig = (
  state: ClusterState,
  changes: Partial<RunningCorosyncConfig>,
): ClusterState => ({
  ...state,
  configuration: { ...(state.configuration as RunningCorosyncConfig), ...changes },
});

const shutDown = (id: number): ClusterEvent => ({
  time: 1,
  kind: 'membership',
  joined: [],
  left: [{ id, name: `node${id}` }],
  ...CLEAN_SHUTDOWN_MARKER,
});

const pacemakerGroups = [{ name: 'crmd', members: { 1: 1 }, pid: 7 }];

test('a lone survivor states the votes, and blames neither its network nor the other nodes', () => {
  const { cause, command } = explain(buildCluster({ absent: [2, 3] }));
  expect(cause).toBe(
    'node2 and node3 are missing. The partition of node1 has 1 of 3 votes, and quorum needs 2. All links of node1 are down: either its own network has failed, or Corosync on the other nodes is down or unreachable',
  );
  expect(command).toMatch(/^ping -c 3 192\.0\.2\.0 {3}#/);
  expect(command).not.toMatch(/restart|undo|diff/);
});

test('a loss of quorum is also reported if the votes are unknown', () => {
  const state = buildCluster({ nodes: 2, device: 1, absent: [2], votes: undefined });
  expect(explain(state).cause).toContain('The votes are unknown');
});

test('a node that has never read the configuration does not say that no node is missing', () => {
  const { cause } = explain({
    ...buildCluster({ absent: [2, 3] }),
    configuration: undefined,
  });
  expect(cause).toContain('has 1 of 3 votes');
  expect(cause).not.toMatch(/all configured nodes/i);
});

test('without knet, the cause says nothing about links', () => {
  const { cause } = explain(buildCluster({ absent: [2, 3], links: undefined }));
  expect(cause).toContain('node1 reaches no other node');
});

test('a node in a minority partition names the nodes that it still reaches', () => {
  const { cause, command } = explain(buildCluster({ nodes: 5, absent: [3, 4, 5] }));
  expect(cause).toContain(
    'node3, node4 and node5 are missing. The partition of node1 has 2 of 5 votes, and quorum needs 3',
  );
  expect(cause).toContain('still reaches node2');
  expect(command).toMatch(/^ping /);
});

test('a node that was shut down is to be started, but its Pacemaker only by the runbook', () => {
  const state = buildCluster({ nodes: 2, absent: [2], events: [shutDown(2)] });
  expect(explain(state).cause).toContain('shut down cleanly on node2');
  expect(explain(state).command).toMatch(/^ssh node2 systemctl start corosync {3}#/);
  expect(explain({ ...state, groups: pacemakerGroups }).command).toMatch(
    /^ssh node2 systemctl start corosync {3}#.*Pacemaker.*"Start Corosync"/,
  );
});

const node2UsuallyOff = { overrides: [], usuallyOff: ['node2'] };

test.each<[string, Parameters<typeof buildCluster>[0], RegExp]>([
  ['a failed node', { events: [shutDown(2)] }, /^ping .*node3/],
  ['a failed node', { settings: node2UsuallyOff }, /^ping .*node3/],
  [
    'a node that normally runs',
    { settings: node2UsuallyOff, events: [shutDown(2), shutDown(3)] },
    /^ssh node3 systemctl start/,
  ],
  [
    'the quorum device',
    { nodes: 2, device: 1, absent: [2], events: [shutDown(2)] },
    /corosync-qdevice/,
  ],
])(
  '%s is the lead, rather than node2, which is off on purpose (%#)',
  (_, options, step) => {
    expect(explain(buildCluster({ absent: [2, 3], ...options })).command).toMatch(step);
  },
);

test('a shutdown is not the lead if that node has failed since', () => {
  const failure: ClusterEvent = {
    time: 2,
    kind: 'loss',
    node: { id: 3, name: 'node3' },
    resources: [],
  };
  expect(
    explain(
      buildCluster({ absent: [2, 3], events: [failure, shutDown(3), shutDown(2)] }),
    ).command,
  ).toMatch(/^ping /);
});

test('a quorum device that could restore quorum is the lead', () => {
  const options = { nodes: 2, device: 1, absent: [2] };
  const stopped = explain(buildCluster(options));
  expect(stopped.cause).toContain(
    'node2 and the vote of the quorum device are missing',
  );
  expect(stopped.command).toBe('systemctl status corosync-qdevice');
  const flags = VotequorumFlag.VOTEQUORUM_INFO_QDEVICE_REGISTERED;
  expect(explain(buildCluster({ ...options, flags })).command).toContain(
    'corosync-qdevice-tool',
  );
  expect(
    explain(buildCluster({ nodes: 4, device: 1, absent: [2, 3, 4] })).command,
  ).toMatch(/^ping /);
});

test('an unreachable node is the lead if the quorum device may be voting for it', () => {
  const flags =
    VotequorumFlag.VOTEQUORUM_INFO_QDEVICE_REGISTERED |
    VotequorumFlag.VOTEQUORUM_INFO_QDEVICE_ALIVE;
  const options = { nodes: 2, device: 1, absent: [2], flags };
  const { cause, command } = explain(buildCluster(options));
  expect(cause).toContain('votes for another partition');
  expect(command).toMatch(/^ping /);
  expect(
    explain(buildCluster({ ...options, events: [shutDown(2)] })).command,
  ).toContain('corosync-qdevice-tool');
});

test('wait_for_all is named, and needs the missing node instead of the quorum device', () => {
  const state = buildCluster({ nodes: 2, device: 1, absent: [2] });
  const { cause, command } = explain(withConfig(state, { waitingForAll: true }));
  expect(cause).toContain('wait_for_all');
  expect(command).toMatch(/^ping /);
});

test('if all nodes are members, the next step is to look at the votes', () => {
  const { cause, command } = explain(buildCluster({ needed: 4 }));
  expect(cause).toContain('all configured nodes are members');
  expect(command).toBe('corosync-quorumtool -s');
});

test('a node whose links are up, but which is not a member, points to the log', () => {
  const state = buildCluster({ absent: [2, 3] });
  const links = state.links?.map((link) => ({
    ...link,
    connected: link.node.id === 2,
  }));
  const { cause, command } = explain({ ...state, links });
  expect(cause).toContain('node2 is connected, but not in the membership');
  expect(command).toMatch(/^journalctl /);
});

test('corosync.conf is suspected only after a change that can disconnect a node', () => {
  const state = buildCluster({ absent: [2, 3] });
  expect(explain({ ...state, pendingChanges: ['mcastport'] }).command).toMatch(
    /^diff /,
  );
  expect(
    explain({ ...state, pendingChanges: ['token', 'config_version', 'drbd'] }).command,
  ).toMatch(/^ping /);
  const afterRestart = (key: string) =>
    explain(withConfig(state, { keysChangedSinceLastContact: [key] })).command;
  expect(afterRestart('transport')).toMatch(/^diff /);
  expect(afterRestart('token')).toMatch(/^ping /);
});

test('Pacemaker supplies the effect of its no-quorum-policy, and of fencing', () => {
  const explainWith = (changes?: Partial<PacemakerState>) => {
    const pacemaker = changes && { ...buildPacemaker([]), ...changes };
    const state = buildCluster({
      absent: [2, 3],
      groups: pacemakerGroups,
      ...(pacemaker && { pacemaker }),
    });
    return explain(state, getCombinedResourceManagerState(state)).cause;
  };
  expect(explainWith()).toMatch(
    /by default stops all services in the partition\. .* may fence this node$/,
  );
  for (const noQuorumPolicy of ['ignore', 'freeze'])
    expect(explainWith({ noQuorumPolicy, fencingEnabled: false })).toMatch(
      new RegExp(`no-quorum-policy=${noQuorumPolicy}\\)$`),
    );
});

test('Proxmox VE without HA threatens no fencing, and points to the runbook', () => {
  const state: ClusterState = {
    ...buildCluster({ absent: [2, 3] }),
    proxmox: createReading('outdated'),
    lastProxmox: readState(status({}, { timestamp: 0 }, { node1: IDLE_LRM })),
  };
  const { cause } = explain(state, getCombinedResourceManagerState(state));
  expect(cause).toMatch(
    /read-only.*keep running.*will not reset itself.*runbook "Continue without the missing nodes"$/,
  );
  expect(cause).not.toMatch(/Pacemaker|fence/);
});

test('an isolated node inspects its own interface first', () => {
  const { cause, command } = explain({
    ...buildCluster({ absent: [2, 3] }),
    localLinkFaults: [
      { link: 0, cause: 'node1 has no carrier on eth1', command: 'ip link show eth1' },
    ],
  });
  expect(cause).toMatch(/^node1 has no carrier on eth1/);
  expect(command).toBe('ip link show eth1');
});

test.each<[string, Parameters<typeof buildCluster>[0]]>([
  ['CorosyncNodeWithoutQuorum', { absent: [2, 3] }],
  ['CorosyncNodeWithoutQuorum', { nodes: 2, device: 1, absent: [2] }],
  [
    'CorosyncSyncStuck',
    { absent: [3], syncing: true, members: undefined, links: undefined },
  ],
  ['CorosyncSyncStuck', { absent: [2, 3], quorum: undefined }],
  [
    'CorosyncDown',
    {
      device: 1,
      up: false,
      outage: 'frozen',
      votes: undefined,
      quorum: undefined,
      members: undefined,
      peerReports: {},
    },
  ],
])('%s is not accompanied by problems that only follow from it', (checkId, options) => {
  expect(listCheckIds(buildCluster(options))).toEqual([checkId]);
});

test('a clean stop from before the restart of this node no longer explains a missing node', () => {
  const stop = (id: number, time: number) =>
    ({
      kind: 'membership',
      time,
      joined: [],
      left: [{ id, name: `node${id}` }],
      ...CLEAN_SHUTDOWN_MARKER,
    }) as const;
  const suggest = (...events: ClusterEvent[]) =>
    explain(buildCluster({ nodes: 2, absent: [2], events })).command;
  expect(suggest(stop(2, 2000), stop(1, 1000))).toContain('systemctl start');
  expect(suggest(stop(1, 3000), stop(2, 2000))).toMatch(/^ping /);
});
