import { readGrowth, selectRisen } from './step.ts';

// What the counters reveal about a step, even if no scrape saw it. `matchers` selects the clusters,
// and ends in a comma.

/** Returns how often each exporter has reconnected in a step, as it does after a restart of Corosync. */
export const countRestarts = (matchers = ''): string =>
  `max without (library) ${readGrowth(`corosync_library_connects_total{${matchers}library="quorum"}`)}`;

/** Returns the nodes that have lost quorum in a step: 0 if restarts of Corosync explain that, else 1. */
export function classifyQuorumLosses(matchers = ''): string {
  const losses = `corosync_quorum_transitions_total{${matchers}to="inquorate"}`;
  return `(max without (to) ${readGrowth(losses)} > bool ${countRestarts(matchers)}\nor group without (to) ${selectRisen(losses)})`;
}
