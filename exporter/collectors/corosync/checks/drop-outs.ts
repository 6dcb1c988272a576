import { findMemberNodes } from '../../../corosync/membership.ts';
import { type Absence, listNodesThatLostContact } from '../../../model/absence.ts';
import type { CheckDefinition } from '../../../model/check.ts';
import { CheckList } from '../../../model/check-finder.ts';
import { type ClusterEvent, getAbsence, isNodeFailure } from '../../../model/event.ts';
import { getNodeMetricLabels, wrapCommandInSshIfRemote } from '../../../model/node.ts';
import { createProblem, type Problem } from '../../../model/problem.ts';
import type { FinderInputs } from '../../check-inputs.ts';
import { LINK_QUALITY_INHIBITORS } from '../../inhibitors.ts';
import {
  isFaultStillRecurring,
  NETWORK_FAULT_LOOKBACK_SECONDS,
} from '../links/quality/recurrence.ts';
import type { CorosyncCheckInputs } from './inputs.ts';

/** The check of a node that the network keeps cutting off. */
export const dropOutChecks = new CheckList<CorosyncCheckInputs>();

/** One drop-out can be a replugged cable. `CorosyncNodeVanished` reports that. */
const MIN_DROP_OUTS = 2;
const SHOW_LINK_STATISTICS = 'ip -statistics -statistics link';

/** Fails when the network has repeatedly cut off a node whose Corosync kept running. */
export const CorosyncNodeDroppingOut = dropOutChecks.define({
  id: 'CorosyncNodeDroppingOut',
  severity: 'warning',
  forSeconds: 0,
  labels: ['node', 'node_id'],
  summary: 'The network keeps cutting off {node}',
  impact:
    '{node} can drop out or be fenced at any time, so the cluster cannot rely on its vote.',
  inhibitedBy: LINK_QUALITY_INHIBITORS,
  isLikelyCause: true,
  rebootRefusal: { nodes: 'others', kind: 'harmful', permanent: false },
  needs: ['configuration', 'members', 'peerReports', 'events', 'time'],
  needsToResolve: ['links'],
  uses: ['localId'],
  find: findNodesDroppingOut,
});

/**
 * Finds the members that the network keeps cutting off. The history must show that the node
 * left unexpectedly, and its own report that Corosync kept running. The history cannot show
 * that in time, because the node sends its records only on a calm network.
 */
export function* findNodesDroppingOut(
  state: FinderInputs<
    'configuration' | 'members' | 'peerReports' | 'events' | 'time',
    'links' | 'localId'
  >,
  check: CheckDefinition<'node' | 'node_id'>,
): Iterable<Problem> {
  const members = findMemberNodes(state);
  const dropOuts = members.flatMap(({ id }) => {
    const isolations = state.peerReports[id]?.linkQuality?.networkIsolations ?? 0;
    return isolations < MIN_DROP_OUTS
      ? []
      : listRecurringDropOuts(id, state.events, state.time);
  });
  for (const node of members) {
    if (dropOuts.some((each) => hasLostContact(node.id, each)))
      yield createProblem(check, getNodeMetricLabels(node), {
        cause:
          'the nodes lost contact with each other at least twice within an hour while Corosync kept running. The fault can be on either side or between them',
        command: `${SHOW_LINK_STATISTICS}   # on each node, look for heavy traffic, drops and carrier changes`,
      });
    else if (dropOuts.some((each) => each.node.id === node.id))
      yield createProblem(check, getNodeMetricLabels(node), {
        cause:
          'its links went down at least twice within an hour while its Corosync kept running, as on a saturated or faulty network',
        command: `${wrapCommandInSshIfRemote(node, state.localId, SHOW_LINK_STATISTICS)}   # look for heavy traffic, drops and carrier changes`,
      });
  }
}

const hasLostContact = (nodeId: number, absence: Absence): boolean =>
  listNodesThatLostContact(absence).some(({ id }) => id === nodeId);

/** Lists a node's recent failures other than crashes, unless they have stopped recurring. */
function listRecurringDropOuts(
  nodeId: number,
  events: readonly ClusterEvent[],
  now: number,
): readonly Absence[] {
  const getAgeSeconds = ({ time, until = time }: Absence): number =>
    (now - until) / 1000;
  const absences = events
    .filter(isNodeFailure)
    .map(getAbsence)
    .filter((each) => each.node.id === nodeId || hasLostContact(nodeId, each))
    .filter(
      (each) =>
        each.kind !== 'crashed' && getAgeSeconds(each) < NETWORK_FAULT_LOOKBACK_SECONDS,
    );
  return isFaultStillRecurring(absences.map(getAgeSeconds), MIN_DROP_OUTS)
    ? absences
    : [];
}
