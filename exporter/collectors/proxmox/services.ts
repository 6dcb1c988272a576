import type { ResourceManager, Service, ServiceStatus } from '../../model/service.ts';
import { memoizePerSource } from './cache.ts';
import { formatStopCommand } from './commands.ts';
import { type FailoverPrediction, predictFailover } from './failover.ts';
import type { FailoverContext } from './failover-context.ts';
import { classifyGuest, type GuestStatus } from './guest-status.ts';
import { isServing, shouldRun } from './queries.ts';
import type { Guest, ProxmoxState } from './state.ts';

/**
 * Converts the HA guests and nodes to a `ResourceManager`, the summary format that is common
 * to Proxmox VE and Pacemaker.
 */
export function describeHaManager(
  state: ProxmoxState,
  context: FailoverContext,
): ResourceManager {
  return {
    services: listServices(predictFailover(state, context)),
    nodes: state.nodes.map((node) => ({
      id: node.id,
      name: node.name,
      ...(node.state === 'maintenance' && { note: node.state }),
    })),
  };
}

const listServices = memoizePerSource<FailoverPrediction, void, readonly Service[]>(
  (prediction) =>
    prediction.input.guests.map((guest) => {
      const isUnavailable =
        shouldRun(guest) && !isServing(guest, prediction.input.nodes);
      return {
        names: [guest.id],
        parts: [{ id: guest.id, recoveryEvent: 'started', isUnavailable }],
        nodes: shouldRun(guest) ? [guest.node] : [],
        drbdResources: guest.drbdResources,
        status: toServiceStatus(guest, classifyGuest(guest, prediction)),
      };
    }),
);

function toServiceStatus(guest: Guest, status: GuestStatus): ServiceStatus {
  const details = 'cause' in status && {
    reason: status.cause,
    command: status.command,
  };
  switch (status.kind) {
    case 'ready':
      return { level: 'good', text: 'can fail over' };
    case 'off':
      return { level: 'off', text: guest.requestedState };
    case 'pinned': {
      const command = formatStopCommand(guest.id);
      const text = 'pinned to its node';
      return {
        level: 'off',
        text,
        reason: status.cause,
        command,
        stopCommand: command,
      };
    }
    case 'notReady':
      return {
        level: 'warning',
        text: 'cannot fail over',
        node: guest.node,
        ...details,
      };
    case 'unknown':
      return { level: 'unknown', text: 'might not fail over', ...details };
    case 'stopped':
      return { level: 'bad', text: 'down', ...details };
    case 'error':
      return { level: 'bad', text: 'in the error state', ...details };
    case 'starting':
      return { level: 'warning', text: 'starting', ...details };
    case 'relocating':
      return { level: 'warning', text: 'down', ...details };
  }
}
