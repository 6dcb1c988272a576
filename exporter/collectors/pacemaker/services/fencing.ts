import type { ResourceManagerEvent } from '../../../model/service.ts';
import { MANUAL_CONFIRMATION } from '../../../model/service.ts';
import { groupBy } from '../../../util/group-by.ts';
import { memoizeByObjectIdentity } from '../../../util/memoize.ts';
import type { ResourceObstacle, ResourceObstacleKind } from '../causes.ts';
import { findNodeByName, findResourceById } from '../lookup.ts';
import type { ObstaclesByResourceId } from '../parse/simulation.ts';
import { isFenceDevice } from '../resource-status.ts';
import type { PacemakerNode, PacemakerResource, PacemakerState } from '../state.ts';

/** Lists the resources of a snapshot that are fence devices. */
export const listFenceDevices = memoizeByObjectIdentity(
  ({ resources }: PacemakerState): readonly PacemakerResource[] =>
    resources.filter(isFenceDevice),
);

/**
 * Finds the reason why a node could not be fenced. The result is undefined if a device or
 * the watchdog could fence it, or if fencing is disabled, and can be uncertain.
 * `causesAfterFailure` says why devices could not run once the node has failed.
 */
export function findFencingObstacle(
  nodeName: string,
  state: PacemakerState,
  causesAfterFailure?: ObstaclesByResourceId,
): ResourceObstacle | undefined {
  const node = findNodeByName(state, nodeName);
  if (!state.fencingEnabled || !node) return undefined;
  const configured = findConfiguredObstacle(node, state, causesAfterFailure);
  if (configured && isCertain(configured)) return configured;
  return findFailedFencing(node, state) ?? configured;
}

function findConfiguredObstacle(
  { name: nodeName, fencedBy }: PacemakerNode,
  state: PacemakerState,
  causesAfterFailure?: ObstaclesByResourceId,
): ResourceObstacle | undefined {
  if (state.watchdogFencing) return undefined;
  // The simulation itself reports a cluster without any fence device.
  if (listFenceDevices(state).length === 0) return undefined;
  const obstaclePerLevel = fencedBy.map((deviceIds) => {
    const obstacles = deviceIds
      .flatMap((id) => findResourceById(state, id) ?? [])
      .flatMap((each) => findDeviceObstacle(each, nodeName, causesAfterFailure) ?? []);
    return obstacles.find(isCertain) ?? obstacles[0];
  });
  if (obstaclePerLevel.includes(undefined)) return undefined;
  // A level that might work makes the whole result uncertain.
  const uncertain = obstaclePerLevel.find((cause) => cause && !isCertain(cause));
  return (
    uncertain ?? obstaclePerLevel[0] ?? { kind: 'noDeviceForNode', name: nodeName }
  );
}

/** Whether an obstacle rules fencing out. With the others, its outcome is unknown. */
export const isCertain = ({ kind }: ResourceObstacle): boolean =>
  kind !== 'unknownTargets' && kind !== 'fencingFailed';

/** Lists the last attempt to fence each node, the newest first. */
const listLastAttempts = memoizeByObjectIdentity(
  ({ events }: PacemakerState): readonly ResourceManagerEvent[] => {
    const attempts = events
      .filter((event) => 'by' in event && event.by !== MANUAL_CONFIRMATION)
      // The times can be whole seconds, and Pacemaker retries only after a failure.
      .sort(
        (a, b) =>
          b.time - a.time || Number(b.kind === 'fenced') - Number(a.kind === 'fenced'),
      );
    return Array.from(groupBy(attempts, ({ node }) => node).values(), ([last]) => last);
  },
);

/**
 * Finds a failure in the fencing history that no success has followed. It can be that of
 * another node, if every way to fence this node needs one of the other's devices.
 */
function findFailedFencing(
  { name, fencedBy }: PacemakerNode,
  state: PacemakerState,
): ResourceObstacle | undefined {
  for (const { kind, node: target } of listLastAttempts(state)) {
    if (target === name)
      return kind === 'fenced' ? undefined : { kind: 'fencingFailed', name };
    if (kind === 'fenced' || fencedBy.length === 0) continue;
    const devices = findNodeByName(state, target)?.fencedBy.flat() ?? [];
    if (fencedBy.every((level) => level.some((id) => devices.includes(id))))
      return { kind: 'fencingFailed', name: target, detail: name };
  }
  return undefined;
}

/** These keep a fence device stopped, but do not keep Pacemaker from using it. */
const KINDS_THAT_ONLY_PREVENT_A_START: ReadonlySet<ResourceObstacleKind> = new Set([
  'soon',
  'order',
  'unmanaged',
]);

/**
 * Returns the reason why a fence device could not be used to fence `nodeName`, an
 * `unknownTargets` obstacle if it is unknown which nodes the device can fence, or else
 * undefined. Being stopped is no obstacle: Pacemaker also uses a stopped device, as long as
 * it could run somewhere.
 */
function findDeviceObstacle(
  { id: device, targets, disabledBy, cause }: PacemakerResource,
  nodeName: string,
  causesAfterFailure?: ObstaclesByResourceId,
): ResourceObstacle | undefined {
  const obstacle = [disabledBy, cause, causesAfterFailure?.get(device)]
    .flatMap((each) => (each ? [each, ...(each.others ?? [])] : []))
    .find(({ kind }) => !KINDS_THAT_ONLY_PREVENT_A_START.has(kind));
  if (obstacle) return { ...obstacle, device };
  return targets === 'unknown'
    ? { kind: 'unknownTargets', name: device, detail: nodeName }
    : undefined;
}
