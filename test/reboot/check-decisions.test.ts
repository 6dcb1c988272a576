import { describe, expect, test } from 'vitest';
import { allChecks } from '../../exporter/health/catalog.ts';
import { decideReboot } from '../support/reboot.ts';
import { buildCluster, buildPacemaker } from '../support/states.ts';

type Options = NonNullable<Parameters<typeof buildCluster>[0]>;

/** Returns the verdict and the code for each of three nodes, as node1 judges them. */
const askAll = (options: Options) =>
  ['node1', 'node2', 'node3'].map((node) => {
    const { verdict, code } = decideReboot(buildCluster(options), node);
    return code ? `${verdict} ${code}` : verdict;
  });

/** Expands a word such as `Hu-` to a harmful and an unknown refusal with a code, and an approval. */
const expand = (letters: string, code: string) =>
  [...letters].map(
    (each) => ({ H: `harmful ${code}`, u: `unknown ${code}` })[each] ?? 'safe',
  );

const withConfiguration = (changes: object): Options => ({
  configuration: {
    ...(buildCluster().configuration as NonNullable<Options['configuration']>),
    ...changes,
  },
});

test('a reason not to refuse is one sentence, and each check that it names can refuse', () => {
  const refusing = allChecks
    .filter(({ rebootRefusal }) => rebootRefusal.kind !== 'none')
    .map(({ id }) => id);
  for (const { id, rebootRefusal } of allChecks) {
    if (rebootRefusal.kind !== 'none') continue;
    expect(rebootRefusal.because, id).toMatch(/^[^.]+\.$/);
    for (const named of rebootRefusal.because.match(
      /\b(Corosync|Pacemaker|Proxmox|Drbd)[A-Z]\w+/g,
    ) ?? [])
      expect(refusing, id).toContain(named);
  }
});

test('a refusal uses only the labels of its check', () => {
  for (const { id, labels, rebootRefusal } of allChecks) {
    if (rebootRefusal.kind === 'none') continue;
    const used = Array.from(
      JSON.stringify(rebootRefusal).matchAll(/\{(\w+)\}/g),
      ([, name]) => name,
    );
    if (rebootRefusal.nodes === 'node' || rebootRefusal.nodes === 'others')
      used.push('node');
    expect(labels, id).toEqual(expect.arrayContaining(used));
  }
});

describe('nodes with different settings', () => {
  /** A word is the hash of a node, and the config_version that it sends. */
  const withReports = (words: string): Options => ({
    peerReports: Object.fromEntries(
      words.split(' ').map(([hash = '', version], index) => [
        index + 1,
        {
          quorate: true,
          knownKeysHash: hash.charCodeAt(0),
          configVersion: version ? Number(version) : undefined,
        },
      ]),
    ),
  });

  test.each([
    ['one node has missed a change', 'b2 b2 a1', '--H'],
    ['two nodes have missed a change', 'b2 a1 a1', 'HHH'],
    ['the versions are equal', 'a1 b1 a1', '-u-'],
    ['the other nodes have no version, which Corosync accepts', 'b2 a0 a0', 'u--'],
    ['an exporter does not send its version', 'b2 a a1', 'uuu'],
    ['an exporter does not send its version, and nothing differs', 'a1 a a', '---'],
  ])('%s', (_, reports, expected) => {
    expect(askAll(withReports(reports))).toEqual(
      expand(expected, 'CorosyncConfigDiffers'),
    );
  });

  test('the refusal names the nodes that could not rejoin', () => {
    expect(decideReboot(buildCluster(withReports('b2 a1 a1')))).toMatchObject({
      permanent: true,
      nextStep: expect.stringMatching(/on node2 and node3.*config_version 2/),
    });
  });

  test('a report that is still to come is awaited, but not that of a node without an exporter', () => {
    const ask = (members: Record<number, number>) =>
      askAll({
        ...withReports('a1 a1'),
        groups: [{ name: 'corosync-exporter', members }],
      });
    expect(ask({ 1: 1, 2: 1, 3: 1 })).toEqual(expand('uuu', 'ChecksUnknown'));
    expect(ask({ 1: 1, 2: 1 })).toEqual(expand('---', ''));
  });
});

const withSbd = (watchdogSeconds: number, more: object = {}): Options => ({
  pacemaker: buildPacemaker([], {
    reboot: {
      node: 'node1',
      state: 'complete',
      risks: [],
      interruptions: [],
      assumptions: [],
    },
    fencingTimeouts: {
      watchdogSeconds: 20,
      controllerVersion: '3.0.0',
      delayedDevices: [],
    },
  }),
  sbdTimeouts: { isDiskless: true, watchdogSeconds, ...more },
});
const withDevices = (...states: boolean[]): Options => ({
  ...withSbd(5),
  sbd: states.map((up, index) => ({ device: `/dev/disk${index}`, up })),
});
const withSbdProcesses = (members: Record<number, number>): Options => ({
  ...withSbd(5),
  groups: [
    { name: 'crmd', members: { 1: 1, 2: 1, 3: 1 } },
    { name: 'sbd:cluster', members },
  ],
});

test.each<[string, string, () => Options]>([
  [
    'CorosyncConfigReloadFailed',
    'u--',
    () => withConfiguration({ reloadFailed: true }),
  ],
  ['CorosyncExpectedVotesTooLow', 'HHH', () => withConfiguration({ expectedVotes: 1 })],
  [
    'DrbdCannotStart',
    'u--',
    () => ({
      drbdModuleFault: { kind: 'missing', kernel: '6.1', configFile: 'r0.res' },
    }),
  ],
  ['PacemakerSbdTimeoutConflict', 'H--', () => withSbd(30)],
  [
    'PacemakerSbdTimeoutConflict',
    'H--',
    () => ({ ...withSbd(5), ...withConfiguration({ qdeviceSyncTimeoutSeconds: 30 }) }),
  ],
  ['PacemakerSbdCannotFence', 'uuu', () => withDevices(true, false, false)],
  ['PacemakerSbdDown', '-u-', () => withSbdProcesses({ 1: 1, 2: 0, 3: 1 })],
])('%s refuses the nodes whose reboot it endangers: %s', (code, expected, build) => {
  expect(askAll(build())).toEqual(expand(expected, code));
});

test.each<[string, () => Options]>([
  ['CorosyncLinkDown', () => ({ broken: [[1, 2]] })],
  [
    'CorosyncExpectedVotesTooLow',
    () => ({
      ...withConfiguration({
        expectedVotes: 2,
        nodes: buildCluster({ nodes: 4 }).configuration?.nodes,
      }),
      nodes: 4,
    }),
  ],
  ['PacemakerSbdDeviceDown', () => withDevices(true, true, false)],
  ['PacemakerSbdTimeoutConflict', () => withSbd(5, { startDelaySeconds: 2 })],
  ['PacemakerSbdMissing', () => withSbdProcesses({ 1: 1, 3: 1 })],
])('a cluster that is only weakened by %s can be updated', (id, build) => {
  expect(buildCluster(build()).problems.map(({ check }) => check.id)).toContain(id);
  expect(askAll(build())).toEqual(['safe', 'safe', 'safe']);
});
