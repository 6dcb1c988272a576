import { beforeEach } from 'vitest';
import type { Configuration } from '../../exporter/collectors/corosync/config.ts';
import {
  type Cause,
  explainCause,
  isPinned,
} from '../../exporter/collectors/pacemaker/causes.ts';
import type {
  PacemakerNode,
  PacemakerState,
  Resource,
} from '../../exporter/collectors/pacemaker/state.ts';
import { createDemo } from '../../exporter/demo/scenario.ts';
import type { ClusterState } from '../../exporter/health/state.ts';
import type { FailoverBlocker } from '../../exporter/model/service.ts';
import { ClusterMonitor } from '../../exporter/monitor/cluster-monitor.ts';
import { VotequorumFlag } from '../../src/index.ts';

interface Options extends Partial<ClusterState> {
  /** How many nodes there are, or the votes of each. */
  readonly nodes?: number | readonly number[];
  readonly name?: (id: number) => string;
  readonly absent?: readonly number[];
  /** Nodes whose first link to each other is down. */
  readonly broken?: readonly (readonly [number, number])[];
  /** Bits of VotequorumFlag besides VOTEQUORUM_INFO_QUORATE. */
  readonly flags?: number;
  /** Votes of the quorum device. */
  readonly device?: number;
  readonly needed?: number;
  readonly total?: number;
  /** What would not run again, by node id. */
  readonly notReady?: Readonly<Record<number, readonly string[]>>;
  /** Why not. Without one, it is the bans of Pacemaker. */
  readonly cause?: Cause;
}

let demo: ClusterState;
beforeEach(async () => {
  demo = await new ClusterMonitor({ corosync: createDemo(), join: false }).read();
});

/** The state of a cluster as node 1 sees it. */
export function buildCluster(options: Options = {}): ClusterState {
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
  const sum = (some: typeof members) =>
    some.reduce((before, node) => before + node.votes, 0);
  const expected = sum(configured) + device;
  const quorum = needed ?? Math.floor(expected / 2) + 1;
  const cast =
    (flags & VotequorumFlag.VOTEQUORUM_INFO_QDEVICE_CAST_VOTE) === 0 ? 0 : device;
  const totalVotes = total ?? sum(members) + cast;
  const quorate = totalVotes >= quorum;
  const downAt = (id: number) => {
    const peers = broken.flatMap(([a, b]) => (a === id ? [b] : b === id ? [a] : []));
    return Object.fromEntries([
      ...peers.map((peer) => [peer, [0]]),
      ...absent.map((peer) => [peer, [0, 1]]),
    ]);
  };
  const down = downAt(1);
  return {
    ...demo,
    time: Date.UTC(2026, 11, 18, 3, 12, 40),
    groups: undefined,
    votesOfOthers: undefined,
    configuration: {
      ...(demo.configuration as Configuration),
      clusterName: 'lab',
      nodes: configured,
      qdevice: device > 0,
      expectedVotes: 0,
    },
    quorum: { quorate, lostFor: 0 },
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
          latency: connected ? 0.0002 : undefined,
          downs: 0,
        };
      }),
    ),
    views: Object.fromEntries(
      members.map(({ id }) => [
        id,
        {
          quorate,
          down: downAt(id),
          notReady: notReady[id] ?? [],
          losses: lossesOf(notReady[id], cause ?? causeIn(rest.pacemaker)),
        },
      ]),
    ),
    since: Date.UTC(2026, 11, 17),
    changes: [],
    ...rest,
  };
}

function lossesOf(resources: readonly string[] = [], cause: Cause): FailoverBlocker[] {
  const { text: why, command } = explainCause(cause);
  return [{ resources, why, command, device: cause.device, isMeant: isPinned(cause) }];
}

/** All of them are about one resource. */
function causeIn(pacemaker?: unknown): Cause {
  const { bans = [] } = (pacemaker ?? {}) as Partial<PacemakerState>;
  const [ban] = bans;
  if (ban === undefined) return { kind: 'noNode' };
  const kind = ban.id.startsWith('cli-') ? 'ban' : 'constraint';
  const nodes = bans.map(({ node }) => node);
  return { kind, name: ban.resource, detail: ban.id, nodes };
}

/** Pacemaker on node1 to node3, or on as many nodes as given. */
export function buildPacemaker(
  resources: readonly Resource[],
  options: Partial<PacemakerState> = {},
  nodes = 3,
): PacemakerState {
  return {
    fencing: true,
    watchdogFencing: false,
    maintenance: false,
    withoutQuorum: 'stop',
    nodes: Array.from({ length: nodes }, (_, i) => pacemakerNode(i + 1)),
    resources: [
      resource('fence', ['node2'], { agent: 'stonith:fence_ipmilan' }),
      ...resources,
    ],
    failures: [],
    events: [],
    bans: [],
    attributes: [],
    ...options,
  };
}

export function pacemakerNode(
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

/** A resource that runs on these nodes. An asterisk marks where it is promoted. */
export function resource(
  id: string,
  nodes: readonly string[],
  options: Partial<Resource> = {},
): Resource {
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
