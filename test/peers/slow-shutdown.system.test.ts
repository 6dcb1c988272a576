// @module-tag soak/reboots

// The reboot lock expires while a real Pacemaker waits for a resource to stop. The test
// shortens the TTL in the exporters' files. With FULL_LOCK_TTL=1, it waits ten minutes.
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { createOptionsWithStateDir, Exporter } from '../lab/exporter.ts';
import { Lab } from '../lab/lab.ts';
import { runMayRebootOnNode } from '../lab/may-reboot.ts';
import { Pacemaker } from '../lab/pacemaker.ts';
import { adaptToInstalledPacemaker } from '../lab/pacemaker-release.ts';
import { startPacemakerHelper } from '../lab/services.ts';

// The agent appends to its envfile in each action, so a FIFO there makes the stop hang.
const CIB = `<cib crm_feature_set="3.16.0" validate-with="pacemaker-3.7" epoch="1" num_updates="0" admin_epoch="0">
<configuration><crm_config><cluster_property_set id="options"><nvpair id="fencing" name="stonith-enabled" value="false"/>
<nvpair id="deadtime" name="dc-deadtime" value="5s"/></cluster_property_set></crm_config><nodes/>
<resources><clone id="db-clone"><primitive id="db" class="ocf" provider="pacemaker" type="Dummy">
<instance_attributes id="parameters"><nvpair id="envfile" name="envfile" value="/run/db.env"/></instance_attributes>
</primitive></clone></resources><constraints/>
<op_defaults><meta_attributes id="defaults"><nvpair id="timeout" name="timeout" value="1h"/></meta_attributes></op_defaults>
</configuration><status/></cib>`;

let lab: Lab;
let exporters: Exporter[];
let pacemakers: Pacemaker[];
beforeAll(async () => {
  lab = await Lab.up({
    nodes: 2,
    configure: (text) =>
      text
        .replace('version: 2', '$&\n  token: 10000')
        .replace('corosync_votequorum', '$&\n  two_node: 1'),
  });
  const cib = adaptToInstalledPacemaker(CIB);
  pacemakers = lab.nodes.map(({ nodeid }) => new Pacemaker(lab, nodeid, cib));
  await Promise.all(lab.nodes.map(({ nodeid }) => startPacemakerHelper(lab, nodeid)));
  exporters = await Exporter.startOnAllNodes(lab, createOptionsWithStateDir);
});
afterAll(() => lab?.down());

const POLL_OPTIONS = { interval: 2_000, timeout: 800_000 };
const expectAnswer = (nodeid: number, answer: RegExp) =>
  expect.poll(() => runMayRebootOnNode(lab, nodeid), POLL_OPTIONS).toMatch(answer);

async function readHolderOnNode2(): Promise<string | undefined> {
  const response = await exporters[1]?.scrape('/api/v1/status');
  return JSON.parse(response?.body ?? '').rebootLock.node;
}

async function shortenLockTtl(): Promise<void> {
  for (const exporter of exporters) await exporter.stop('SIGKILL');
  for (const { stateDir } of lab.nodes) {
    const file = join(stateDir, 'reboot-lock');
    const text = readFileSync(file, 'utf8');
    writeFileSync(file, text.replace(/"remainingMs":\d+/g, '"remainingMs":5000'));
  }
  exporters = await Exporter.startOnAllNodes(lab, createOptionsWithStateDir);
}

test('after the lock has expired, a node that is still shutting down blocks the reboot of the other', {
  timeout: 1_800_000,
}, async () => {
  const locate = async () =>
    (await lab.exec(2, 'crm_resource', ['--locate', '--resource', 'db'])).stdout;
  await expect.poll(locate, POLL_OPTIONS).toMatch(/running on.*running on/s);
  await expectAnswer(1, /^0 node1 may reboot/);
  await lab.exec(1, 'sh', ['-c', 'rm /run/db.env && mkfifo /run/db.env']);
  pacemakers[0]?.beginShutdown();
  await expectAnswer(2, /^1 .*node1 is still shutting down/);
  expect(await readHolderOnNode2()).toBe('node1');

  if (!process.env.FULL_LOCK_TTL) await shortenLockTtl();
  await expect.poll(readHolderOnNode2, POLL_OPTIONS).toBeUndefined();
  expect(await runMayRebootOnNode(lab, 2)).toMatch(/^1 /);
  await expectAnswer(2, /^1 .*node1 is still shutting down/);

  // systemd does not wait for Pacemaker before it stops the exporter.
  await exporters[0]?.stop('SIGTERM');
  expect(await runMayRebootOnNode(lab, 2)).toMatch(/^1 /);
  await expectAnswer(2, /^1 .*node1 is still shutting down/);
});
