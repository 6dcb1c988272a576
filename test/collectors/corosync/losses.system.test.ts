import { afterAll, beforeAll, expect, test } from 'vitest';
import { Exporter, hasMetAll } from '../../lab/exporter.ts';
import { Lab } from '../../lab/lab.ts';

let lab: Lab;
let exporters: Exporter[];
beforeAll(async () => {
  // So that dead nodes are noticed after two seconds.
  lab = await Lab.up({
    nodes: 3,
    configure: (text) => text.replace('version: 2', 'version: 2\n  token: 1000'),
  });
  exporters = await Exporter.onAll(lab);
});
afterAll(() => lab?.down());

const series = (name: string, nodeid: number) =>
  `corosync_membership_node_${name}{node_id="${nodeid}",node="node${nodeid}"}`;

/** Ends the exporter on a node, and starts it again. */
async function restart(nodeid: number, meanwhile = async () => {}): Promise<void> {
  await exporters[nodeid - 1]?.end('SIGTERM');
  await meanwhile();
  exporters[nodeid - 1] = new Exporter(lab, nodeid);
}

/** What each node counts for each node, as soon as all are together. */
async function losses(): Promise<(number | undefined)[][]> {
  const isWhole = hasMetAll(lab);
  const scrapes = [];
  for (const exporter of exporters) scrapes.push(await exporter.until(isWhole));
  return scrapes.map(({ value }) =>
    lab.nodes.map(({ nodeid }) => value(series('losses_total', nodeid))),
  );
}

const none = [0, 0, 0];

test('no node vanishes because somebody stops Corosync or the exporter, restarts or reboots', async () => {
  const stop = () => lab.node(3).stop();
  await stop();
  await lab.node(3).start();
  expect(await losses()).toEqual([none, none, none]);
  // systemd stops the exporter first.
  await restart(3, async () => {
    await stop();
    await lab.node(3).start();
  });
  expect(await losses()).toEqual([none, none, none]);
  await Promise.all([restart(2), restart(3)]);
  expect(await losses()).toEqual([none, none, none]);
});

const faults: Readonly<
  Record<string, readonly [fault: () => unknown, repair: () => unknown]>
> = {
  'whose Corosync is killed': [() => lab.node(3).kill(), () => lab.node(3).start()],
  'that hangs': [() => lab.node(3).freeze(), () => lab.node(3).thaw()],
  'that is cut off': [() => lab.partition([1, 2], [3]), () => lab.heal()],
};

test.each(Object.entries(faults))(
  'a node %s has vanished, and accuses nobody when it is back',
  async (_, [fault, repair]) => {
    const before = (await losses())[0]?.[2] ?? 0;
    const began = Date.now() / 1000;
    await fault();
    for (const exporter of exporters.slice(0, 2)) {
      const { value } = await exporter.until(
        ({ value }) => value(series('losses_total', 3)) === before + 1,
      );
      expect(value(series('last_loss_timestamp_seconds', 3))).toBeGreaterThan(began);
      expect(exporter.lines.join('\n')).toContain('nobody had stopped Corosync there');
    }
    await repair();
    const vanished = [0, 0, before + 1];
    expect(await losses()).toEqual([vanished, vanished, none]);
    expect((await exporters[2]?.scrape())?.body).not.toMatch(
      /^corosync_membership_node_last_loss/m,
    );
  },
);
