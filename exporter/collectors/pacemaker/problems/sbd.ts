import type { CorosyncState } from '../../../corosync/state.ts';
import type { CheckDefinition } from '../../../model/check.ts';
import { getNodeMetricLabels, wrapCommandInSshIfRemote } from '../../../model/node.ts';
import { createProblem, type Problem } from '../../../model/problem.ts';
import type { SbdDevice } from '../state.ts';

/** The CPG group that sbd joins on each node. */
const SBD_GROUP = 'sbd:cluster';

/**
 * Reports the nodes that run Pacemaker without sbd, although other nodes run sbd: either those
 * on which sbd has stopped, or those on which it has never been seen.
 */
export function* findNodesWithoutSbd(
  cluster: Pick<CorosyncState, 'groups' | 'members' | 'configuration' | 'localId'>,
  kind: 'stopped' | 'neverSeen',
  check: CheckDefinition<'node' | 'node_id' | 'group'>,
): Iterable<Problem> {
  const { groups = [], members = [], configuration, localId } = cluster;
  const countProcesses = (group: string) =>
    groups.find(({ name }) => name === group)?.members ?? {};
  const controllers = countProcesses('crmd');
  const sbdProcesses = countProcesses(SBD_GROUP);
  if (!members.some((id) => sbdProcesses[id])) return;
  for (const node of configuration?.nodes ?? []) {
    const { id, name } = node;
    if (!members.includes(id) || !controllers[id] || sbdProcesses[id]) continue;
    // Some clusters use sbd on certain nodes only, so it is less serious if it never ran.
    const hasStopped = sbdProcesses[id] === 0;
    if (hasStopped !== (kind === 'stopped')) continue;
    yield createProblem(
      check,
      { ...getNodeMetricLabels(node), group: SBD_GROUP },
      {
        cause: `${name} ${hasStopped ? 'has left' : 'is not in'} the CPG group ${SBD_GROUP}, but still runs Pacemaker`,
        command: `${wrapCommandInSshIfRemote(node, localId, 'systemctl status sbd')}   # the alert reference has the fix`,
      },
    );
  }
}

/** Whether a fencing message could reach more than half of the devices, as it must. */
export const canSbdFence = (devices: readonly SbdDevice[]): boolean =>
  2 * devices.filter(({ up }) => up).length > devices.length;

/** Reports the SBD devices that are lost or hang on the local node. */
export function findLostSbdDevices(
  devices: readonly SbdDevice[],
  node: string,
  check: CheckDefinition<'device' | 'node'>,
): Problem[] {
  const lost = devices.filter(({ up }) => !up);
  return lost.map(({ device }) =>
    createProblem(
      check,
      { device, node },
      {
        cause: `the sbd watcher has exited or hangs for ${lost.length} of ${devices.length} devices`,
        command: 'journalctl -u sbd -n 20',
      },
    ),
  );
}
