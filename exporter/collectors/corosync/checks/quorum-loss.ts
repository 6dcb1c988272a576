import { VotequorumFlag } from '../../../../src/index.ts';
import type { ConfiguredNode } from '../../../corosync/config.ts';
import {
  findMemberNodes,
  findNodesOutsidePartition,
} from '../../../corosync/membership.ts';
import { hasVotequorumFlag, lacksQdeviceVote } from '../../../corosync/votequorum.ts';
import { wasShutDownCleanly } from '../../../model/absence-lookup.ts';
import type { CheckDefinition } from '../../../model/check.ts';
import { CheckList } from '../../../model/check-finder.ts';
import { isNodeReachable } from '../../../model/link.ts';
import type { NextStep } from '../../../model/next-step.ts';
import type { Node } from '../../../model/node.ts';
import { createProblem, type Problem } from '../../../model/problem.ts';
import { sh, wrapCommandInSsh } from '../../../util/shell.ts';
import { formatList, formatListWithIsOrAre, pluralize } from '../../../util/text.ts';
import type { FinderInputs } from '../../check-inputs.ts';
import { COROSYNC_UNAVAILABLE_INHIBITORS } from '../../inhibitors.ts';
import { formatConfigDiffCommand, SEE_START_RUNBOOK } from './commands.ts';
import type { CorosyncCheckInputs } from './inputs.ts';
import { findEndOfLastStop } from './local-stops.ts';
import { findIsolatingFault } from './own-network.ts';
import { explainMissingQdeviceVote } from './votes.ts';

/** The check of the local quorum. The alert about the whole cluster is a PromQL rule. */
export const quorumLossChecks = new CheckList<CorosyncCheckInputs>();

type Inputs = FinderInputs<
  'quorum' | 'events' | 'manager' | 'localNodeName' | 'time',
  | 'configuration'
  | 'localId'
  | 'members'
  | 'votes'
  | 'links'
  | 'pendingChanges'
  | 'localLinkFaults'
  | 'usuallyOff'
  | 'hasHadQuorum'
  | 'offlineNode'
>;

const SERVICE_OUTAGE_CHECKS = ['PacemakerResourceDown', 'PacemakerResourceStarting'];

/** After a start of Corosync, knet can need about one token timeout to connect. */
const START_DELAY_PER_TOKEN_TIMEOUT = 1.5;

/**
 * The likely reason why the local partition has no quorum, based on the most specific facts
 * available, and the command that the operator should run next.
 */
interface Diagnosis {
  /**
   * A sentence, without a final period, on why quorum is missing. Omitted if the list of
   * missing votes is explanation enough.
   */
  readonly evidence?: string;
  /** The evidence is a fault of the local node, which matters more than the votes. */
  readonly isLocal?: boolean;
  readonly command: NextStep;
}

/** The nodes outside the local partition, by what is known about how they left. */
interface MissingNodes {
  readonly all: readonly ConfiguredNode[];
  readonly shutDown: readonly ConfiguredNode[];
  /** The nodes that were shut down, then those that are usually off. */
  readonly offOnPurpose: readonly ConfiguredNode[];
  readonly unexplained: readonly ConfiguredNode[];
}

/** The keys of corosync.conf that must match for two nodes to communicate. */
const CONNECTION_KEYS: ReadonlySet<string> = new Set([
  'cluster_name',
  'transport',
  'knet_transport',
  'ip_version',
  'broadcast',
  'mcastaddr',
  'mcastport',
  'secauth',
  'keyfile',
  'crypto_cipher',
  'crypto_hash',
  ...Array.from({ length: 8 }, (_, number) => `ring${number}_addr`),
]);

/** Fails when the local node's partition has no quorum. */
export const CorosyncNodeWithoutQuorum = quorumLossChecks.define({
  id: 'CorosyncNodeWithoutQuorum',
  severity: 'critical',
  forSeconds: 20,
  labels: ['node'],
  summary: '{node} has no quorum',
  impact: '{node} cannot start or recover services that need quorum.',
  inhibitedBy: [...COROSYNC_UNAVAILABLE_INHIBITORS, 'CorosyncNodeNotConfigured'],
  perInstance: true,
  isLikelyCause: true,
  rebootRefusal: { nodes: 'all', kind: 'harmful', permanent: false },
  needs: ['quorum', 'events', 'manager', 'localNodeName', 'time'],
  uses: [
    'configuration',
    'localId',
    'members',
    'votes',
    'links',
    'pendingChanges',
    'localLinkFaults',
    'usuallyOff',
    'hasHadQuorum',
    'offlineNode',
  ],
  find: findQuorumLoss,
});

/**
 * Checks that the local partition has quorum. The problem's message gives the votes, the
 * missing nodes, the likely reason behind the suggested command, and the effect on the local
 * services.
 */
export function* findQuorumLoss(
  state: Inputs,
  check: CheckDefinition<'node'>,
): Iterable<Problem> {
  if (state.quorum.quorate) return;
  const all = findNodesOutsidePartition(state);
  const shutDown = all.filter(({ id }) => wasShutDownCleanly(id, state));
  const usuallyOff = all.filter(({ name }) => state.usuallyOff.includes(name));
  const offOnPurpose = [
    ...shutDown.filter((node) => !usuallyOff.includes(node)),
    ...usuallyOff,
  ];
  const unexplained = all.filter((node) => !offOnPurpose.includes(node));
  const missing = { all, shutDown, offOnPurpose, unexplained };
  const { evidence, command, isLocal } = diagnose(state, missing);
  const { watchdog, watchdogSeconds } = state.manager;
  const sentences = [
    // A notification shows only the start of the cause.
    watchdogSeconds && watchdog,
    isLocal && evidence,
    describeMissingVoters(state, missing),
    describeVotes(state),
    state.configuration?.waitingForAll &&
      `wait_for_all withholds quorum until ${state.localNodeName} has seen all nodes, or joins a quorate partition`,
    !isLocal && evidence,
    state.manager.quorumLossEffect,
    !watchdogSeconds && watchdog,
    state.manager.quorumWayOut,
  ];
  const tokenSeconds = state.configuration?.tokenTimeoutSeconds ?? 0;
  const startSeconds = state.hasHadQuorum
    ? 0
    : START_DELAY_PER_TOKEN_TIMEOUT * tokenSeconds;
  const forSeconds = Math.max(check.forSeconds ?? 0, Math.ceil(startSeconds));
  yield createProblem(
    check,
    { node: state.localNodeName },
    {
      cause: sentences.filter(Boolean).join('. '),
      command,
      forSeconds,
      // The remaining one of two nodes then runs the services. In a larger cluster, a majority may.
      doesNotInhibit:
        state.manager.ignoresQuorum && state.configuration?.nodes.length === 2
          ? SERVICE_OUTAGE_CHECKS
          : undefined,
      lastStopEndedAt: findEndOfLastStop(state),
    },
  );
}

/** Describes the votes of the local partition. It names the node, for readers of a notification. */
function describeVotes(state: Inputs): string {
  const { votes } = state;
  if (votes === undefined)
    return 'The votes are unknown, because votequorum does not report them';
  const { totalVotes, nodeExpectedVotes, quorum } = votes;
  const expected = `${nodeExpectedVotes} ${pluralize('vote', nodeExpectedVotes)}`;
  return `The partition of ${state.localNodeName} has ${totalVotes} of ${expected}, and quorum needs ${quorum}`;
}

function describeMissingVoters(
  state: Inputs,
  { all, shutDown }: MissingNodes,
): string | undefined {
  const voters = [
    ...all.map(({ name }) => name),
    ...(lacksQdeviceVote(state) ? ['the vote of the quorum device'] : []),
  ];
  if (voters.length === 0)
    return state.members && state.configuration && 'all configured nodes are members';
  const missing = `${formatListWithIsOrAre(voters)} missing`;
  return shutDown.length > 0
    ? `${missing}. Corosync was shut down cleanly on ${formatNames(shutDown)}`
    : missing;
}

/**
 * Returns the likely reason why the local partition has no quorum, and a command to run next.
 * It tries the explanations in order, the one with the most specific evidence first. A node
 * that is off on purpose comes after every fault.
 */
function diagnose(state: Inputs, missing: MissingNodes): Diagnosis {
  return (
    diagnoseConfigChange(state, missing) ??
    diagnoseConnectedNonMember(state, missing) ??
    diagnoseOwnInterfaces(state, missing) ??
    diagnoseQdevice(state, missing) ??
    diagnoseUnreachableNodes(state, missing) ??
    diagnoseShutdown(missing) ?? { command: 'corosync-quorumtool -s' }
  );
}

/**
 * Explains a loss of quorum by a local change to the connection settings in corosync.conf, if
 * there is one. A changed file does not prove that the other nodes use it, so the suggested
 * command compares the files.
 */
function diagnoseConfigChange(
  state: Inputs,
  { unexplained, offOnPurpose }: MissingNodes,
): Diagnosis | undefined {
  const other = [...unexplained, ...offOnPurpose].find(
    ({ id }) => !isNodeReachable(state, id),
  );
  if (other === undefined) return undefined;
  const select = (keys: readonly string[] = []) =>
    keys.filter((key) => CONNECTION_KEYS.has(key));
  const command = `${formatConfigDiffCommand(other)}   # CorosyncConfigNotLoaded in the alert reference has the fix`;
  const unapplied = select(state.pendingChanges);
  if (unapplied.length > 0) {
    return {
      evidence: `corosync.conf on ${state.localNodeName} has unapplied changes to ${formatList(unapplied)}, which the other nodes may already use`,
      command,
    };
  }
  const applied = select(state.configuration?.keysChangedSinceLastContact);
  if (applied.length === 0) return undefined;
  return {
    evidence: `${state.localNodeName} has changed ${formatList(applied)} since it last reached another node`,
    command,
  };
}

/**
 * Explains a loss of quorum by nodes that have a connected link, but are not members, if
 * there are any. knet connects a link only if Corosync runs at the other end, with the same
 * key.
 */
function diagnoseConnectedNonMember(
  state: Inputs,
  { all, shutDown }: MissingNodes,
): Diagnosis | undefined {
  const connected = all.filter(
    (node) => !shutDown.includes(node) && isNodeReachable(state, node.id),
  );
  if (connected.length === 0) return undefined;
  return {
    evidence: `${formatListWithIsOrAre(connected.map(({ name }) => name))} connected, but not in the membership`,
    command: 'journalctl -u corosync -n 30',
  };
}

/** Suggests starting a node that is off on purpose, if there is one. */
function diagnoseShutdown({
  offOnPurpose: [first],
}: MissingNodes): Diagnosis | undefined {
  if (first === undefined) return undefined;
  return {
    command: `${wrapCommandInSsh(first.name, 'systemctl start corosync')}   # services can start or move once quorum returns. ${SEE_START_RUNBOOK}. If the node is off, power it on`,
  };
}

/** Explains a loss of quorum by the local addresses and interfaces, if they have a fault. */
function diagnoseOwnInterfaces(
  state: Inputs,
  { all, shutDown }: MissingNodes,
): Diagnosis | undefined {
  const fault = all.length > shutDown.length ? findIsolatingFault(state) : undefined;
  return fault && { evidence: fault.cause, command: fault.command, isLocal: true };
}

/**
 * Explains a loss of quorum by the quorum device, if only its vote is missing or that vote
 * may restore quorum. Returns undefined otherwise.
 */
function diagnoseQdevice(state: Inputs, missing: MissingNodes): Diagnosis | undefined {
  const { votes } = state;
  if (votes === undefined || !lacksQdeviceVote(state)) return undefined;
  // A device that is not registered reports no votes. It has at least one.
  const deviceVotes = Math.max(votes.qdeviceVotes, 1);
  if (missing.all.length > 0 && !wouldRegainQuorum(state, deviceVotes))
    return undefined;
  const { cause, command } = explainMissingQdeviceVote(votes);
  // A working server withholds its vote from the partition that loses a network split.
  const isAlive = hasVotequorumFlag(
    votes,
    VotequorumFlag.VOTEQUORUM_INFO_QDEVICE_ALIVE,
  );
  const peers = isAlive ? diagnoseUnreachableNodes(state, missing) : undefined;
  if (peers === undefined) return { evidence: cause, command };
  return {
    evidence: `${cause}, which is unreachable or votes for another partition`,
    command: peers.command,
  };
}

function diagnoseUnreachableNodes(
  state: Inputs,
  { unexplained }: MissingNodes,
): Diagnosis | undefined {
  const [first] = unexplained;
  if (first === undefined) return undefined;
  // The name of a node can belong to another network than the one that Corosync uses.
  const ping = sh`ping -c 3 ${first.links[0]?.address ?? first.name}`;
  const command = `${ping}   # if ${sh`${first.name}`} replies, check its Corosync and firewall. If not, check its power and network`;
  const localName = state.localNodeName;
  const others = findMemberNodes(state).filter(({ id }) => id !== state.localId);
  if (others.length > 0) {
    return {
      evidence: `${localName} still reaches ${formatNames(others)}`,
      command,
    };
  }
  // A node that is alone cannot distinguish its own network failure from dead peers.
  const observation = state.links?.length
    ? `All links of ${localName} are down`
    : `${localName} reaches no other node`;
  return {
    evidence: `${observation}: either its own network has failed, or Corosync on the other nodes is down or unreachable`,
    command,
  };
}

function wouldRegainQuorum(
  { votes, configuration }: Inputs,
  addedVotes: number,
): boolean {
  if (votes === undefined || configuration?.waitingForAll) return false;
  return votes.totalVotes + addedVotes >= votes.quorum;
}

const formatNames = (nodes: readonly Node[]): string =>
  formatList(nodes.map(({ name }) => name));
