import { findNodesOutsidePartition } from '../../corosync/membership.ts';
import type { CorosyncStateWithProxmox, ProxmoxState } from './state.ts';

/** Says what a loss of quorum does to the local node. `state` is the last one that could be read. */
export function describeQuorumLossEffect(
  state: ProxmoxState | undefined,
  localId: number | undefined,
): string {
  const node = state?.nodes.find(({ id }) => id === localId);
  const keepsGuests = node !== undefined && node.guestsUnderWatchdog === undefined;
  return `/etc/pve is read-only, so guests cannot be started or changed${keepsGuests ? `, but those on ${node.name} keep running` : ''}`;
}

/** Points to the procedure that regains quorum without the missing nodes. Undefined if that is not the problem. */
export function describeQuorumWayOut(
  cluster: CorosyncStateWithProxmox,
): string | undefined {
  if (cluster.quorum?.quorate !== false) return undefined;
  if (findNodesOutsidePartition(cluster).length === 0) return undefined;
  return 'If the missing nodes cannot return soon, see the runbook "Continue without the missing nodes"';
}
