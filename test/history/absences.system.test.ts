// @module-tag soak/history

import { setTimeout as sleep } from 'node:timers/promises';
import { describe, test } from 'vitest';
import {
  bootNodes,
  type ClusterStack,
  type ClusterStackOptions,
  cutPower,
  startClusterStack,
} from '../lab/cluster-stack.ts';
import type { Exporter } from '../lab/exporter.ts';
import { Lab } from '../lab/lab.ts';
import { runMayRebootOnNode } from '../lab/may-reboot.ts';
import {
  bootNode3AfterFencing,
  createResource,
  enableFencing,
  fenceNode3,
  getExporter,
  pair,
  waitFor,
  waitForMetric,
  waitUntilStored,
} from './lab-fencing.ts';
import { hasHistoryFile, readHistoryFile, readIncidentTitles } from './lab-history.ts';

// Each way in which a node can go away, on a real cluster. RUNS repeats them.

const ALL = [1, 2, 3];

interface Scenario {
  readonly stack?: ClusterStackOptions;
  run(site: ClusterStack): Promise<void>;
  /** The title of the last incident on every node. */
  readonly title: RegExp;
}

const scenarios: Record<string, Scenario> = {
  'an approved reboot': {
    async run(site) {
      const { lab } = site;
      await waitFor('an approval', async () =>
        (await runMayRebootOnNode(lab, 3, '--accept-unknown')).startsWith('0 '),
      );
      await getExporter(site, 3).stop('SIGTERM');
      await lab.node(3).stop();
      await bootNodes(site, 3);
    },
    title: /^node3 was shut down for a reboot$/,
  },
  'a stop of the cluster': {
    stack: { pacemaker: true },
    async run({ lab, pacemakers }) {
      await Promise.all(pacemakers.map((each) => each.stop()));
      await Promise.all(lab.nodes.map((node) => node.stop()));
      for (const id of ALL)
        await waitFor('the stop', () =>
          readHistoryFile(lab, id).includes('"stopped":true'),
        );
      await Promise.all(lab.nodes.map((node) => node.start()));
    },
    title: /^The cluster was stopped$/,
  },
  'an isolation with fencing': {
    stack: { pacemaker: true },
    async run(site) {
      await enableFencing(site);
      site.lab.partition([1, 2], [3]);
      await fenceNode3(site);
      await bootNode3AfterFencing(site);
    },
    title: /^node3 was isolated, then fenced by node[12]$/,
  },
  'a failed stop with fencing': {
    stack: { pacemaker: true },
    async run(site) {
      await enableFencing(site);
      // Its stop fails, so it must not start on another node before it has its constraints.
      const stopped =
        '<meta_attributes id="meta"><nvpair id="role" name="target-role" value="Stopped"/></meta_attributes>';
      const stop =
        '<operations><op id="stop" name="stop" interval="0" timeout="1s"/></operations>';
      await site.run(
        2,
        createResource(
          `<primitive id="fs" class="ocf" provider="pacemaker" type="Dummy">${pair('op_sleep', '3')}${stopped}${stop}</primitive>`,
        ),
        'crm_resource --resource fs --ban --node node1',
        'crm_resource --resource fs --ban --node node2',
        'crm_resource --resource fs --meta --set-parameter target-role --parameter-value Started',
      );
      await waitUntilStored(site, 1, '"kind":"started","resource":"fs"');
      await site.run(2, 'crm_standby --node node3 --update on');
      await fenceNode3(site);
      // Otherwise its stop fails again after the boot.
      await waitUntilStored(site, 1, '"kind":"fenced"');
      await site.run(
        2,
        'crm_resource --resource fs --set-parameter op_sleep --parameter-value 0',
      );
      await bootNode3AfterFencing(site);
    },
    title: /^node3 was fenced by node[12] after fs did not stop$/,
  },
  'a crash with fencing': {
    stack: { pacemaker: true },
    async run(site) {
      await enableFencing(site);
      await cutPower(site, 3);
      await bootNode3AfterFencing(site);
    },
    title: /^node3 was fenced by node[12]$/,
  },
  'a switch failure with armed watchdogs': {
    stack: { proxmox: true },
    async run(site) {
      for (const id of ALL)
        await waitForMetric(site, id, /^proxmox_ha_guest_running\{.* 1$/m);
      site.lab.partition([1], [2], [3]);
      await sleep(60_000);
      await cutPower(site, ...ALL);
      site.lab.heal();
      await bootNodes(site, ...ALL);
    },
    title: /^All 3 nodes were probably reset by their watchdog$/,
  },
  'a crash': {
    async run(site) {
      await cutPower(site, 3);
      await site.lab.waitForMembership(1, [1, 2]);
      await bootNodes(site, 3);
    },
    title: /^node3 probably crashed or lost power$/,
  },
  'a pause': {
    async run(site) {
      const { lab } = site;
      await waitUntilStored(site, 1, '"by":3');
      getExporter(site, 3).process.kill('SIGSTOP');
      lab.node(3).freeze();
      await lab.waitForMembership(1, [1, 2]);
      await sleep(20_000);
      lab.node(3).thaw();
      getExporter(site, 3).process.kill('SIGCONT');
    },
    title: /^Corosync on node3 was probably paused$/,
  },
  'an isolation during which the exporter gets no CPU time': {
    async run(site) {
      const { lab } = site;
      await waitUntilStored(site, 1, '"by":3');
      getExporter(site, 3).process.kill('SIGSTOP');
      lab.partition([1, 2], [3]);
      await lab.waitForMembership(1, [1, 2]);
      await sleep(20_000);
      lab.heal();
      await lab.waitForMembership(3, ALL);
      getExporter(site, 3).process.kill('SIGCONT');
    },
    title: /^node3 left unexpectedly$/,
  },
  'a power failure of all nodes with armed watchdogs': {
    stack: { proxmox: true },
    async run(site) {
      for (const id of ALL)
        await waitForMetric(site, id, /^proxmox_ha_guest_running\{.* 1$/m);
      await cutPower(site, ...ALL);
      await bootNodes(site, ...ALL);
    },
    title: /^All 3 nodes probably crashed or lost power$/,
  },
};

describe.concurrent('every node explains', {
  repeats: Number(process.env.RUNS ?? 1) - 1,
}, () => {
  test.for(Object.entries(scenarios))(
    '%s',
    async ([, { stack, run, title }], { expect }) => {
      const lab = await Lab.up({ nodes: 3 });
      let exporters: Exporter[] = [];
      try {
        const site = await startClusterStack(lab, stack);
        exporters = site.exporters;
        for (const id of ALL) await waitUntilStored(site, id, '"members":[1,2,3]');
        await run(site);
        for (const id of ALL)
          await expect
            .poll(async () => (await readIncidentTitles(getExporter(site, id)))[0], {
              interval: 2_000,
              timeout: 150_000,
            })
            .toMatch(title);
      } catch (error) {
        for (const id of ALL)
          console.log(hasHistoryFile(lab, id) && readHistoryFile(lab, id));
        for (const { process, logLines } of exporters)
          console.log(process.exitCode, process.signalCode, logLines);
        throw error;
      } finally {
        await lab.down();
      }
    },
  );
});
