import { beforeEach, expect, test } from 'vitest';
import { lacksDrbd } from '../../../exporter/collectors/corosync/config-drift.ts';
import { listProblems } from '../../../exporter/health/evaluate.ts';
import { corosync, pass, read } from '../../support/simulation.ts';

/** The corosync.conf that Corosync has read. */
const conf = `totem {
  # A comment with a brace {
  version: 2
  cluster_name: demo
  config_version: 7
  crypto_cipher: aes256
  crypto_hash: sha256
  interface {
    linknumber: 1
    knet_transport: sctp
  }
}
nodelist {
${[1, 2, 3, 4, 5]
  .map(
    (id) => `  node {
    nodeid: ${id}
    name: node${id}
    ring0_addr: 192.0.2.${id}
    ring1_addr: 192.0.2.${10 + id}
  }
`,
  )
  .join('')}}
`;
const problems = async () => {
  await pass(62);
  return listProblems(await read()).map(
    ({ about, what, why }) => `${about} ${what}: ${why}`,
  );
};

beforeEach(() =>
  corosync.configure({
    'totem.version': 2,
    'totem.interface.1.knet_transport': 'sctp',
    // Corosync leaves it behind.
    'totem.interface.ringnumber': '1',
  }),
);

test('a corosync.conf that Corosync has not read is named, until it has', async () => {
  corosync.file = conf;
  expect(await problems()).toEqual([]);
  corosync.file = conf.replace('config_version: 7', 'config_version: 8\n  token: 5000');
  const text =
    'a restart of Corosync would change config_version and token there, and perhaps cut the node off';
  expect(await problems()).toEqual([`node1 has not read corosync.conf: ${text}`]);
  corosync.configure({ 'totem.config_version': 8, 'totem.token': 5000 });
  await pass(1);
  expect(listProblems(await read())).toEqual([]);
});

test.each([
  ['a node is new', '  node {\n    ring0_addr: 192.0.2.6\n  }\n}\n', 'ring0_addr'],
  ['two_node is set', '}\nquorum {\n  two_node: 1\n}\n', 'two_node'],
])('%s, and Corosync does not know', async (_, end, name) => {
  corosync.file = conf.replace(/\}\n$/, end);
  expect(await problems()).toEqual([
    expect.stringContaining(`would change ${name} there`),
  ]);
});

test('a reload does not help if Corosync has to start for that', async () => {
  corosync.file = conf.replace('name: demo', 'name: new');
  await pass(62);
  const [problem] = listProblems(await read());
  expect(problem?.command).toContain('stop Corosync on all nodes');
  expect(problem?.needed).toEqual(['node1']);
});

test('a node that is not in corosync.conf any more; logging and own keys mean nothing', async () => {
  const logging =
    'logging {\n  # {\n  to_syslog: yes\n  logger_subsys {\n    subsys: QUORUM\n  }\n}\n';
  corosync.file = conf.replace('nodeid: 1', 'nodeid: 1\n    rack: 7') + logging;
  expect(await problems()).toEqual([]);
  corosync.file = conf.replace(/ {2}node \{\n {4}nodeid: 5[^}]*\}\n/, '');
  expect(await problems()).toEqual([
    expect.stringContaining('would change name, ring0_addr and ring1_addr there'),
  ]);
});

test('all nodes hear which other files a node has not read', async () => {
  corosync.deliver(
    2,
    JSON.stringify({ quorate: true, unread: ['certificates', 'drbd'] }),
  );
  expect(
    listProblems(await read()).map(({ about, what }) => `${about} ${what}`),
  ).toEqual(['node2 has not read new certificates', 'node2 would start without DRBD']);
});

test('two nodes with one name are told apart', async () => {
  corosync.configure({ 'nodelist.node.1.name': 'node1' });
  await pass(1);
  expect(
    (await read()).configuration?.nodes.map(({ name }) => name).slice(0, 3),
  ).toEqual(['node1', '192.0.2.2', 'node3']);
});

test('a kernel without the module of DRBD that runs now is one to be afraid of', () => {
  const other = 'kernel/fs/ext4/ext4.ko.xz: kernel/fs/jbd2/jbd2.ko.xz\n';
  const own = `${other}updates/dkms/drbd.ko: kernel/lib/libcrc32c.ko\n`;
  const old = `${other}kernel/drivers/block/drbd/drbd.ko: kernel/lib/lru_cache.ko\n`;
  const redHat = `${other}weak-updates/drbd9x/drbd.ko.xz: kernel/lib/libcrc32c.ko.xz\n`;
  expect(lacksDrbd(own, own)).toBe(false);
  expect(lacksDrbd(old, old)).toBe(false);
  expect(lacksDrbd(own, redHat)).toBe(false);
  expect(lacksDrbd(own, other)).toBe(true);
  expect(lacksDrbd(own, old)).toBe(true);
  // What has nothing to do with DRBD.
  expect(lacksDrbd(other, other)).toBe(false);
  expect(lacksDrbd(own, `${other}updates/drbd_transport_tcp.ko:\n`)).toBe(true);
});
