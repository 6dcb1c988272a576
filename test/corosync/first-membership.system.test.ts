// @module-tag soak/corosync

import { readFileSync, writeFileSync } from 'node:fs';
import { hostname } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import type { StatusJsonV1 } from '../../exporter/http/api/status-v1.ts';
import { useTransport } from '../lab/corosync-conf.ts';
import { createOptionsWithStateDir, EXPORTER_PATH, Exporter } from '../lab/exporter.ts';
import { Lab } from '../lab/lab.ts';

let lab: Lab;
let exporter: Exporter;
beforeAll(async () => {
  lab = await Lab.up({ nodes: 2, configure: useTransport('udpu') });
  exporter = new Exporter(lab, 1, createOptionsWithStateDir(lab, 1));
  await exporter.scrapeUntil(({ value }) => value('corosync_up') === 1);
});
afterAll(() => lab?.down());

async function readCorosyncDown() {
  const status: StatusJsonV1 = JSON.parse(
    (await exporter.scrape('/api/v1/status')).body,
  );
  return status.checks.find(({ id }) => id === 'CorosyncDown');
}

async function stopCorosync(): Promise<void> {
  await lab.node(1).stop();
  await expect.poll(readCorosyncDown).toBeDefined();
}

test('an ordinary start is not reported as a refusal of clients', async () => {
  await stopCorosync();
  const started = lab.node(1).start();
  for (let down = await readCorosyncDown(); down; down = await readCorosyncDown())
    expect(down.cause).not.toContain('refuses clients');
  await started;
  await lab.waitForMembership(1, [1, 2]);
});

test('a Corosync whose own name resolves to 127.0.1.1 refuses clients, and the step is its log', async () => {
  await stopCorosync();
  const hosts = join(lab.directory, 'hosts');
  writeFileSync(
    hosts,
    readFileSync(hosts, 'utf8').replace(/^\S+ node1$/m, '127.0.1.1 node1'),
  );
  // No interface has that address, so Corosync finds its node by the name of the machine.
  lab
    .node(1)
    .configure((text) =>
      text.replace(
        /name: node1\s+ring0_addr: \S+/,
        `name: ${hostname()}\n    ring0_addr: node1`,
      ),
    );
  await lab.node(1).start();
  await expect
    .poll(readCorosyncDown, { interval: 1_000, timeout: 60_000 })
    .toMatchObject({
      cause: expect.stringContaining('refuses clients'),
      command: expect.stringContaining('journalctl -u corosync'),
    });
  expect(lab.node(1).pid).toBeDefined();
  expect(await lab.readMembership(1)).toBeUndefined();
  expect((await lab.exec(1, EXPORTER_PATH, ['doctor'])).stdout).toMatch(
    /Corosync refuses clients\n.*journalctl -u corosync/,
  );

  await lab.node(1).kill();
  await expect
    .poll(async () => (await readCorosyncDown())?.cause)
    .toContain('and has exited');
});
