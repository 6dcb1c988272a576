import { sh } from '../../util/shell.ts';
import {
  formatLrmStatusCommand,
  formatStorageStatusCommand,
  HA_STATUS_COMMAND,
  SEE_GUEST_RUNBOOK,
} from './commands.ts';
import type { GuestFailoverPredictions } from './failover.ts';
import { isGuestRequestedToRun, isRunStateUnknown } from './queries.ts';
import { diagnoseInactiveLrm, GUEST_IN_ERROR_STATE } from './recovery.ts';
import type {
  CauseAndSuggestedCommand,
  GuestRecoveryBlocker,
  HaGuest,
  ProxmoxNode,
} from './state.ts';

/** The health of an HA guest now, and whether it could fail over. */
export type GuestStatus =
  /** `ready`: it runs and can fail over. `off`: the operator has stopped or disabled it. */
  | { readonly kind: 'ready' | 'off' }
  /** It runs, but cannot fail over, is pinned to its node, or has an unknown prediction. */
  | (Omit<GuestRecoveryBlocker, 'kind'> & {
      readonly kind: 'notReady' | 'pinned' | 'unknown';
    })
  /** It counts as running, but its node cannot reach the storage of one of its disks. */
  | (CauseAndSuggestedCommand & { readonly kind: 'storageLost' })
  /** Nothing current says whether it runs. If it does, `whileRunning` applies. */
  | (CauseAndSuggestedCommand & {
      readonly kind: 'unreported';
      readonly whileRunning: GuestStatus;
    })
  /** It should run, but does not. These are the variants of ProxmoxGuestDown. */
  | (CauseAndSuggestedCommand & {
      readonly kind: 'stopped' | 'error' | 'starting' | 'relocating';
    });

/** Determines the status of a guest from its HA state and the failover prediction. */
export function determineGuestStatus(
  guest: HaGuest,
  { input, blockers }: GuestFailoverPredictions,
): GuestStatus {
  const host = input.nodes.find(({ name }) => name === guest.node);
  const blocker = blockers.get(guest.id);
  // This happens when a node's directory is deleted from /etc/pve. The HA manager then fails
  // each time it tries to move the guest, and does nothing for the other guests.
  if (guest.condition === 'deleted' && guest.requestedState !== 'disabled')
    return {
      kind: 'stopped',
      cause:
        "the guest's configuration file is missing, which can block the HA manager",
      command: `${HA_STATUS_COMMAND}${SEE_GUEST_RUNBOOK}`,
    };
  if (!isGuestRequestedToRun(guest)) return { kind: 'off' };
  if (guest.state === 'error' && !guest.running)
    return { ...diagnoseFailedGuest(guest), kind: 'error' };
  if (!host?.online || guest.state === 'fence')
    return { ...diagnoseNodeFailure(guest, host, blocker), kind: 'stopped' };
  const whileRunning: GuestStatus = blocker
    ? { ...blocker, kind: blocker.kind ?? 'notReady' }
    : { kind: 'ready' };
  if (isRunStateUnknown(guest, input.nodes))
    return {
      kind: 'unreported',
      whileRunning,
      cause: `neither pve-ha-lrm nor pvestatd on ${guest.node} reports whether the guest runs`,
      command: formatLrmStatusCommand(guest.node),
    };
  if (guest.running && guest.lostStorage !== undefined)
    return {
      kind: 'storageLost',
      cause: `${guest.node} cannot reach the storage ${guest.lostStorage}`,
      command: formatStorageStatusCommand(guest.node),
    };
  if (guest.running) return whileRunning;
  const isWaiting =
    input.disarmed || guest.state === 'freeze' || guest.state === 'recovery';
  if (isWaiting && blocker) return { ...blocker, kind: 'stopped' };
  return classifyOutage(guest, host);
}

function diagnoseNodeFailure(
  { node }: HaGuest,
  host: ProxmoxNode | undefined,
  blocker: GuestRecoveryBlocker | undefined,
): CauseAndSuggestedCommand {
  const failure = `${node} is ${host?.online ? 'being fenced' : 'offline'}`;
  if (blocker)
    return { cause: `${failure}, and ${blocker.cause}`, command: blocker.command };
  return {
    cause: `${failure}, and the HA manager needs up to four minutes to recover its guests`,
    command: HA_STATUS_COMMAND,
  };
}

/** Classifies a guest that is not running although its node is online. */
function classifyOutage(guest: HaGuest, host: ProxmoxNode): GuestStatus {
  const { state, node, target, condition } = guest;
  const command = HA_STATUS_COMMAND;
  const halt = diagnoseHaltedVm(guest);
  if (halt) return { ...halt, kind: 'stopped' };
  if (state === 'recovery') {
    const cause = 'the HA manager is looking for a recovery node';
    return { kind: 'stopped', cause, command };
  }
  if (!host.isLrmActive) return { ...diagnoseInactiveLrm(node), kind: 'stopped' };
  if ((state === 'migrate' || state === 'relocate') && target !== undefined) {
    const cause = `the HA manager is moving the guest to ${target}`;
    return { kind: 'relocating', cause, command };
  }
  if (condition === 'paused' || condition === 'suspended')
    return { kind: 'stopped', cause: `the guest is ${condition}`, command };
  const cause = `the HA manager is starting the guest on ${target ?? node}`;
  return { kind: 'starting', cause, command };
}

/** Diagnoses a virtual machine that is halted while its QEMU process still runs. */
function diagnoseHaltedVm({
  id,
  node,
  condition,
}: HaGuest): CauseAndSuggestedCommand | undefined {
  const vmid = id.replace('vm:', '');
  if (condition === 'io-error')
    return {
      cause:
        'the guest is paused (io-error), because its storage has failed or is full',
      command: {
        host: node,
        command: sh`qm resume ${vmid}   # resumes the guest. Repair its storage first`,
      },
    };
  if (condition === 'internal-error' || condition === 'guest-panicked')
    return {
      cause: `the guest has crashed (${condition})`,
      command: `${HA_STATUS_COMMAND}${SEE_GUEST_RUNBOOK}`,
    };
  return undefined;
}

/**
 * Diagnoses a guest in the error state. It may have been recovered to a node that lacks its
 * disk, and clearing the error would only make it fail there again.
 */
function diagnoseFailedGuest({
  node,
  restrictions,
}: HaGuest): CauseAndSuggestedCommand {
  const { cause } = GUEST_IN_ERROR_STATE;
  const fatal = restrictions.find(({ affectsAllNodes }) => affectsAllNodes);
  if (fatal) return { cause: `${cause}, and ${fatal.cause}`, command: fatal.command };
  const mayLackDependency = restrictions.some(
    ({ allowedNodes, excludedNodes }) => !excludedNodes && !allowedNodes.includes(node),
  );
  return {
    cause: mayLackDependency
      ? `${cause}. If ${node} lacks its local disks or devices, the guest must be moved back to its previous node`
      : cause,
    command: {
      host: node,
      command: `journalctl -u pve-ha-lrm --since -1h${SEE_GUEST_RUNBOOK}`,
    },
  };
}
