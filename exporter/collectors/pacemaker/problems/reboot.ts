import { createProblem, type Problem } from '../../../model/problem.ts';
import { sh } from '../../../util/shell.ts';
import { explainObstacleWithNextStep } from '../causes.ts';
import * as checks from '../checks/reboot.ts';
import { findNodeByName, findResourceById } from '../lookup.ts';
import {
  getCompleteRebootSimulation,
  isKnownHarm,
  isRebootSimulationAwaited,
} from '../reboot-simulation.ts';
import { findUnmanagedDependentBlockingStop } from '../resource-status.ts';
import { listResourcesOnNode } from '../services/failover.ts';
import type { FailoverPredictionsByNodeId } from '../services/failover-status.ts';
import {
  findFencingObstacle,
  isCertain,
  listFenceDevices,
} from '../services/fencing.ts';
import type { ServiceStatusKind } from '../services/service-status.ts';
import type { ServiceWithStatus } from '../services/services.ts';
import type { PacemakerState, RebootRisk } from '../state.ts';

/**
 * The service statuses that do not by themselves show that a clean reboot is unsafe, so that
 * the reboot simulation can overrule them: the service could not or might not survive a
 * crash, or a part of it is down already.
 */
const OVERRULED_KINDS: ReadonlySet<ServiceStatusKind> = new Set([
  'notReady',
  'failoverUnknown',
  'partial',
  'unpromoted',
]);

/**
 * Returns a function that tells whether a service's problem, such as being unable to fail
 * over, blocks the reboot of a node. A complete reboot simulation can show that the problem
 * does not matter. Unless there is one, or one is awaited, the function always returns true.
 */
export function createServiceBlocksRebootPredicate(
  state: PacemakerState,
  predictions: FailoverPredictionsByNodeId,
): (service: ServiceWithStatus, node: string) => boolean {
  const reboot = isRebootSimulationAwaited(state)
    ? state.reboot
    : getCompleteRebootSimulation(state);
  if (reboot === undefined) return () => true;
  const atRisk = new Set(
    reboot.risks.filter(isKnownHarm).map(({ resource }) => resource),
  );
  return (service, node) => {
    const { status, resources } = service;
    if (!OVERRULED_KINDS.has(status.kind) && !hasOnlyIgnoredFailures(service))
      return true;
    const id = findNodeByName(state, node)?.id;
    const prediction = id === undefined ? undefined : predictions.get(id);
    const blockers = prediction?.blockedResources && prediction.failoverBlockers;
    // Only an exporter that sends causes takes part in the reboot lock.
    if (blockers === undefined) return true;
    // A failed stop needs fencing, even in a clean shutdown.
    if (lacksFenceDevice(state) || findFencingObstacle(node, state)) return true;
    if (blockers.some(({ fenceDevice }) => fenceDevice !== undefined)) return true;
    // The exporter of another node answers for that node when the lock is requested.
    return node === reboot.node && resources.some(({ id }) => atRisk.has(id));
  };
}

/**
 * Whether a service has failed, but `on-fail=ignore` applies to each failure. No recovery is
 * then under way that a reboot could disturb.
 */
const hasOnlyIgnoredFailures = ({ status, resources }: ServiceWithStatus): boolean =>
  (status.kind === 'failed' || status.kind === 'degraded') &&
  resources.some(({ failed }) => failed) &&
  resources.every(
    ({ blocked, failed, active }) =>
      !blocked &&
      (!failed ||
        (active.some((each) => each.failed) &&
          active.every((each) => !each.failed || each.failureIgnored))),
  );

const lacksFenceDevice = (state: PacemakerState): boolean =>
  state.fencingEnabled &&
  !state.watchdogFencing &&
  listFenceDevices(state).length === 0;

/**
 * Reports what the simulated reboot of the local node would break. A resource is skipped if
 * one of the `reported` problems already forbids that reboot because of it.
 */
export function* findRebootProblems(
  state: PacemakerState,
  services: readonly ServiceWithStatus[],
  reported: readonly Problem[],
): Iterable<Problem> {
  if (state.reboot === undefined) return;
  const { node } = state.reboot;
  // The risks of an earlier status may have ended. A reboot is refused until that is known.
  const risks = state.isSimulationPending ? [] : state.reboot.risks;
  const refusing = reported.filter(
    ({ blocksRebootOf }) =>
      typeof blocksRebootOf !== 'string' && blocksRebootOf.includes(node),
  );
  // The operator can accept what is unknown, or a loss of quorum, so neither may hide a harm.
  const blocking = refusing.filter(
    ({ check, followsFromQuorumLoss }) =>
      check.rebootRefusal.kind !== 'unknown' && !followsFromQuorumLoss,
  );
  const refusedServices = new Set(refusing.map(({ labels }) => labels.resource));
  const covered = new Set(blocking.map(({ labels }) => labels.resource));
  const serviceByResource = new Map(
    services.flatMap((service) => service.resources.map(({ id }) => [id, service])),
  );
  const uncertain = risks.filter((risk) => !isKnownHarm(risk));
  for (const risk of [...risks.filter(isKnownHarm), ...uncertain]) {
    const service = serviceByResource.get(risk.resource);
    if (covered.has(risk.resource) || (service && covered.has(service.name))) continue;
    // The operator has accepted this outage, and the approval names the service.
    const isAccepted = service?.status.pinnedNodes?.includes(node);
    // Without a failover prediction, the service may be pinned. Its own problem refuses.
    const mayBeAccepted =
      refusedServices.has(service?.name) && !service?.status.isQuorumUnknown;
    if (risk.kind === 'pinned' && (isAccepted || mayBeAccepted)) continue;
    covered.add(risk.resource);
    yield reportRisk(risk, node, state);
  }
  if (blocking.length === 0) yield* findUnfenceableNode(node, state);
}

/** Reports that a resource would be down while a node reboots. */
export const createRebootWouldStopProblem = (resource: string, node: string): Problem =>
  createProblem(
    checks.PacemakerRebootWouldStopResource,
    { resource, node },
    {
      cause: `after a shutdown of ${node}, Pacemaker would not run it on any node`,
      command: showConstraints(resource),
      owners: [node],
    },
  );

/** Reports that a resource would start on `otherNode` without a stop on the rebooted node. */
export const createRebootWouldDuplicateProblem = (
  resource: string,
  node: string,
  otherNode: string,
): Problem =>
  createProblem(
    checks.PacemakerRebootWouldDuplicateResource,
    { resource, node },
    {
      cause: `${resource} is unmanaged on ${node}, so Pacemaker would start it on ${otherNode} without stopping it first`,
      command: explainObstacleWithNextStep({ kind: 'maintenance', nodes: [node] })
        .command,
      owners: [node],
    },
  );

const showConstraints = (resource: string): string =>
  sh`crm_resource --constraints --resource ${resource}   # shows its dependencies`;

function reportRisk(
  { kind, resource, otherNode, attribute }: RebootRisk,
  node: string,
  state: PacemakerState,
): Problem {
  const variants = checks.PacemakerRebootUnsafe;
  const report = (
    variant: 'remainsDown' | 'degraded',
    cause: string,
    command: string,
  ): Problem =>
    createProblem(
      variants[variant],
      { resource, node },
      { cause, command, owners: [node] },
    );
  switch (kind) {
    case 'stops':
    case 'pinned':
      return createRebootWouldStopProblem(resource, node);
    case 'hangs':
      return reportHangingShutdown(node, state);
    case 'twice':
      return createRebootWouldDuplicateProblem(resource, node, otherNode);
    case 'fences':
      return createProblem(
        variants.fences,
        { node },
        {
          cause: `Pacemaker would fence ${otherNode} during the reboot`,
          command: 'crm_mon --one-shot --inactive --failcounts',
          owners: [node],
        },
      );
    case 'remainsDown':
      return report(
        kind,
        `it would still be down, or lack an instance, after ${node} has returned, for example because it is unmanaged`,
        sh`crm_resource --why --resource ${resource}`,
      );
    case 'uncertain':
      return createProblem(
        variants.uncertain,
        { resource, node },
        {
          cause: `the outcome is unknown, because it depends on a rule about ${attribute ? `the node attribute ${attribute}, which` : 'a node attribute that'} a resource agent may change after the takeover, or may not set again after the reboot`,
          command: 'crm_mon --one-shot --show-node-attributes',
          rebootRefusal: {
            nextStep:
              'Check what the rule does after the takeover, then repeat the command with --accept-unknown.',
          },
          owners: [node],
        },
      );
    case 'degraded':
      return {
        ...report(
          kind,
          describeLostInstance(resource, otherNode, state),
          'crm_mon --one-shot --inactive --failcounts',
        ),
        rebootRefusal: { permanent: !mayInstanceReturn(resource, otherNode, state) },
      };
  }
}

/** Whether a lost instance only lacks its promotion score, or a healthy node. Agents set both. */
const mayInstanceReturn = (id: string, node: string, state: PacemakerState): boolean =>
  findNodeByName(state, node)?.unhealthy === true ||
  findResourceById(state, id)?.active.some(
    (each) => each.node === node && !each.failed,
  ) === true;

function describeLostInstance(id: string, node: string, state: PacemakerState): string {
  const { blocked, active = [] } = findResourceById(state, id) ?? {};
  return blocked && active.some((each) => each.node === node && each.failed)
    ? `its instance on ${node} has failed, and is blocked`
    : `it has already lost its instance on ${node}`;
}

function reportHangingShutdown(node: string, state: PacemakerState): Problem {
  const [blocker] = listResourcesOnNode(state, node).flatMap(
    (resource) => findUnmanagedDependentBlockingStop(resource, state) ?? [],
  );
  const { text, command } = blocker
    ? explainObstacleWithNextStep(blocker)
    : {
        text: 'a resource on the node cannot stop, because it or a dependent resource is blocked or unmanaged',
        command: 'crm_mon --one-shot',
      };
  return createProblem(
    checks.PacemakerRebootUnsafe.hangs,
    { node },
    { cause: text, command, owners: [node] },
  );
}

/**
 * Reports that a node is unsafe to reboot because it cannot be fenced, which Pacemaker must
 * do if a resource fails to stop during the shutdown. A node without resources is not
 * reported, because it has nothing to stop.
 */
function* findUnfenceableNode(node: string, state: PacemakerState): Iterable<Problem> {
  const obstacle = findFencingObstacle(node, state);
  if (obstacle === undefined || !isCertain(obstacle)) return;
  if (listResourcesOnNode(state, node).length === 0) return;
  const { text, command } = explainObstacleWithNextStep(obstacle);
  yield createProblem(
    checks.PacemakerRebootUnsafe.unfenceable,
    { node },
    { cause: text, command, owners: [node] },
  );
}
