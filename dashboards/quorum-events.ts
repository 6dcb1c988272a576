import { CorosyncNodeWithoutQuorum } from '../exporter/corosync/checks.ts';
import { nest } from '../scripts/generate/rule.ts';
import { joinAlternatives } from './query-comments.ts';
import { aggregateStep, readGrowth, selectRisen } from './step.ts';

// What the counters reveal about a step, even if no scrape saw it. `matchers` selects the clusters,
// and ends in a comma.

/** Returns how often each exporter has reconnected in a step, as it does after a restart of Corosync. */
export const countRestarts = (matchers = ''): string =>
  `max without (library) ${readGrowth(`corosync_library_connects_total{${matchers}library="quorum"}`)}`;

/** Selects the nodes that a scrape in a step saw without quorum for longer than a start of Corosync takes. */
export const selectLastingLosses = (matchers = ''): string =>
  `${aggregateStep('max', `corosync_quorum_lost_seconds{${matchers}}`)} > ${CorosyncNodeWithoutQuorum.forSeconds}`;

/**
 * Returns the nodes that have lost quorum in a step: 0 if restarts of Corosync explain that, else 1.
 *
 * Corosync starts without quorum, so a restart counts as a loss, but only if the node had quorum.
 * A real loss that the operator ends with a restart therefore has the same counts as a planned
 * restart, and only its duration tells them apart.
 */
export function classifyQuorumLosses(matchers = ''): string {
  const losses = `corosync_quorum_transitions_total{${matchers}to="inquorate"}`;
  const explained = `${countRestarts(matchers)}\n- max without (to) ${readGrowth(losses)} >= 0`;
  return nest(
    joinAlternatives(
      [
        '0 if the node has a restart of Corosync for each loss, and no loss has lasted.',
        `0 * (${explained})\nunless ${selectLastingLosses(matchers)}`,
      ],
      ['1 for any other counted loss.', `group without (to) ${selectRisen(losses)}`],
    ),
  );
}
