import { afterAll, beforeAll, expect, test } from 'vitest';
import type { StatusJsonV1 } from '../../exporter/http/api/status-v1.ts';
import { createOptionsWithStateDir, Exporter, seesAllPeers } from '../lab/exporter.ts';
import { Lab } from '../lab/lab.ts';
import { runMayRebootOnNode } from '../lab/may-reboot.ts';

let lab: Lab;
let exporter: Exporter;
beforeAll(async () => {
  lab = await Lab.up({ nodes: 3, links: 1 });
  for (const id of [1, 2, 3])
    exporter = new Exporter(lab, id, createOptionsWithStateDir(lab, id));
  await exporter.scrapeUntil(seesAllPeers(lab));
});
afterAll(() => lab?.down());

async function readWorstCheck() {
  const status: StatusJsonV1 = JSON.parse(
    (await exporter.scrape('/api/v1/status')).body,
  );
  return status.checks[0];
}

async function startExporter(): Promise<void> {
  exporter = new Exporter(lab, 3, createOptionsWithStateDir(lab, 3));
  await exporter.scrapeUntil(() => true);
}

async function readSecondsUntilAlert(): Promise<number> {
  return (Date.parse((await readWorstCheck())?.firesAt ?? '') - Date.now()) / 1000;
}

test('after an approved reboot, a node without Corosync knows its name and its lock', async () => {
  await expect
    .poll(() => runMayRebootOnNode(lab, 3), { interval: 5_000, timeout: 90_000 })
    .toMatch(/^0 /);
  await lab.node(3).stop();
  await expect.poll(readSecondsUntilAlert).toBeGreaterThan(300);
  await exporter.stop('SIGTERM');
  lab.node(3).reboot();
  await startExporter();
  expect(await readWorstCheck()).toMatchObject({
    id: 'CorosyncDown',
    subjects: [{ node: 'node3' }],
    command: expect.stringMatching(/^systemctl start /),
  });
  expect(await readSecondsUntilAlert()).toBeGreaterThan(300);
});

test('a Corosync that has run and exited before the exporter starts does not wait', async () => {
  await exporter.stop('SIGTERM');
  await lab.node(3).start();
  await lab.waitForMembership(3, [1, 2, 3]);
  await lab.node(3).stop();
  await startExporter();
  expect((await readWorstCheck())?.command).toMatch(/journalctl -u corosync/);
  expect(await readSecondsUntilAlert()).toBeLessThan(21);
});

test('a node that starts without its address, or with an empty bridge, says so first', async () => {
  const readCause = async () => (await readWorstCheck())?.cause;
  await lab.exec(3, 'ip', ['address', 'flush', 'link0']);
  await lab.node(3).start();
  await expect.poll(readCause).toMatch(/^node3 has no active interface/);
  await lab.exec(3, 'sh', [
    '-c',
    'ip link add vmbr0 up type bridge && ip address add 10.10.0.3/24 dev vmbr0',
  ]);
  await expect
    .poll(readCause)
    .toMatch(/^node3 has no network port in the bridge vmbr0/);
});
