import { VotequorumFlag, type VotequorumInfo } from '../../../src/index.ts';
import type { ClusterEvent } from '../../model/event.ts';
import type { ResourceManager } from '../../model/service.ts';
import {
  critical,
  info,
  type Metrics,
  type Problems,
  warning,
} from '../../model/transitional.ts';
import { memoizeLast } from '../../util/memoize.ts';
import { sh } from '../../util/shell.ts';
import { formatList } from '../../util/text.ts';
import {
  type Configuration,
  compareWith,
  getConfirmedConfig,
  getLocalNodeName,
  listConfiguredNodes,
  settingsIn,
} from './config.ts';
import type { LivenessState } from './liveness.ts';
import { findAbsentNodes, type MembershipState } from './membership.ts';

export interface VotequorumState extends MembershipState {
  readonly votes?: VotequorumInfo | undefined;
  /** Votes in the partition as another member counts them. */
  readonly votesOfOthers?: number | undefined;
}

const {
  VOTEQUORUM_INFO_QUORATE: QUORATE,
  VOTEQUORUM_INFO_TWONODE: TWO_NODE,
  VOTEQUORUM_INFO_AUTO_TIE_BREAKER: TIE_BREAKER,
  VOTEQUORUM_INFO_QDEVICE_CAST_VOTE: DEVICE_VOTES,
  VOTEQUORUM_INFO_QDEVICE_MASTER_WINS: MASTER_WINS,
  VOTEQUORUM_INFO_LAST_MAN_STANDING: LAST_MAN_STANDING,
  VOTEQUORUM_INFO_ALLOW_DOWNSCALE: ALLOW_DOWNSCALE,
} = VotequorumFlag;

/**
 * Would the other nodes keep quorum if this one failed now? Undefined if that is not
 * known.
 */
export function hasQuorumWithout(
  state: VotequorumState,
  nodeid: number,
): boolean | undefined {
  const { votes, members, configuration } = state;
  if (votes === undefined || members === undefined) return undefined;
  const isQuorate = hasFlag(votes, QUORATE);
  if (!isQuorate || !members.includes(nodeid)) return isQuorate;
  const total = votesSeenWithout(state, nodeid);
  if (total === undefined) return undefined;
  const device =
    hasFlag(votes, DEVICE_VOTES) && servesDevice(nodeid, state)
      ? votes.qdeviceVotes
      : 0;
  const rest = total - votesOf(nodeid, state) - device;
  // A failure never changes what quorum needs: last_man_standing lowers it later,
  // allow_downscale for clean exits only.
  if (rest >= votes.quorum) return true;
  // Votequorum does not tell which node the quorum device prefers.
  if (hasFlag(votes, MASTER_WINS)) return undefined;
  const isHalf = rest === Math.floor(votes.nodeExpectedVotes / 2);
  if (!isHalf || !hasFlag(votes, TIE_BREAKER)) return false;
  const others = members.filter((id) => id !== nodeid);
  return (
    configuration && others.includes(tieBreaker(configuration.tieBreaker, members))
  );
}

/** The server of the quorum device belongs on a machine outside of the cluster. */
function servesDevice(nodeid: number, { configuration }: VotequorumState): boolean {
  const node = configuration?.nodes.find(({ id }) => id === nodeid);
  const addresses = node?.links.map(({ address }) => address) ?? [];
  return [node?.name, ...addresses].includes(configuration?.deviceHost ?? '');
}

export const hasFlag = ({ flags }: VotequorumInfo, flag: number): boolean =>
  (flags & flag) !== 0;

/** Not a number if the configuration does not say. */
function votesOf(
  id: number,
  { votes, configuration }: Pick<VotequorumState, 'votes' | 'configuration'>,
): number {
  if (id === votes?.nodeid) return votes.nodeVotes;
  return configuration?.nodes.find((node) => node.id === id)?.votes ?? Number.NaN;
}

/**
 * All votes in the partition, as those count them who stay; undefined if that is not
 * known.
 */
function votesSeenWithout(state: VotequorumState, nodeid: number): number | undefined {
  const { votes, votesOfOthers, members = [] } = state;
  if (votes === undefined) return undefined;
  if (nodeid === votes.nodeid) return votesOfOthers ?? votes.totalVotes;
  // corosync-quorumtool can give a node other votes than corosync.conf does.
  const known = countVotes(votes, members, state.configuration);
  return known === votes.totalVotes ? known : undefined;
}

/** The members and the quorum device. It is the same for each node that might fail. */
const countVotes = memoizeLast(
  (
    votes: VotequorumInfo,
    members: readonly number[],
    configuration: Configuration | undefined,
  ) => {
    const device = hasFlag(votes, DEVICE_VOTES) ? votes.qdeviceVotes : 0;
    return members.reduce(
      (sum, id) => sum + votesOf(id, { votes, configuration }),
      device,
    );
  },
);

/** With half of the votes, the side that has this node keeps quorum. */
function tieBreaker(setting: string, members: readonly number[]): number {
  if (setting === 'lowest') return Math.min(...members);
  if (setting === 'highest') return Math.max(...members);
  const ids = setting.split(' ').map(Number);
  return ids.find((id) => members.includes(id)) ?? Number.NaN;
}

const options = {
  two_node: TWO_NODE,
  wait_for_all: VotequorumFlag.VOTEQUORUM_INFO_WAIT_FOR_ALL,
  last_man_standing: LAST_MAN_STANDING,
  auto_tie_breaker: TIE_BREAKER,
  allow_downscale: ALLOW_DOWNSCALE,
};

export function metrics(state: VotequorumState): Metrics {
  const info = state.votes;
  const device = info && getConfirmedConfig(state)?.qdevice;
  const deviceHas = (flag: number) => (device ? hasFlag(info, flag) : undefined);
  return {
    corosync_votequorum_expected_votes: [
      'Votes in the whole cluster, as this node expects them.',
      info?.nodeExpectedVotes,
    ],
    corosync_votequorum_highest_expected_votes: [
      'Highest number of votes that any node expects.',
      info?.highestExpected,
    ],
    corosync_votequorum_total_votes: [
      "Votes in this node's partition.",
      info?.totalVotes,
    ],
    corosync_votequorum_quorum_votes: ['Votes that quorum needs.', info?.quorum],
    corosync_votequorum_flag: [
      '1 if the option of votequorum(5) is in effect, else 0.',
      Object.entries(options).map(([flag, bit]) => [
        { flag },
        info && hasFlag(info, bit),
      ]),
    ],
    corosync_qdevice_configured: [
      '1 if this node has a quorum device in its configuration, else 0.',
      device,
    ],
    corosync_qdevice_registered: [
      '1 if corosync-qdevice is connected on this node, else 0.',
      deviceHas(VotequorumFlag.VOTEQUORUM_INFO_QDEVICE_REGISTERED),
    ],
    corosync_qdevice_alive: [
      '1 if corosync-qdevice reports in time on this node, else 0.',
      deviceHas(VotequorumFlag.VOTEQUORUM_INFO_QDEVICE_ALIVE),
    ],
    corosync_qdevice_cast_vote: [
      '1 if the quorum device votes for this node, else 0.',
      deviceHas(DEVICE_VOTES),
    ],
  };
}

export function* problems(state: VotequorumState): Problems {
  const { votes, members = [], configuration } = state;
  if (lacksDevice(state)) {
    const command = 'corosync-qdevice-tool -s';
    yield warning(getLocalNodeName(state), 'has no vote from the quorum device', {
      command,
    });
  }
  // Expected votes rise when nodes join. A restart begins with those of the file again.
  const expected = configuration?.expectedVotes;
  const least = expected ? Math.floor(expected / 2) + 1 : undefined;
  const isNow = canSplit(state);
  if (isNow || canSplit(state, least)) {
    const enough = isNow ? votes?.quorum : `after a restart, ${least}`;
    yield warning('Corosync', 'expects too few votes', {
      why: `${enough} of ${allVotes(state)} are enough for quorum, so two parts of the cluster could have it`,
      command: 'corosync-quorumtool -s',
    });
  }
  // Nodes without which the others would lose quorum.
  const present = configuration?.nodes.filter(({ id }) => members.includes(id)) ?? [];
  // Without a quorum provider, there are neither votes nor quorum.
  for (const { id, name } of votes || state.quorum ? present : []) {
    const isQuorate = hasQuorumWithout(state, id);
    const why = 'the cluster would lose quorum';
    const details = { why, command: 'corosync-quorumtool -s', needed: [name] };
    // Some clusters never have a vote to spare.
    const isNew = votes && votes.nodeExpectedVotes > votes.quorum;
    if (isQuorate === undefined) yield info(name, 'might be needed', details);
    if (isQuorate === false)
      yield info(name, 'must not fail', {
        ...details,
        ...(isNew && { patience: 300, later: 'warning' }),
      });
  }
}

/**
 * Two parts of the cluster can have quorum at the same time: somebody has lowered the
 * expected votes, or added a node and forgotten two_node.
 */
export function canSplit(state: VotequorumState, quorum?: number): boolean {
  const { votes } = state;
  if (votes === undefined || isAutomatic(votes)) return false;
  const all = allVotes(state);
  const isPair = hasFlag(votes, TWO_NODE) && all === 2;
  return !isPair && 2 * (quorum ?? votes.quorum) <= all;
}

/** Corosync itself lowers the expected votes. */
const isAutomatic = (votes: VotequorumInfo): boolean =>
  hasFlag(votes, LAST_MAN_STANDING) || hasFlag(votes, ALLOW_DOWNSCALE);

/** The votes of all nodes, be they here or not. */
const allVotes = (state: VotequorumState): number =>
  state.configuration?.hasNodeList
    ? listConfiguredNodes(state).reduce((sum, node) => sum + node.votes, 0)
    : (state.configuration?.expectedVotes ?? 0);

/**
 * Nodes that are missing, and could have quorum without this one: if they still run, so
 * do the same services there.
 */
export function* doubles(
  state: VotequorumState & { readonly changes: readonly ClusterEvent[] },
  {
    fencingDisabled: withoutFencing,
    ignoresQuorum,
    watchdog,
    services,
  }: ResourceManager,
): Problems {
  const { votes, changes } = state;
  const absent = findAbsentNodes(state).filter(({ id }) => !hasStopped(id, changes));
  const total = absent.reduce((sum, { id }) => sum + votesOf(id, state), 0);
  const isQuorum = votes && !isAutomatic(votes) && total >= votes.quorum;
  // A watchdog acts only where quorum is missing.
  const isFenced = !withoutFencing && (!watchdog || services.length === 0);
  if (isFenced || !(ignoresQuorum || isQuorum)) return;
  for (const { name } of absent) {
    yield critical(name, 'might run the same services', {
      why: 'nobody hears it, it does not need this side for quorum, and nobody switches it off',
      command: sh`ping ${name}   # if it is on, stop the services on one side before you repair the network`,
      needed: 'others',
    });
  }
}

/** A node that somebody stops leaves at once. */
function hasStopped(id: number, changes: readonly ClusterEvent[]): boolean {
  const last = changes.find((change) =>
    change.kind === 'membership'
      ? [...change.joined, ...change.left].some((node) => node.id === id)
      : change.kind === 'loss' && change.node.id === id,
  );
  return last?.kind === 'membership' && last.goodbye !== undefined;
}

/**
 * Votes that the cluster can lose with any node; undefined if it cannot do without one
 * of them, or if that is not known.
 */
export function countSpareVotes(state: VotequorumState): number | undefined {
  const { votes, members, views } = state;
  // Corosync ends with the next loss where it cannot write.
  const isWhole = Object.values(views).every(({ canWrite }) => canWrite !== false);
  return isWhole && votes && members?.every((id) => hasQuorumWithout(state, id))
    ? votes.totalVotes - votes.quorum
    : undefined;
}

/** Corosync does not say now which nodes are here, and whether they have quorum. */
export function* agreement(state: VotequorumState & LivenessState): Problems {
  if (!state.syncing && (state.votes === undefined || state.quorum)) return;
  yield warning('Corosync', 'is changing its members', {
    why: 'a node has joined or left. If this lasts longer than a minute, check the quorum device and the network',
    command: 'journalctl -u corosync -n 20',
    needed: 'all',
    patience: 90,
    later: 'critical',
  });
}

/** `effect` is what that does to the services of this node. */
export function* lostQuorum(state: VotequorumState, effect: string): Problems {
  if (state.quorum?.quorate !== false) return;
  const [reason, command] = whyLost(state);
  const why = `${reason}. ${effect}`;
  const details = { why, command, needed: 'all', patience: 20 } as const;
  yield critical(getLocalNodeName(state), 'has no quorum', details);
}

function whyLost(state: VotequorumState): readonly [reason: string, command: string] {
  const absent = findAbsentNodes(state);
  const device = lacksDevice(state) ? ['the quorum device'] : [];
  if (absent.length + device.length === 0)
    return [
      'all nodes are here, but their votes are not enough',
      'corosync-quorumtool -s',
    ];
  const missing = formatList([...absent.map(({ name }) => name), ...device]);
  if (state.configuration?.waitingForAll && absent[0])
    return [
      `it waits for all nodes, or for one that has quorum. Missing: ${missing}`,
      sh`ping ${absent[0].name}`,
    ];
  const reason = `it does not hear ${missing}`;
  if (device.length > 0) return [reason, 'systemctl status corosync-qdevice'];
  const isOld = settingsIn(state.views[state.localId ?? 0]?.unread).length > 0;
  return [
    reason,
    isOld
      ? 'systemctl restart corosync   # reads the new corosync.conf, and stops what still runs here'
      : `${compareWith(absent[0])}   # no difference: undo its last change here, then systemctl restart corosync`,
  ];
}

const lacksDevice = ({ configuration, votes }: VotequorumState): boolean =>
  configuration?.qdevice === true && !(votes && hasFlag(votes, DEVICE_VOTES));
