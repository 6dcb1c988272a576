import { formatNextStep } from '../../../model/next-step.ts';
import type { FailoverBlocker } from '../../../model/service.ts';
import { memoizeByObjectIdentity } from '../../../util/memoize.ts';
import { sh } from '../../../util/shell.ts';
import { formatList } from '../../../util/text.ts';
import type { ComponentStatusReadResult } from '../../collector.ts';
import { explainObstacleWithNextStep, SEE_DATABASE_RUNBOOK } from '../causes.ts';
import { findNodeByName, findResourceById } from '../lookup.ts';
import type { PacemakerResource, PacemakerState } from '../state.ts';
import {
  explainReplicas,
  explainUnjudgedLayout,
  listNodesNotReplicating,
} from './databases.ts';
import { isResourceServedByOtherNode } from './failover.ts';
import { findFencingObstacle, isCertain } from './fencing.ts';
import { listNodesServingClients, type ResourcesOfService } from './service-groups.ts';
import type { PacemakerServiceStatus } from './status-kinds.ts';

/**
 * The resources that could not fail over if one node failed, and the reasons, as predicted by
 * the exporter on that node.
 */
export type NodeFailoverPrediction = Pick<
  ComponentStatusReadResult<never>,
  'blockedResources' | 'failoverBlockers'
>;

/** The failover predictions by Corosync node ID. A node without an exporter has no entry. */
export type FailoverPredictionsByNodeId = ReadonlyMap<number, NodeFailoverPrediction>;

/** Determines whether a running service would survive the failure of any one of its nodes. */
export function determineFailoverStatus(
  service: ResourcesOfService,
  state: PacemakerState,
  predictions: FailoverPredictionsByNodeId,
): PacemakerServiceStatus {
  const getPrediction = (nodeName: string): NodeFailoverPrediction | undefined => {
    const id = findNodeByName(state, nodeName)?.id;
    return id === undefined ? undefined : predictions.get(id);
  };
  const risks = service.nodes.flatMap((node) =>
    service.resources
      .filter(({ active }) => active.some((instance) => instance.node === node))
      .flatMap(
        (each) => findFailoverRisk(each, node, state, getPrediction(node)) ?? [],
      ),
  );
  const risk =
    risks.find(({ kind }) => kind === 'notReady' || kind === 'pinned') ??
    risks.find((each) => each.kind === 'failoverUnknown' && !each.isQuorumUnknown) ??
    risks.find(({ kind }) => kind === 'failoverUnknown');
  if (risk?.kind === 'pinned') {
    const pinnedNodes = new Set(risks.flatMap((each) => each.pinnedNodes ?? []));
    return { ...risk, pinnedNodes: [...pinnedNodes] };
  }
  if (risk) return risk;
  const nodes = listNodesServingClients(service);
  if (nodes.some((node) => getPrediction(node)?.blockedResources))
    return risks[0] ?? { kind: 'ready' };
  const withoutExporter = nodes.filter((node) => !getPrediction(node));
  return {
    kind: 'failoverUnknown',
    ...explainMissingPrediction(nodes, withoutExporter, state),
  };
}

/** Returns the status of a database whose failover from `node` can go wrong, although the scheduler finds a node. */
function findDatabaseRisk(
  resource: PacemakerResource,
  node: string,
  state: PacemakerState,
): PacemakerServiceStatus | undefined {
  const layout = explainUnjudgedLayout([resource], state);
  if (layout) return { kind: 'unjudged', cause: layout, command: SEE_DATABASE_RUNBOOK };
  if (state.databases?.get(resource.id)?.mayTie)
    return {
      kind: 'unjudged',
      cause: `the surviving instance of ${resource.id} would have a majority only with an arbitrator outside the cluster`,
      command: SEE_DATABASE_RUNBOOK,
    };
  const nodes = listNodesNotReplicating(resource, state);
  if (nodes.length === 0 || nodes.includes(node)) return undefined;
  // With synchronous commits, the remaining primary can wait for these replicas forever.
  const { text: cause, command } = explainReplicas(resource, nodes, state);
  return { kind: 'lacksReplica', cause, command };
}

/**
 * Returns the status of a resource that runs with a primary whose own failover is in doubt. The
 * scheduler would move it, but the clients would find no working database there.
 */
function findRiskOfFollowedPrimary(
  { dependencies }: PacemakerResource,
  node: string,
  state: PacemakerState,
  blocked: ReadonlyMap<string, unknown> | undefined,
): PacemakerServiceStatus | undefined {
  const database = dependencies
    .filter(({ colocated, promoted }) => colocated && promoted)
    .flatMap(({ resource = '' }) => findResourceById(state, resource) ?? [])
    .find((each) => blocked?.has(each.id) || findDatabaseRisk(each, node, state));
  return (
    database && {
      kind: 'unjudged',
      cause: `it follows the primary of ${database.id}, which might not survive a failure of ${node}`,
      command: SEE_DATABASE_RUNBOOK,
    }
  );
}

function explainMissingPrediction(
  nodes: readonly string[],
  withoutExporter: readonly string[],
  state: PacemakerState,
): Pick<PacemakerServiceStatus, 'cause' | 'command' | 'lacksPeerReport'> {
  const isRemote = (name: string): boolean => {
    const node = findNodeByName(state, name);
    return node !== undefined && node.id === undefined;
  };
  if (nodes.every(isRemote)) {
    return {
      cause: 'the exporter does not simulate the failure of a remote node',
      command: 'crm_simulate --live-check --show-scores',
    };
  }
  const [node] = withoutExporter;
  if (node !== undefined) {
    return {
      cause: `no exporter reports from ${formatList(withoutExporter)}`,
      command: { host: node, command: 'systemctl status corosync-exporter' },
      lacksPeerReport: true,
    };
  }
  if (state.exceededSimulationLimit) {
    return {
      cause: state.exceededSimulationLimit,
      command: `${sh`crm_simulate --live-check --run --node-fail ${nodes[0]}`}   # only simulates`,
    };
  }
  return {
    cause: 'the failover simulation is still running',
    command:
      'journalctl -u corosync-exporter-pacemaker -n 20   # only if this lasts for more than a minute',
  };
}

/**
 * Returns a status such as `notReady`, `pinned` or `failoverUnknown`, with its reason, if a
 * resource would not or might not fail over from `node`. Undefined if no obstacle to the
 * failover is known.
 */
export function findFailoverRisk(
  resource: PacemakerResource,
  node: string,
  state: PacemakerState,
  prediction: NodeFailoverPrediction | undefined,
): PacemakerServiceStatus | undefined {
  const blockers = prediction && indexBlockers(prediction);
  if (!blockers?.has(resource.id))
    return (
      findUncertainFencing(resource, node, state) ??
      findDatabaseRisk(resource, node, state) ??
      findRiskOfFollowedPrimary(resource, node, state, blockers)
    );
  // A peer omits the causes if its report would otherwise be too large.
  const {
    cause = `the simulation on ${node} finds no node to take over`,
    command = 'crm_simulate --live-check --show-scores',
    fenceDevice,
    isIntentional,
    isCauseUnknown,
    isQuorumUnknown,
    mayPass,
  } = blockers.get(resource.id) ?? {};
  // The resource may well be pinned.
  if (isCauseUnknown)
    return (
      findUncertainFencing(resource, node, state) ?? {
        kind: 'failoverUnknown',
        node,
        cause,
        command,
        isQuorumUnknown,
      }
    );
  return isIntentional
    ? { kind: 'pinned', pinnedNodes: [node], cause, command }
    : { kind: 'notReady', node, cause, command, device: fenceDevice, mayPass };
}

/** Returns the status `failoverUnknown` if a failover from `node` needs a fencing that might fail. */
export function findUncertainFencing(
  resource: PacemakerResource,
  node: string,
  state: PacemakerState,
):
  | Required<
      Pick<
        PacemakerServiceStatus,
        'kind' | 'node' | 'cause' | 'command' | 'rebootNextStep'
      >
    >
  | undefined {
  const obstacle = findFencingObstacle(node, state);
  if (!obstacle || isCertain(obstacle) || isResourceServedByOtherNode(resource, node))
    return undefined;
  const { text: cause, command } = explainObstacleWithNextStep(obstacle);
  const rebootNextStep =
    obstacle.kind === 'fencingFailed'
      ? formatNextStep(command)
      : `${formatNextStep(command)}   # ${obstacle.name} needs a pcmk_host_list: see "Permanent refusals" in the manual`;
  return { kind: 'failoverUnknown', node, cause, command, rebootNextStep };
}

/**
 * Maps the ID of each resource that could not fail over to the reason, or to undefined if the
 * prediction omits the reason.
 */
const indexBlockers = memoizeByObjectIdentity(
  ({ blockedResources = [], failoverBlockers = [] }: NodeFailoverPrediction) => {
    const blockers = new Map<string, FailoverBlocker | undefined>(
      blockedResources.map((id) => [id, undefined]),
    );
    for (const blocker of failoverBlockers)
      for (const id of blocker.resources)
        if (blockers.has(id)) blockers.set(id, blockers.get(id) ?? blocker);
    return blockers;
  },
);
