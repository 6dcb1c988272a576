import type {
  HaService,
  HaServiceResource,
  HaServiceStatus,
  ResourceManagerEvent,
  ResourceManagerNode,
  ResourceManagerState,
} from '../../../model/service.ts';
import { groupBy } from '../../../util/group-by.ts';
import { formatListWithIsOrAre } from '../../../util/text.ts';
import { findResourceById } from '../lookup.ts';
import { getCompleteRebootSimulation } from '../reboot-simulation.ts';
import {
  isFenceDevice,
  isResourceUnavailable,
  isUnableToRun,
} from '../resource-status.ts';
import type { PacemakerNode, PacemakerResource, PacemakerState } from '../state.ts';
import { hidesReplication } from './databases.ts';
import { getServiceName, type ResourcesOfService } from './service-groups.ts';
import type { PacemakerServiceStatus, ServiceStatusKind } from './status-kinds.ts';

/** The resources of one service, together with the status determined for them. */
export interface ServiceWithStatus extends ResourcesOfService {
  readonly status: PacemakerServiceStatus;
}

/** How the status page shows each condition of a Pacemaker service. */
export const LEVEL_AND_TEXT_BY_STATUS_KIND: Readonly<
  Record<ServiceStatusKind, Pick<HaServiceStatus, 'level' | 'text' | 'failover'>>
> = {
  duplicate: { level: 'bad', text: 'running on several nodes' },
  stopped: { level: 'bad', text: 'on no online node' },
  blocked: { level: 'bad', text: 'blocked' },
  failed: { level: 'bad', text: 'failed' },
  partial: { level: 'bad', text: 'partly running' },
  unpromoted: { level: 'bad', text: 'not promoted' },
  degraded: { level: 'warning', text: 'has a failed instance', failover: 'unknown' },
  starting: { level: 'warning', text: 'starting' },
  moving: { level: 'warning', text: 'moving' },
  disabled: { level: 'off', text: 'disabled' },
  stoppedIntentionally: { level: 'off', text: 'stopped intentionally' },
  unpromotedIntentionally: { level: 'off', text: 'unpromoted intentionally' },
  ready: { level: 'good', text: 'can fail over', failover: 'ready' },
  notReady: { level: 'warning', text: 'cannot fail over', failover: 'notReady' },
  pinned: { level: 'off', text: 'pinned to its node', failover: 'pinned' },
  failoverUnknown: {
    level: 'unknown',
    text: 'might not fail over',
    failover: 'unknown',
  },
  lacksReplica: { level: 'warning', text: 'might not fail over', failover: 'unknown' },
  unjudged: { level: 'unknown', text: 'might not fail over', failover: 'unknown' },
};

/**
 * Converts Pacemaker's services, nodes and quorum policy to a `ResourceManagerState`, the summary
 * format that is common to Pacemaker and Proxmox VE.
 */
export function summarizePacemakerServicesAndNodes(
  state: PacemakerState,
  services: readonly ServiceWithStatus[],
  removedNodes: readonly string[],
): ResourceManagerState {
  const availableNodes = state.nodes.filter(
    ({ online, standby }) => online && !standby,
  );
  return {
    services: services.map((each) => describeService(each, availableNodes, state)),
    nodes: state.nodes
      .filter(({ name }) => !removedNodes.includes(name))
      .map(describeNode),
    ignoresQuorum: state.noQuorumPolicy === 'ignore',
    fencingDisabled: !state.fencingEnabled,
  };
}

/**
 * Whether the simulated reboot of a node leaves these resources running. A service can depend
 * on a pinned resource in a way that stops it only after a crash.
 */
function survivesSimulatedReboot(
  resources: readonly PacemakerResource[],
  node: string,
  state: PacemakerState,
): boolean {
  const reboot = getCompleteRebootSimulation(state);
  return (
    reboot?.node === node &&
    !reboot.risks.some(({ resource }) => resources.some(({ id }) => id === resource))
  );
}

function describeService(
  { name, resources, nodes, promoted, status }: ServiceWithStatus,
  availableNodes: readonly PacemakerNode[],
  state: PacemakerState,
): HaService {
  const { kind, node, cause, command } = status;
  const levelAndText = LEVEL_AND_TEXT_BY_STATUS_KIND[kind];
  return {
    names: [name],
    parts: resources.map((each) => describePart(each, state)),
    nodes,
    promoted,
    pinnedNodes: status.pinnedNodes?.filter(
      (each) => !survivesSimulatedReboot(resources, each, state),
    ),
    everywhere:
      nodes.length > 1 &&
      promoted.length === 0 &&
      availableNodes.every((each) => nodes.includes(each.name)),
    drbdResources: listDrbdResources(resources, state),
    status: {
      ...levelAndText,
      note: levelAndText.failover && describeStoppedMembers(resources),
      ...(kind === 'ready' &&
        resources.some((each) => hidesReplication(each, state)) && {
          failoverNote: 'replication not monitored',
        }),
      ...(node !== undefined && { node }),
      cause,
      command,
    },
  };
}

/** Names the members that are disabled, and those that are stopped on purpose in another way. */
function describeStoppedMembers(
  resources: readonly PacemakerResource[],
): string | undefined {
  const stopped = resources.filter(
    ({ disabled, active }) => disabled && active.length === 0,
  );
  const groups = groupBy(stopped, ({ id, disabledBy }) =>
    disabledBy?.kind === 'disabled' && disabledBy.name === id ? 'disabled' : 'stopped',
  );
  const clauses = Array.from(
    groups,
    ([state, members]) =>
      `${formatListWithIsOrAre(members.map(({ id }) => id))} ${state}`,
  );
  return clauses.join('; ') || undefined;
}

/** Lists the DRBD resources that the given resources manage, or depend on indirectly. */
function listDrbdResources(
  resources: readonly PacemakerResource[],
  state: PacemakerState,
): string[] {
  const reachable = new Set(resources);
  // The loop also visits the entries that it adds.
  for (const { dependencies } of reachable) {
    for (const { resource: id } of dependencies) {
      const dependency = id === undefined ? undefined : findResourceById(state, id);
      if (dependency) reachable.add(dependency);
    }
  }
  return [...reachable].flatMap(({ drbdResource }) => drbdResource ?? []);
}

const getRecoveryEvent = ({
  clone,
  promotable,
}: PacemakerResource): HaServiceResource['recoveryEvent'] =>
  promotable ? 'promoted' : clone ? undefined : 'started';

const hasSeveralPrimaries = ({ promotedMax = 1 }: PacemakerResource): boolean =>
  promotedMax > 1;

/**
 * Returns Pacemaker's events, with the service's name on those that end its downtime. The history
 * would take a deleted resource with several primaries for one with a single primary.
 */
export const listEventsWithServiceNames = (
  state: PacemakerState,
): ResourceManagerEvent[] =>
  state.events.map((event) => {
    if (event.kind !== 'started' && event.kind !== 'promoted') return event;
    const resource = findResourceById(state, event.resource);
    return resource &&
      !isFenceDevice(resource) &&
      !hasSeveralPrimaries(resource) &&
      getRecoveryEvent(resource) === event.kind
      ? { ...event, service: getServiceName(resource) }
      : event;
  });

function describePart(
  resource: PacemakerResource,
  state: PacemakerState,
): HaServiceResource {
  const recoveryEvent = getRecoveryEvent(resource);
  return {
    id: resource.id,
    isUnavailable: isResourceUnavailable(resource),
    recoveryEvent,
    ...(hasSeveralPrimaries(resource) && { hasSeveralPrimaries: true }),
    ...(!recoveryEvent && {
      cloneState: findCloneState(resource, state),
      workingNodes: resource.active
        .filter(({ failed, stopping }) => !failed && !stopping)
        .map(({ node }) => node),
    }),
  };
}

function findCloneState(
  resource: PacemakerResource,
  state: PacemakerState,
): HaServiceResource['cloneState'] {
  const { active, starting } = resource;
  if (active.length > 0)
    return active.every(({ failed }) => failed) ? 'down' : 'serving';
  if (starting.length > 0) return 'down';
  return isUnableToRun(resource, state) ? 'down' : undefined;
}

const describeNode = ({
  id,
  name,
  standby,
  pending,
}: PacemakerNode): ResourceManagerNode => ({
  id,
  name,
  ...(standby && { note: pending ? 'pending' : 'standby' }),
});
