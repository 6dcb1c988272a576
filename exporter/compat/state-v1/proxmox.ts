import type {
  AffinityRule,
  HaGuest,
  PlacementRestriction,
  ProxmoxNode,
  ProxmoxState,
} from '../../collectors/proxmox/state.ts';
import type { ResourceManagerEvent } from '../../model/service.ts';

/** The key `proxmox` of /api/v1/state, as released in 0.6.0. */
export interface ProxmoxApiV1Json {
  readonly time: number;
  readonly master: string;
  readonly alive: boolean;
  readonly disarmed: boolean;
  readonly unguarded: boolean | undefined;
  readonly nodes: readonly NodeV1[];
  readonly guests: readonly GuestV1[];
  readonly queued: readonly string[] | undefined;
  readonly outside: Readonly<Record<string, number>> | undefined;
  readonly rules: readonly RuleV1[];
  readonly device: { readonly guest: string; readonly node: string } | undefined;
  readonly hostname: string | undefined;
  readonly events: readonly EventV1[];
}

interface NodeV1 {
  readonly name: string;
  readonly id: number;
  readonly online: boolean;
  readonly state: string;
  readonly lrm: boolean;
  readonly atStake: number | undefined;
}

interface GuestV1 {
  readonly id: string;
  readonly node: string;
  readonly target: string | undefined;
  readonly state: string;
  readonly running: boolean;
  readonly condition: string | undefined;
  readonly home: string | undefined;
  readonly failed: readonly string[];
  readonly wanted: string;
  readonly relocations: number;
  readonly ties: readonly RestrictionV1[];
  readonly lock: string | undefined;
  readonly data: readonly string[] | undefined;
  readonly ranOn: string | undefined;
}

interface RestrictionV1 {
  readonly reason: readonly [why: string, command: string];
  readonly nodes: readonly string[];
  readonly everywhere: boolean | undefined;
  readonly not: readonly string[] | undefined;
  readonly replicated: boolean | undefined;
  readonly movable: boolean | undefined;
}

interface RuleV1 {
  readonly name: string;
  readonly guests: readonly string[];
  readonly kind: 'nodes' | 'together' | 'apart';
  readonly nodes: Readonly<Record<string, number>>;
  readonly strict: boolean;
}

interface EventV1 {
  readonly kind: string;
  readonly time: number;
  readonly node: string;
  readonly resource: string | undefined;
  readonly reason: string | undefined;
}

/** Converts a Proxmox VE snapshot to its frozen JSON form in /api/v1/state. */
export function serializeProxmoxForApiV1(state: ProxmoxState): ProxmoxApiV1Json {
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

const serializeNode = (node: ProxmoxNode): NodeV1 => ({
  name: node.name,
  id: node.id,
  online: node.online,
  state: node.state,
  lrm: node.isLrmActive,
  atStake: node.guestsUnderWatchdog,
});

const serializeGuest = (guest: HaGuest): GuestV1 => ({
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

const serializeRestriction = (restriction: PlacementRestriction): RestrictionV1 => ({
  reason: [restriction.cause, restriction.command],
  nodes: restriction.allowedNodes,
  everywhere: restriction.affectsAllNodes,
  not: restriction.excludedNodes,
  replicated: restriction.usesReplication,
  movable: restriction.allowsRelocation,
});

const RULE_KINDS: Readonly<Record<AffinityRule['kind'], RuleV1['kind']>> = {
  'node-affinity': 'nodes',
  positive: 'together',
  negative: 'apart',
};

const serializeRule = (rule: AffinityRule): RuleV1 => ({
  name: rule.name,
  guests: rule.guests,
  kind: RULE_KINDS[rule.kind],
  nodes: rule.nodes,
  strict: rule.strict,
});

const serializeEvent = (event: ResourceManagerEvent): EventV1 => ({
  kind: event.kind,
  time: event.time,
  node: event.node,
  resource: 'resource' in event ? event.resource : undefined,
  reason: event.kind === 'failed' ? event.reason : undefined,
});
