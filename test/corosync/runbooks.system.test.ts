// @module-tag soak/corosync

import { readFileSync } from 'node:fs';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { EXPORTER_PATH, Exporter } from '../lab/exporter.ts';
import { Lab } from '../lab/lab.ts';
import { listCommands, readManualSection } from '../support/manual.ts';

// Runs the Corosync commands that the documentation and the exporter suggest.

let lab: Lab;
beforeAll(async () => {
  const configure = (text: string) =>
    text.replace('version: 2', 'version: 2\n  config_version: 1');
  lab = await Lab.up({ nodes: 4, configure });
  await Exporter.startOnAllNodes(lab);
});
afterAll(() => lab?.down());

const run = (command: string) => lab.exec(1, 'sh', ['-c', command]);
const status = async () => (await run('corosync-quorumtool -s')).stdout;
const votes = async () => {
  const text = await status();
  const number = (name: string) =>
    Number(new RegExp(`^${name}: +(\\d+)`, 'm').exec(text)?.[1]);
  return [
    /^Quorate: +Yes/m.test(text),
    number('Expected votes'),
    number('Total votes'),
  ];
};

test('the read-only commands in the documentation succeed and change nothing', async () => {
  const text = ['docs/runbooks.md', 'docs/alerts.md'].map((file) =>
    readFileSync(file, 'utf8'),
  );
  const found = text
    .join()
    .matchAll(/(?:`|^ {4})(corosync-(?:quorum|cfg|cmap)\w+ -[lmns][^`#|\n]*)/gm);
  const commands = new Set(Array.from(found, ([, command = '']) => command.trim()));
  expect(commands.size).toBeGreaterThanOrEqual(4);
  const withoutDate = async () => (await status()).replace(/^Date:.*$/m, '');
  const before = await withoutDate();
  for (const command of commands)
    expect(await run(command), command).toMatchObject({ code: 0 });
  expect(await withoutDate()).toBe(before);
});

test('lowering the expected votes restores quorum, and is reported until they are raised again', async () => {
  await Promise.all([2, 3, 4].map((id) => lab.node(id).kill()));
  await lab.waitForMembership(1, [1], false);
  expect(await votes()).toEqual([false, 4, 1]);
  await run('corosync-quorumtool -e 1');
  await expect.poll(votes).toEqual([true, 1, 1]);
  // With three of four votes, two halves could have quorum.
  await Promise.all([2, 3].map((id) => lab.node(id).start()));
  await lab.waitForMembership(1, [1, 2, 3]);
  const check = async () => (await lab.exec(1, EXPORTER_PATH, ['check'])).stdout;
  await expect.poll(check).toContain('expected votes are too low');
  await run('corosync-quorumtool -e 4');
  await expect.poll(votes).toEqual([true, 4, 3]);
  expect(await check()).not.toContain('expected votes are too low');
});

test.each(['', 'expected_votes: 3'])(
  'the last of three nodes keeps quorum through the remedies of its alerts, and the removal of the others (%j)',
  async (setting) => {
    const configure = (text: string) =>
      text.replace('corosync_votequorum', `$&\n  ${setting}`);
    const cluster = await Lab.up({ nodes: 3, configure });
    onTestFinished(() => cluster.down());
    const exporter = new Exporter(cluster, 1);
    await exporter.scrapeUntil(
      ({ value }) => value('corosync_membership_members') === 3,
    );
    const follow = async (text: string): Promise<void> => {
      for (const command of listCommands(text, /^corosync-(quorum|cfg)tool /)) {
        const line = command.replace('VOTES', '1');
        await cluster.exec(1, 'sh', ['-c', line]);
      }
    };
    const listFailingChecks = async (): Promise<string[]> => {
      const { body } = await exporter.scrape();
      const ids = body.match(/(?<=^corosync_health_check\{check=")\w+/gm);
      return [...new Set(ids)].sort();
    };
    const countQuorumLosses = (): number =>
      readFileSync(cluster.node(1).logFile, 'utf8').split('non-primary').length;

    await Promise.all([2, 3].map((id) => cluster.node(id).kill()));
    await cluster.waitForMembership(1, [1], false);
    await follow(readManualSection('Continue without the missing nodes'));
    await cluster.waitForMembership(1, [1]);
    const losses = countQuorumLosses();

    await expect
      .poll(listFailingChecks)
      .toEqual(
        expect.arrayContaining(['CorosyncExpectedVotesTooLow', 'CorosyncNodeMissing']),
      );
    for (const id of await listFailingChecks()) {
      // Of a list of remedies, the first is the one for this situation.
      const [, fix = ''] = readManualSection(id).split('**Fix.**');
      await follow(fix.split('\n- ').slice(0, 2).join());
      await cluster.waitForMembership(1, [1]);
    }

    cluster
      .node(1)
      .configure((text) =>
        text
          .replace(/node \{\s+nodeid: [23]\n[^}]*\}/g, '')
          .replace('expected_votes: 3', 'expected_votes: 1'),
      );
    await follow(readManualSection('Remove a node'));
    await expect.poll(listFailingChecks).not.toContain('CorosyncNodeMissing');
    await cluster.waitForMembership(1, [1]);
    expect(countQuorumLosses()).toBe(losses);
  },
);
