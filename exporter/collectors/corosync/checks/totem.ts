import type { CheckDefinition } from '../../../model/check.ts';
import { CheckList } from '../../../model/check-finder.ts';
import type { ClusterEvent } from '../../../model/event.ts';
import { wrapCommandInSshIfRemote } from '../../../model/node.ts';
import { createProblem, type Problem } from '../../../model/problem.ts';
import { TOTEM_ERROR_LOOKBACK_MS } from '../../../model/totem.ts';
import { formatList } from '../../../util/text.ts';
import type { FinderInputs } from '../../check-inputs.ts';
import { COROSYNC_UNAVAILABLE_INHIBITORS } from '../../inhibitors.ts';
import type { CorosyncState } from '../../state.ts';
import type { CorosyncCheckInputs } from './inputs.ts';

/** The check of Corosync's scheduling. This file also finds the packet loss that no link shows. */
export const totemChecks = new CheckList<CorosyncCheckInputs>();

/**
 * The most retransmits in three minutes that are not reported as packet loss. A healthy
 * network also needs some.
 */
const MAX_RETRANSMITS = 100;
/**
 * The most link failures in three minutes that are not reported as packet loss. A node that
 * restarts loses its links only once or twice.
 */
const MAX_LINK_FAILURES = 3;
/**
 * The most lost tokens in an hour that are not reported as packet loss. Reloading the network
 * of one node can cost a token.
 */
const MAX_TOKEN_LOSSES = 2;
/**
 * The kinds of events after which lost tokens and retransmits are not reported as packet
 * loss, because these events cause them on a healthy network too.
 */
const MEMBERSHIP_EVENT_KINDS: ReadonlySet<ClusterEvent['kind']> = new Set([
  'membership',
  'loss',
  'quorum',
  'up',
]);

const listRecentEvents = ({
  events,
  time,
}: Pick<CorosyncState, 'events' | 'time'>): readonly ClusterEvent[] =>
  events.filter((event) => time - event.time < TOTEM_ERROR_LOOKBACK_MS);

/** Fails when Corosync on a node was not scheduled for almost the token timeout in the last three minutes. */
export const CorosyncStarved = totemChecks.define({
  id: 'CorosyncStarved',
  severity: 'warning',
  forSeconds: 0,
  labels: ['node'],
  summary: 'Corosync on {node} was starved of CPU time',
  impact: 'A longer pause takes the node out of the cluster.',
  inhibitedBy: COROSYNC_UNAVAILABLE_INHIBITORS,
  perInstance: true,
  rebootRefusal: {
    kind: 'none',
    because:
      'The pause is over, and CorosyncNodeMissing refuses if a longer one takes the node out of the cluster.',
  },
  needs: ['configuration', 'events', 'time'],
  uses: ['localId'],
  find: findSchedulingDelays,
});

/** Finds the nodes on which Corosync has recently gone without CPU time for too long. */
export function* findSchedulingDelays(
  state: FinderInputs<'configuration' | 'events' | 'time', 'localId'>,
  check: CheckDefinition<'node'>,
): Iterable<Problem> {
  const { localId, configuration } = state;
  const delays = listRecentEvents(state).filter((event) => event.kind === 'pause');
  if (delays.length === 0) return;
  const { nodes, tokenTimeoutSeconds } = configuration;
  const timeout = tokenTimeoutSeconds
    ? `. The token timeout is ${tokenTimeoutSeconds} s`
    : '';
  for (const node of nodes) {
    const lengths = delays
      .filter(({ from }) => (from?.id ?? localId) === node.id)
      .map(({ seconds }) => seconds);
    if (lengths.length === 0) continue;
    yield createProblem(
      check,
      { node: node.name },
      {
        cause: `it was not scheduled for ${Math.max(...lengths).toFixed(1)} s${timeout}`,
        command: wrapCommandInSshIfRemote(node, localId, 'vmstat 1 5'),
        alertingNode: node.name,
      },
    );
  }
}

type PacketLossInputs = Pick<
  CorosyncCheckInputs,
  | 'linkFaults'
  | 'events'
  | 'time'
  | 'localNodeName'
  | 'recentTotemErrors'
  | 'members'
  | 'localId'
  | 'links'
>;

/**
 * Checks for recent packet loss on the local node that no unstable link explains. The check
 * has a delay, because Corosync loses the token some time before it reports that a node has left.
 */
export function* findPacketLoss(
  state: PacketLossInputs,
  check: CheckDefinition<'node'>,
): Iterable<Problem> {
  if (isUnstableLinkKnown(state)) return;
  const events = listRecentEvents(state);
  const hasMembershipChanged = events.some(({ kind }) =>
    MEMBERSHIP_EVENT_KINDS.has(kind),
  );
  const symptoms = [
    ...(hasMembershipChanged ? [] : listTotemSymptoms(state)),
    ...(countLocalLinkFailures(events, state) > MAX_LINK_FAILURES
      ? [`links went down more than ${MAX_LINK_FAILURES} times`]
      : []),
  ];
  if (symptoms.length === 0) return;
  yield createProblem(
    check,
    { node: state.localNodeName },
    {
      cause: `in the last three minutes, ${formatList(symptoms)}`,
      command: 'ip -statistics link   # look for errors and drops',
    },
  );
}

/** Whether a link is unstable, or was so until the node at its other end dropped out. */
const isUnstableLinkKnown = (state: PacketLossInputs): boolean =>
  state.linkFaults.some(({ kind }) => kind === 'unstable') ||
  (state.links ?? []).some(
    ({ node, quality }) =>
      quality?.isLossRecurring && !state.members?.includes(node.id),
  );

function* listTotemSymptoms(state: PacketLossInputs): Iterable<string> {
  const { tokenLosses = 0, retransmits = 0 } = state.recentTotemErrors ?? {};
  if (tokenLosses > 0 && countUnexplainedTokenLosses(state) > MAX_TOKEN_LOSSES)
    yield `the token was lost again (more than ${MAX_TOKEN_LOSSES} times within an hour)`;
  if (retransmits > MAX_RETRANSMITS)
    yield `more than ${MAX_RETRANSMITS} messages were retransmitted`;
}

/** Counts the lost tokens of the last hour that no membership change or scheduling delay explains. */
function countUnexplainedTokenLosses({
  recentTotemErrors,
  events,
  time,
}: PacketLossInputs): number {
  const causes = events.filter(
    ({ kind }) => kind === 'pause' || MEMBERSHIP_EVENT_KINDS.has(kind),
  );
  return (recentTotemErrors?.tokenLossAgesMs ?? []).filter((ageMs) =>
    causes.every(
      (cause) => Math.abs(time - ageMs - cause.time) >= TOTEM_ERROR_LOOKBACK_MS,
    ),
  ).length;
}

/**
 * Counts the events in which a link of the local node went down. Links to a node that was shut
 * down are excluded, as are failures that other nodes reported. A node that leaves unexpectedly
 * explains one failure of each of its links: packet loss causes such departures too, but more failures.
 */
function countLocalLinkFailures(
  events: readonly ClusterEvent[],
  { localId, links = [] }: PacketLossInputs,
): number {
  const shutDown = events.flatMap((event) =>
    event.kind === 'membership' ? event.left : [],
  );
  const failures = events
    .filter((event) => event.kind === 'links')
    .filter(({ connected, from }) => !connected && (from?.id ?? localId) === localId)
    .filter(({ node }) => !shutDown.some(({ id }) => id === node.id));
  let count = 0;
  for (const [id, ofNode] of Map.groupBy(failures, ({ node }) => node.id)) {
    const departures = events.filter(
      (event) => event.kind === 'loss' && event.node.id === id,
    );
    const linksToNode = links.filter(({ node }) => node.id === id);
    count += Math.max(0, ofNode.length - departures.length * linksToNode.length);
  }
  return count;
}
