import {
  getFailureDetectionSeconds,
  listConfiguredNodes,
} from '../../../corosync/config.ts';
import { findNodesOutsidePartition } from '../../../corosync/membership.ts';
import type { CorosyncState } from '../../../corosync/state.ts';
import { listNodesThatLostContact } from '../../../model/absence.ts';
import {
  describeAbsence,
  describeMoment,
  findOpenAbsence,
  findRejoinTime,
  hasLeftUnexpectedly,
  isFailedStart,
  isStopLoop,
  MAX_PLANNED_STOPS,
  suggestCommandForAbsence,
  wasShutDownCleanly,
} from '../../../model/absence-lookup.ts';
import type { CheckDefinition } from '../../../model/check.ts';
import { isNodeReachable } from '../../../model/link.ts';
import {
  getNodeMetricLabels,
  type Node,
  wrapCommandInSshIfRemote,
} from '../../../model/node.ts';
import {
  createProblem,
  type Problem,
  type ProblemCauseCommandAndOptions,
} from '../../../model/problem.ts';
import { sh } from '../../../util/shell.ts';
import { MINUTE_SECONDS } from '../../../util/time.ts';
import type { FinderInputs } from '../../check-inputs.ts';
import { listLastFailures } from './last-failures.ts';
import { leadWithIsolatingFault } from './own-network.ts';

/**
 * The alert delay for a node failure while another exporter has yet to send its history, which
 * may show a clean shutdown. It is long enough for the network to count as calm after a join,
 * and for two exporters to read their state, which takes each up to 16 s.
 */
const PEER_HISTORY_WAIT_SECONDS = 90;
/** A ring is recorded this long before its CPG events are handled, at most. */
const JOIN_TOLERANCE_SECONDS = 5;
/**
 * How long a failure is reported after the node's return. A poller with an interval of five
 * minutes sees the alert even if it has waited for the peers first.
 */
const AFTER_RETURN_SECONDS = 7 * MINUTE_SECONDS;
/** The alert delay for a node that keeps stopping. A restart of Corosync alone is shorter. */
const STOP_LOOP_DELAY_SECONDS = 10;

/**
 * Finds members that no local link reaches. Corosync removes them only after its timeouts,
 * which take more than a minute with the settings that are recommended for clouds.
 */
export function* findUnresponsiveMembers(
  state: FinderInputs<'configuration' | 'members' | 'links', 'localLinkFaults'>,
  check: CheckDefinition<'node' | 'node_id'>,
): Iterable<Problem> {
  const { members, links } = state;
  if (links.every(({ connected }) => connected)) return;
  // A node that is removed from corosync.conf loses its links before it leaves.
  const unresponsive = listConfiguredNodes(state).filter(
    ({ id }) => members.includes(id) && isNodeReachable(state, id) === false,
  );
  const timeoutSeconds = getFailureDetectionSeconds(state);
  const evidence = links.some(({ connected }) => connected)
    ? 'all links to it are down'
    : 'all links of the reporting node are down, so the fault can also be in its own network';
  const cause = timeoutSeconds
    ? `${evidence}. Corosync removes an unresponsive node after about ${Math.ceil(timeoutSeconds)} s`
    : evidence;
  for (const node of unresponsive) {
    const problem = createProblem(
      check,
      getNodeMetricLabels(node),
      leadWithIsolatingFault(state, {
        cause,
        command: sh`ping -c 3 ${node.links[0]?.address ?? node.name}`,
      }),
    );
    // One lost ping takes a link down for seconds, which is critical only if it lasts.
    const losesPackets = links.some(
      (link) => link.node.id === node.id && link.quality?.lossRatio,
    );
    yield losesPackets ? { ...problem, severity: 'warning' } : problem;
  }
}

type MissingNodeInputs = FinderInputs<
  'configuration' | 'members' | 'events' | 'time',
  'localId' | 'links' | 'localLinkFaults'
>;

/** Finds the configured nodes that are not members. */
export const findMissingNodes = (
  state: MissingNodeInputs,
  check: CheckDefinition<'node' | 'node_id'>,
): readonly Problem[] =>
  findNodesOutsidePartition(state).map((node) => {
    const details = explainMissingNode(node, state);
    return createProblem(
      check,
      getNodeMetricLabels(node),
      leadWithLinkState(state, node, details),
    );
  });

/**
 * Puts what the links show now before the explanation of how a missing node left. knet connects a
 * link only if Corosync runs at its other end.
 */
function leadWithLinkState(
  state: Pick<
    CorosyncState,
    'configuration' | 'events' | 'time' | 'localId' | 'links' | 'localLinkFaults'
  >,
  node: Node,
  departure: ProblemCauseCommandAndOptions,
): ProblemCauseCommandAndOptions {
  // After a clean stop, knet needs up to one token timeout to notice that a link is down.
  const awayMs = state.time - (findOpenAbsence(node.id, state.events)?.time ?? 0);
  const areLinksNewer = awayMs > 1000 * (state.configuration?.tokenTimeoutSeconds ?? 0);
  if (areLinksNewer && isNodeReachable(state, node.id))
    return {
      ...departure,
      cause: `${node.name} is connected, but not in the membership; ${departure.cause}`,
      command: 'journalctl -u corosync -n 30',
    };
  return wasShutDownCleanly(node.id, state)
    ? departure
    : leadWithIsolatingFault(state, departure);
}

function explainMissingNode(
  node: Node,
  { events, localId, time }: MissingNodeInputs,
): ProblemCauseCommandAndOptions {
  const absence = findOpenAbsence(node.id, events);
  if (absence === undefined)
    return {
      cause:
        'the history does not show how it left. Its Corosync may not have been started',
      command: sh`ping -c 3 ${node.name}`,
    };
  if (isFailedStart(absence, events))
    return {
      cause: `${describeMoment(absence.time, time)}, Corosync on ${node.name} stopped before or right after it had joined`,
      command: `grep -v 'Denied connection' <(${wrapCommandInSshIfRemote(node, localId, 'journalctl -u corosync -b')})   # shows why, such as an outdated config_version`,
    };
  if (isStopLoop(absence, events))
    return {
      cause: `it has stopped more than ${MAX_PLANNED_STOPS} times within an hour. Most recently, ${describeAbsence(absence, time)}`,
      command: 'corosync-exporter history   # shows when it stopped and returned',
      forSeconds: STOP_LOOP_DELAY_SECONDS,
    };
  return {
    cause: describeAbsence(absence, time),
    command: suggestCommandForAbsence(absence, localId),
  };
}

type FailureInputs = FinderInputs<
  'membershipStats' | 'events' | 'peerReports' | 'time',
  | 'configuration'
  | 'members'
  | 'localId'
  | 'peerHistoryWaitSeconds'
  | 'links'
  | 'localLinkFaults'
>;

/**
 * Finds nodes that have left unexpectedly or were fenced, and are still away, or have just returned. A mutual loss
 * of contact is reported for both sides, as it was while it lasted.
 */
export function findRecentNodeFailures(
  state: FailureInputs,
  check: CheckDefinition<'node' | 'node_id'>,
): Iterable<Problem> {
  const { members = [], peerReports, peerHistoryWaitSeconds } = state;
  // A peer may have seen a clean shutdown before this exporter started, or before a partition
  // merged. A failure that was detected before the wait began has been reported already.
  const isAlone = members.length > 1 && Object.keys(peerReports).length < 2;
  const awaitsPeers = (ageSeconds: number): boolean =>
    isAlone ||
    (peerHistoryWaitSeconds !== undefined &&
      ageSeconds <= peerHistoryWaitSeconds + JOIN_TOLERANCE_SECONDS);
  const problemsByNodeId = new Map<number, Problem>();
  for (const failure of listLastFailures(state)) {
    const { node, absence, detectedSecondsAgo, mayBeClusterStart } = failure;
    const isMember = members.includes(node.id);
    const isAway =
      !isMember &&
      (hasLeftUnexpectedly(node.id, state.events) ||
        findOpenAbsence(node.id, state.events)?.time === absence.time) &&
      listConfiguredNodes(state).some(({ id }) => id === node.id);
    const rejoinedAt = findRejoinTime(absence, state.events) ?? -Infinity;
    // A crash that no node saw is detected only after the return.
    const ageSeconds = Math.min(detectedSecondsAgo, (state.time - rejoinedAt) / 1000);
    if (!isAway && ageSeconds >= AFTER_RETURN_SECONDS) continue;
    const bothSides = listNodesThatLostContact(absence);
    const recovery = `${bothSides.length > 0 ? 'contact' : node.name} is back. Earlier, `;
    const details = {
      cause: `${isMember ? recovery : ''}${describeAbsence(absence, state.time)}`,
      command: suggestCommandForAbsence(absence, state.localId, isMember),
    };
    const options = {
      ...(isAway ? leadWithLinkState(state, node, details) : details),
      forSeconds:
        mayBeClusterStart || awaitsPeers(detectedSecondsAgo)
          ? PEER_HISTORY_WAIT_SECONDS
          : undefined,
    };
    // A failure of a node itself says more than its loss of contact.
    for (const each of [
      ...bothSides.filter(({ id }) => !problemsByNodeId.has(id)),
      node,
    ])
      problemsByNodeId.set(
        each.id,
        createProblem(check, getNodeMetricLabels(each), options),
      );
  }
  return problemsByNodeId.values();
}
