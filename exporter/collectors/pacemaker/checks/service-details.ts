import { HOUR_SECONDS } from '../../../util/time.ts';
import { findNodeByName } from '../lookup.ts';
import {
  getCompleteRebootSimulation,
  isKnownHarm,
  isRebootSimulationAwaited,
} from '../reboot-simulation.ts';
import { isUnmanaged } from '../resource-status.ts';
import type { ServiceAssessment } from '../services/assessment.ts';
import { listWorkingNodes } from '../services/databases.ts';
import type { FailoverPredictionsByNodeId } from '../services/failover-status.ts';
import { findFencingObstacle, listFenceDevices } from '../services/fencing.ts';
import { listNodesServingClients } from '../services/service-groups.ts';
import type { ServiceWithStatus } from '../services/services.ts';
import type { ServiceStatusKind } from '../services/status-kinds.ts';
import type { PacemakerState } from '../state.ts';

/** How long the operator can work on an unmanaged resource before its alerts fire. */
const UNMANAGED_DELAY_SECONDS = 4 * HOUR_SECONDS;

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

/** What the problems of one service have in common. */
export interface ServiceDetails {
  readonly owners: readonly string[];
  readonly blocksRebootOf: readonly string[];
  readonly forSeconds: number | undefined;
}

/** Returns a function that says who reports a service's problem, when, and which reboots it forbids. */
export function createServiceDetailsReader({
  state,
  predictions,
}: ServiceAssessment): (service: ServiceWithStatus) => ServiceDetails {
  const blocksReboot = createServiceBlocksRebootPredicate(state, predictions);
  return (service) => {
    const { resources, status } = service;
    const owners =
      status.node === undefined ? listNodesServingClients(service) : [status.node];
    const blockedNodes = new Set([
      ...owners.filter((node) => blocksReboot(service, node)),
      ...listNodesBesideIgnoredFailures(service, state),
    ]);
    const isUnderMaintenance = resources.some(isUnmanaged) && !status.hasManagedFault;
    return {
      owners,
      blocksRebootOf: [...blockedNodes],
      forSeconds: isUnderMaintenance ? UNMANAGED_DELAY_SECONDS : undefined,
    };
  };
}

/**
 * Returns a function that tells whether a service's problem, such as being unable to fail
 * over, blocks the reboot of a node. A complete reboot simulation can show that the problem
 * does not matter. Unless there is one, or one is awaited, the function always returns true.
 */
function createServiceBlocksRebootPredicate(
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
 * Lists the working instances of a clone in which another one fails with `on-fail=ignore`. The
 * scheduler counts that one as working, so the simulated reboot does not miss it.
 */
const listNodesBesideIgnoredFailures = (
  { resources }: ServiceWithStatus,
  state: PacemakerState,
): string[] =>
  resources
    .filter(({ active }) => active.some((each) => each.failed && each.failureIgnored))
    .flatMap((resource) => listWorkingNodes(resource, state));
