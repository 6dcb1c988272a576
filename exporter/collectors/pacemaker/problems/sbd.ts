import { getLocalNodeName } from '../../../corosync/config.ts';
import { getNodeMetricLabels, wrapCommandInSshIfRemote } from '../../../model/node.ts';
import { createProblem, type Problem } from '../../../model/problem.ts';
import * as checks from '../checks.ts';
import type { CorosyncStateWithPacemaker } from '../state.ts';

/** The CPG group that sbd joins on each node. */
const SBD_GROUP = 'sbd:cluster';

/** Reports the nodes that run Pacemaker without sbd, although other nodes run sbd. */
export function* findNodesWithoutSbd(
  cluster: CorosyncStateWithPacemaker,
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
    yield createProblem(
      hasStopped ? checks.PacemakerSbdDown : checks.PacemakerSbdMissing,
      { ...getNodeMetricLabels(node), group: SBD_GROUP },
      {
        cause: `${name} ${hasStopped ? 'has left' : 'is not in'} the CPG group ${SBD_GROUP}, but still runs Pacemaker`,
        command: `${wrapCommandInSshIfRemote(node, localId, 'systemctl enable sbd')}   # takes effect when you restart the cluster services there, which moves its resources`,
      },
    );
  }
}

/** Reports the SBD devices that are lost or hang on the local node. */
export function findLostSbdDevices(cluster: CorosyncStateWithPacemaker): Problem[] {
  const { sbd: devices = [] } = cluster;
  const lost = devices.filter(({ up }) => !up);
  // A fencing message must reach more than half of the devices.
  const check =
    2 * lost.length >= devices.length
      ? checks.PacemakerSbdCannotFence
      : checks.PacemakerSbdDeviceDown;
  return lost.map(({ device }) =>
    createProblem(
      check,
      { device, node: getLocalNodeName(cluster) },
      {
        cause: `the sbd watcher has exited or hangs for ${lost.length} of ${devices.length} devices`,
        command: 'journalctl -u sbd -n 20',
      },
    ),
  );
}
