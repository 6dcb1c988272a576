// @module-tag soak/pacemaker

import { afterAll, beforeAll, expect, test } from 'vitest';
import {
  bootNodes,
  type ClusterStack,
  cutPower,
  startClusterStack,
} from '../../lab/cluster-stack.ts';
import { Lab } from '../../lab/lab.ts';
import { allowForDelay } from '../../lab/processes.ts';

let site: ClusterStack;
beforeAll(async () => {
  site = await startClusterStack(await Lab.up({ nodes: 3, links: 2 }), {
    proxmox: true,
  });
  const { haManager } = site;
  haManager.write('storage.cfg', 'nfs: nas\n');
  haManager.write('nodes/node1/lxc/200.conf', 'rootfs: nas:200/vm-200-disk-0.raw\n');
  Object.assign(haManager.unmanagedGuests, {
    'ct:200': 'node1',
    'ct:201': 'node3',
    'ct:202': 'node3',
  });
  Object.assign(haManager.conditions, {
    200: 'running',
    201: 'running',
    202: 'stopped',
  });
  haManager.activeStorages.node1 = ['local'];
});
afterAll(() => site?.lab.down());

/** Waits until node1 can read the HA status, and a check fails or passes there. */
async function waitForCheck(id: string, isFailing: boolean): Promise<void> {
  await site.exporters[0]?.scrapeUntil(
    ({ body, value }) =>
      value('proxmox_ha_up') === 1 &&
      body.includes(`corosync_health_check{check="${id}"`) === isFailing,
  );
}

async function reloadConfig(change: (text: string) => string): Promise<void> {
  for (const node of site.lab.nodes) node.configure(change);
  await site.run(1, 'corosync-cfgtool -R');
}

test('a consensus timeout that is too long for HA is reported until a reload shortens it', async () => {
  await reloadConfig((text) => text.replace('version: 2', '$&\n  consensus: 42000'));
  await waitForCheck('ProxmoxTokenTimeoutTooLong', true);
  const scrape = await site.exporters[0]?.scrape();
  expect(scrape?.value('corosync_config_consensus_timeout_seconds')).toBe(42);
  await reloadConfig((text) => text.replace('\n  consensus: 42000', ''));
  await waitForCheck('ProxmoxTokenTimeoutTooLong', false);
});

test('a storage that a node has lost under a running guest is reported until it is back', async () => {
  await waitForCheck('ProxmoxStorageLost', true);
  site.haManager.activeStorages.node1 = ['local', 'nas'];
  await waitForCheck('ProxmoxStorageLost', false);
});

test('the guests outside HA on a crashed node are reported until the node is back', async () => {
  await cutPower(site, 3);
  await waitForCheck('ProxmoxGuestsOutsideHaDown', true);
  await expect
    .poll(async () => (await site.exporters[0]?.scrape('/'))?.body)
    .toContain('1 guest outside HA when it left (ct:201)');
  await bootNodes(site, 3);
  await waitForCheck('ProxmoxGuestsOutsideHaDown', false);
});

test("a node's dead LRM is reported by another exporter while its own cannot read the HA status", async () => {
  site.haManager.stopHelper(2);
  site.haManager.deadLrms.add('node2');
  await site.exporters[0]?.scrapeUntil(
    ({ body }) =>
      /^corosync_health_check\{check="ProxmoxHaDown",variant="lrm".*node="node2"/m.test(
        body,
      ),
    allowForDelay(40),
  );
});

test('two links on one interface are reported until one is moved', async () => {
  async function moveNetwork(from: string, to: string): Promise<void> {
    // A peer that remains in the ARP cache of the old interface makes the result unknown.
    for (const id of [1, 2, 3])
      await site.run(
        id,
        `ip address del 10.11.0.${id}/24 dev ${from}`,
        `ip address add 10.11.0.${id}/24 dev ${to}`,
      );
    // A reload makes the exporter look at the interfaces at once.
    await site.run(1, `ip neighbor flush dev ${from}`, 'corosync-cfgtool -R');
  }
  await waitForCheck('CorosyncLinksShareInterface', false);
  await moveNetwork('link1', 'link0');
  await waitForCheck('CorosyncLinksShareInterface', true);
  await moveNetwork('link0', 'link1');
  await waitForCheck('CorosyncLinksShareInterface', false);
});
