import type { HaGuest, ProxmoxNode, ProxmoxState } from './state.ts';

/**
 * Whether any guest is managed by Proxmox VE HA, or is queued to be. Many clusters without
 * such guests disable the HA services.
 */
export const isHaInUse = ({ guests, queuedGuests = [] }: ProxmoxState): boolean =>
  guests.length > 0 || queuedGuests.length > 0;

/** Whether HA is in use and not disarmed, so that its watchdog can reset nodes. */
export const isHaArmed = (state: ProxmoxState): boolean =>
  isHaInUse(state) && !state.disarmed;

/** Whether the HA configuration asks for the guest to be started. */
export const isGuestRequestedToRun = (guest: HaGuest): boolean =>
  guest.requestedState === 'started';

/**
 * Whether a guest is running on a node that is online. The HA manager still lists it as
 * running for a minute after its node has failed.
 */
export const isGuestRunningOnOnlineNode = (
  guest: HaGuest,
  nodes: readonly ProxmoxNode[],
): boolean =>
  guest.running && nodes.some(({ name, online }) => online && name === guest.node);

/**
 * Whether only an old record says that a guest runs, as after a boot of its node without the
 * daemons of Proxmox VE: neither pvestatd nor the LRM there confirms it.
 */
export const isRunStateUnknown = (
  guest: HaGuest,
  nodes: readonly ProxmoxNode[],
): boolean =>
  guest.running &&
  guest.isUnreported === true &&
  nodes.some(
    ({ name, online, isLrmActive }) => name === guest.node && online && !isLrmActive,
  );

const OUT_OF_SERVICE_STATES: ReadonlySet<string> = new Set([
  'maintenance',
  'shutdown',
  'restart',
]);

/** Whether a node state or LRM mode means maintenance, shutdown or restart. */
export const isMaintenanceOrShutdownState = (state: string): boolean =>
  OUT_OF_SERVICE_STATES.has(state);

/** Counts guests by the name of their node. */
export function countGuestsByNodeName(
  guests: readonly Pick<HaGuest, 'node'>[],
): Readonly<Record<string, number>> {
  const counts: Record<string, number> = {};
  for (const { node } of guests) counts[node] = (counts[node] ?? 0) + 1;
  return counts;
}

/** Whether a guest depends on a replica that the local node should judge, but cannot. */
export const hasUnjudgedReplica = ({ restrictions }: HaGuest): boolean =>
  restrictions.some((each) => each.hasUnjudgedReplica);
