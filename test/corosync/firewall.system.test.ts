// @module-tag soak/corosync

import { afterAll, beforeAll, expect, test } from 'vitest';
import { useTransport } from '../lab/corosync-conf.ts';
import { createOptionsWithStateDir, EXPORTER_PATH, Exporter } from '../lab/exporter.ts';
import { Lab } from '../lab/lab.ts';
import { rejectCorosyncPackets } from '../lab/link-faults.ts';
import { runMayRebootOnNode } from '../lab/may-reboot.ts';

// udpu sends the token to the local node through the network too, so a firewall can prevent even
// a membership of one. knet has a loopback of its own.

let lab: Lab;
beforeAll(async () => {
  lab = await Lab.up({ nodes: 3, configure: useTransport('udpu') });
});
afterAll(() => lab?.down());

async function runStatus(...args: readonly string[]): Promise<string> {
  const variable = `STATE_DIRECTORY=${lab.node(1).stateDir}`;
  return (await lab.exec(1, 'env', [variable, EXPORTER_PATH, 'status', ...args]))
    .stdout;
}

test('behind a closed firewall, Corosync is stuck, and its last quorum reassures nobody', async () => {
  const [exporter] = (await Exporter.startOnAllNodes(
    lab,
    createOptionsWithStateDir,
  )) as [Exporter];
  const repairs = await Promise.all(
    lab.nodes.map(({ nodeid }) => rejectCorosyncPackets(lab, nodeid)),
  );

  const { value } = await exporter.scrapeUntil(
    ({ body }) =>
      body.includes('check="CorosyncSyncStuck",state="firing"') &&
      body.includes('(firewall_enabled_or_nic_failure)'),
    240_000,
    1_000,
  );
  expect(value('corosync_up')).toBe(1);
  expect(value('corosync_quorum_quorate')).toBeUndefined();
  const status = await runStatus();
  expect(status).toMatch(/^Quorum: +unknown$/m);
  expect(status).not.toMatch(/can lose|online|CorosyncNetworkTrouble/);
  expect(await runMayRebootOnNode(lab, 1, '--dry-run')).toMatch(
    /^1 Do not reboot node1\..* unable to form a cluster/,
  );

  for (const repair of repairs) await repair();
  await expect
    .poll(() => runStatus(), { interval: 1_000 })
    .toContain('can lose 1 vote');
});
