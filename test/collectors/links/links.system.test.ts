// @module-tag soak/timing

import { afterAll, beforeAll, expect, test } from 'vitest';
import { EXPORTER_PATH, Exporter } from '../../lab/exporter.ts';
import { Lab } from '../../lab/lab.ts';

let lab: Lab;
beforeAll(async () => {
  // With this timeout, common in clouds, Corosync takes over a minute to remove a node.
  const configure = (text: string) =>
    text.replace('version: 2', 'version: 2\n  token: 30000');
  lab = await Lab.up({ nodes: 3, configure });
  await Exporter.startOnAllNodes(lab);
});
afterAll(() => lab?.down());

test('an unresponsive node is reported long before Corosync removes it', async () => {
  const check = async () => (await lab.exec(1, EXPORTER_PATH, ['check'])).stdout;
  await expect.poll(check).toMatch(/^OK /);
  const began = performance.now();
  lab.node(3).freeze();
  await expect.poll(check).toMatch(/^CRITICAL - .*node3 is not responding on any link/);
  expect(performance.now() - began).toBeLessThan(60_000);
  expect(await check()).toMatch(/removes an unresponsive node after about 6\d s/);
  lab.node(3).thaw();
  await expect.poll(check).toMatch(/^OK /);
});
