import { beforeEach, expect, test } from 'vitest';
import { corosyncCollector } from '../../../exporter/collectors/corosync/collector.ts';
import { UNKNOWN_FILE } from '../../../exporter/corosync/client.ts';
import type { NodeReportSharedWithPeers } from '../../../exporter/model/peers.ts';
import { findProblems } from '../../corosync/find-problems.ts';
import { listProblems } from '../../support/evaluate.ts';
import { corosync, pass, read } from '../../support/simulation.ts';
import { buildCluster } from '../../support/states.ts';
import { runCollectorChecks } from '../run-collector-checks.ts';

/** The corosync.conf that matches the running configuration of the simulation. */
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

/** Waits until the file is checked again, which happens once a minute. */
const readProblems = async () => {
  await pass(62);
  return listProblems(await read()).map(({ check, labels, cause }) => [
    check.id,
    labels.node,
    cause,
  ]);
};
const driftInKeys = (keys: string) => [
  [
    'CorosyncConfigNotLoaded',
    'node1',
    `the file differs from the running configuration in ${keys}`,
  ],
];

beforeEach(() =>
  corosync.configure({
    'totem.version': 2,
    'totem.interface.1.knet_transport': 'sctp',
    // Corosync leaves this key in cmap after parsing the file.
    'totem.interface.ringnumber': '1',
  }),
);

test('quorum options with which Corosync would not start are named', async () => {
  corosync.file = `${conf}quorum {\nprovider: corosync_votequorum\ntwo_node: 1\ndevice {\nmodel: net\n}\n}`;
  const cause = expect.stringMatching(/would not start.*two_node and device/);
  expect(await readProblems()).toEqual([['CorosyncConfigNotLoaded', 'node1', cause]]);
});

test('a changed corosync.conf is reported until Corosync has loaded it', async () => {
  corosync.file = conf;
  expect(await readProblems()).toEqual([]);
  corosync.file = conf.replace('config_version: 7', 'config_version: 8\n  token: 5000');
  expect(await readProblems()).toEqual(driftInKeys('config_version and token'));
  corosync.configure({ 'totem.config_version': 8, 'totem.token': 5000 });
  await pass(1);
  expect(listProblems(await read())).toEqual([]);
});

test.each([
  ['a new node', '  node {\n    ring0_addr: 192.0.2.6\n  }\n}\n', 'ring0_addr'],
  ['a new two_node option', '}\nquorum {\n  two_node: 1\n}\n', 'two_node'],
])('%s in the file is reported as unapplied', async (_, end, name) => {
  corosync.file = conf.replace(/\}\n$/, end);
  expect(await readProblems()).toEqual(driftInKeys(name));
});

test('no reload is suggested for a key that needs a restart', async () => {
  corosync.file = conf.replace('name: demo', 'name: new');
  await pass(62);
  const [problem] = listProblems(await read());
  expect(problem?.command).toContain('a reload cannot apply this');
  expect(problem?.blocksRebootOf).toEqual(['node1']);
});

test('a removed node is a change, but logging options and custom node keys are not', async () => {
  const logging =
    'logging {\n  # {\n  to_syslog: yes\n  logger_subsys {\n    subsys: QUORUM\n  }\n}\n';
  corosync.file = conf.replace('nodeid: 1', 'nodeid: 1\n    rack: 7') + logging;
  expect(await readProblems()).toEqual([]);
  corosync.file = conf.replace(/ {2}node \{\n {4}nodeid: 5[^}]*\}\n/, '');
  expect(await readProblems()).toEqual(
    driftInKeys('nodeid, name, ring0_addr and ring1_addr'),
  );
});

test("a peer's changed certificates are reported, and its DRBD marker is not a changed key", async () => {
  corosync.deliver(
    2,
    JSON.stringify({ quorate: true, unread: ['certificates', 'drbd'] }),
  );
  const state = await read();
  expect(findProblems(state, 'CorosyncQdeviceCertificatesNotLoaded')).toMatchObject([
    {
      labels: { node: 'node2' },
      owners: ['node2'],
      command: expect.stringMatching(/^ssh node2 corosync-qdevice-tool /),
    },
  ]);
  expect(findProblems(state, 'CorosyncConfigNotLoaded')).toEqual([]);
});

test('a restart of corosync-qdevice is not suggested while a node is offline', () => {
  const views: Record<number, NodeReportSharedWithPeers> = {
    1: { quorate: true, pendingChanges: ['certificates'] },
  };
  const [problem] = findProblems(
    buildCluster({ absent: [3], peerReports: views }),
    'CorosyncQdeviceCertificatesNotLoaded',
  );
  expect(problem?.command).toMatch(/^corosync-qdevice-tool -s /);
});

test('the next step shows the file, or compares it with that of a member with other changes', () => {
  const getCommand = (ids: readonly number[], key: string) => {
    const views = Object.fromEntries(
      ids.map((id): [number, NodeReportSharedWithPeers] => [
        id,
        { quorate: true, pendingChanges: [key] },
      ]),
    );
    return findProblems(
      buildCluster({ peerReports: views }),
      'CorosyncConfigNotLoaded',
    )[0]?.command;
  };
  expect(getCommand([1, 2, 3], 'token')).toMatch(/^cat .*CorosyncConfigNotLoaded/);
  expect(getCommand([1, 2, 3], 'knet_link_priority')).toMatch(
    /^cat .*CorosyncConfigNotLoaded/,
  );
  expect(getCommand([1, 2], 'token')).toMatch(/^diff .*ssh node3 /);
});

test('a syntax error blocks the reboot, and no reload is suggested', async () => {
  corosync.file = conf.replace('totem {', 'totem { # the protocol');
  await pass(62);
  expect(findProblems(await read(), 'CorosyncConfigNotLoaded')).toMatchObject([
    { command: 'corosync -t', blocksRebootOf: ['node1'] },
  ]);
});

test('the check is unknown if the file cannot be read', async () => {
  const listUnknown = async () =>
    runCollectorChecks(corosyncCollector, await read()).unknownIds;
  corosync.file = conf;
  await pass(62);
  expect(await listUnknown()).not.toContain('CorosyncConfigNotLoaded');
  corosync.file = UNKNOWN_FILE;
  expect(await readProblems()).toEqual([]);
  expect(await listUnknown()).toContain('CorosyncConfigNotLoaded');
});

test.each([
  ['wait_for_all', 1],
  ['last_man_standing', 1],
  ['last_man_standing_window', 20_000],
])('a reload does not clear a change of %s', async (name, value) => {
  await read();
  corosync.file = `${conf}quorum {\n  ${name}: ${value}\n}\n`;
  corosync.configure({ 'config.reload_in_progress': 0, [`quorum.${name}`]: value });
  expect(await readProblems()).toEqual(driftInKeys(name));
  const [problem] = listProblems(await read());
  expect(problem?.command).toContain('a reload cannot apply this');
  // Undoing the change is enough, although cmap still has the new value.
  corosync.file = conf;
  expect(await readProblems()).toEqual([]);
});

test('a rejected file blocks the reboot, but raises no second alert and suggests no reload', () => {
  const peerReports = { 1: { quorate: true, pendingChanges: ['nodeid'] } };
  const cluster = buildCluster({ peerReports });
  const configuration = cluster.configuration && {
    ...cluster.configuration,
    reloadFailed: true,
  };
  const state = { ...cluster, configuration };
  expect(findProblems(state, 'CorosyncConfigNotLoaded')).toMatchObject([
    {
      forSeconds: Infinity,
      blocksRebootOf: ['node1'],
      command: 'journalctl -u corosync -p err -n 20',
    },
  ]);
});
