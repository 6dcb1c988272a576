import type {
  HaService,
  HaServiceStatus,
  ResourceManagerState,
} from '../../model/service.ts';
import { memoizeByIdentityAndDeepEquality } from '../../util/memoize.ts';
import { formatStopGuestCommand } from './commands.ts';
import { type GuestFailoverPredictions, predictGuestFailovers } from './failover.ts';
import type { QuorumAndPeerReportsByNode } from './failover-context.ts';
import { determineGuestStatus, type GuestStatus } from './guest-status.ts';
import { isGuestRequestedToRun, isGuestRunningOnOnlineNode } from './queries.ts';
import type { HaGuest, ProxmoxState } from './state.ts';

/**
 * Converts the HA guests and nodes to a `ResourceManagerState`, the summary format that is common
 * to Proxmox VE and Pacemaker.
 */
export function summarizeHaGuestsAndNodes(
  state: ProxmoxState,
  context: QuorumAndPeerReportsByNode,
): ResourceManagerState {
  return {
    services: listServices(predictGuestFailovers(state, context)),
    nodes: state.nodes.map((node) => ({
      id: node.id,
      name: node.name,
      ...(node.state === 'maintenance' && { note: node.state }),
    })),
  };
}

const listServices = memoizeByIdentityAndDeepEquality<
  GuestFailoverPredictions,
  void,
  readonly HaService[]
>((prediction) =>
  prediction.input.guests.map((guest) => {
    const isUnavailable =
      isGuestRequestedToRun(guest) &&
      !isGuestRunningOnOnlineNode(guest, prediction.input.nodes);
    const status = determineGuestStatus(guest, prediction);
    return {
      names: [guest.id],
      parts: [{ id: guest.id, recoveryEvent: 'started', isUnavailable }],
      nodes: isGuestRequestedToRun(guest) ? [guest.node] : [],
      pinnedNodes: isPinned(status) ? [guest.node] : undefined,
      drbdResources: guest.drbdResources,
      status: toServiceStatus(guest, status),
    };
  }),
);

const isPinned = (status: GuestStatus): boolean =>
  (status.kind === 'unreported' ? status.whileRunning : status).kind === 'pinned';

function toServiceStatus(guest: HaGuest, status: GuestStatus): HaServiceStatus {
  const details = 'cause' in status && {
    cause: status.cause,
    command: status.command,
  };
  switch (status.kind) {
    case 'ready':
      return { level: 'good', text: 'can fail over', failover: 'ready' };
    case 'off':
      return { level: 'off', text: guest.requestedState };
    case 'pinned':
      return {
        level: 'off',
        text: 'pinned to its node',
        failover: 'pinned',
        cause: status.cause,
        stopCommand: formatStopGuestCommand(guest.id),
      };
    case 'notReady':
      return {
        level: 'warning',
        text: 'cannot fail over',
        failover: 'notReady',
        node: guest.node,
        ...details,
      };
    case 'unknown':
      return {
        level: 'unknown',
        text: 'might not fail over',
        failover: 'unknown',
        ...details,
      };
    case 'unreported':
      return {
        level: 'unknown',
        text: 'state unknown',
        ...details,
        ...(isPinned(status) && { stopCommand: formatStopGuestCommand(guest.id) }),
      };
    case 'storageLost':
      return { level: 'bad', text: 'on an inactive storage', ...details };
    case 'stopped':
      return { level: 'bad', text: 'down or unreachable', ...details };
    case 'error':
      return { level: 'bad', text: 'in the error state', ...details };
    case 'starting':
      return { level: 'warning', text: 'starting', ...details };
    case 'relocating':
      return { level: 'warning', text: 'down', ...details };
  }
}
