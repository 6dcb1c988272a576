// @module-tag soak/corosync

import { readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { Lab } from '../../lab/lab.ts';
import { listCommands, readManualSection } from '../../support/manual.ts';

// Follows the runbook "Reload Corosync" with its own commands, and judges their output as it says.

let lab: Lab;
let original: string;
beforeAll(async () => {
  // Without the paths of each node, all nodes have the same file.
  const configure = (text: string) =>
    text
      .replace(/state_dir: .*/, 'state_dir: /run')
      .replace(/ logfile: .*/, ' logfile: /run/log');
  lab = await Lab.up({ nodes: 3, configure });
  original = readFileSync(lab.node(1).configFile, 'utf8');
});
afterAll(() => lab?.down());

function run(pattern: RegExp, nodeid = 1) {
  const [command = 'false'] = listCommands(
    readManualSection('Reload Corosync'),
    pattern,
  );
  return lab.exec(nodeid, 'sh', ['-c', command]);
}
const runOnAll = (pattern: RegExp) =>
  Promise.all([1, 2, 3].map((id) => run(pattern, id)));

async function findFailingCheck(): Promise<string | undefined> {
  const file = readFileSync(lab.node(1).configFile, 'utf8');
  const sums = new Set((await runOnAll(/^sha256sum/)).map(({ stdout }) => stdout));
  if (sums.size > 1 || (await runOnAll(/^corosync -t$/)).some(({ code }) => code !== 0))
    return 'files';
  const members = [
    ...(await run(/^corosync-quorumtool/)).stdout.matchAll(/(\d+) +\d+ (node\d)/g),
  ];
  if (
    members.some(([, id, name]) => !file.includes(`nodeid: ${id}\n    name: ${name}`))
  )
    return 'members';
  const expectedVotes = Number(/expected_votes: (\d+)/.exec(file)?.[1] ?? 0);
  if (2 * members.length <= Math.max(file.split('nodeid').length - 1, expectedVotes))
    return 'votes';
  const links = [
    ...(await run(/^corosync-cfgtool -n/)).stdout.matchAll(
      /LINK: (\d).*->(.*)\) enabled connected/g,
    ),
  ];
  if (
    links.some(([, link, address]) => !file.includes(`ring${link}_addr: ${address}\n`))
  )
    return 'links';
  return /token: \d\d?$/m.test(file) ? 'timeouts' : undefined;
}

type Edit = (text: string, nodeid: number) => string;

const writeKey = (nodeid: number, letter: string) =>
  writeFileSync(
    join(dirname(lab.node(nodeid).configFile), 'authkey'),
    letter.repeat(256),
  );

function editAll(edit: Edit): void {
  for (const node of lab.nodes) {
    writeKey(node.nodeid, 'k');
    node.configure(() => edit(original, node.nodeid));
  }
}

const insert =
  (section: string, lines: string): Edit =>
  (text) =>
    text.replace(`${section} {`, `$&\n${lines}`);
const addNodes = (...ids: number[]) =>
  insert(
    'nodelist',
    ids
      .map(
        (id) => `node {\nnodeid: ${id}\nname: node${id}\nring0_addr: 10.10.0.${id}\n}`,
      )
      .join('\n'),
  );
const encrypt = (text: string, hash: string) =>
  text.replace('cipher: none', 'cipher: aes256').replace('hash: none', `hash: ${hash}`);

test.each<[string, string, Edit]>([
  ['three more nodes', 'votes', addNodes(4, 5, 6)],
  ['higher expected votes', 'votes', insert('quorum', 'expected_votes: 7')],
  [
    'a replaced link',
    'links',
    (text) => text.replaceAll('ring0_addr: 10.10.', 'ring1_addr: 10.99.'),
  ],
  ['a new address', 'links', (text) => text.replace('10.10.0.3', '10.10.0.33')],
  [
    'a removed member, which cannot find itself',
    'files',
    (text) => text.replace(/node \{\s+nodeid: 3[^}]*\}/, ''),
  ],
  ['a changed node ID', 'members', (text) => text.replace('nodeid: 3', 'nodeid: 4')],
  ['a timeout in seconds', 'timeouts', insert('totem', 'token: 10')],
  [
    'different hashes',
    'files',
    (text, id) => encrypt(text, id === 3 ? 'sha1' : 'sha256'),
  ],
  [
    'different keys',
    'files',
    (text, id) => {
      writeKey(id, `${id}`);
      return encrypt(text, 'sha256');
    },
  ],
])('with %s, the runbook stops at the check of the %s', async (_, check, edit) => {
  editAll(edit);
  expect(await findFailingCheck()).toBe(check);
});

test.each([
  [
    'a longer token timeout',
    insert('totem', 'token: 5000'),
    'totem.token (u32) = 5000',
  ],
  ['one more node', addNodes(4), 'name (str) = node4'],
])('the runbook applies %s, and all nodes keep quorum', async (_, edit, setting) => {
  editAll(edit);
  expect(await findFailingCheck()).toBeUndefined();
  expect((await run(/^corosync-cfgtool -R/)).code).toBe(0);
  for (const id of [1, 2, 3]) {
    await expect
      .poll(async () => (await lab.exec(id, 'corosync-cmapctl')).stdout)
      .toContain(setting);
    await lab.waitForMembership(id, [1, 2, 3]);
  }
});
