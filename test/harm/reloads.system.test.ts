// @module-tag soak/harm

import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, expect, test } from 'vitest';
import { Exporter } from '../lab/exporter.ts';
import { Lab } from '../lab/lab.ts';
import { RELEASE } from './administered-cluster.ts';

const ROUNDS = 300;

let lab: Lab;
afterAll(() => lab?.down());

test('a reload removes two_node, also while the exporter is reading the configuration', async () => {
  lab = await Lab.up({ nodes: 2 });
  await lab.node(2).stop();
  const pauses = new URL('pause-cmap-calls.mjs', import.meta.url).href;
  const env = { ...process.env, NODE_OPTIONS: `--import ${pauses}` };
  const exporter = new Exporter(lab, 1, { env }, [], RELEASE);
  const waitForExporter = () =>
    exporter.scrapeUntil(({ value }) => value('corosync_config_hash') !== undefined);
  await waitForExporter();
  const original = readFileSync(lab.node(1).configFile, 'utf8');
  const reload = async (quorum: string): Promise<boolean> => {
    lab.node(1).configure(() => `${original}quorum {\n${quorum}\n}\n`);
    const command = 'corosync-cfgtool -R && corosync-quorumtool -s';
    const { stdout } = await lab.exec(1, 'sh', ['-c', command]);
    expect(stdout).toContain('Flags:');
    return stdout.includes('2Node');
  };

  let stayedCount = 0;
  for (let round = 0; round < ROUNDS; round += 1) {
    expect(await reload('two_node: 1')).toBe(true);
    // Each reload makes the exporter read again, so the next one meets it at another key.
    await sleep(10 * (round % 50));
    if (await reload('')) stayedCount += 1;
  }
  await waitForExporter();
  expect(stayedCount).toBe(0);
});
