import { readFileSync } from 'node:fs';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { EXPORTER_PATH, Exporter } from '../lab/exporter.ts';
import { Lab } from '../lab/lab.ts';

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
