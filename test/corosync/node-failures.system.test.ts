import { afterAll, beforeAll, expect, test } from 'vitest';
import { Exporter, seesAllPeers } from '../lab/exporter.ts';
import { Lab } from '../lab/lab.ts';

let lab: Lab;
let exporters: Exporter[];
beforeAll(async () => {
  // With this token timeout, a failed node is detected after two seconds.
  lab = await Lab.up({
    nodes: 3,
    configure: (text) => text.replace('version: 2', 'version: 2\n  token: 1000'),
  });
  exporters = await Exporter.startOnAllNodes(lab);
});
afterAll(() => lab?.down());

const series = (name: string, nodeid: number) =>
  `corosync_membership_node_${name}{node_id="${nodeid}",node="node${nodeid}"}`;

/** Restarts the exporter on a node. */
async function restart(nodeid: number, meanwhile = async () => {}): Promise<void> {
  await exporters[nodeid - 1]?.stop('SIGTERM');
  await meanwhile();
  exporters[nodeid - 1] = new Exporter(lab, nodeid);
}

/** Returns each exporter's failure count for each node, once all nodes are members. */
async function countFailures(): Promise<(number | undefined)[][]> {
  const isComplete = seesAllPeers(lab);
  const scrapes = [];
  for (const exporter of exporters)
    scrapes.push(await exporter.scrapeUntil(isComplete));
  return scrapes.map(({ value }) =>
    lab.nodes.map(({ nodeid }) => value(series('losses_total', nodeid))),
  );
}

const none = [0, 0, 0];

test('clean restarts of Corosync or the exporter are not counted as failures', async () => {
  const stop = () => lab.node(3).stop();
  await stop();
  await lab.node(3).start();
  expect(await countFailures()).toEqual([none, none, none]);
  // systemd stops the exporter first.
  await restart(3, async () => {
    await stop();
    await lab.node(3).start();
  });
  expect(await countFailures()).toEqual([none, none, none]);
  await Promise.all([restart(2), restart(3)]);
  expect(await countFailures()).toEqual([none, none, none]);
});

const faults: Readonly<
  Record<string, readonly [fault: () => unknown, repair: () => unknown]>
> = {
  'whose Corosync is killed': [() => lab.node(3).kill(), () => lab.node(3).start()],
  'that hangs': [() => lab.node(3).freeze(), () => lab.node(3).thaw()],
  'that is isolated': [() => lab.partition([1, 2], [3]), () => lab.heal()],
};

test.each(Object.entries(faults))(
  'a node %s counts as failed, and does not count the others as failed when it rejoins',
  async (_, [fault, repair]) => {
    const before = (await countFailures())[0]?.[2] ?? 0;
    const began = Date.now() / 1000;
    await fault();
    for (const exporter of exporters.slice(0, 2)) {
      const { value } = await exporter.scrapeUntil(
        ({ value }) => value(series('losses_total', 3)) === before + 1,
      );
      expect(value(series('last_loss_timestamp_seconds', 3))).toBeGreaterThan(began);
      expect(exporter.logLines.join('\n')).toContain('Node left unexpectedly');
    }
    await repair();
    const afterFailure = [0, 0, before + 1];
    expect(await countFailures()).toEqual([afterFailure, afterFailure, none]);
    expect((await exporters[2]?.scrape())?.body).not.toMatch(
      /^corosync_membership_node_last_loss/m,
    );
  },
);
