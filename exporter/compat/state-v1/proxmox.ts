import type {
  AffinityRule,
  HaGuest,
  PlacementRestriction,
  ProxmoxNode,
  ProxmoxState,
} from '../../collectors/proxmox/state.ts';
import type { ResourceManagerEvent } from '../../model/service.ts';

/** Converts a Proxmox VE snapshot to its frozen JSON form in /api/v1/state. */
export function serializeProxmoxForApiV1(state: ProxmoxState): object {
  const server = state.qdeviceServer;
  return {
    time: state.timestampMs,
    master: state.master,
    alive: state.isManagerActive,
    disarmed: state.disarmed,
    unguarded: state.isManagerWatchdogReleased,
    nodes: state.nodes.map(serializeNode),
    guests: state.guests.map(serializeGuest),
    queued: state.queuedGuests,
    outside: state.unmanagedGuestCounts,
    rules: state.rules.map(serializeRule),
    device: server && { guest: server.guest, node: server.node },
    hostname: state.hostname,
    events: state.events.map(serializeEvent),
  };
}

const serializeNode = (node: ProxmoxNode): object => ({
  name: node.name,
  id: node.id,
  online: node.online,
  state: node.state,
  lrm: node.isLrmActive,
  atStake: node.guestsUnderWatchdog,
});

const serializeGuest = (guest: HaGuest): object => ({
  id: guest.id,
  node: guest.node,
  target: guest.target,
  state: guest.state,
  running: guest.running,
  condition: guest.condition,
  home: guest.maintenanceNode,
  failed: guest.failedNodes,
  wanted: guest.requestedState,
  relocations: guest.maxRelocate,
  ties: guest.restrictions.map(serializeRestriction),
  lock: guest.lock,
  data: guest.drbdResources,
  ranOn: guest.lastRanOn,
});

const serializeRestriction = (restriction: PlacementRestriction): object => ({
  reason: [restriction.cause, restriction.command],
  nodes: restriction.allowedNodes,
  everywhere: restriction.affectsAllNodes,
  not: restriction.excludedNodes,
  replicated: restriction.usesReplication,
  movable: restriction.allowsRelocation,
});

const RULE_KINDS: Readonly<Record<AffinityRule['kind'], string>> = {
  'node-affinity': 'nodes',
  positive: 'together',
  negative: 'apart',
};

const serializeRule = (rule: AffinityRule): object => ({
  name: rule.name,
  guests: rule.guests,
  kind: RULE_KINDS[rule.kind],
  nodes: rule.nodes,
  strict: rule.strict,
});

const serializeEvent = (event: ResourceManagerEvent): object => ({
  kind: event.kind,
  time: event.time,
  node: event.node,
  resource: 'resource' in event ? event.resource : undefined,
  reason: event.kind === 'failed' ? event.reason : undefined,
});
