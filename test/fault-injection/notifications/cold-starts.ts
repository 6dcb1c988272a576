import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { type ClusterStack, cutPower } from '../../lab/cluster-stack.ts';
import { Pacemaker } from '../../lab/pacemaker.ts';
import { sendSignal } from '../../lab/processes.ts';
import { listPacemakerHelperPids, startPacemakerHelper } from '../../lab/services.ts';
import { startExporter } from '../actions.ts';
import {
  DELIVERY_SECONDS,
  expectDelivery,
  expectWithin,
  type NotificationScenario,
  type NotifyingCluster,
  waitSeconds,
} from './scenario.ts';

const NOT_RUNNING = 'PacemakerNotRunning';
const PAGE_SECONDS = 120 + DELIVERY_SECONDS;
const NODE_IDS = [1, 2];
const SETUP = { nodes: 2, twoNode: true, pacemaker: true };

/** Asks the agent: ocf:pacemaker:Dummy runs while its state file exists. */
const isServiceRunning = ({ lab }: ClusterStack): boolean =>
  lab.nodes.some(({ runDir }) => existsSync(join(runDir, 'Dummy-nginx.state')));

/** Cuts the power, and boots nodes on which only the monitoring starts by itself. */
async function bootWithoutCluster(site: ClusterStack): Promise<void> {
  const { lab } = site;
  await cutPower(site, ...NODE_IDS);
  for (const nodeid of NODE_IDS) {
    for (const pid of listPacemakerHelperPids(lab, nodeid)) sendSignal(pid, 'SIGKILL');
    await site.run(nodeid, 'rm -r /run/corosync-exporter');
    lab.node(nodeid).reboot();
    await startPacemakerHelper(lab, nodeid);
    startExporter(site, nodeid);
  }
}

/** Checks that each pager has had an open incident at all times since its first one. */
function checkPagesWithoutGap({ alertmanagers, findings }: NotifyingCluster): void {
  for (const [setup, alertmanager] of alertmanagers) {
    const incidents = alertmanager.listIncidents();
    let openUntilMs = incidents[0]?.openedAtMs ?? 0;
    for (const { openedAtMs, resolvedAtMs = Infinity } of incidents)
      if (openedAtMs <= openUntilMs) openUntilMs = Math.max(openUntilMs, resolvedAtMs);
    const isViolation = openUntilMs < Infinity;
    findings.push({
      text: `${setup}: ${isViolation ? 'all pages were closed during' : 'a page was open throughout'} the outage`,
      isViolation,
    });
  }
}

/** Starts of a whole cluster, in which Corosync runs before Pacemaker does. */
export const coldStartScenarios: readonly NotificationScenario[] = [
  {
    name: 'cold start: the operator pastes the next step, and later starts Pacemaker on one node after the other',
    estimatedSeconds: 750,
    setup: SETUP,
    async play(cluster) {
      const { site, recorder, alertmanagers } = cluster;
      // With fencing, the first Pacemaker waits for the other node.
      await site.run(
        1,
        `cibadmin --create --scope resources --xml-text '<primitive id="fence" class="stonith" type="fence_legacy"/>'`,
        'crm_resource --resource fence --set-parameter pcmk_host_list --parameter-value "node1 node2"',
        'crm_attribute --name stonith-enabled --update true',
        'crm_resource --wait',
      );
      await bootWithoutCluster(site);
      await expectDelivery(cluster, 'CorosyncDown', 60 + DELIVERY_SECONDS);
      await expectWithin(cluster, 5, 'the step that starts Corosync', () =>
        recorder.alerts.some(({ annotations }) =>
          /systemctl start corosync .* does not start Pacemaker/.test(
            `${annotations.next_step}`,
          ),
        ),
      );

      await Promise.all(site.lab.nodes.map((node) => node.start()));
      await expectDelivery(cluster, NOT_RUNNING, PAGE_SECONDS);
      await expectWithin(cluster, 240, 'PacemakerDown in Prometheus', () =>
        recorder.isFiring('PacemakerDown'),
      );
      await waitSeconds(30);
      await expectWithin(
        cluster,
        1,
        'no shipped message for each node',
        () => !alertmanagers.get('shipped')?.findDelivery('PacemakerDown'),
      );

      site.pacemakers[0] = new Pacemaker(site.lab, 1);
      await waitSeconds(240);
      await expectWithin(cluster, 1, 'an outage so far', () => !isServiceRunning(site));
      await expectWithin(cluster, 1, 'the node that has not joined', () =>
        recorder.alerts.some(({ annotations }) =>
          /node2 runs Corosync, but has not joined/.test(`${annotations.cause}`),
        ),
      );
      site.pacemakers[1] = new Pacemaker(site.lab, 2);
      await expectWithin(cluster, 120, 'the service', () => isServiceRunning(site));
      checkPagesWithoutGap(cluster);
    },
  },
  {
    name: 'cold start: Pacemaker starts a minute after Corosync',
    estimatedSeconds: 200,
    setup: SETUP,
    forbiddenAlerts: [NOT_RUNNING, 'PacemakerResourceDown'],
    async play(cluster) {
      const { site } = cluster;
      await bootWithoutCluster(site);
      await Promise.all(site.lab.nodes.map((node) => node.start()));
      await waitSeconds(60);
      for (const nodeid of NODE_IDS)
        site.pacemakers[nodeid - 1] = new Pacemaker(site.lab, nodeid);
      await expectWithin(cluster, 120, 'the service', () => isServiceRunning(site));
      await waitSeconds(DELIVERY_SECONDS);
    },
  },
];
