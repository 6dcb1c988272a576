import { afterAll, beforeAll, expect, test } from 'vitest';
import { Exporter } from '../../lab/exporter.ts';
import { Lab } from '../../lab/lab.ts';

let lab: Lab;
let exporters: Exporter[];
beforeAll(async () => {
  lab = await Lab.up({ nodes: 3, links: 2 });
  exporters = await Exporter.onAll(lab);
});
afterAll(() => lab?.down());

const pageOf = async (nodeid: number) =>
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

test('a node that alone has read a new corosync.conf comes back with the advice of its page', async () => {
  expect(await pageOf(1)).not.toContain('has not read');
  for (const node of lab.nodes) node.configure(changePorts);
  await expect
    .poll(() => pageOf(1))
    .toContain('node1, node2 and node3 have not read corosync.conf');
  await restart(1);
  await lab.waitFor(2, [2, 3]);
  await lab.waitFor(1, [1], false);
  await expect.poll(() => pageOf(2)).toContain('node2 and node3 have not read');
  await expect.poll(() => pageOf(1)).toContain('undo its last change here');
  lab.node(1).configure((text) => text.replace(ports, ''));
  await restart(1);
  await lab.waitFor(1, [1, 2, 3]);
});

test('a node that alone has not read it comes back with a restart', async () => {
  lab.node(1).configure(changePorts);
  await restart(2);
  await restart(3);
  await lab.waitFor(2, [2, 3]);
  await expect.poll(() => pageOf(1)).toContain('systemctl restart corosync   # reads');
  await restart(1);
  await lab.waitFor(1, [1, 2, 3]);
});
