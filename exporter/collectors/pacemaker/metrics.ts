import type { Sample } from '../../model/metric.ts';
import type { ServiceEvent } from '../../model/service.ts';
import type { Metrics } from '../../model/transitional.ts';
import { memoizeLast } from '../../util/memoize.ts';
import { getReadingValue, isResponding } from '../corosync/daemon.ts';
import { runningOn } from './failover.ts';
import { isJoining } from './problems.ts';
import { isDown, isStarting } from './resource-status.ts';
import { lossOf, type View } from './service-status.ts';
import type {
  PacemakerCluster,
  PacemakerNode,
  PacemakerState,
  Resource,
} from './state.ts';

const nodeConditions = [
  'online',
  'standby',
  'maintenance',
  'pending',
  'unclean',
  'unhealthy',
  'dc',
] as const;

const resourceConditions = {
  down: isDown,
  starting: isStarting,
  blocked: ({ blocked }: Resource) => blocked,
  failed: ({ failed }: Resource) => failed,
  unmanaged: ({ managed }: Resource) => !managed,
  disabled: ({ disabled }: Resource) => disabled,
  duplicate: ({ duplicates = [] }: Resource) => duplicates.length > 0,
};

/** What does Pacemaker run, where, and would it run again if this node failed? */
export function metrics(cluster: PacemakerCluster): Metrics {
  const state = getReadingValue(cluster.pacemaker);
  const { views, localId = 0 } = cluster;
  const { notReady, losses } = views[localId] ?? {};
  return {
    pacemaker_up: [
      '1 if Pacemaker on this node answered completely and in time, else 0.',
      isResponding(cluster.pacemaker),
    ],
    pacemaker_fencing_enabled: ['1 if fencing is enabled, else 0.', state?.fencing],
    pacemaker_maintenance_mode: [
      '1 if the whole cluster is in maintenance mode, else 0.',
      state?.maintenance,
    ],
    pacemaker_node_condition: [
      '1 if the condition applies to the node, else 0.',
      state?.nodes.flatMap((node) => conditionsOf(node, cluster)),
    ],
    ...resourceMetrics(state),
    ...failoverMetrics(state, localId, JSON.stringify({ notReady, losses })),
    pacemaker_node_attribute: [
      'A node attribute that pacemaker.attributes selects. Always 1.',
      state?.attributes.map(({ node, name, value }) => [{ node, name, value }, 1]),
    ],
    pacemaker_cluster_attribute: [
      'A cluster option that pacemaker.attributes selects. Always 1.',
      state?.clusterAttributes?.map(({ name, value }) => [{ name, value }, 1]),
    ],
  };
}

/** With many resources that takes long, and the result stays the same for hours. */
const resourceMetrics = memoizeLast(
  (state: PacemakerState | undefined): Metrics => ({
    pacemaker_resource_running: [
      'Where the resource runs. Always 1.',
      state && placesIn(state).map((place) => [place, 1]),
    ],
    pacemaker_resource_condition: [
      '1 if the condition applies to the resource, else 0.',
      state?.resources.flatMap((resource) => resourceConditionsOf(resource, state)),
    ],
    pacemaker_resource_fail_count: [
      'Failures of the resource on the node.',
      state && failCounts(state),
    ],
    pacemaker_resource_last_start_timestamp_seconds: [
      'When the resource was last started or promoted on the node, in seconds since 1970.',
      timesOf(state, ['started', 'promoted']),
    ],
    pacemaker_resource_last_failure_timestamp_seconds: [
      'When the resource last failed on the node, in seconds since 1970, and what its agent said.',
      timesOf(state, ['failed']),
    ],
    pacemaker_node_last_fencing_timestamp_seconds: [
      'When the node was last fenced, in seconds since 1970.',
      timesOf(state, ['fenced']),
    ],
  }),
);

const failoverMetrics = memoizeLast(
  (state: PacemakerState | undefined, localId: number, view: string): Metrics => ({
    pacemaker_failover_ready: [
      '1 if the resource on this node would run elsewhere if the node failed now, else 0.',
      state && readiness(state, localId, JSON.parse(view)),
    ],
  }),
);

function conditionsOf(each: PacemakerNode, cluster: PacemakerCluster): Sample[] {
  const { name: node, id } = each;
  return [
    ...nodeConditions.map(
      (condition): Sample => [{ node, condition }, each[condition]],
    ),
    [{ node, condition: 'remote' }, id === undefined],
    [{ node, condition: 'joining' }, cluster.groups && isJoining(each, cluster)],
  ];
}

const resourceConditionsOf = (resource: Resource, state: PacemakerState): Sample[] =>
  Object.entries(resourceConditions).map(([condition, applies]) => [
    { resource: resource.id, condition },
    applies(resource, state),
  ]);

const placesIn = ({ resources }: PacemakerState) =>
  resources.flatMap(({ id, active, promotable }) =>
    active.map(({ node, promoted }) => {
      const role = promoted ? 'promoted' : promotable ? 'unpromoted' : 'started';
      return { resource: id, node, role };
    }),
  );

const failCounts = (state: PacemakerState): Sample[] => [
  // A series that begins with its first failure would hide it from delta().
  ...placesIn(state).map(({ resource, node }): Sample => [{ resource, node }, 0]),
  ...state.failures.map(
    ({ resource, node, count }): Sample => [{ resource, node }, count],
  ),
];

function readiness(
  state: PacemakerState,
  localId: number,
  view: View,
): Sample[] | undefined {
  const node = state.nodes.find(({ id }) => id === localId)?.name;
  if (node === undefined || view.notReady === undefined) return undefined;
  return runningOn(state, node).map((resource) => {
    const loss = lossOf(resource, node, state, view);
    const isKnown = !loss || loss.level === 'warning';
    return [{ resource: resource.id, node }, isKnown ? !loss : undefined];
  });
}

/** The last event of these kinds, for each node or each resource on it. */
function timesOf(
  state: PacemakerState | undefined,
  kinds: readonly ServiceEvent['kind'][],
): Sample[] | undefined {
  const events = state?.events.filter(({ kind }) => kinds.includes(kind)).reverse();
  const last = new Map(
    events?.map((event) => [
      'resource' in event ? `${event.resource} ${event.node}` : event.node,
      event,
    ]),
  );
  return (
    state &&
    [...last.values()].map(({ time, kind, ...labels }) => [labels, time / 1000])
  );
}
