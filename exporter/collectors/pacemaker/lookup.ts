// Indexed lookups in a snapshot. A cluster can have thousands of resources and events, so
// a linear search inside a loop over the resources would be too slow.

import type { ResourceManagerEvent } from '../../model/service.ts';
import { groupByKeys } from '../../util/group-by.ts';
import { memoizeByObjectIdentity } from '../../util/memoize.ts';
import { getElementId, listChildren, type XmlElement } from './parse/xml.ts';
import type {
  LocationBan,
  PacemakerNode,
  PacemakerResource,
  PacemakerState,
  ResourceFailureEvent,
} from './state.ts';

/** Lists the ID of a resource, and those of the group, clone and bundle that contain it. */
export const listResourceAndParentIds = ({
  id,
  group,
  clone,
  bundle,
}: PacemakerResource): string[] =>
  [id, group, clone, bundle].filter((name) => name !== undefined);

const indexResources = memoizeByObjectIdentity(
  (resources: readonly PacemakerResource[]) => ({
    byId: new Map(resources.map((resource) => [resource.id, resource])),
    byName: groupByKeys(resources, listResourceAndParentIds),
  }),
);

const indexDependents = memoizeByObjectIdentity(
  (resources: readonly PacemakerResource[]) =>
    groupByKeys(resources, ({ dependencies }) =>
      dependencies.map(({ resource, colocated }) => (colocated ? undefined : resource)),
    ),
);

const indexColocated = memoizeByObjectIdentity(
  (resources: readonly PacemakerResource[]) =>
    groupByKeys(resources, ({ dependencies, optionalColocations = [] }) =>
      [...dependencies, ...optionalColocations].map(
        ({ resource, colocated, forReplicas }) =>
          colocated && !forReplicas ? resource : undefined,
      ),
    ),
);

const indexNodes = memoizeByObjectIdentity(
  (nodes: readonly PacemakerNode[]) => new Map(nodes.map((node) => [node.name, node])),
);

const indexEvents = memoizeByObjectIdentity((events: readonly ResourceManagerEvent[]) =>
  groupByKeys(events, (event) => ('resource' in event ? [event.resource] : [])),
);

const indexBans = memoizeByObjectIdentity((bans: readonly LocationBan[]) =>
  groupByKeys(bans, ({ resource }) => [resource]),
);

type WithResources = Pick<PacemakerState, 'resources'>;
type WithEvents = Pick<PacemakerState, 'events'>;

/** Finds a resource by its ID. */
export const findResourceById = (
  state: WithResources,
  id: string,
): PacemakerResource | undefined => indexResources(state.resources).byId.get(id);

/**
 * Lists the primitive resource with the ID `name`, or all resources in the group, clone or
 * bundle with that ID.
 */
export const listPrimitivesByOwnOrParentId = (
  state: WithResources,
  name: string,
): readonly PacemakerResource[] =>
  indexResources(state.resources).byName.get(name) ?? [];

/** Lists the resources that a group or an order constraint starts directly after this one. */
export const listResourcesOrderedAfter = (
  state: WithResources,
  id: string,
): readonly PacemakerResource[] => indexDependents(state.resources).get(id) ?? [];

/** Lists the resources that a constraint places on a node of this one, whatever its score, and not only as replicas. */
export const listResourcesColocatedWith = (
  state: WithResources,
  id: string,
): readonly PacemakerResource[] => indexColocated(state.resources).get(id) ?? [];

/** Finds a node by its Pacemaker name. */
export const findNodeByName = (
  { nodes }: PacemakerState,
  name: string,
): PacemakerNode | undefined => indexNodes(nodes).get(name);

/** Lists the bans of a resource, and those of its group, clone and bundle. */
export const listBans = (
  { bans }: PacemakerState,
  resource: PacemakerResource,
): LocationBan[] =>
  listResourceAndParentIds(resource).flatMap((id) => indexBans(bans).get(id) ?? []);

/** Whether `crm_resource --ban` or `--move` has created a ban. */
export const isCommandLineBan = ({ id }: LocationBan): boolean => id.startsWith('cli-');

/** Whether a ban comes from a rule about the date, or about an attribute that an agent sets. */
export const dependsOnChangingRule = (
  { id }: LocationBan,
  state: PacemakerState,
): boolean => collectChangingRuleIds(state).has(id);

/** Collects the IDs of such rules, and those of their constraints. */
const collectChangingRuleIds = memoizeByObjectIdentity(
  ({ source }: PacemakerState): ReadonlySet<string> =>
    new Set(
      source?.cib.constraints
        .flatMap((constraint) => [constraint, ...listChildren(constraint, 'rule')])
        .filter(hasExpression)
        .map(getElementId),
    ),
);

// pacemaker-status keeps only the expressions on such attributes, and those on the date.
const hasExpression = (element: XmlElement): boolean =>
  element.tagName === 'expression' || listChildren(element).some(hasExpression);

/** Lists the events of one resource, the newest first. */
export const listResourceEvents = (
  { events }: WithEvents,
  resource: string,
): readonly ResourceManagerEvent[] => indexEvents(events).get(resource) ?? [];

/** Finds the latest start, promotion or failure of a resource, on one node or on any. */
export const findLastStartOrFailure = (
  state: WithEvents,
  resource: string,
  onNode?: string,
): ResourceManagerEvent | undefined =>
  listResourceEvents(state, resource).find(
    ({ kind, node }) =>
      (kind === 'started' || kind === 'promoted' || kind === 'failed') &&
      (onNode === undefined || node === onNode),
  );

/** Lists the failures of one resource, the newest first. */
export const listFailures = (state: WithEvents, id: string): ResourceFailureEvent[] =>
  listResourceEvents(state, id).filter((event) => event.kind === 'failed');

/** Whether a failure is in a list of the same resource's failures. */
export const isAmongFailures = (
  { node, time, task }: ResourceFailureEvent,
  failures: readonly ResourceFailureEvent[] = [],
): boolean =>
  failures.some(
    (each) => each.node === node && each.time === time && each.task === task,
  );

/** Finds the latest failure of a resource on any of the given nodes. */
export const findLastFailure = (
  state: WithEvents,
  resource: string,
  nodes: readonly string[],
): ResourceFailureEvent | undefined =>
  listFailures(state, resource).find(({ node }) => nodes.includes(node));
