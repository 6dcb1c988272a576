import { getDepartureKind, isNodeFailure } from '../../model/event.ts';
import { isNodeReachable } from '../../model/link.ts';
import {
  getNodeMetricLabels,
  type Node,
  wrapCommandInSshIfRemote,
} from '../../model/node.ts';
import { createProblem, type Problem } from '../../model/problem.ts';
import { sh } from '../../util/shell.ts';
import { HOUR_SECONDS } from '../../util/time.ts';
import * as checks from '../checks.ts';
import { getFailureDetectionSeconds, listConfiguredNodes } from '../config.ts';
import { findNodesOutsidePartition } from '../membership.ts';
import type { CorosyncState } from '../state.ts';
import { explainWhyNodeIsOffline } from './departures.ts';

/**
 * The alert delay for a node failure while another exporter has yet to send its history, which
 * may show a clean shutdown. It is long enough for the network to count as calm after a join,
 * and for two exporters to read their state, which takes each up to 16 s.
 */
const PEER_HISTORY_WAIT_SECONDS = 90;
/** A ring is recorded this long before its CPG events are handled, at most. */
const JOIN_TOLERANCE_SECONDS = 5;

/**
 * Finds members that no local link reaches. Corosync removes them only after its timeouts,
 * which take more than a minute with the settings that are recommended for clouds.
 */
export function* findUnresponsiveMembers(state: CorosyncState): Iterable<Problem> {
  const { members = [], links = [] } = state;
  if (links.every(({ connected }) => connected)) return;
  // A node that is removed from corosync.conf loses its links before it leaves.
  const unresponsive = listConfiguredNodes(state).filter(
    ({ id }) => members.includes(id) && isNodeReachable(state, id) === false,
  );
  const timeoutSeconds = getFailureDetectionSeconds(state);
  const evidence = links.some(({ connected }) => connected)
    ? 'all links to it are down'
    : "all links of this node are down, so the fault can also be in this node's network";
  const cause = timeoutSeconds
    ? `${evidence}. Corosync removes an unresponsive node after about ${Math.ceil(timeoutSeconds)} s`
    : evidence;
  for (const node of unresponsive) {
    const problem = createProblem(
      checks.CorosyncNodeUnresponsive,
      getNodeMetricLabels(node),
      {
        cause,
        command: sh`ping -c 3 ${node.links[0]?.address ?? node.name}`,
      },
    );
    // One lost ping takes a link down for seconds, which is critical only if it lasts.
    const losesPackets = links.some(
      (link) => link.node.id === node.id && link.quality?.lossRatio,
    );
    yield losesPackets ? { ...problem, severity: 'warning' } : problem;
  }
}

/** Finds configured nodes that are not members, or reports that the members are unknown. */
export function* findOfflineNodes(state: CorosyncState): Iterable<Problem> {
  if (state.members === undefined) {
    yield createProblem(
      checks.CorosyncMembershipUnknown,
      {},
      {
        cause: 'Corosync before 3.1.0 reports its members only with a quorum provider',
        command: 'corosync-quorumtool -s',
      },
    );
  }
  for (const node of findNodesOutsidePartition(state)) {
    yield createProblem(checks.CorosyncNodeMissing, getNodeMetricLabels(node), {
      cause: explainWhyNodeIsOffline(node.id, state.events),
      command: sh`ping -c 3 ${node.name}`,
    });
  }
}

/** Finds nodes that have left unexpectedly within the last hour, even if they are back. */
export function* findRecentNodeFailures(state: CorosyncState): Iterable<Problem> {
  const { membershipStats, members = [], peerReports, peerHistoryWaitSeconds } = state;
  // A peer may have seen a clean shutdown before this exporter started, or before a partition
  // merged. A failure that was detected before the wait began has been reported already.
  const isAlone = members.length > 1 && Object.keys(peerReports).length < 2;
  const awaitsPeers = (ageSeconds: number): boolean =>
    isAlone ||
    (peerHistoryWaitSeconds !== undefined &&
      ageSeconds <= peerHistoryWaitSeconds + JOIN_TOLERANCE_SECONDS);
  for (const {
    node,
    lastFailureAt = 0,
    failureAgeSeconds = HOUR_SECONDS,
  } of membershipStats) {
    if (failureAgeSeconds >= HOUR_SECONDS) continue;
    const time = new Date(lastFailureAt).toISOString().slice(11, 16);
    const status = members.includes(node.id) ? '. It has rejoined' : '';
    const { event, command } = explainFailure(state, node);
    yield createProblem(checks.CorosyncNodeVanished, getNodeMetricLabels(node), {
      cause: `${event} at ${time} UTC${status}`,
      command,
      forSeconds: awaitsPeers(failureAgeSeconds)
        ? PEER_HISTORY_WAIT_SECONDS
        : undefined,
    });
  }
}

/**
 * Returns the likely causes of a node's last failure, and a command to investigate it.
 * Whether the node has rebooted is known only after its exporter has reported again.
 */
function explainFailure(
  { events, localId }: CorosyncState,
  node: Node,
): { event: string; command: string } {
  const failure = events.filter(isNodeFailure).find((each) => each.node.id === node.id);
  const kind = failure && getDepartureKind(failure);
  const corosyncLog = 'journalctl -u corosync --since=-1h';
  if (kind === 'crashed')
    return {
      event: 'a crash, a reset or a power failure',
      command: `${wrapCommandInSshIfRemote(node, localId, 'journalctl --boot=-1 --lines=100')}   # the end of its previous boot`,
    };
  if (kind === 'isolated')
    return {
      event: 'a network failure, a pause or an exit of Corosync, without a reboot,',
      command: wrapCommandInSshIfRemote(node, localId, corosyncLog),
    };
  return {
    event: 'a crash, a pause, fencing or a network failure',
    command: corosyncLog,
  };
}

/** Finds nodes whose identity two machines have used within the last hour. */
export function* findDuplicateNodes(state: CorosyncState): Iterable<Problem> {
  for (const node of state.configuration?.nodes ?? []) {
    if (!state.duplicateNodeIds.includes(node.id)) continue;
    yield createProblem(checks.CorosyncDuplicateNode, getNodeMetricLabels(node), {
      cause:
        'a second machine, such as a copy from a backup, has joined with its name and address. Power off one of the two',
      command: sh`ip neighbour show ${node.links[0]?.address}   # shows the MAC address that responds`,
    });
  }
}

/** Reports the node that holds the reboot lock, if there is one. */
export function* findRebootLockHeldProblem(state: CorosyncState): Iterable<Problem> {
  const { rebootLockHolder: holder, rebootLockExpiresAt: expiresAt } = state;
  if (holder === undefined) return;
  const expiry =
    expiresAt === undefined
      ? ''
      : `. The lock expires at ${new Date(expiresAt).toISOString().slice(11, 19)} UTC`;
  yield createProblem(checks.CorosyncRebootLockHeld, getNodeMetricLabels(holder), {
    cause: `may-reboot has approved its reboot, and no reboot has been detected yet${expiry}`,
    command: wrapCommandInSshIfRemote(holder, state.localId, 'uptime'),
  });
}
