import { afterAll, beforeAll, expect, test } from 'vitest';
import { Exporter } from '../../lab/exporter.ts';
import { Lab } from '../../lab/lab.ts';
import { allowForDelay } from '../../lab/processes.ts';

let lab: Lab;
let exporters: Exporter[];
beforeAll(async () => {
  lab = await Lab.up({ nodes: 3, links: 2 });
  exporters = await Exporter.startOnAllNodes(lab);
});
afterAll(() => lab?.down());

const readPage = async (nodeid: number) =>
  (await (exporters[nodeid - 1] as Exporter).scrape('/')).body;
const ports = `  interface {
    linknumber: 0
    mcastport: 5500
  }
  interface {
    linknumber: 1
    mcastport: 5502
  }
`;
const changePorts = (text: string) => text.replace('totem {\n', `totem {\n${ports}`);

async function restart(nodeid: number): Promise<void> {
  await lab.node(nodeid).stop();
  await lab.node(nodeid).start();
}

test('a node that is the only one to load a new corosync.conf says what it has changed', async () => {
  expect(await readPage(1)).not.toContain('unapplied changes');
  for (const node of lab.nodes) node.configure(changePorts);
  // Unless Corosync changes, an exporter reads the file once a minute.
  await expect
    .poll(() => readPage(1), { timeout: allowForDelay(60) })
    .toContain('corosync.conf on node1 has unapplied changes (also node2 and node3)');
  await restart(1);
  await lab.waitForMembership(2, [2, 3]);
  await lab.waitForMembership(1, [1], false);
  await expect
    .poll(() => readPage(2))
    .toContain('corosync.conf on node2 has unapplied changes (also node3)');
  await expect.poll(() => readPage(1)).toContain('node1 has changed mcastport since');
  lab.node(1).configure((text) => text.replace(ports, ''));
  await restart(1);
  await lab.waitForMembership(1, [1, 2, 3]);
});

test('a node that is the only one not to load the new file says that the others may use it', async () => {
  lab.node(1).configure(changePorts);
  await restart(2);
  await restart(3);
  await lab.waitForMembership(2, [2, 3]);
  await expect
    .poll(() => readPage(1))
    .toContain('which the other nodes may already use');
  await restart(1);
  await lab.waitForMembership(1, [1, 2, 3]);
});
