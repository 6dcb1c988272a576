import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { createOptionsWithStateDir, Exporter, seesAllPeers } from '../lab/exporter.ts';
import { Lab } from '../lab/lab.ts';
import { runMayRebootOnNode } from '../lab/may-reboot.ts';
import { pollUntil } from '../lab/processes.ts';

const NODE_IDS = [1, 2, 3];
/** Three concurrent requests cost a denied node eight messages, and its budget is one a second. */
const ROUND_MS = 8_000;

let lab: Lab;
let exporters: Exporter[];
beforeAll(async () => {
  lab = await Lab.up({ nodes: 3 });
  exporters = await Exporter.startOnAllNodes(lab, createOptionsWithStateDir);
  await waitUntilReady();
});
afterAll(() => lab?.down());

const runMayReboot = (id: number, ...args: string[]): Promise<string> =>
  runMayRebootOnNode(lab, id, ...args);

/** Starts a node's exporter, and waits until it has joined the others. */
async function startExporter(id: number): Promise<void> {
  const exporter = new Exporter(lab, id, createOptionsWithStateDir(lab, id));
  exporters[id - 1] = exporter;
  await exporter.scrapeUntil(seesAllPeers(lab));
}

const stopExporter = (id: number) => exporters[id - 1]?.stop('SIGTERM');

/** Waits until all exporters answer. A request for an unknown node takes no lock. */
async function waitUntilReady(): Promise<void> {
  for (const id of NODE_IDS) {
    const isReady = async () => /Unknown node/.test(await runMayReboot(id, 'node9'));
    expect(await pollUntil(isReady), `node${id} answers`).toBe(true);
  }
}

/** Waits until `may-reboot` with these arguments gives the expected answer on a node. */
const expectAnswer = (id: number, args: readonly string[], answer: RegExp) =>
  expect.poll(() => runMayReboot(id, ...args)).toMatch(answer);

/** Returns the holder according to a node's /api/v1/status. */
async function readHolder(id: number): Promise<string | undefined> {
  const response = await exporters[id - 1]?.scrape('/api/v1/status');
  return JSON.parse(response?.body ?? '').rebootLock.node;
}

const expectHolder = (name: string | undefined, ids = NODE_IDS) =>
  expect.poll(() => Promise.all(ids.map(readHolder))).toEqual(ids.map(() => name));

/** Asks on all nodes at once, expects that one gets the lock, and lets that node reboot. */
async function competeForLock(): Promise<void> {
  const results = await Promise.all(NODE_IDS.map((id) => runMayReboot(id)));
  const granted = NODE_IDS.filter((id) =>
    results[id - 1]?.startsWith(`0 node${id} may reboot.\n`),
  );
  expect(granted, results.join('\n')).toHaveLength(1);
  const [holder = 0] = granted;
  for (const other of NODE_IDS.filter((id) => id !== holder))
    expect(results[other - 1]).toMatch(
      new RegExp(`^1 .*node${holder} holds the reboot lock`),
    );
  // A new boot ID releases the lock.
  lab.node(holder).reboot();
  await stopExporter(holder);
  await startExporter(holder);
  await waitUntilReady();
}

test(
  'exactly one of three concurrent requests is granted, and the denials name the holder',
  competeForLock,
);

test('ten rounds of concurrent requests each have one winner', {
  tags: 'soak/reboots',
}, async () => {
  for (let round = 0; round < 10; round++) {
    await sleep(ROUND_MS);
    await competeForLock();
  }
});

test('the lock survives a rolling restart of all exporters, until it is released', async () => {
  await expectAnswer(1, [], /^0 node1 may reboot\.\nThe reboot lock expires at/);
  for (const id of NODE_IDS) {
    await stopExporter(id);
    await startExporter(id);
  }
  await expectHolder('node1');
  expect(await runMayReboot(2)).toMatch(/^1 .*node1 holds the reboot lock/);
  await expectAnswer(3, ['--release'], /^0 node1 no longer holds/);
  await expectHolder(undefined);
});

test('the lock survives SIGKILL of the last exporter that has not restarted, before it can hand over', {
  tags: 'soak/reboots',
}, async () => {
  await expectAnswer(1, [], /^0 /);
  exporters[2]?.process.kill('SIGSTOP');
  for (const id of NODE_IDS.slice(0, 2)) await exporters[id - 1]?.stop('SIGKILL');
  for (const id of NODE_IDS.slice(0, 2))
    exporters[id - 1] = new Exporter(lab, id, createOptionsWithStateDir(lab, id));
  for (const id of NODE_IDS.slice(0, 2))
    await exporters[id - 1]?.scrapeUntil(seesAllPeers(lab));
  await exporters[2]?.stop('SIGKILL');
  await startExporter(3);
  await expectHolder('node1');
  await expectAnswer(2, [], /^1 .*node1 holds the reboot lock/);
  await expectAnswer(3, ['--release'], /^0 node1 no longer holds/);
  await expectHolder(undefined);
});

test('a holder that is shutting down blocks the others even without the lock, and a lock for an offline node outlasts its return', {
  tags: 'soak/reboots',
}, async () => {
  await expectAnswer(1, [], /^0 /);
  await stopExporter(1);
  await exporters[1]?.scrapeUntil((scrape) => !seesAllPeers(lab)(scrape));
  expect(await runMayReboot(2, '--release')).toMatch(/^1 .*--force/);
  // This leaves the same state as an expiry, which would take ten minutes.
  await expectAnswer(2, ['--release', '--force'], /^0 /);
  await expectAnswer(2, [], /^1 .*not responding on node1/);
  await lab.node(1).stop();
  await expectAnswer(2, [], /^1 .*node1 is offline/);

  await expectAnswer(2, ['node1'], /^0 /);
  await expectHolder('node1', [2, 3]);
  await lab.node(1).start();
  await startExporter(1);
  await expectAnswer(2, [], /^1 .*node1 holds the reboot lock/);
  await stopExporter(1);
  lab.node(1).reboot();
  await startExporter(1);
  await expectHolder(undefined);
});
