import { randomBytes } from 'node:crypto';
import { chmodSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { createOptionsWithStateDir, Exporter } from '../lab/exporter.ts';
import { Lab } from '../lab/lab.ts';
import { runMayRebootOnNode } from '../lab/may-reboot.ts';
import { pollUntil } from '../lab/processes.ts';
import {
  addExternalQdevice,
  startExternalQnetd,
  startQdevice,
} from '../lab/qdevice.ts';

let lab: Lab;
let exporters: Exporter[];
let devices: ReturnType<typeof startQdevice>[];
const key = randomBytes(256);

const writeKey = (nodeid: number, content: Buffer): void =>
  writeFileSync(join(dirname(lab.node(nodeid).configFile), 'authkey'), content, {
    mode: 0o400,
  });
const ask = (...args: string[]) => runMayRebootOnNode(lab, 2, '--dry-run', ...args);
const reload = async () =>
  expect((await lab.exec(1, 'corosync-cfgtool', ['-R'])).code).toBe(0);
const APPROVAL = /^0 node2 may reboot\.\n/;

beforeAll(async () => {
  lab = await Lab.up({ nodes: 2, configure: addExternalQdevice });
  for (const node of lab.nodes) {
    await node.stop();
    writeKey(node.nodeid, key);
    node.configure((text) =>
      text
        .replace('  secauth: off\n', '')
        .replace('cipher: none', 'cipher: aes256')
        .replace('hash: none', 'hash: sha256'),
    );
  }
  for (const node of lab.nodes) await node.start();
  await startExternalQnetd(lab);
  devices = lab.nodes.map(({ nodeid }) => startQdevice(lab, nodeid));
  exporters = await Exporter.startOnAllNodes(lab, createOptionsWithStateDir);
});
afterAll(() => lab?.down());

test('the command runs corosync -t, and other answers say that they could not', async () => {
  await expect.poll(() => ask()).toMatch(APPROVAL);
  expect(await ask()).not.toContain('corosync -t');
  const topic = 'whether Corosync accepts its files on node2';
  expect(await runMayRebootOnNode(lab, 1, '--dry-run', 'node2')).toContain(topic);
  const response = await exporters[1]?.scrape('/api/v1/reboot-check?node=node2');
  expect(response?.body).toContain(topic);
});

test('a file that Corosync rejects is refused, also with --accept-unknown', async () => {
  const original = readFileSync(lab.node(2).configFile, 'utf8');
  lab.node(2).configure((text) => text.replace('logging {', '$&\n  debug: yes'));
  expect(await ask('--accept-unknown')).toMatch(
    /^1 .*would not start again \(.*debug.*\nWaiting will not help/,
  );
  lab.node(2).configure(() => original);
  expect(await ask()).toMatch(APPROVAL);
});

test('the test leaves no line in the log of the running Corosync', async () => {
  const listExits = () => readFileSync(lab.node(2).logFile, 'utf8').match(/exiting/g);
  const before = listExits();
  expect(await ask()).toMatch(APPROVAL);
  expect(listExits()).toEqual(before);
});

test.each([
  ['state_dir: /', '$&missing/', 'Cannot chdir'],
  ['logfile: /', '$&missing/', "Can't open logfile"],
  ['to_syslog: no', 'to_syslog: never', 'to_syslog'],
  ['totem {', 'uidgid {\n  uid: missing\n}\n$&', '/etc/corosync/corosync.conf:2:'],
  ['quorum {', '$&\n  two_node: 1', 'two_node and device'],
])('the refusal names the error after %j becomes %j', async (right, wrong, error) => {
  const original = readFileSync(lab.node(2).configFile, 'utf8');
  lab.node(2).configure((text) => text.replace(right, wrong));
  const answer = await ask();
  lab.node(2).configure(() => original);
  expect(answer).toMatch(new RegExp(`^1 .*would not start.*${error}`));
  await expect.poll(() => ask()).toMatch(APPROVAL);
});

test('a file outside the default path is tested only if root alone can change it', async () => {
  const node = lab.node(2);
  await node.stop();
  await node.start('-c', node.configFile);
  devices[1] = startQdevice(lab, 2);
  await expect.poll(() => ask()).toMatch(APPROVAL);
  chmodSync(node.configFile, 0o664);
  const answer = await ask();
  chmodSync(node.configFile, 0o644);
  expect(answer).toMatch(/^1 .*corosync.conf is writable.*only root can change/s);
  expect(await ask()).toMatch(APPROVAL);
  expect(await ask()).not.toContain('corosync -t');
});

test('a changed key file is noticed at once, and until a reload has read it', async () => {
  writeKey(2, randomBytes(256));
  const refusal = /^1 .*authkey has changed/;
  expect(await ask()).toMatch(refusal);
  expect(await runMayRebootOnNode(lab, 1, 'node2')).toMatch(refusal);
  expect(
    await runMayRebootOnNode(lab, 1, '--dry-run', '--accept-unknown', 'node2'),
  ).toMatch(/^0 .*not proven.*\nNot proven: whether node2 has the key/);
  writeKey(2, key);
  await reload();
  await expect.poll(() => ask()).toMatch(APPROVAL);
});

test('after a reload with new settings for the quorum device, corosync-qdevice must restart', async () => {
  for (const node of lab.nodes)
    node.configure((text) =>
      text.replace('tls: off', '$&\n      connect_timeout: 7000'),
    );
  expect(await ask()).toMatch(/^1 .*connect_timeout.*see CorosyncConfigNotLoaded/s);
  await reload();
  await expect
    .poll(() => ask())
    .toMatch(/^1 .*corosync-qdevice reads its settings only when it starts/s);
  const device = devices[1];
  device?.kill();
  await pollUntil(() => device?.exitCode !== null, 30_000);
  startQdevice(lab, 2);
  await expect.poll(() => ask()).toMatch(APPROVAL);
});

test('a setting that a reload is not known to apply needs a restart', async () => {
  for (const node of lab.nodes)
    node.configure((text) => text.replace('totem {', '$&\n  link_mode: active'));
  await reload();
  expect(await ask()).toMatch(/^1 .*link_mode.*a reload cannot apply this/s);
});
