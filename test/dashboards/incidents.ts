import { type Change, type ClusterModel, delayChanges } from './cluster-model.ts';

/**
 * Something that happens to a cluster of three nodes, and the marks that it leaves. A mark is a value
 * that a panel does not show for a healthy cluster, in the form "panel / row: value". Panels go by
 * their title, up to any " of ".
 */
export interface Incident {
  readonly name: string;
  readonly manager?: ClusterModel['manager'];
  readonly seconds: number;
  readonly changes: readonly Change[];
  /** The marks that every time range must show. */
  readonly shows: readonly string[];
  /** Further marks that are true, but depend on the step or on the moment of a scrape. */
  readonly mayShow?: readonly RegExp[];
}

export const SERVICES: readonly string[] = ['web', 'db', 'vip', 'mail', 'nfs', 'dns'];

/** Sets a gauge, by default for as long as every node needs to be scraped once. */
const set = (
  series: string,
  value: number | undefined,
  toSeconds = 60,
  fromSeconds = 0,
): Change => ({
  series: new RegExp(series),
  fromSeconds,
  toSeconds,
  apply: () => value,
});
const omit = (series: string, toSeconds = 60, fromSeconds = 0): Change =>
  set(series, undefined, toSeconds, fromSeconds);
const count = (series: string, fromSeconds = 0): Change => ({
  series: new RegExp(series),
  fromSeconds,
  toSeconds: Number.POSITIVE_INFINITY,
  apply: (value = 0) => value + 1,
});
const reset = (series: string, value: number | undefined): Change =>
  set(series, value, Number.POSITIVE_INFINITY);
export const stopManagers = (toSeconds: number): Change[] => [
  omit(' (pacemaker|proxmox_ha)_', toSeconds),
  set(' (pacemaker|proxmox_ha)_up', 0, toSeconds),
];
export const failScrapes = (node: string, toSeconds: number): Change[] => [
  omit(`^${node} (?!ALERTS)`, toSeconds),
  set(`^${node} up`, 0, toSeconds),
];

const NODES: readonly string[] = ['node1', 'node2', 'node3'];
const onAllNodes = (panel: string, value: string): string[] =>
  NODES.map((node) => `${panel} / ${node}: ${value}`);
const LINKS_DOWN: readonly string[] = NODES.flatMap((from) =>
  NODES.filter((to) => to !== from).flatMap((to) =>
    [0, 1].map((link) => `Links that were down / ${from} to ${to}, link ${link}: down`),
  ),
);
const LOST_QUORUM = 'Nodes with quorum / cluster: one or more lost quorum';
const NOT_ALL_NODES = 'Nodes with quorum / cluster: not all nodes';
const ONE_NODE_AWAY = /^Nodes with quorum.*: (66.7|not all nodes)$/;

/** Sets the gauges of nodes that run without quorum. */
const withholdQuorum = (node: string, seconds: number): Change[] => [
  set(`^${node} corosync_quorum_quorate`, 0, seconds),
  {
    ...set(`^${node} corosync_quorum_lost_seconds`, 0, seconds),
    apply: (_, elapsedSeconds) => elapsedSeconds,
  },
];

export const loseQuorum = (node: string, seconds: number): Change[] => [
  ...withholdQuorum(node, seconds),
  count(`^${node} .*quorum_(transitions|losses)`),
];

/** A restart of a Corosync that has no quorum counts no further loss. */
export const restartWithoutQuorum = (node: string, atSeconds: number): Change =>
  count(`^${node} .*connects_total`, atSeconds);

const stallSwitch = (seconds: number): Change[] => [
  ...loseQuorum('node.', seconds),
  set('link_connected', 0, seconds),
  set('membership_members|total_votes', 1, seconds),
  set('^(node.) corosync_membership_member (?!\\1)', 0, seconds),
  count('link_downs'),
  count('^(node.) .*joins_total (?!\\1)', seconds),
];

const restartCorosync = (node: string, seconds: number): Change[] => [
  set(`(link_connected|membership_member) ${node}|${node} online`, 0, seconds),
  set('membership_members|total_votes', 2, seconds),
  set('representative', node === 'node1' ? 2 : 1, seconds),
  count(`link_downs_total ${node}`),
  count(`joins_total ${node}|^${node} .*(transitions|connects)_total`, seconds),
  omit(
    `^${node} (corosync_(quorum_(quorate|lost)|membership_(mem|rep)|vote|link)|pacemaker)`,
    seconds,
  ),
  set(`^${node} (corosync|pacemaker)_up`, 0, seconds),
];
const RESTART_OF_EXPORTERS: readonly Change[] = [
  reset('quorum_(transitions|losses)', 0),
  reset('library_connects', 1),
  reset('call_errors', undefined),
];
/** Each Corosync is down for `seconds`, and then runs without quorum for `joinSeconds`. */
export const restartInTurn = (seconds: number, joinSeconds = 0): Change[] =>
  NODES.flatMap((node, i) => [
    ...delayChanges(restartCorosync(node, seconds), 180 * i),
    ...delayChanges(withholdQuorum(node, joinSeconds), 180 * i + seconds),
  ]);
const ROLLING_RESTART_MARKS: readonly string[] = [
  ...onAllNodes('Node history', 'Corosync is down'),
  ...onAllNodes('Corosync is responding', 'no'),
  ...onAllNodes('Member history', '2'),
  ...LINKS_DOWN,
  NOT_ALL_NODES,
  'Partition / node1: down or unreachable',
];
const NEW_REPRESENTATIVE = /^Partition \/ node[23]: (2|down or unreachable)$/;
const RESTARTED_NODE = /: (Corosync is down|down or unreachable)$/;

export const BLOCKED_NODE: Incident = {
  name: 'a node that is blocked for 60 % of six minutes',
  // The share covers the last three minutes.
  seconds: 360 + 180,
  changes: [
    {
      ...count('^node1 .*blocked_seconds'),
      apply: (value = 0, elapsedSeconds) => value + 0.6 * Math.min(elapsedSeconds, 360),
    },
  ],
  shows: ['Blocked share / node1: above 0'],
};

export const INCIDENTS: readonly Incident[] = [
  {
    name: 'a loss of quorum for 8 s',
    seconds: 8,
    changes: stallSwitch(8),
    shows: [...onAllNodes('Node history', 'no quorum'), ...LINKS_DOWN, LOST_QUORUM],
    mayShow: [/^(Member history|Votes|Nodes with quorum) /],
  },
  {
    name: 'a loss of quorum for 180 s',
    seconds: 180,
    changes: stallSwitch(180),
    shows: [
      ...onAllNodes('Node history', 'no quorum'),
      ...onAllNodes('Member history', '1'),
      ...onAllNodes('Votes', '1'),
      ...LINKS_DOWN,
      LOST_QUORUM,
    ],
    mayShow: [/^Nodes with quorum /],
  },
  {
    name: 'a rolling restart',
    seconds: 420,
    changes: restartInTurn(60),
    shows: [
      ...ROLLING_RESTART_MARKS,
      ...onAllNodes('Votes', '2'),
      ...onAllNodes('Nodes', 'offline'),
      ...onAllNodes('Pacemaker is responding', 'no'),
    ],
    mayShow: [ONE_NODE_AWAY, NEW_REPRESENTATIVE, /incomplete data$/],
  },
  {
    name: 'a rolling restart between the scrapes, after an upgrade of the exporters',
    seconds: 480,
    changes: [...RESTART_OF_EXPORTERS, ...delayChanges(restartInTurn(0), 120)],
    shows: ROLLING_RESTART_MARKS,
    mayShow: [NEW_REPRESENTATIVE],
  },
  {
    name: 'a loss of quorum for 8 s, and a rolling restart after it',
    seconds: 660,
    changes: [...stallSwitch(8), ...delayChanges(restartInTurn(0), 300)],
    shows: [
      ...onAllNodes('Node history', 'no quorum'),
      ...onAllNodes('Corosync is responding', 'no'),
      ...LINKS_DOWN,
      LOST_QUORUM,
    ],
    mayShow: [/^(Member history|Votes|Nodes with quorum) /, RESTARTED_NODE],
  },
  {
    name: 'a split for 150 s, which a restart of Corosync ends',
    seconds: 150,
    changes: [...stallSwitch(150), restartWithoutQuorum('node.', 150)],
    shows: [
      ...onAllNodes('Node history', 'no quorum'),
      ...onAllNodes('Corosync is responding', 'no'),
      ...onAllNodes('Member history', '1'),
      ...onAllNodes('Votes', '1'),
      ...LINKS_DOWN,
      LOST_QUORUM,
    ],
    mayShow: [/^Nodes with quorum /, RESTARTED_NODE],
  },
  {
    name: 'an isolated node, which takes the others for unclean',
    seconds: 60,
    changes: [
      set('^node3 .*(quorum_quorate|node[12] online)|^node[12] .*node3 online', 0),
      set('^node3 .*(node[12] unclean|web down)|^node[12] .*node3 unclean', 1),
      set('^node3 .*representative', 3),
      count('^node3 .*quorum_(transitions|losses)'),
    ],
    shows: [
      'Node history / node3: no quorum',
      'Partition / node3: 3',
      'Nodes / node3: unclean',
      LOST_QUORUM,
    ],
    mayShow: [ONE_NODE_AWAY],
  },
  {
    name: 'an unreachable cluster, in which a link and a call fail meanwhile',
    seconds: 420,
    changes: [
      count('^node1 .*(link_downs_total node2 2 0|call_errors_total new)', 100),
      ...failScrapes('node.', 420),
      set('^node1 ALERTS firing', 1, 420, 120),
    ],
    shows: [
      ...onAllNodes('Node history', 'unreachable'),
      'Nodes with quorum / cluster: no quorum',
      'Alert history / CorosyncSilent: critical',
      'Links that were down / node1 to node2, link 0: down',
      'Dispatch and call errors / node1 new LIBRARY: 1',
    ],
    mayShow: [
      /^Nodes with quorum.*: ([\d.]+|not all nodes)$/,
      /: (down or unreachable|incomplete data)$/,
    ],
  },
  {
    name: 'a restart of all exporters, after which one node loses quorum',
    seconds: 200,
    changes: [
      ...RESTART_OF_EXPORTERS,
      count('^node2 .*quorum_(transitions|losses)', 200),
    ],
    shows: ['Node history / node2: no quorum', LOST_QUORUM],
  },
  {
    name: 'a burst of retransmits after a reset of their counter',
    seconds: 240,
    changes: [
      set('^node1 .*retransmits', 902, 120),
      set('^node1 .*retransmits', 0, 240, 120),
      set('^node1 .*retransmits', 800, Number.POSITIVE_INFINITY, 240),
    ],
    shows: ['Network trouble / node1: retransmits: 800'],
    mayShow: [/node1: retransmits: 2$/],
  },
  BLOCKED_NODE,
  {
    name: 'short faults of the network and the daemons',
    seconds: 60,
    changes: [
      set('^node3 .*recent_latency_seconds node2 2 1', 0.04),
      set('^node3 .*recent_loss_ratio node2 2 1', 0.5),
      set('^node3 .*mtu_bytes node2 2 1', 500),
      set('^node1 .*token_interval', 2),
      set('^node1 .*(cast_vote|group_members node2 2 cib)', 0),
      set('^node1 .*total_votes', 2),
      set('^node1 .*resident_memory', 2 ** 27),
      set('^node1 (corosync_health_check firing|ALERTS pending)', 1),
      count('^node1 .*(totem_.*_total|pauses|errors_total)'),
    ],
    shows: [
      'Latency / node3 to node2, link 1: 40',
      'Packet loss / node3 to node2, link 1: 50',
      'MTU / node3 to node2, link 1: 500',
      'Token interval and timeouts / node1: 2',
      'Vote / node1: no',
      'Votes / node1: 2',
      'Daemons that use Corosync / cib on node2: 0',
      'Memory / node1: 128',
      'Alert history / CorosyncLinkSlow: warning',
      'Network trouble / node1: token losses: 1',
      'Network trouble / node1: retransmits: 1',
      'Network trouble / node1: consensus timeouts: 1',
      'Scheduling pauses / node1: 1',
      'Dispatch and call errors / node1 old LIBRARY: 1',
      'Dispatch and call errors / node1 new LIBRARY: 1',
      'Dispatch and call errors / node1 quorum_dispatch LIBRARY: 1',
    ],
  },
  {
    name: 'a move, and faults of resources that only one node reports',
    seconds: 60,
    changes: [
      omit('running (web|dns) node1|^node2 .*running (db node1|ping node3)'),
      set('running web node2|dns disabled', 1),
      set('^node2 .*(db down|failcount db)', 1),
      set('^node3 .*(mail blocked|nfs duplicate|node2 standby)', 1),
      set('failover_ready vip', 0),
    ],
    shows: [
      'Placement / web: node2',
      'Placement / db: down',
      'Placement / vip: node1 only',
      'Placement / mail: blocked',
      'Placement / nfs: duplicate',
      'Placement / dns: disabled',
      'Placement / ping: 2 nodes',
      'Failures / db on node1: 1',
      'Nodes / node2: standby',
    ],
  },
  {
    name: 'a node that has no DC for a while',
    seconds: 60,
    changes: [set('^node1 .* (dc|online)$', 0), set('^node1 .* (unclean|down)$', 1)],
    shows: [],
  },
  {
    name: 'a move and faults of guests',
    manager: 'proxmox',
    seconds: 60,
    changes: [
      omit('web node1'),
      set('web node2', 1),
      set('running db node1|ready vip node1', 0),
    ],
    shows: [
      'Placement / web: node2',
      'Placement / db: down',
      'Placement / vip: node1 only',
    ],
  },
];
