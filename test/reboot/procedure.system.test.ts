// @module-tag soak/reboots

import { readFileSync } from 'node:fs';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { createOptionsWithStateDir, Exporter, seesAllPeers } from '../lab/exporter.ts';
import { Lab } from '../lab/lab.ts';
import { runMayRebootOnNode } from '../lab/may-reboot.ts';
import { HaManager } from '../lab/proxmox.ts';

let lab: Lab;
let exporters: Exporter[];
beforeAll(async () => {
  lab = await Lab.up({
    nodes: 2,
    configure: (text) => text.replace('version: 2', '$&\n  token: 10000'),
  });
  new HaManager(lab);
  exporters = await Exporter.startOnAllNodes(lab, createOptionsWithStateDir);
});
afterAll(() => lab?.down());

/** Waits until `may-reboot` on a node prints the procedure, and returns the votes that it suggests. */
async function readSuggestedVotes(nodeid: number): Promise<string> {
  const pattern = /^1 .*Waiting will not help\..*pvecm expected (\d+)\./s;
  let answer = '';
  const ask = async () => (answer = await runMayRebootOnNode(lab, nodeid));
  await expect.poll(ask, { interval: 1_000 }).toMatch(pattern);
  return pattern.exec(answer)?.[1] ?? '';
}

test('no node gets the procedure while Corosync would not start again on the one to reboot', async () => {
  await readSuggestedVotes(2);
  const original = readFileSync(lab.node(2).configFile, 'utf8');
  lab.node(2).configure((text) => text.replace(/\}\s*$/, ''));
  for (const nodeid of [2, 1]) {
    const ask = () => runMayRebootOnNode(lab, nodeid, 'node2');
    await expect.poll(ask, { interval: 1_000 }).toMatch(/^1 .*corosync\.conf/);
    expect(await ask()).not.toContain('pvecm expected');
  }
  lab.node(2).configure(() => original);
});

test('the procedure for two Proxmox VE nodes restores quorum, and the lowered votes end with the reboot', async () => {
  const votes = await readSuggestedVotes(2);
  await exporters[1]?.stop('SIGTERM');
  await lab.node(2).stop();
  await lab.waitForMembership(1, [1], false);
  // This is the command that `pvecm expected` runs.
  await lab.exec(1, 'corosync-quorumtool', ['-e', votes]);
  await lab.waitForMembership(1, [1], true);
  expect(await runMayRebootOnNode(lab, 1)).toMatch(/^1 /);

  lab.node(2).reboot();
  await lab.node(2).start();
  const restarted = new Exporter(lab, 2, createOptionsWithStateDir(lab, 2));
  await restarted.scrapeUntil(seesAllPeers(lab));
  await lab.waitForMembership(1, [1, 2]);
  const { stdout } = await lab.exec(1, 'corosync-quorumtool', ['-s']);
  expect(stdout).toMatch(/^Expected votes: +2$.*^Quorum: +2\b/ms);
  expect(await readSuggestedVotes(1)).toBe(votes);
});
