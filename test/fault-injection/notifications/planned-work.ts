import { bootNodes, type ClusterStack } from '../../lab/cluster-stack.ts';
import { runMayRebootOnNode } from '../../lab/may-reboot.ts';
import { pollUntil } from '../../lab/processes.ts';
import { LATEST_RELEASE } from '../../support/releases.ts';
import { editConfig, shutDown, startExporter } from '../actions.ts';
import type { ClusterSetup } from '../monitored-cluster.ts';
import {
  DELIVERY_SECONDS,
  type NotificationScenario,
  waitSeconds,
} from './scenario.ts';

/** The lab's fence device resets no node, so it must not be used on one that is running. */
async function enableFencing({ run }: ClusterStack): Promise<void> {
  await run(
    1,
    `cibadmin --create --scope resources --xml-text '<primitive id="fence" class="stonith" type="fence_legacy"><instance_attributes id="f"><nvpair id="f-hosts" name="pcmk_host_list" value="node1 node2 node3"/></instance_attributes></primitive>'`,
    'crm_attribute --name stonith-enabled --update true',
  );
}

async function shutDownWithApproval(site: ClusterStack): Promise<void> {
  let answer = '';
  const isApproved = async (): Promise<boolean> => {
    answer = await runMayRebootOnNode(site.lab, 1);
    return answer.startsWith('0 ');
  };
  if (!(await pollUntil(isApproved, 120_000, 5_000))) throw new Error(answer);
  await shutDown(site, 1);
}

const createPlannedWork = (
  name: string,
  seconds: number,
  setup: ClusterSetup,
  work: (site: ClusterStack) => Promise<void>,
): NotificationScenario => ({
  name: `planned: ${name}`,
  estimatedSeconds: seconds + DELIVERY_SECONDS,
  setup,
  async play({ site, begin }) {
    begin({ kind: 'planned work' });
    await work(site);
    await waitSeconds(DELIVERY_SECONDS);
  },
});

/** Work on one node at a time. */
export const plannedWorkScenarios: readonly NotificationScenario[] = [
  createPlannedWork(
    'an approved reboot of seven minutes',
    480,
    { pacemaker: true, prepare: enableFencing },
    async (site) => {
      await shutDownWithApproval(site);
      await waitSeconds(420);
      await bootNodes(site, 1);
    },
  ),
  createPlannedWork(
    'an approved reboot, after which Corosync starts late',
    420,
    {},
    async (site) => {
      await shutDownWithApproval(site);
      await waitSeconds(330);
      site.lab.node(1).reboot();
      startExporter(site, 1);
      await waitSeconds(60);
      await site.lab.node(1).start();
    },
  ),
  createPlannedWork('a quick plain reboot', 90, {}, async (site) => {
    await shutDown(site, 3);
    await waitSeconds(90);
    await bootNodes(site, 3);
  }),
  createPlannedWork(
    'an upgrade of the exporters',
    60,
    { releases: [LATEST_RELEASE, LATEST_RELEASE, LATEST_RELEASE] },
    async (site) => {
      for (const exporter of site.exporters) {
        await exporter.stop('SIGTERM');
        startExporter(site, exporter.nodeid);
        await waitSeconds(20);
      }
    },
  ),
  createPlannedWork('a node is removed, and added again', 180, {}, async (site) => {
    await shutDown(site, 3);
    await editConfig(site, [1, 2], (text) =>
      text.replace(/ {2}node \{\s+nodeid: 3[^}]*\}/, (node) =>
        node.replace(/^/gm, '#'),
      ),
    );
    await waitSeconds(150);
    await editConfig(site, [1, 2], (text) => text.replace(/^#/gm, ''));
    await waitSeconds(30);
    await bootNodes(site, 3);
  }),
];
