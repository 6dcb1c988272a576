import type { ResourceObstacle } from '../../collectors/pacemaker/causes.ts';
import type {
  ConstraintTarget,
  CorosyncStateWithPacemaker,
  PacemakerNode,
  PacemakerResource,
  PacemakerState,
  SimulatedResourceRisk,
} from '../../collectors/pacemaker/state.ts';
import { getStatusIfAvailable, isDaemonResponding } from '../../model/component.ts';
import type { ResourceManagerEvent } from '../../model/service.ts';
import {
  createDetailReaders,
  type DetailReaders,
  type NodeDetails,
  type ResourceDetails,
} from './pacemaker-details.ts';

// The types below are the frozen JSON of /api/v1/state. An undefined value omits its key.

/** The keys that the Pacemaker collector contributes to /api/v1/state. */
export interface PacemakerApiV1Json {
  readonly pacemakerUp: boolean | undefined;
  readonly pacemaker: StateV1 | undefined;
  readonly sbd: readonly { device: string; up: boolean }[] | undefined;
}

type AmountsV1 = Readonly<Record<string, number>>;

interface StateV1 {
  settling: boolean | undefined;
  unasked: boolean | undefined;
  fencing: boolean;
  watchdog: boolean;
  delaysFencing: boolean | undefined;
  maintenance: boolean;
  withoutQuorum: string;
  nodes: NodeV1[];
  resources: ResourceV1[];
  findings: FindingV1[] | undefined;
  failures: {
    resource: string;
    node: string;
    count: number;
    threshold: number;
    refusal: string | undefined;
  }[];
  bans: {
    id: string;
    resource: string;
    node: string;
    promotion: boolean | undefined;
    attribute: string | undefined;
  }[];
  events: EventV1[];
  attributes: { node: string; name: string; value: string }[];
  clusterAttributes: { name: string; value: string }[] | undefined;
}

interface NodeV1 {
  name: string;
  id: number | undefined;
  online: boolean;
  standby: boolean;
  standbyOnFail: boolean | undefined;
  shutdown: boolean | undefined;
  maintenance: boolean;
  pending: boolean;
  unclean: boolean;
  unhealthy: boolean;
  dc: boolean;
  fencedOffBy: string | undefined;
  capacity: AmountsV1 | undefined;
  fencedBy: readonly (readonly string[])[];
}

interface ResourceV1 {
  id: string;
  agent: string;
  group: string | undefined;
  clone: string | undefined;
  bundle: string | undefined;
  promotable: boolean;
  primaries: number | undefined;
  unfit: readonly string[] | undefined;
  disabled: boolean;
  disabledBy: CauseV1 | undefined;
  managed: boolean;
  unmanagedBy: CauseV1 | undefined;
  cause: CauseV1 | undefined;
  blocked: boolean;
  failed: boolean;
  targets: readonly string[] | 'unknown' | undefined;
  data: string | undefined;
  needs: RelationV1[];
  interleaved: boolean | undefined;
  load: AmountsV1 | undefined;
  rivals: RelationV1[] | undefined;
  unwatched: boolean | undefined;
  active: {
    node: string;
    promoted: boolean;
    failed: boolean | undefined;
    ignored: boolean | undefined;
    stopping: boolean | undefined;
  }[];
  starting: readonly string[];
  duplicates: readonly string[] | undefined;
}

interface CauseV1 {
  kind: string;
  name: string | undefined;
  detail: string | undefined;
  nodes: readonly string[] | undefined;
  effects: string | undefined;
  others: CauseV1[] | undefined;
  waitsFor: string | undefined;
}

interface RelationV1 {
  resource: string | undefined;
  ticket: string | undefined;
  promoted: boolean | undefined;
  toPromote: boolean | undefined;
  beside: boolean | undefined;
  ordered: boolean | undefined;
}

interface FindingV1 {
  kind: string;
  resource: string;
  node: string;
  other: string;
}

interface EventV1 {
  time: number;
  kind: string;
  resource: string | undefined;
  node: string;
  reason: string | undefined;
  other: string | undefined;
  by: string | undefined;
}

/** Maps the Pacemaker part of a snapshot to its released keys in /api/v1/state. */
export function serializePacemakerForApiV1({
  pacemaker,
  sbd,
}: Pick<CorosyncStateWithPacemaker, 'pacemaker' | 'sbd'>): PacemakerApiV1Json {
  const state = getStatusIfAvailable(pacemaker);
  return {
    pacemakerUp: isDaemonResponding(pacemaker),
    pacemaker: state && serializeState(state, createDetailReaders(state)),
    sbd: sbd?.map(({ device, up }) => ({ device, up })),
  };
}

const serializeState = (
  state: PacemakerState,
  details: DetailReaders | undefined,
): StateV1 => ({
  settling: state.isSimulationPending,
  unasked: state.isHelperOutdated,
  fencing: state.fencingEnabled,
  watchdog: state.watchdogFencing,
  delaysFencing: state.hasFencingDelay,
  maintenance: state.maintenance,
  withoutQuorum: state.noQuorumPolicy,
  nodes: state.nodes.map((node) => serializeNode(node, details?.readNode(node))),
  resources: state.resources.map((each) =>
    serializeResource(each, details?.readResource(each)),
  ),
  findings: state.findings?.map(serializeFinding),
  failures: state.failures.map(({ resource, node, count, threshold, hardError }) => ({
    resource,
    node,
    count,
    threshold,
    refusal: hardError,
  })),
  bans: state.bans.map(({ id, resource, node, promotedOnly }) => ({
    id,
    resource,
    node,
    promotion: promotedOnly,
    attribute: details?.findBanAttribute(id),
  })),
  events: state.events.map(serializeEvent),
  attributes: state.attributes.map(({ node, name, value }) => ({ node, name, value })),
  clusterAttributes: state.clusterAttributes?.map(({ name, value }) => ({
    name,
    value,
  })),
});

const serializeNode = (node: PacemakerNode, details: NodeDetails = {}): NodeV1 => ({
  name: node.name,
  id: node.id,
  online: node.online,
  standby: node.standby,
  standbyOnFail: node.standbyOnFail,
  shutdown: node.shutdown,
  maintenance: node.maintenance,
  pending: node.pending,
  unclean: node.unclean,
  unhealthy: node.unhealthy,
  dc: node.dc,
  fencedOffBy: details.failedUnfencingDevice,
  capacity: details.capacity,
  fencedBy: node.fencedBy,
});

const serializeResource = (
  resource: PacemakerResource,
  details: ResourceDetails = {},
): ResourceV1 => ({
  id: resource.id,
  agent: resource.agent,
  group: resource.group,
  clone: resource.clone,
  bundle: resource.bundle,
  promotable: resource.promotable,
  primaries: resource.promotedMax,
  unfit: details.unpromotableNodes,
  disabled: resource.disabled,
  disabledBy: resource.disabledBy && serializeCause(resource.disabledBy),
  managed: resource.managed,
  unmanagedBy: resource.unmanagedBy && serializeCause(resource.unmanagedBy),
  cause: resource.cause && serializeCause(resource.cause),
  blocked: resource.blocked,
  failed: resource.failed,
  targets: resource.targets,
  data: resource.drbdResource,
  needs: resource.dependencies.map(serializeRelation),
  interleaved: details.interleaved,
  load: details.utilization,
  rivals: resource.antiColocations?.map(serializeRelation),
  unwatched: resource.lacksMonitor,
  active: resource.active.map(
    ({ node, promoted, failed, failureIgnored, stopping }) => ({
      node,
      promoted,
      failed,
      ignored: failureIgnored,
      stopping,
    }),
  ),
  starting: resource.starting,
  duplicates: resource.duplicates,
});

const serializeCause = (cause: ResourceObstacle): CauseV1 => ({
  kind: cause.helperKind ?? cause.kind,
  name: cause.name,
  detail: cause.detail,
  nodes: cause.nodes,
  effects: cause.effects,
  others: cause.others?.map(serializeCause),
  waitsFor: cause.waitsFor,
});

const serializeRelation = (relation: ConstraintTarget): RelationV1 => ({
  resource: relation.resource,
  ticket: relation.ticket,
  promoted: relation.promoted,
  toPromote: relation.forPromotion,
  beside: relation.colocated,
  ordered: relation.ordered,
});

/**
 * Converts a risk found by the simulation to its JSON form in /api/v1/state. A missing node
 * becomes the string "undefined", as in release 0.6.0.
 */
const serializeFinding = (finding: SimulatedResourceRisk): FindingV1 => ({
  kind: finding.helperKind ?? finding.kind,
  resource: finding.resource,
  node: finding.node || 'undefined',
  other: finding.otherNode || 'undefined',
});

const serializeEvent = (event: ResourceManagerEvent): EventV1 => ({
  time: event.time,
  kind: event.kind,
  resource: 'resource' in event ? event.resource : undefined,
  node: event.node,
  reason: 'reason' in event ? event.reason : undefined,
  other: 'other' in event ? event.other : undefined,
  by: 'by' in event ? event.by : undefined,
});
