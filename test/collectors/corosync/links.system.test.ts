import { afterAll, beforeAll, expect, test } from 'vitest';
import { Exporter, program } from '../../lab/exporter.ts';
import { Lab } from '../../lab/lab.ts';

let lab: Lab;
beforeAll(async () => {
  // As in clouds, Corosync waits for more than a minute before it gives up a node.
  const configure = (text: string) =>
    text.replace('version: 2', 'version: 2\n  token: 30000');
  lab = await Lab.up({ nodes: 3, configure });
  await Exporter.onAll(lab);
});
afterAll(() => lab?.down());

test('a node that falls silent is named long before Corosync gives it up', async () => {
  const check = async () => (await lab.exec(1, program, ['check'])).stdout;
  await expect.poll(check).toMatch(/^OK /);
  const began = performance.now();
  lab.node(3).freeze();
  await expect.poll(check).toMatch(/^CRITICAL - node3 does not answer/);
  expect(performance.now() - began).toBeLessThan(60_000);
  expect(await check()).toMatch(/Corosync gives it up after about 6\d s/);
  lab.node(3).thaw();
  await expect.poll(check).toMatch(/^OK /);
});
