import { beforeEach } from 'vitest';
import type { DrbdState } from '../../exporter/collectors/drbd/state.ts';
import {
  explainObstacleWithNextStep,
  isPinningConstraint,
  type ResourceObstacle,
} from '../../exporter/collectors/pacemaker/causes.ts';
import type {
  PacemakerNode,
  PacemakerResource,
  PacemakerState,
} from '../../exporter/collectors/pacemaker/state.ts';
import type { ProxmoxState } from '../../exporter/collectors/proxmox/state.ts';
import type { RunningCorosyncConfig } from '../../exporter/corosync/config.ts';
import { createDemoCorosync } from '../../exporter/demo/scenario.ts';
import type { ClusterState } from '../../exporter/health/state.ts';
import {
  type ComponentReading,
  createReading,
  NOT_INSTALLED,
  type NoStatusReason,
} from '../../exporter/model/component.ts';
import type { FailoverBlocker } from '../../exporter/model/service.ts';
import { ClusterMonitor } from '../../exporter/monitor/cluster-monitor.ts';
import { VotequorumFlag } from '../../src/index.ts';
import { evaluate } from './evaluate.ts';

/** A component's reading, or as a shorthand its status or the reason for none. */
type ReadingOption<Status extends object> =
  ComponentReading<Status> | Status | NoStatusReason | 'absent';

/** Expands the shorthand for a component's reading. */
export function buildReading<Status extends object = never>(
  option: ReadingOption<Status> = 'absent',
): ComponentReading<Status> {
  if (option === 'absent') return NOT_INSTALLED;
  return typeof option === 'object' && 'isInstalled' in option
    ? option
    : createReading(option);
}

/** How a test cluster differs from three healthy nodes with two links each. */
interface ClusterOptions
  extends Partial<Omit<ClusterState, 'pacemaker' | 'proxmox' | 'drbd'>> {
  readonly pacemaker?: ReadingOption<PacemakerState>;
  readonly proxmox?: ReadingOption<ProxmoxState>;
  readonly drbd?: ReadingOption<DrbdState>;
  /** The number of nodes, or the votes of each node. */
  readonly nodes?: number | readonly number[];
  /** Returns the name of a node. The default is node1, node2 and so on. */
  readonly name?: (id: number) => string;
  /** The IDs of the nodes that are not members. */
  readonly absent?: readonly number[];
  /** The pairs of node IDs between which link 0 is down. */
  readonly broken?: readonly (readonly [number, number])[];
  /** The bits of VotequorumFlag other than VOTEQUORUM_INFO_QUORATE. */
  readonly flags?: number;
  /** The votes of the quorum device. */
  readonly device?: number;
  /** The votes needed for quorum. The default is a majority. */
  readonly needed?: number;
  /** The votes present. The default is the sum over the members and the quorum device. */
  readonly total?: number;
  /** The resources that could not fail over, by the ID of their node. */
  readonly notReady?: Readonly<Record<number, readonly string[]>>;
  /** Why they could not fail over. By default, the cause is derived from Pacemaker's bans. */
  readonly cause?: ResourceObstacle;
}

let demo: ClusterState;
beforeEach(async () => {
  demo = await new ClusterMonitor({
    corosync: createDemoCorosync(),
    joinsGroups: false,
  }).read();
});

/** Builds a cluster snapshot as node 1 sees it. */
export function buildCluster(options: ClusterOptions = {}): ClusterState {
  const {
    nodes = 3,
    name = (id) => `node${id}`,
    absent = [],
    broken = [],
    notReady = {},
    cause,
    ...more
  } = options;
  const { flags = 0, device = 0, needed, total, ...rest } = more;
  const pacemaker = buildReading(rest.pacemaker);
  const votes =
    typeof nodes === 'number' ? Array.from({ length: nodes }, () => 1) : nodes;
  const links = [0, 1].map((number) => ({ number, address: `192.0.2.${number}` }));
  const configured = votes.map((own, i) => ({
    id: i + 1,
    name: name(i + 1),
    votes: own,
    links,
  }));
  const members = configured.filter(({ id }) => !absent.includes(id));
  const sumVotes = (voters: typeof members) =>
    voters.reduce((sum, node) => sum + node.votes, 0);
  const expected = sumVotes(configured) + device;
  const quorum = needed ?? Math.floor(expected / 2) + 1;
  const castDeviceVotes =
    (flags & VotequorumFlag.VOTEQUORUM_INFO_QDEVICE_CAST_VOTE) === 0 ? 0 : device;
  const totalVotes = total ?? sumVotes(members) + castDeviceVotes;
  const quorate = totalVotes >= quorum;
  const listDownLinks = (id: number) => {
    const peers = broken.flatMap(([a, b]) => (a === id ? [b] : b === id ? [a] : []));
    return Object.fromEntries([
      ...peers.map((peer) => [peer, [0]]),
      ...absent.map((peer) => [peer, [0, 1]]),
    ]);
  };
  const down = listDownLinks(1);
  return evaluate({
    ...demo,
    time: Date.UTC(2026, 11, 18, 3, 12, 40),
    groups: undefined,
    totalVotesAtPeer: undefined,
    configuration: {
      ...(demo.configuration as RunningCorosyncConfig),
      clusterName: 'lab',
      nodes: configured,
      qdevice: device > 0,
      expectedVotes: 0,
    },
    quorum: { quorate, lostSeconds: 0 },
    members: members.map(({ id }) => id),
    votes: {
      nodeid: 1,
      nodeState: 1,
      nodeVotes: votes[0] ?? 1,
      nodeExpectedVotes: expected,
      highestExpected: expected,
      totalVotes,
      quorum,
      flags: flags | (quorate ? VotequorumFlag.VOTEQUORUM_INFO_QUORATE : 0),
      qdeviceVotes: device,
      qdeviceName: '',
    },
    links: configured.slice(1).flatMap((node) =>
      links.map(({ number }) => {
        const connected = !down[node.id]?.includes(number);
        return {
          node,
          number,
          connected,
          latencySeconds: connected ? 0.0002 : undefined,
          downCount: 0,
        };
      }),
    ),
    peerReports: Object.fromEntries(
      members.map(({ id }) => [
        id,
        {
          quorate,
          downLinks: listDownLinks(id),
          blockedResources: notReady[id] ?? [],
          failoverBlockers: buildBlockers(
            notReady[id],
            cause ?? deriveCauseFromBans(pacemaker.status),
          ),
        },
      ]),
    ),
    historyStartedAt: Date.UTC(2026, 11, 17),
    events: [],
    // pacemaker-status also says so if a node has no sbd.
    ...(pacemaker.status && { sbd: [], sbdTimeouts: { isDiskless: true } }),
    ...rest,
    pacemaker,
    proxmox: buildReading(rest.proxmox),
    drbd: buildReading(rest.drbd),
  });
}

function buildBlockers(
  resources: readonly string[] = [],
  cause: ResourceObstacle,
): FailoverBlocker[] {
  const { text: why, command } = explainObstacleWithNextStep(cause);
  return [
    {
      resources,
      cause: why,
      command,
      fenceDevice: cause.device,
      isIntentional: isPinningConstraint(cause),
    },
  ];
}

/** Assumes that all bans concern the same resource. */
function deriveCauseFromBans(pacemaker?: PacemakerState): ResourceObstacle {
  const { bans = [] } = pacemaker ?? {};
  const [ban] = bans;
  if (ban === undefined) return { kind: 'noNode' };
  const kind = ban.id.startsWith('cli-') ? 'ban' : 'constraint';
  const nodes = bans.map(({ node }) => node);
  return { kind, name: ban.resource, detail: ban.id, nodes };
}

/** Builds the status of a healthy Pacemaker with these resources, a fence device and `nodes` nodes. */
export function buildPacemaker(
  resources: readonly PacemakerResource[],
  options: Partial<PacemakerState> = {},
  nodes = 3,
): PacemakerState {
  return {
    fencingEnabled: true,
    watchdogFencing: false,
    maintenance: false,
    noQuorumPolicy: 'stop',
    nodes: Array.from({ length: nodes }, (_, i) => buildPacemakerNode(i + 1)),
    resources: [
      buildResource('fence', ['node2'], { agent: 'stonith:fence_ipmilan' }),
      ...resources,
    ],
    failures: [],
    events: [],
    bans: [],
    attributes: [],
    ...options,
  };
}

/** Builds an online Pacemaker node. Node 1 is the DC. */
export function buildPacemakerNode(
  id: number,
  options: Partial<PacemakerNode> = {},
): PacemakerNode {
  const conditions = {
    standby: false,
    maintenance: false,
    pending: false,
    unclean: false,
    unhealthy: false,
  };
  return {
    id,
    name: `node${id}`,
    online: true,
    dc: id === 1,
    fencedBy: [['fence']],
    ...conditions,
    ...options,
  };
}

/** Builds a resource that is active on these nodes. `node1*` means promoted on node1. */
export function buildResource(
  id: string,
  nodes: readonly string[],
  options: Partial<PacemakerResource> = {},
): PacemakerResource {
  return {
    id,
    agent: 'ocf:heartbeat:Dummy',
    promotable: nodes.some((node) => node.endsWith('*')),
    disabled: false,
    disabledBy: options.disabled ? { kind: 'disabled', name: id } : undefined,
    managed: true,
    blocked: false,
    failed: false,
    dependencies: [],
    starting: [],
    active: nodes.map((node) => ({
      node: node.replace('*', ''),
      promoted: node.endsWith('*'),
    })),
    ...options,
  };
}

/** The totem errors of a node that has just lost enough tokens to report packet loss. */
export const LOST_TOKENS = {
  tokenLosses: 3,
  retransmits: 0,
  tokenLossAgesMs: [0, 0, 0],
};
