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

// The keys below are the frozen JSON of /api/v1/state. An undefined value omits its key.

/** Maps the Pacemaker part of a snapshot to its released keys in /api/v1/state. */
export function serializePacemakerForApiV1({
  pacemaker,
  sbd,
}: Pick<CorosyncStateWithPacemaker, 'pacemaker' | 'sbd'>): object {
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
): object => ({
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

const serializeNode = (node: PacemakerNode, details: NodeDetails = {}): object => ({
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
): object => ({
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

const serializeCause = (cause: ResourceObstacle): object => ({
  kind: cause.helperKind ?? cause.kind,
  name: cause.name,
  detail: cause.detail,
  nodes: cause.nodes,
  effects: cause.effects,
  others: cause.others?.map(serializeCause),
  waitsFor: cause.waitsFor,
});

const serializeRelation = (relation: ConstraintTarget): object => ({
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
const serializeFinding = (finding: SimulatedResourceRisk): object => ({
  kind: finding.helperKind ?? finding.kind,
  resource: finding.resource,
  node: finding.node || 'undefined',
  other: finding.otherNode || 'undefined',
});

const serializeEvent = (event: ResourceManagerEvent): object => ({
  time: event.time,
  kind: event.kind,
  resource: 'resource' in event ? event.resource : undefined,
  node: event.node,
  reason: 'reason' in event ? event.reason : undefined,
  other: 'other' in event ? event.other : undefined,
  by: 'by' in event ? event.by : undefined,
});
