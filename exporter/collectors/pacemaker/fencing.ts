import { memoizeByObjectIdentity } from '../../util/memoize.ts';
import type { ResourceObstacle } from './causes.ts';
import { findNodeByName, findResourceById } from './lookup.ts';
import type { ObstaclesByResourceId } from './parse/simulation.ts';
import { isFenceDevice } from './resource-status.ts';
import type { PacemakerResource, PacemakerState } from './state.ts';

/** Lists the resources of a snapshot that are fence devices. */
export const listFenceDevices = memoizeByObjectIdentity(
  ({ resources }: PacemakerState): readonly PacemakerResource[] =>
    resources.filter(isFenceDevice),
);

/**
 * Finds the reason why a node could not be fenced. The result is undefined if a device or
 * the watchdog could fence it, or if fencing is disabled, and has the kind `unknownTargets`
 * if that cannot be determined. `causesAfterFailure` says why devices could not run once
 * the node has failed.
 */
export function findFencingObstacle(
  nodeName: string,
  state: PacemakerState,
  causesAfterFailure?: ObstaclesByResourceId,
): ResourceObstacle | undefined {
  const node = findNodeByName(state, nodeName);
  if (!state.fencingEnabled || state.watchdogFencing || !node) return undefined;
  // The simulation itself reports a cluster without any fence device.
  if (listFenceDevices(state).length === 0) return undefined;
  const obstaclePerLevel = node.fencedBy.map((deviceIds) => {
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

const isCertain = ({ kind }: ResourceObstacle): boolean => kind !== 'unknownTargets';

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
  const obstacle = disabledBy ?? cause ?? causesAfterFailure?.get(device);
  if (obstacle && obstacle.kind !== 'soon') return { ...obstacle, device };
  return targets === 'unknown'
    ? { kind: 'unknownTargets', name: device, detail: nodeName }
    : undefined;
}
