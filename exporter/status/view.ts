import {
  listNodePairLinks,
  type NodePairLinkStatus,
} from '../collectors/corosync/links/links.ts';
import {
  type LinkQualityFault,
  listLinkQualityFaults,
} from '../collectors/corosync/links/quality/faults.ts';
import { findSingleLinkHint } from '../collectors/corosync/links/quality/single-link-hint.ts';
import type { ClusterState } from '../health/state.ts';
import type { Problem } from '../model/problem.ts';
import { type LinkOverview, listLinkOverviews } from './link-overview.ts';
import { removeSshToLocalNode } from './local-commands.ts';
import { listNodeOverviews, type NodeOverview } from './node-overview.ts';
import { listDisplayedProblems } from './problems.ts';
import { getRebootLockOverview, type RebootLockOverview } from './reboot-lock.ts';
import { listServiceOverviews, type ServiceOverview } from './service-overview.ts';
import {
  type HealthSummary,
  reportReturnInHeadline,
  summarizeHealth,
} from './summary.ts';

/** What the status page, the `status` command and /api/v1/status say about the cluster. */
export interface ClusterView {
  readonly summary: HealthSummary;
  readonly nodes: readonly NodeOverview[];
  readonly links: readonly LinkOverview[];
  readonly nodePairs: readonly NodePairLinkStatus[];
  readonly linkFaults: readonly LinkQualityFault[];
  /** Advice on the network design, if Corosync has only one link. */
  readonly linkHint: string | undefined;
  /** The services, the worst first. */
  readonly services: readonly ServiceOverview[];
  /** The latest successful fencing in the history. `time` is in milliseconds since the epoch. */
  readonly lastFencing:
    | { readonly node: string; readonly by: string; readonly time: number }
    | undefined;
  /** What the local watchdog does without quorum. */
  readonly watchdog: string | undefined;
  readonly rebootLock: RebootLockOverview;
}

/** Builds the view of a cluster state. `problems` replaces the state's own list of problems. */
export function buildClusterView(
  state: ClusterState,
  problems: readonly Problem[] = removeSshToLocalNode(
    listDisplayedProblems(state),
    state,
  ),
): ClusterView {
  const nodePairs = listNodePairLinks(state);
  const linkFaults = listLinkQualityFaults(state);
  return {
    summary: reportReturnInHeadline(summarizeHealth(state, problems), state),
    nodes: listNodeOverviews(state),
    links: listLinkOverviews(state, nodePairs, linkFaults),
    nodePairs,
    linkFaults,
    linkHint: findSingleLinkHint(state),
    services: listServiceOverviews(state),
    lastFencing: state.events.flatMap((event) =>
      event.kind === 'fenced' ? event : [],
    )[0],
    watchdog: state.manager.watchdog,
    rebootLock: getRebootLockOverview(state),
  };
}
