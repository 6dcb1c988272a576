import { SHOW_VOTES } from '../../model/next-step.ts';
import { memoizeByIdentityAndDeepEquality } from '../../util/memoize.ts';
import { formatReplicationStatusCommand } from './commands.ts';
import { PMXCFS_DAEMON_IDENTIFIERS } from './daemon.ts';
import type { QuorumAndPeerReportsByNode } from './failover-context.ts';
import { hasUnjudgedReplica } from './queries.ts';
import {
  type HaStateForRecoverySimulation,
  simulateRecoveryAfterNodeFailure,
} from './recovery.ts';
import type { GuestRecoveryBlocker, HaGuest, ProxmoxState } from './state.ts';

/** The predicted result of each node's failure, for every HA guest. */
export interface GuestFailoverPredictions {
  /** The guests and nodes for which the prediction was made. */
  readonly input: HaStateForRecoverySimulation;
  /**
   * By guest ID: why the guest would not start elsewhere, or undefined if it would. Guests
   * that should not run, or whose node is not in the cluster, have no entry.
   */
  readonly blockers: ReadonlyMap<string, GuestRecoveryBlocker | undefined>;
}

/** Whether one guest could fail over now. */
export interface GuestFailoverReadiness {
  readonly guest: string;
  readonly isReady: boolean;
}

/**
 * Predicts the failover of every guest. That takes long with a thousand guests, so the same
 * object is returned until a guest, node, rule, vote or peer report changes.
 */
export const predictGuestFailovers = (
  state: ProxmoxState,
  context: QuorumAndPeerReportsByNode,
): GuestFailoverPredictions =>
  applyPeerReports(simulateFailures(state, context), context.reportedNotReady);

/**
 * Lists whether each guest on the local node could fail over. A guest is omitted if the
 * result is unknown, or if an HA rule restricts it to this node on purpose. The same array is
 * returned while nothing has changed.
 */
export function listLocalGuestFailoverReadiness(
  state: ProxmoxState,
  context: QuorumAndPeerReportsByNode,
  localId: number | undefined,
): readonly GuestFailoverReadiness[] {
  const localNode = state.nodes.find(({ id }) => id === localId);
  return listReadiness(simulateFailures(state, context), localNode?.name);
}

function simulateFailures(
  { guests, nodes, rules, master, isManagerActive, disarmed }: ProxmoxState,
  { keepsQuorumWithout }: QuorumAndPeerReportsByNode,
): GuestFailoverPredictions {
  const cluster = { nodes, rules, master, isManagerActive, disarmed };
  return simulateEachNode(guests, { cluster, keepsQuorumWithout });
}

interface SimulationInputs
  extends Pick<QuorumAndPeerReportsByNode, 'keepsQuorumWithout'> {
  readonly cluster: Omit<HaStateForRecoverySimulation, 'guests'>;
}

const UNKNOWN_QUORUM: GuestRecoveryBlocker = {
  kind: 'unknown',
  cause: 'the vote counts do not show whether the remaining nodes would keep quorum',
  command: SHOW_VOTES,
  isQuorumUnknown: true,
};

const UNJUDGED_REPLICA: GuestRecoveryBlocker = {
  kind: 'unknown',
  cause:
    "proxmox-status is older than the exporter, and does not report whether the replicas are on schedule. Copy or install the helper of the exporter's release",
  command: `systemctl cat ${PMXCFS_DAEMON_IDENTIFIERS.helper}`,
};

const simulateEachNode = memoizeByIdentityAndDeepEquality(
  (
    guests: readonly HaGuest[],
    { cluster, keepsQuorumWithout }: SimulationInputs,
  ): GuestFailoverPredictions => {
    const input = { ...cluster, guests };
    const blockers = new Map<string, GuestRecoveryBlocker | undefined>();
    const unjudged = new Set(guests.filter(hasUnjudgedReplica).map(({ id }) => id));
    for (const { name } of cluster.nodes) {
      const keepsQuorum = keepsQuorumWithout.get(name);
      const fallback = keepsQuorum === undefined ? UNKNOWN_QUORUM : undefined;
      for (const [id, blocker] of simulateRecoveryAfterNodeFailure(
        name,
        input,
        keepsQuorum !== false,
      ))
        blockers.set(id, blocker ?? (unjudged.has(id) ? UNJUDGED_REPLICA : fallback));
    }
    return { input, blockers };
  },
);

/**
 * Corrects the simulated failover result of each guest with replicated disks, using the
 * report of the exporter on the guest's node. Only that node knows whether the replication
 * works.
 */
const applyPeerReports = memoizeByIdentityAndDeepEquality(
  (
    { input, blockers: simulated }: GuestFailoverPredictions,
    reportedNotReady: QuorumAndPeerReportsByNode['reportedNotReady'],
  ): GuestFailoverPredictions => {
    const blockers = new Map(simulated);
    const reports = new Map(
      Array.from(reportedNotReady, ([node, ids]) => [node, ids && new Set(ids)]),
    );
    for (const guest of input.guests) {
      const blocker = blockers.get(guest.id);
      const mayBeReady =
        blockers.has(guest.id) && (!blocker || blocker.isQuorumUnknown);
      if (mayBeReady && guest.restrictions.some((each) => each.usesReplication))
        blockers.set(
          guest.id,
          checkReplication(guest, reports.get(guest.node), blocker),
        );
    }
    return { input, blockers };
  },
);

function checkReplication(
  { id, node }: HaGuest,
  blockedGuests: ReadonlySet<string> | undefined,
  quorumDoubt: GuestRecoveryBlocker | undefined,
): GuestRecoveryBlocker | undefined {
  const command = formatReplicationStatusCommand(node);
  if (blockedGuests === undefined) {
    const cause = `only ${node} knows whether replication works, and no exporter reports from there`;
    return { kind: 'unknown', cause, command, lacksPeerReport: true };
  }
  if (!blockedGuests.has(id)) return quorumDoubt;
  // The report has no cause, and the node may know its own votes.
  const cause = quorumDoubt
    ? `${node} reports an outdated replica, or that quorum needs its vote`
    : `${node} reports a missing or outdated replica`;
  return { cause, command };
}

const listReadiness = memoizeByIdentityAndDeepEquality(
  (
    { input, blockers }: GuestFailoverPredictions,
    node: string | undefined,
  ): readonly GuestFailoverReadiness[] =>
    input.guests
      .filter((guest) => guest.node === node && blockers.has(guest.id))
      .filter(({ id }) => blockers.get(id)?.kind === undefined)
      .map(({ id }) => ({ guest: id, isReady: blockers.get(id) === undefined })),
);
