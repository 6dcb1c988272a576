// @module-tag soak/corosync

import { chmodSync } from 'node:fs';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { Exporter, seesAllPeers } from '../../lab/exporter.ts';
import { Lab } from '../../lab/lab.ts';
import { readPendingChanges } from './pending-changes.ts';

const HEURISTIC = 'quorum {\ndevice {\nheuristics {\nexec_ping: true\n}\n}\n}\n';
const MISSPELT = 'totem {\ntokn: 5000\n}\n';
const KNOWN = 'totem {\nmax_messages: 20\n}\n';
/** An empty file system over /etc/corosync, as in a container. */
const WITHOUT_FILE = ['sh', '-c', 'mount -t tmpfs none /etc/corosync && exec "$0"'];

let lab: Lab;
let exporters: Exporter[];
beforeAll(async () => {
  lab = await Lab.up({
    nodes: 3,
    configure: (text) => text + HEURISTIC + MISSPELT + KNOWN,
  });
  exporters = await Exporter.startOnAllNodes(lab);
});
afterAll(() => lab?.down());

const readJson = async (nodeid: number, path: string) =>
  JSON.parse((await (exporters[nodeid - 1] as Exporter).scrape(path)).body);

function edit(change: (text: string) => string): void {
  for (const node of lab.nodes) node.configure(change);
}
const reload = async () => (await lab.exec(1, 'corosync-cfgtool', ['-R'])).code;

/** Makes the exporters read corosync.conf now, instead of within a minute. */
const forceMembershipChange = () =>
  lab.exec(1, 'corosync-cmapctl', [
    '-s',
    'runtime.force_gather',
    'str',
    `${Date.now()}`,
  ]);

async function restartExporter(nodeid: number, prefix: string[] = []): Promise<void> {
  await exporters[nodeid - 1]?.stop('SIGTERM');
  const exporter = new Exporter(lab, nodeid, {}, prefix);
  exporters[nodeid - 1] = exporter;
  await exporter.scrapeUntil(seesAllPeers(lab));
}

async function expectSameResults(unread: string[], hasHash = true): Promise<void> {
  const read = async (nodeid: number) => {
    const exporter = exporters[nodeid - 1] as Exporter;
    const hash = (await exporter.scrape()).value('corosync_config_hash');
    return { unread: await readPendingChanges(exporter), hash };
  };
  await expect
    .poll(() => read(1), { interval: 500 })
    .toEqual({ unread, hash: hasHash ? expect.any(Number) : undefined });
  await expect.poll(() => read(2), { interval: 500 }).toEqual(await read(1));
}

/** Lists the nodes for which CorosyncConfigDiffers fails, once this node has all reports. */
async function listDiffering(nodeid: number): Promise<string[] | undefined> {
  const { body } = await (exporters[nodeid - 1] as Exporter).scrape('/api/v1/status');
  if (body.includes('No report has arrived')) return undefined;
  const found = body.matchAll(/The Corosync configuration of (\w+) differs/g);
  return [...new Set(Array.from(found, ([, name = '']) => name))];
}

async function expectDiffering(nodeid: number, names: string[]): Promise<void> {
  await expect.poll(() => listDiffering(nodeid), { interval: 500 }).toEqual(names);
}

test('keys that the exporter does not know are no drift, and are part of the hash', async () => {
  await expectSameResults([]);
  for (const nodeid of [1, 2]) await expectDiffering(nodeid, []);
});

test('an exporter without the file, or that may not read it, causes no false difference', async () => {
  await restartExporter(3, WITHOUT_FILE);
  chmodSync(lab.node(2).configFile, 0);
  await restartExporter(2, [
    'setpriv',
    '--bounding-set=-dac_override,-dac_read_search',
  ]);
  for (const exporter of exporters.slice(1))
    await exporter.scrapeUntil(
      ({ value }) => value('corosync_config_file_unknown') === 1,
    );
  for (const nodeid of [1, 2, 3]) await expectDiffering(nodeid, []);
  chmodSync(lab.node(2).configFile, 0o644);
  await forceMembershipChange();
  await expectSameResults([]);
  expect(JSON.stringify(await readJson(2, '/api/v1/history'))).not.toContain(
    'A changed corosync.conf',
  );
});

test('a changed key and deleted keys are drift, and cause no false difference after a restart', async () => {
  edit((text) =>
    text.replace('tokn: 5000', 'tokn: 6000').replace(HEURISTIC, '').replace(KNOWN, ''),
  );
  await forceMembershipChange();
  await expectSameResults(['exec_ping', 'max_messages', 'tokn']);
  await restartExporter(3);
  for (const nodeid of [1, 2, 3]) await expectDiffering(nodeid, []);
});

test('a reload applies them, except the key that may need a restart', async () => {
  expect(await reload()).toBe(0);
  await expectSameResults(['tokn']);
});

test('a rejected reload leaves the old settings, and no hash', async () => {
  edit((text) => `${text.replace('tokn: 6000', '') + HEURISTIC}totem {\njoin: 1\n}\n`);
  expect(await reload()).not.toBe(0);
  await expectSameResults(['exec_ping', 'join', 'tokn'], false);
  edit((text) => text.replace('join: 1\n', 'tokn: 5000\n'));
  expect(await reload()).toBe(0);
  await expectSameResults([]);
});

test('a true difference is found in an unknown key, and on a node without the file', async () => {
  lab.node(3).configure((text) => text.replace('exec_ping: true', 'exec_ping: false'));
  expect(await reload()).toBe(0);
  for (const nodeid of [1, 2]) await expectDiffering(nodeid, ['node3']);
  lab.node(3).configure((text) => text.replace('ping: false', 'ping: true') + KNOWN);
  await restartExporter(3, WITHOUT_FILE);
  expect(await reload()).toBe(0);
  await expectDiffering(1, []);
  await expectDiffering(2, ['node3']);
});
