import { listConfiguredNodes } from '../../../corosync/config.ts';
import { listNodesThatLostContact } from '../../../model/absence.ts';
import {
  findOpenAbsence,
  findRejoinTime,
  hasLeftUnexpectedly,
} from '../../../model/absence-lookup.ts';
import {
  describeAbsence,
  suggestCommandForAbsence,
} from '../../../model/absence-text.ts';
import type { CheckDefinition } from '../../../model/check.ts';
import { CheckList } from '../../../model/check-finder.ts';
import { getNodeMetricLabels } from '../../../model/node.ts';
import { createProblem, type Problem } from '../../../model/problem.ts';
import { MINUTE_SECONDS } from '../../../util/time.ts';
import type { FinderInputs } from '../../check-inputs.ts';
import { NO_STABLE_QUORUM_INHIBITORS } from '../../inhibitors.ts';
import type { CorosyncCheckInputs } from './inputs.ts';
import { listLastFailures } from './last-failures.ts';
import { leadWithLinkState } from './nodes.ts';

/** The check of a recent failure of a node. */
export const nodeFailureChecks = new CheckList<CorosyncCheckInputs>();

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

type FailureInputs = FinderInputs<
  'membershipStats' | 'events' | 'peerReports' | 'time',
  | 'configuration'
  | 'members'
  | 'localId'
  | 'peerHistoryWaitSeconds'
  | 'links'
  | 'localLinkFaults'
>;

/** Fails when a node has left without a clean shutdown or was fenced, until shortly after its return. */
export const CorosyncNodeVanished = nodeFailureChecks.define({
  id: 'CorosyncNodeVanished',
  followsAbsenceOf: 'node',
  severity: 'warning',
  forSeconds: 10,
  labels: ['node', 'node_id'],
  summary: '{node} vanished from the cluster',
  impact: 'Its services may have been interrupted, and the fault can recur.',
  inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
  reportsPastEvent: true,
  rebootRefusal: {
    kind: 'none',
    because:
      'It reports a past event, and CorosyncNodeMissing refuses until the node is back.',
  },
  needs: ['membershipStats', 'events', 'peerReports', 'time'],
  uses: [
    'configuration',
    'members',
    'localId',
    'peerHistoryWaitSeconds',
    'links',
    'localLinkFaults',
  ],
  find: findRecentNodeFailures,
});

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
