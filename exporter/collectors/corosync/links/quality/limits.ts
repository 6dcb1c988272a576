import { type ComponentReading, NOT_INSTALLED } from '../../../../model/component.ts';
import type { CorosyncState } from '../../../state.ts';

/** A Corosync snapshot that also says whether the cluster runs Proxmox VE. */
export interface CorosyncStateWithPlatform extends CorosyncState {
  readonly proxmox?: ComponentReading;
}

/** The longest acceptable round trip between two nodes, and the reason for that limit. */
export interface LinkLatencyLimit {
  readonly seconds: number;
  readonly source: 'proxmox' | 'tokenTimeout';
}

/** The round trip that Proxmox VE requires its cluster network to stay below. */
export const PROXMOX_MAX_ROUND_TRIP_SECONDS = 0.005;

/** The difference in MTU that is not a mismatch. It covers VLAN tags and cipher padding. */
export const MTU_TOLERANCE_BYTES = 50;

/**
 * Pacemaker has no latency requirement, so its limit follows the token timeout, which
 * operators raise for a slow network. A twentieth leaves room for retransmits.
 */
const ROUND_TRIPS_PER_TOKEN_TIMEOUT = 20;

/** Returns the latency limit of the cluster's platform. Undefined if it is unknown. */
export function getLinkLatencyLimit({
  proxmox = NOT_INSTALLED,
  configuration,
}: CorosyncStateWithPlatform): LinkLatencyLimit | undefined {
  if (proxmox.isInstalled === undefined) return undefined;
  if (proxmox.isInstalled)
    return { seconds: PROXMOX_MAX_ROUND_TRIP_SECONDS, source: 'proxmox' };
  const tokenSeconds = configuration?.tokenTimeoutSeconds;
  return tokenSeconds
    ? { seconds: tokenSeconds / ROUND_TRIPS_PER_TOKEN_TIMEOUT, source: 'tokenTimeout' }
    : undefined;
}
