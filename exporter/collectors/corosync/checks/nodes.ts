import {
  getFailureDetectionSeconds,
  listConfiguredNodes,
} from '../../../corosync/config.ts';
import { findNodesOutsidePartition } from '../../../corosync/membership.ts';
import {
  findOpenAbsence,
  isFailedStart,
  isStopLoop,
  MAX_PLANNED_STOPS,
  wasShutDownCleanly,
} from '../../../model/absence-lookup.ts';
import {
  describeAbsence,
  describeMoment,
  suggestCommandForAbsence,
} from '../../../model/absence-text.ts';
import type { CheckDefinition } from '../../../model/check.ts';
import { CheckList } from '../../../model/check-finder.ts';
import { isNodeReachable } from '../../../model/link.ts';
import {
  getNodeMetricLabels,
  type Node,
  wrapCommandInSshIfRemote,
} from '../../../model/node.ts';
import {
  createProblem,
  type Problem,
  type ProblemDetails,
} from '../../../model/problem.ts';
import { sh } from '../../../util/shell.ts';
import { MINUTE_SECONDS } from '../../../util/time.ts';
import type { FinderInputs } from '../../check-inputs.ts';
import {
  COROSYNC_UNAVAILABLE_INHIBITORS,
  NO_STABLE_QUORUM_INHIBITORS,
} from '../../inhibitors.ts';
import type { CorosyncState } from '../../state.ts';
import type { CorosyncCheckInputs } from './inputs.ts';
import { leadWithIsolatingFault } from './own-network.ts';

/** The checks of nodes that are unresponsive or offline. */
export const nodeChecks = new CheckList<CorosyncCheckInputs>();

/** The alert delay for a node that keeps stopping. A restart of Corosync alone is shorter. */
const STOP_LOOP_DELAY_SECONDS = 10;

/** Fails when all links to a member are down, but Corosync has not yet removed it. */
export const CorosyncNodeUnresponsive = nodeChecks.define({
  id: 'CorosyncNodeUnresponsive',
  severity: 'critical',
  forSeconds: 2 * MINUTE_SECONDS,
  // It fails for a few seconds before every unexpected departure, and on both sides.
  ignoresFlapping: true,
  labels: ['node', 'node_id'],
  summary: '{node} is not responding on any link',
  impact:
    'Cluster messages can be blocked, and its services are recovered only after Corosync removes it.',
  inhibitedBy: [
    ...COROSYNC_UNAVAILABLE_INHIBITORS,
    'CorosyncNodeNotConfigured',
    'CorosyncNodeWithoutQuorum',
  ],
  isLikelyCause: true,
  rebootRefusal: { nodes: 'all', kind: 'harmful', permanent: false },
  needs: ['configuration', 'members', 'links'],
  uses: ['localLinkFaults'],
  find: findUnresponsiveMembers,
});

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

/** Fails when a node in corosync.conf is not a member of the quorate partition. */
export const CorosyncNodeMissing = nodeChecks.define({
  id: 'CorosyncNodeMissing',
  severity: 'warning',
  forSeconds: 5 * MINUTE_SECONDS,
  takesOverFrom: 'CorosyncNodeWithoutQuorum',
  isPlannedWork: true,
  labels: ['node', 'node_id'],
  summary: '{node} is offline',
  impact: 'No service can fail over to it.',
  // The node that restores quorum can look unresponsive, because knet reports its links late.
  inhibitedBy: NO_STABLE_QUORUM_INHIBITORS.filter(
    (id) => id !== 'CorosyncNodeUnresponsive',
  ),
  isLikelyCause: true,
  rebootRefusal: {
    nodes: 'others',
    kind: 'harmful',
    permanent: false,
    wayOut:
      'Wait until {node} is back. If it is gone for good, see CorosyncNodeMissing in the alert reference.',
  },
  needs: ['configuration', 'members', 'events', 'time'],
  uses: ['localId', 'links', 'localLinkFaults'],
  find: findMissingNodes,
});

/** Finds the configured nodes that are not members. */
export function findMissingNodes(
  state: MissingNodeInputs,
  check: CheckDefinition<'node' | 'node_id'>,
): readonly Problem[] {
  return findNodesOutsidePartition(state).map((node) => {
    const details = explainMissingNode(node, state);
    return createProblem(
      check,
      getNodeMetricLabels(node),
      leadWithLinkState(state, node, details),
    );
  });
}

/**
 * Puts what the links show now before the explanation of how a missing node left. knet connects a
 * link only if Corosync runs at its other end.
 */
export function leadWithLinkState(
  state: Pick<
    CorosyncState,
    'configuration' | 'events' | 'time' | 'localId' | 'links' | 'localLinkFaults'
  >,
  node: Node,
  departure: ProblemDetails,
): ProblemDetails {
  // After a clean stop, knet needs up to one token timeout to notice that a link is down.
  const awayMs = state.time - (findOpenAbsence(node.id, state.events)?.time ?? 0);
  const areLinksNewer = awayMs > 1000 * (state.configuration?.tokenTimeoutSeconds ?? 0);
  if (areLinksNewer && isNodeReachable(state, node.id))
    return {
      ...departure,
      cause: `${node.name} is connected, but not in the membership; ${departure.cause}`,
      isCauseOnlyAbsence: false,
      command: 'journalctl -u corosync -n 30',
    };
  return wasShutDownCleanly(node.id, state)
    ? departure
    : leadWithIsolatingFault(state, departure);
}

function explainMissingNode(
  node: Node,
  { events, localId, time }: MissingNodeInputs,
): ProblemDetails {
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
    isCauseOnlyAbsence: true,
    command: suggestCommandForAbsence(absence, localId),
  };
}
