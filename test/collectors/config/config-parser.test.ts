import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import {
  findChangedAddresses,
  findUnappliedConfigKeys,
} from '../../../exporter/collectors/corosync/config/config-drift.ts';
import { parseCorosyncConf } from '../../../exporter/collectors/corosync/config/config-parser.ts';
import { VotequorumFlag } from '../../../src/index.ts';
import { scaleRuns } from '../../support/quick-run.ts';
import {
  describeRunning,
  editArbitrary,
  formatConfig,
  listDifferences,
  type Settings,
  selectFileKeys,
  settingsArbitrary,
  styleArbitrary,
  toCmap,
} from './config-generator.ts';

const findDrift = (text: string, settings: Settings) =>
  findUnappliedConfigKeys(text, describeRunning(toCmap(settings)));
/** Formats a section. Commas separate its lines. */
const section = (name: string, ...parts: string[]) =>
  `${name} {\n${parts.join('\n').replaceAll(', ', '\n')}\n}\n`;
const nodelist = (...nodes: string[]) =>
  section('nodelist', ...nodes.map((node) => section('node', node)));
const link = (lines: string) => section('totem', section('interface', lines));

const TWO_NODES = {
  'nodelist.node.0.nodeid': 1,
  'nodelist.node.0.ring0_addr': '192.0.2.1',
  'nodelist.node.1.nodeid': 2,
  'nodelist.node.1.ring0_addr': '192.0.2.2',
};
const [node1, node2] = [
  'nodeid: 1, ring0_addr: 192.0.2.1',
  'nodeid: 2, ring0_addr: 192.0.2.2',
];

test('every way to write the same settings gives the same keys', async () => {
  const property = fc.property(settingsArbitrary, styleArbitrary, (settings, style) => {
    const parsed = parseCorosyncConf(formatConfig(settings, style), false);
    expect(selectFileKeys(parsed)).toEqual(selectFileKeys(toCmap(settings)));
  });
  await fc.assert(property, { seed: 64, numRuns: scaleRuns(200) });
});

test('exactly the edited keys are reported', async () => {
  const edits = fc.array(editArbitrary, { maxLength: 3 });
  const property = fc.property(
    settingsArbitrary,
    edits,
    styleArbitrary,
    (before, changes, style) => {
      const after: Settings = Object.assign({}, before, ...changes);
      const drift = findDrift(formatConfig(after, style), before);
      expect([...drift].sort()).toEqual(listDifferences(before, after));
    },
  );
  await fc.assert(property, { seed: 64, numRuns: scaleRuns(300) });
});

test('any text gives a short list of names', async () => {
  const words = [
    'totem {',
    'interface {',
    'nodelist {',
    'node {',
    '}',
    'a.: 1',
    'linknumber: 9',
  ];
  const lines = fc.array(fc.oneof(fc.constantFrom(...words), fc.string()));
  const property = fc.property(lines, fc.boolean(), (parts, isCorosync2) => {
    const running = { ...describeRunning(toCmap(TWO_NODES)), isCorosync2 };
    expect(findUnappliedConfigKeys(parts.join('\n'), running)).not.toContain('');
  });
  await fc.assert(property, { seed: 64, numRuns: scaleRuns(500) });
  const many = Array.from({ length: 1000 }, (_, i) => `exec_${i}: 1`);
  const drift = findDrift(section('totem', ...many, 'netmtu: 1400'), {});
  expect([drift.length, drift[0]]).toEqual([32, 'netmtu']);
});

// A quadratic algorithm would exceed the timeout of the test.
test.each([
  '#\n',
  '\n',
  ' ',
  '0',
  'a {\n',
  'totem.a: 1\n',
  'nodelist.node {\nname: a\n}\n',
])('a large file that repeats %j is compared', (text) => {
  const file = `${text.repeat(200_000 / text.length)}#`;
  for (const isCorosync2 of [false, true]) {
    const running = { ...describeRunning(toCmap(TWO_NODES)), isCorosync2 };
    expect(findUnappliedConfigKeys(file, running)).not.toEqual([]);
  }
});

test.each([
  ['another order', nodelist(node2, node1), []],
  ['a new nodeid', nodelist(node1.replace('1', '9'), node2), ['nodeid']],
  [
    'swapped addresses',
    nodelist(node1.replace('.2.1', '.2.2'), node2.replace('.2.2', '.2.1')),
    ['ring0_addr'],
  ],
  ['a removed node', nodelist(node2), ['nodeid', 'ring0_addr']],
  ['a repeated node', nodelist(node1, node2, node2), ['nodeid', 'ring0_addr']],
])('a nodelist with %s', (_, text, expected) => {
  expect(findDrift(text, TWO_NODES)).toEqual(expected);
});

test('values that Corosync adds or converts are not changes', () => {
  const text =
    section('totem', 'transport: udp, ip_dscp: af41, key: secret') +
    link('bindnetaddr: 192.0.2.0') +
    nodelist('ring0_addr: 192.0.2.1');
  const settings = {
    'totem.transport': 'udp',
    'totem.ip_dscp': 34,
    'totem.interface.0.bindnetaddr': '192.0.2.1',
    'totem.interface.0.mcastaddr': '239.192.1.2',
    'totem.interface.0.mcastport': 5405,
    'nodelist.node.0.ring0_addr': '192.0.2.1',
    'nodelist.node.0.nodeid': 0x40_00_02_01,
    'quorum.cancel_wait_for_all': 0,
  };
  expect(findDrift(text, settings)).toEqual([]);
  expect(findDrift(text, { ...settings, 'nodelist.node.0.nodeid': 1 })).toEqual([
    'nodeid',
  ]);
});

test('a key is not mistaken for the marker with the same name', () => {
  expect(findDrift(section('totem', 'drbd: 1'), {})).toEqual(['totem.drbd']);
});

test('Corosync 2 numbers its rings with ringnumber, and tolerates stray text', () => {
  const text = `stray\n${link('ringnumber: 1, mcastport: 5407').replaceAll('}', '} # end')}`;
  expect(parseCorosyncConf(text, true)).toEqual(
    toCmap({ 'totem.interface.1.mcastport': 5407 }),
  );
  expect(parseCorosyncConf(text, false)).toBeUndefined();
});

describe('after a reload', () => {
  const { VOTEQUORUM_INFO_WAIT_FOR_ALL, VOTEQUORUM_INFO_AUTO_TIE_BREAKER } =
    VotequorumFlag;
  const findAfterReload = (extra: string, flags: number, port = 5405) => {
    const text = nodelist(node1, node2) + extra;
    const settings = parseCorosyncConf(text, false) ?? new Map();
    const sockets = [
      { address: '192.0.2.1', port },
      { address: '198.51.100.1', port: 5500 },
    ];
    const running = { ...describeRunning(settings), wasReloaded: true };
    return findUnappliedConfigKeys(text, running, { flags, localId: 1, sockets });
  };

  test('a port is applied only if it is bound to the address of the link', () => {
    expect(findAfterReload('', 0)).toEqual([]);
    expect(findAfterReload('', 0, 5500)).toEqual(['mcastport']);
    expect(findAfterReload(link('mcastport: 5500'), 0)).toEqual(['mcastport']);
    expect(findAfterReload(link('mcastport: 5500'), 0, 5500)).toEqual([]);
    expect(findAfterReload(link('mcastport: 5500, knet_transport: sctp'), 0)).toEqual(
      [],
    );
  });

  test.each([
    ['two_node: 1', VOTEQUORUM_INFO_WAIT_FOR_ALL, []],
    ['two_node: 1, wait_for_all: 0', VOTEQUORUM_INFO_WAIT_FOR_ALL, ['wait_for_all']],
    ['two_node: 0', VOTEQUORUM_INFO_WAIT_FOR_ALL, ['wait_for_all']],
    ['auto_tie_breaker: 1', 0, ['auto_tie_breaker']],
    ['auto_tie_breaker: 1', VOTEQUORUM_INFO_AUTO_TIE_BREAKER, []],
    ['auto_tie_breaker: 1, auto_tie_breaker_node: node1', 0, []],
    ['allow_downscale: 1', 0, ['allow_downscale']],
  ])('%s is compared with the flags %i', (lines, flags, expected) => {
    expect(findAfterReload(section('quorum', lines), flags)).toEqual(expected);
  });
});

test.each([
  ['node1.example', []],
  ['192.0.2.1', []],
  ['192.0.2.9', [{ node: 'node1', running: '192.0.2.1', configured: '192.0.2.9' }]],
])(
  'a host name that has become %s has the changed addresses %j',
  (address, changed) => {
    const running = describeRunning(
      toCmap({
        'nodelist.node.0.nodeid': 1,
        'nodelist.node.0.ring0_addr': 'node1.example',
      }),
    );
    const links = [{ number: 0, address: '192.0.2.1' }];
    const nodes = [{ id: 1, name: 'node1', votes: 1, links }];
    expect(
      findChangedAddresses(nodelist(`nodeid: 1, ring0_addr: ${address}`), {
        ...running,
        value: { ...running.value, nodes },
      }),
    ).toEqual(changed);
  },
);
