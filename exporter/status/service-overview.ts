import { findMostUrgentAbsence } from '../health/consequences.ts';
import { listAllNamesOfNode } from '../health/resource-managers.ts';
import type { ClusterState } from '../health/state.ts';
import { formatNextStep, showsVotes } from '../model/next-step.ts';
import {
  type FailoverReadiness,
  type HaService,
  type HaServiceResource,
  type HaServiceStatus,
  sortServicesWorstFirst,
} from '../model/service.ts';
import { groupBy } from '../util/group-by.ts';
import { formatList } from '../util/text.ts';

/** A service as a row of the status page and of the `status` command. */
export interface ServiceOverview {
  /** The name of the service, or several after `mergeServicesWithSameStatus`. */
  readonly names: readonly string[];
  /** The resources of a group or bundle. Empty for a single resource or guest. */
  readonly members: readonly string[];
  /** The nodes on which the service is active. */
  readonly nodes: readonly string[];
  readonly promoted: readonly string[];
  /** The level of `failover` if the service is running, and otherwise that of `state`. */
  readonly level: HaServiceStatus['level'];
  /** The column "State", such as "running", "failed" or "disabled". */
  readonly state: string;
  /** Qualifies "running" if some members are stopped on purpose. */
  readonly note: string | undefined;
  /** The column "Nodes", such as "node2 (promoted), node3". Empty if it is not active. */
  readonly location: string;
  /** For a service that is not active: the node on which the history last saw it. */
  readonly lastNode: string | undefined;
  /** The column "Failover". Undefined unless the service is running. */
  readonly failover:
    | { readonly readiness: FailoverReadiness; readonly text: string }
    | undefined;
  /** Why the service has this state or cannot fail over, as a clause without a final period. */
  readonly cause: string | undefined;
  /** The suggested next step, as a shell command. */
  readonly command: string | undefined;
}

/** Lists the services with their state and their failover readiness, the worst first. */
export function listServiceOverviews(state: ClusterState): readonly ServiceOverview[] {
  const { services, ignoresQuorum } = state.manager;
  const lacksQuorum = state.quorum?.quorate === false && !ignoresQuorum;
  const absentNode = findMostUrgentAbsence(state.problems, state);
  const findLastNode = createLastNodeFinder(state);
  const localNames = listAllNamesOfNode(state);
  const formatCommand = ({ level, command }: HaServiceStatus): string | undefined => {
    if (level === 'off' || command === undefined) return undefined;
    const step = absentNode && showsVotes(command) ? absentNode.nextStep : command;
    return formatNextStep(step, localNames);
  };
  return sortServicesWorstFirst(
    lacksQuorum ? services.map(limitToPartition) : services,
  ).map((service) => ({
    ...toOverview(service, findLastNode(service)),
    command: formatCommand(service.status),
  }));
}

/** Whether a service can fail over, or is stopped or pinned on purpose. */
export const isServiceWithoutProblem = ({ level }: ServiceOverview): boolean =>
  level === 'good' || level === 'off';

/** Merges services that have the same status into one row, so that a common cause is shown once. */
export function mergeServicesWithSameStatus(
  services: readonly ServiceOverview[],
): readonly ServiceOverview[] {
  const groups = groupBy(services, ({ level, state, note, failover, cause, command }) =>
    JSON.stringify([level, state, note, failover, cause, command]),
  );
  return Array.from(groups.values(), (group) => {
    if (group.length === 1) return group[0];
    const nodes = [...new Set(group.flatMap((each) => each.nodes))];
    const names = group.flatMap((each) => each.names);
    const location = formatList(nodes);
    return {
      ...group[0],
      names,
      members: [],
      nodes,
      promoted: [],
      location,
      lastNode: undefined,
    };
  });
}

/**
 * Replaces a service's status with what a partition without quorum can know about it. Such a
 * partition does not know what runs elsewhere. Nor does an active resource necessarily work
 * there: DLM, for example, blocks GFS2 until quorum returns.
 */
function limitToPartition(service: HaService): HaService {
  const { level, failover } = service.status;
  if (level === 'off' && failover === undefined) return service;
  const status: HaServiceStatus =
    service.nodes.length > 0
      ? { level: 'unknown', text: 'may be blocked without quorum' }
      : { level: 'bad', text: 'not running in this partition' };
  return { ...service, status };
}

function createLastNodeFinder({
  events,
}: ClusterState): (service: HaService) => string | undefined {
  const lastNodes = new Map<string, string>();
  const lastPrimaries = new Map<string, string>();
  for (const event of events) {
    if (event.kind === 'started' || event.kind === 'stopped')
      lastNodes.getOrInsert(event.resource, event.node);
    if (event.kind === 'promoted' || event.kind === 'demoted')
      lastPrimaries.set(
        event.resource,
        lastPrimaries.get(event.resource) ?? event.node,
      );
  }
  // A replica can stop last, although its data is outdated.
  const findNode = ({ id, recoveryEvent }: HaServiceResource) =>
    (recoveryEvent === 'promoted' ? lastPrimaries : lastNodes).get(id);
  return ({ nodes, parts }) =>
    nodes.length > 0 ? undefined : parts.map(findNode).find(Boolean);
}

function toOverview(
  service: HaService,
  lastNode: string | undefined,
): Omit<ServiceOverview, 'command'> {
  const { names, parts, nodes, promoted = [], status } = service;
  const members = parts.map(({ id }) => id);
  return {
    names,
    members: members.join() === names.join() ? [] : members,
    nodes,
    promoted,
    level: status.level,
    state: status.failover ? 'running' : status.text,
    note: status.note,
    location: describeLocation(service),
    lastNode,
    failover: status.failover && {
      readiness: status.failover,
      text: describeFailover(service),
    },
    cause: status.cause,
  };
}

function describeLocation({
  nodes,
  promoted = [],
  everywhere,
  status,
}: HaService): string {
  if (everywhere && status.level === 'good') return 'all available nodes';
  if (promoted.length === 0) return formatList(nodes);
  const others = nodes.filter((node) => !promoted.includes(node));
  return [...promoted.map((node) => `${node} (promoted)`), formatList(others)]
    .filter(Boolean)
    .join(', ');
}

function describeFailover({ nodes, everywhere, status }: HaService): string {
  if (everywhere && status.level === 'good') return 'not needed';
  if (status.failoverNote) return `${status.text} (${status.failoverNote})`;
  return status.node !== undefined && nodes.length > 1
    ? `${status.text} from ${status.node}`
    : status.text;
}
