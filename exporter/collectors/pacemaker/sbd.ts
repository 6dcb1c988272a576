import { commandOnNode } from '../../model/node.ts';
import { type Metrics, type Problems, problem } from '../../model/transitional.ts';
import type { PacemakerCluster } from './state.ts';

export const metrics = ({ sbd }: PacemakerCluster): Metrics => ({
  sbd_device_up: [
    '1 if sbd watches the device, and it answers, else 0.',
    sbd?.map(({ device, up }) => [{ device }, up]),
  ],
});

export function* problems(state: PacemakerCluster): Problems {
  const { groups = [], members = [], configuration, localId, sbd = [] } = state;
  const processes = (group: string) =>
    groups.find(({ name }) => name === group)?.members ?? {};
  const [pacemaker, watching] = [processes('crmd'), processes('sbd:cluster')];
  const isUsed = members.some((id) => watching[id]);
  // Nodes on which Pacemaker runs, and sbd does not.
  for (const node of isUsed ? (configuration?.nodes ?? []) : []) {
    if (!members.includes(node.id) || !pacemaker[node.id] || watching[node.id])
      continue;
    // Some clusters use it on some nodes only, and there it never ran on the others.
    const severity = watching[node.id] === 0 ? 'critical' : 'warning';
    yield problem(severity, node.name, 'ignores fencing', {
      why: 'sbd does not run there. Enable it, then restart the cluster on that node, which moves its services',
      command: commandOnNode(node, localId, 'systemctl enable sbd'),
    });
  }
  // Messages have to reach more than half of the devices.
  const lost = sbd.filter(({ up }) => !up);
  const severity = 2 * lost.length >= sbd.length ? 'critical' : 'warning';
  for (const { device } of lost) {
    yield problem(severity, device, 'does not answer sbd', {
      why: 'it is lost or hangs on this node',
      command: 'journalctl -u sbd -n 20',
    });
  }
}
