import { CheckList } from '../../../model/check-finder.ts';
import { createProblem } from '../../../model/problem.ts';
import type { ProxmoxCheckInputs } from './inputs.ts';

/** The check of a node that is in no cluster. */
export const standaloneChecks = new CheckList<ProxmoxCheckInputs>();

/** Fails on a Proxmox VE node that has never been in a cluster, where Corosync is not meant to run. */
export const ProxmoxStandalone = standaloneChecks.define({
  id: 'ProxmoxStandalone',
  severity: 'info',
  labels: ['node'],
  summary: '{node} is not in a cluster',
  impact: 'Nothing is monitored until it creates or joins a cluster.',
  rebootRefusal: {
    nodes: 'all',
    kind: 'harmful',
    permanent: true,
    wayOut: 'Reboot {node} without may-reboot. Its guests stop with it.',
  },
  needs: ['localNodeName'],
  uses: ['isStandalone'],
  *find({ isStandalone, localNodeName: node }, check) {
    if (!isStandalone) return;
    const cause =
      'Proxmox VE runs without a corosync.conf, a cluster key or a recorded membership';
    yield createProblem(check, { node }, { cause, command: 'pvecm status' });
  },
});
