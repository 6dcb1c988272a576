import {
  isChangingMembership,
  isUnableToFormCluster,
} from '../../corosync/membership.ts';
import { countSpareVotes } from '../../corosync/votequorum.ts';
import { sortBySeverity } from '../../health/severity.ts';
import type { ClusterState } from '../../health/state.ts';
import type { Problem } from '../../model/problem.ts';
import {
  formatLinkMeasurements,
  type LinkOverview,
} from '../../status/link-overview.ts';
import type { NodeOverview } from '../../status/node-overview.ts';
import type { RebootLockOverview } from '../../status/reboot-lock.ts';
import type { ServiceOverview } from '../../status/service-overview.ts';
import { buildClusterView } from '../../status/view.ts';
import {
  type FailingCheckJsonV1,
  serializeFailingChecksV1,
} from './failing-checks-v1.ts';
import {
  formatRfc3339Time,
  type ReportOriginJsonV1,
  serializeReportOriginV1,
} from './origin-v1.ts';

/**
 * The body of /api/v1/status, and the output of `status --json`. A value that is unknown is
 * omitted. See docs/api.md.
 */
export interface StatusJsonV1 extends ReportOriginJsonV1 {
  readonly health: {
    readonly level: 'ok' | 'warning' | 'critical';
    /** The headline of the status page. */
    readonly summary: string;
    /** A few sentences on quorum and failover readiness. */
    readonly detail?: string | undefined;
  };
  readonly quorum: QuorumJsonV1;
  readonly nodes: readonly NodeJsonV1[];
  readonly links: readonly LinkJsonV1[];
  /** Advice on the network design, if Corosync has only one link. */
  readonly linkHint?: string | undefined;
  /** The services, the worst first. */
  readonly services: readonly ServiceJsonV1[];
  /** The checks that fail now, the most severe first. */
  readonly checks: readonly FailingCheckJsonV1[];
  /** The checks that report an event of the last hour. They do not affect `health`. */
  readonly pastChecks: readonly FailingCheckJsonV1[];
  readonly rebootLock: RebootLockJsonV1;
  /** The latest successful fencing in the history. */
  readonly lastFencing?:
    | { readonly node: string; readonly by: string; readonly time: string }
    | undefined;
  /** What the local watchdog does without quorum. */
  readonly watchdog?: string | undefined;
  /** Why the running exporter could not be asked, if the command read the cluster itself. */
  readonly exporterUnreachable?:
    | { readonly cause: string; readonly command: string }
    | undefined;
}

/** The quorum state and the votes of the local partition, in the JSON of `status`. */
export interface QuorumJsonV1 {
  readonly quorate?: boolean | undefined;
  readonly votes?: number | undefined;
  readonly expectedVotes?: number | undefined;
  readonly neededVotes?: number | undefined;
  /** The votes beyond quorum. Omitted unless quorum would survive the failure of any node. */
  readonly spareVotes?: number | undefined;
}

/** A Corosync node, in the JSON of `status`. */
export interface NodeJsonV1 {
  readonly id: number;
  readonly name: string;
  readonly local: boolean;
  readonly state: 'online' | 'noQuorum' | 'corosyncDown' | 'offline' | 'unknown';
  readonly stateText: string;
  /** Why the node accepts no services, such as `standby`. */
  readonly note?: string | undefined;
  /** Set if the node is Pacemaker's Designated Controller. */
  readonly dc?: true | undefined;
  /** Set while Pacemaker waits for the node to be fenced. */
  readonly unclean?: true | undefined;
}

/**
 * One link number of corosync.conf, in the JSON of `status`. The state covers all pairs of
 * nodes, and the figures are the worst on the local node's connections.
 */
export interface LinkJsonV1 {
  readonly number: number;
  readonly level: StatusLevelJsonV1;
  readonly stateText: string;
  readonly roundTripSeconds?: number | undefined;
  readonly lossRatio?: number | undefined;
  readonly mtuBytes?: number | undefined;
  readonly measurementsText?: string | undefined;
}

/** A Pacemaker service or Proxmox VE guest with its failover readiness, in the JSON of `status`. */
export interface ServiceJsonV1 {
  readonly name: string;
  /** The resources of a group or bundle. */
  readonly members: readonly string[];
  readonly level: StatusLevelJsonV1;
  readonly stateText: string;
  /** For a running service: which of its members are stopped on purpose. */
  readonly note?: string | undefined;
  readonly nodes: readonly string[];
  readonly promotedNodes: readonly string[];
  readonly nodesText: string;
  /** For a service that is not active: the node on which the history last saw it. */
  readonly lastNode?: string | undefined;
  /** Omitted unless the service is running. */
  readonly failover?: 'ready' | 'notReady' | 'unknown' | 'pinned' | undefined;
  readonly failoverText?: string | undefined;
  readonly cause?: string | undefined;
  readonly command?: string | undefined;
}

/** Whether a node holds the cluster-wide reboot lock, in the JSON of `status`. */
export interface RebootLockJsonV1 {
  readonly state: 'free' | 'held' | 'unknown';
  readonly node?: string | undefined;
  readonly expiresAt?: string | undefined;
}

/** How serious the state of a link or service is. `info`: it is stopped or pinned on purpose. */
export type StatusLevelJsonV1 = 'ok' | 'info' | 'unknown' | 'warning' | 'critical';

const PUBLIC_LEVELS = {
  good: 'ok',
  off: 'info',
  unknown: 'unknown',
  warning: 'warning',
  bad: 'critical',
} as const;

/**
 * Converts a snapshot to the public JSON form of the cluster's status. `problems` replaces
 * the snapshot's own list of problems.
 */
export function serializeStatusV1(
  state: ClusterState,
  problems?: readonly Problem[],
): StatusJsonV1 {
  const view = buildClusterView(state, problems);
  const { level, title, text, worst, otherProblems, consequences, pastProblems } =
    view.summary;
  const { lastFencing } = view;
  return {
    ...serializeReportOriginV1(state),
    health: { level: PUBLIC_LEVELS[level], summary: title, detail: text || undefined },
    quorum: serializeQuorum(state),
    nodes: view.nodes.map(serializeNode),
    links: view.links.map(serializeLink),
    linkHint: view.linkHint,
    services: view.services.map(serializeService),
    checks: serializeFailingChecksV1(
      sortBySeverity([...(worst ? [worst] : []), ...otherProblems, ...consequences]),
      state,
    ),
    pastChecks: serializeFailingChecksV1(pastProblems, state),
    rebootLock: serializeRebootLock(view.rebootLock),
    lastFencing: lastFencing && {
      node: lastFencing.node,
      by: lastFencing.by,
      time: formatRfc3339Time(lastFencing.time),
    },
    watchdog: view.watchdog,
  };
}

function serializeQuorum(state: ClusterState): QuorumJsonV1 {
  const { quorum, votes } = state;
  // During a membership change, Corosync still reports the previous members' quorum.
  if (isChangingMembership(state) || isUnableToFormCluster(state)) return {};
  return {
    quorate: quorum?.quorate,
    votes: votes?.totalVotes,
    expectedVotes: votes?.nodeExpectedVotes,
    neededVotes: votes?.quorum,
    spareVotes: countSpareVotes(state),
  };
}

const serializeNode = (node: NodeOverview): NodeJsonV1 => ({
  id: node.id,
  name: node.name,
  local: node.isLocal,
  state: node.state,
  stateText: node.stateText,
  note: node.note,
  dc: node.isDc || undefined,
  unclean: node.isUnclean || undefined,
});

const serializeLink = (link: LinkOverview): LinkJsonV1 => ({
  number: link.number,
  level: PUBLIC_LEVELS[link.level],
  stateText: link.stateText,
  roundTripSeconds: link.roundTripSeconds,
  lossRatio: link.lossRatio,
  mtuBytes: link.mtuBytes,
  measurementsText: formatLinkMeasurements(link) || undefined,
});

const serializeService = (service: ServiceOverview): ServiceJsonV1 => ({
  name: service.names.join(),
  members: service.members,
  level: PUBLIC_LEVELS[service.level],
  stateText: service.state,
  note: service.note,
  nodes: service.nodes,
  promotedNodes: service.promoted,
  nodesText: service.location,
  lastNode: service.lastNode,
  failover: service.failover?.readiness,
  failoverText: service.failover?.text,
  cause: service.cause,
  command: service.command,
});

function serializeRebootLock(lock: RebootLockOverview): RebootLockJsonV1 {
  if (lock.state !== 'held') return lock;
  const { expiresAt } = lock;
  return {
    ...lock,
    expiresAt: expiresAt === undefined ? undefined : formatRfc3339Time(expiresAt),
  };
}
