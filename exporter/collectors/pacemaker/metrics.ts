import { getStatusIfAvailable, isDaemonResponding } from '../../model/component.ts';
import type { MetricDefinition, MetricValue, Sample } from '../../model/metric.ts';
import type { ResourceManagerEvent } from '../../model/service.ts';
import {
  memoizeByIdentityAndDeepEquality,
  memoizeByObjectIdentity,
} from '../../util/memoize.ts';
import { isNodeJoiningPacemaker } from './checks/nodes.ts';
import { isResourceConfirmedDown, isResourceStarting } from './resource-status.ts';
import { listResourcesOnNode } from './services/failover.ts';
import {
  findFailoverRisk,
  type NodeFailoverPrediction,
} from './services/failover-status.ts';
import type {
  CorosyncStateWithPacemaker,
  PacemakerNode,
  PacemakerResource,
  PacemakerState,
} from './state.ts';

const NODE_CONDITIONS = [
  'online',
  'standby',
  'maintenance',
  'pending',
  'unclean',
  'unhealthy',
  'dc',
  'remote',
  'joining',
] as const;
const RESOURCE_CONDITIONS = [
  'down',
  'starting',
  'blocked',
  'failed',
  'unmanaged',
  'disabled',
  'duplicate',
] as const;

/** The Prometheus metrics for Pacemaker and SBD. */
export const pacemakerMetrics: readonly MetricDefinition<CorosyncStateWithPacemaker>[] =
  [
    {
      name: 'pacemaker_up',
      type: 'gauge',
      help: 'Whether Pacemaker on this node has provided a complete, current status (1) or not (0).',
      read: ({ pacemaker }) => isDaemonResponding(pacemaker),
    },
    {
      name: 'pacemaker_fencing_enabled',
      type: 'gauge',
      help: 'Whether fencing is enabled in the cluster options (1) or not (0).',
      read: ({ pacemaker }) => getStatusIfAvailable(pacemaker)?.fencingEnabled,
    },
    {
      name: 'pacemaker_maintenance_mode',
      type: 'gauge',
      help: 'Whether the whole cluster is in maintenance mode (1) or not (0).',
      read: ({ pacemaker }) => getStatusIfAvailable(pacemaker)?.maintenance,
    },
    {
      name: 'pacemaker_node_condition',
      type: 'gauge',
      help: 'Whether a condition, such as online, standby or unclean, applies to the node (1) or not (0).',
      labelNames: ['node', 'condition'],
      labelValues: { condition: NODE_CONDITIONS },
      read: (cluster) =>
        getStatusIfAvailable(cluster.pacemaker)?.nodes.flatMap((node) =>
          sampleNodeConditions(node, cluster),
        ),
    },
    {
      name: 'pacemaker_resource_running',
      type: 'gauge',
      help: 'An active instance of the resource, with its node and role; always 1.',
      labelNames: ['resource', 'node', 'role'],
      labelValues: { role: ['started', 'promoted', 'unpromoted'] },
      read: readOncePerStatus(sampleInstances),
    },
    {
      name: 'pacemaker_resource_condition',
      type: 'gauge',
      help: 'Whether a condition, such as down, failed or unmanaged, applies to the resource (1) or not (0).',
      labelNames: ['resource', 'condition'],
      labelValues: { condition: RESOURCE_CONDITIONS },
      read: readOncePerStatus((state) =>
        state.resources.flatMap((resource) =>
          sampleResourceConditions(resource, state),
        ),
      ),
    },
    {
      name: 'pacemaker_resource_failcount',
      type: 'gauge',
      help: "Pacemaker's fail count for the resource on the node, where 1000000 means INFINITY.",
      labelNames: ['resource', 'node'],
      read: readOncePerStatus(sampleFailCounts),
    },
    {
      name: 'pacemaker_resource_last_start_timestamp_seconds',
      type: 'gauge',
      help: 'Unix time of the last start or promotion of the resource on the node, in seconds.',
      labelNames: ['resource', 'node'],
      read: readOncePerStatus((state) =>
        sampleLastEvents(state, ['started', 'promoted']),
      ),
    },
    {
      name: 'pacemaker_resource_last_failure_timestamp_seconds',
      type: 'gauge',
      help: "Unix time of the last failure of the resource on the node, in seconds, with the operation and its result. pacemaker.exit-reasons adds the agent's message.",
      labelNames: ['resource', 'node', 'reason'],
      read: readOncePerStatus((state) => sampleLastEvents(state, ['failed'])),
    },
    {
      name: 'pacemaker_node_last_fencing_timestamp_seconds',
      type: 'gauge',
      help: 'Unix time at which the node was last fenced, in seconds.',
      labelNames: ['node', 'by'],
      read: readOncePerStatus((state) => sampleLastEvents(state, ['fenced'])),
    },
    {
      name: 'pacemaker_failover_ready',
      type: 'gauge',
      help: 'Whether the resource on this node would run elsewhere if the node failed now (1) or not (0).',
      labelNames: ['resource', 'node'],
      read: readFailoverReadiness,
    },
    {
      name: 'pacemaker_node_attribute',
      type: 'gauge',
      help: 'A node attribute that the setting pacemaker.attributes selects; always 1.',
      labelNames: ['node', 'name', 'value'],
      read: readOncePerStatus(({ attributes }) =>
        attributes.map(({ node, name, value }) => [{ node, name, value }, 1]),
      ),
    },
    {
      name: 'pacemaker_cluster_attribute',
      type: 'gauge',
      help: 'A cluster option that the setting pacemaker.attributes selects; always 1.',
      labelNames: ['name', 'value'],
      read: readOncePerStatus(({ clusterAttributes = [] }) =>
        clusterAttributes.map(({ name, value }) => [{ name, value }, 1]),
      ),
    },
    {
      name: 'sbd_device_up',
      type: 'gauge',
      help: 'Whether sbd on this node watches the device and the device responds (1) or not (0).',
      labelNames: ['device'],
      read: ({ sbd }) => sbd?.map(({ device, up }) => [{ device }, up]),
    },
  ];

/**
 * Wraps a function that computes a metric's samples, so that it runs once per Pacemaker
 * status instead of once per scrape. The computation is slow with many resources, and the
 * status can be unchanged for hours.
 */
function readOncePerStatus(
  sample: (state: PacemakerState) => readonly Sample[],
): (cluster: CorosyncStateWithPacemaker) => readonly Sample[] | undefined {
  const getSamples = memoizeByObjectIdentity(sample);
  return ({ pacemaker }) => {
    const state = getStatusIfAvailable(pacemaker);
    return state && getSamples(state);
  };
}

function sampleNodeConditions(
  node: PacemakerNode,
  cluster: CorosyncStateWithPacemaker,
): Sample[] {
  const { name, id, online, standby, maintenance, pending, unclean, unhealthy, dc } =
    node;
  return Object.entries({
    online,
    standby,
    maintenance,
    pending,
    unclean,
    unhealthy,
    dc,
    remote: id === undefined,
    joining: cluster.groups && isNodeJoiningPacemaker(node, cluster),
  } satisfies Record<(typeof NODE_CONDITIONS)[number], MetricValue>).map(
    ([condition, value]) => [{ node: name, condition }, value],
  );
}

function sampleResourceConditions(
  resource: PacemakerResource,
  state: PacemakerState,
): Sample[] {
  const { id, blocked, failed, managed, disabled, duplicates = [] } = resource;
  return Object.entries({
    down: isResourceConfirmedDown(resource, state),
    starting: isResourceStarting(resource),
    blocked,
    failed,
    unmanaged: !managed,
    disabled,
    duplicate: duplicates.length > 0,
  } satisfies Record<(typeof RESOURCE_CONDITIONS)[number], MetricValue>).map(
    ([condition, value]) => [{ resource: id, condition }, value],
  );
}

function sampleInstances({ resources }: PacemakerState): Sample[] {
  return resources.flatMap(({ id, active, promotable }) =>
    active.map(({ node, promoted }): Sample => {
      const role = promoted ? 'promoted' : promotable ? 'unpromoted' : 'started';
      return [{ resource: id, node, role }, 1];
    }),
  );
}

function sampleFailCounts({ resources, failures }: PacemakerState): Sample[] {
  // A series that began with the first failure would hide that failure from delta().
  const zeros = resources.flatMap(({ id, active }) =>
    active.map(({ node }): Sample => [{ resource: id, node }, 0]),
  );
  // The registry keeps the last value of a repeated label set.
  return [
    ...zeros,
    ...failures.map(({ resource, node, count }): Sample => [{ resource, node }, count]),
  ];
}

/**
 * Returns metric samples with the Unix time, in seconds, of the latest event of the given
 * kinds. There is one per resource and node, or one per node for fencing events.
 */
function sampleLastEvents(
  { events }: PacemakerState,
  kinds: readonly ResourceManagerEvent['kind'][],
): Sample[] {
  const oldestFirst = events.filter(({ kind }) => kinds.includes(kind)).reverse();
  const latest = new Map(
    oldestFirst.map((event) => [
      'resource' in event ? `${event.resource} ${event.node}` : event.node,
      event,
    ]),
  );
  return Array.from(latest.values(), (event) => [
    {
      ...('resource' in event && { resource: event.resource }),
      node: event.node,
      ...('reason' in event && { reason: event.reason }),
      ...('by' in event && { by: event.by }),
    },
    event.time / 1000,
  ]);
}

function readFailoverReadiness(
  cluster: CorosyncStateWithPacemaker,
): readonly Sample[] | undefined {
  const { pacemaker, peerReports, localId = 0 } = cluster;
  const state = getStatusIfAvailable(pacemaker);
  const { blockedResources, failoverBlockers } = peerReports[localId] ?? {};
  return (
    state &&
    blockedResources &&
    getReadinessSamples(state, {
      localId,
      prediction: { blockedResources, failoverBlockers },
    })
  );
}

const getReadinessSamples = memoizeByIdentityAndDeepEquality(sampleReadiness);

/**
 * Returns the samples of `pacemaker_failover_ready`: whether each resource on the local node
 * could fail over. The value is omitted where the outcome is unknown, and for a resource that
 * the operator's constraints pin to the node.
 */
function sampleReadiness(
  state: PacemakerState,
  { localId, prediction }: { localId: number; prediction: NodeFailoverPrediction },
): Sample[] | undefined {
  const node = state.nodes.find(({ id }) => id === localId)?.name;
  if (node === undefined) return undefined;
  return listResourcesOnNode(state, node).map((resource) => {
    const risk = findFailoverRisk(resource, node, state, prediction);
    const isKnown = risk === undefined || risk.kind === 'notReady';
    return [{ resource: resource.id, node }, isKnown ? risk === undefined : undefined];
  });
}
