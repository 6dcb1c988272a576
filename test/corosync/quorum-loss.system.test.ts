import { afterAll, beforeAll, expect, test } from 'vitest';
import { EXPORTER_PATH, Exporter, seesAllPeers } from '../lab/exporter.ts';
import { Lab } from '../lab/lab.ts';

let lab: Lab;
let exporters: Exporter[];
beforeAll(async () => {
  // With this token timeout, a failed node is detected after two seconds.
  const configure = (text: string) =>
    text.replace('version: 2', 'version: 2\n  token: 1000');
  lab = await Lab.up({ nodes: 3, configure });
  exporters = await Exporter.startOnAllNodes(lab);
});
afterAll(() => lab?.down());

const readPage = async () => (await (exporters[0] as Exporter).scrape('/')).body;

async function waitForAllNodes(): Promise<void> {
  for (const exporter of exporters) await exporter.scrapeUntil(seesAllPeers(lab));
}

test('after two clean shutdowns, the remaining node suggests starting one of the nodes', async () => {
  await waitForAllNodes();
  await lab.node(3).stop();
  await lab.waitForMembership(1, [1, 2]);
  await lab.node(2).stop();
  await expect.poll(readPage).toContain('shut down cleanly on node2 and node3');
  expect(await readPage()).toContain('ssh node2 systemctl start corosync');
  await Promise.all([2, 3].map((id) => lab.node(id).start()));
});

test('an isolated node states its votes, and suggests a read-only command', async () => {
  await waitForAllNodes();
  await lab.partition([1], [2, 3]);
  await expect.poll(readPage).toMatch(/All links of node\d are down/);
  const { stdout } = await lab.exec(1, EXPORTER_PATH, ['check', '--now']);
  expect(stdout).toContain('1 of 3 votes, and quorum needs 2');
  expect(stdout).toContain('ping -c 3 ');
  expect(stdout).not.toMatch(/restart|undo|diff /);
});
