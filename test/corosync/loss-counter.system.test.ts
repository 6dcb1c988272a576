import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { afterEach, expect, test } from 'vitest';
import { Exporter, getConfigFilePath } from '../lab/exporter.ts';
import { Lab } from '../lab/lab.ts';
import {
  addExternalQdevice,
  startExternalQnetd,
  startQdevice,
} from '../lab/qdevice.ts';

let lab: Lab;
let exporters: Exporter[];
afterEach(() => lab?.down());

/** Starts an exporter. That of node2 serves only metrics. */
function startExporter({ nodeid }) {
  writeFileSync(getConfigFilePath(lab, nodeid), `metrics-only: ${nodeid === 2}\n`);
  return new Exporter(lab, nodeid);
}

/** Reads the counter of each node, once that has all three votes. */
const readLosses = () =>
  Promise.all(
    exporters.map(async (exporter) => {
      const { value } = await exporter.scrapeUntil(
        ({ value }) =>
          value('corosync_quorum_quorate') === 1 &&
          value('corosync_membership_members') === lab.nodes.length &&
          value('corosync_votequorum_total_votes') === 3,
        120_000,
        250,
      );
      return value('corosync_quorum_losses_total');
    }),
  );

test('only the nodes whose running Corosync lost quorum count a loss', async () => {
  lab = await Lab.up({ nodes: 3 });
  exporters = lab.nodes.map(startExporter);
  expect(await readLosses(), 'at the start').toEqual([0, 0, 0]);

  for (const [index, node] of lab.nodes.entries()) {
    await exporters[index].stop('SIGTERM');
    await node.stop();
    node.reboot();
    exporters[index] = startExporter(node);
    await node.start();
    expect(await readLosses(), `after a reboot of ${node.name}`).toEqual([0, 0, 0]);
  }

  await lab.node(3).kill();
  await lab.waitForMembership(1, [1, 2]);
  await lab.node(3).start();
  expect(await readLosses(), 'after a crash').toEqual([0, 0, 0]);

  // No scrape sees the following losses.
  lab.partition([1, 3], [2]);
  await lab.waitForMembership(2, [2], false);
  await lab.waitForMembership(1, [1, 3]);
  lab.heal();
  await lab.waitForMembership(2, [1, 2, 3]);
  expect(await readLosses(), 'after an isolation').toEqual([0, 1, 0]);

  lab.partition([1], [2], [3]);
  for (const id of [1, 2, 3]) await lab.waitForMembership(id, [id], false);
  lab.heal();
  await lab.waitForMembership(2, [1, 2, 3]);
  expect(await readLosses(), 'after a short loss').toEqual([1, 2, 1]);
});

test('a quorum device that withdraws its vote causes a loss only where quorum needed it', async () => {
  lab = await Lab.up({ nodes: 2, configure: addExternalQdevice });
  await startExternalQnetd(lab);
  const qdevices = [1, 2].map((id) => startQdevice(lab, id));
  exporters = lab.nodes.map(startExporter);
  expect(await readLosses(), 'at the start').toEqual([0, 0]);

  qdevices[1].kill();
  await once(qdevices[1], 'exit');
  await lab.node(2).stop();
  await lab.waitForMembership(1, [1]);
  await lab.node(2).start();
  startQdevice(lab, 2);
  expect(await readLosses(), 'after a restart').toEqual([0, 0]);

  // In a tie, the device votes for the lowest node ID.
  lab.partition([1], [2]);
  await lab.waitForMembership(2, [2], false);
  await lab.waitForMembership(1, [1]);
  lab.heal();
  expect(await readLosses(), 'after a split').toEqual([0, 1]);

  // The last node loses the vote without a membership change.
  await lab.node(2).stop();
  await lab.waitForMembership(1, [1]);
  qdevices[0].kill();
  const { value } = await exporters[0].scrapeUntil(
    ({ value }) => value('corosync_quorum_quorate') === 0,
  );
  expect(value('corosync_quorum_losses_total')).toBe(1);
});
