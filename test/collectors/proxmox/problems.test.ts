import { writeFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { watchdogOf } from '../../../exporter/collectors/proxmox/problems.ts';
import { ProxmoxReader } from '../../../exporter/collectors/proxmox/reader.ts';
import { managerOf } from '../../../exporter/collectors/proxmox/services.ts';
import {
  type Files,
  file,
  idle,
  messages,
  seconds,
  started,
  stateOf,
  status,
  textOf,
  textsOf,
  three,
} from './pve.ts';

const lost =
  'HA is not ready for a failure: if one more node fails, quorum is lost, and nodes with guests reset themselves.';
const stuck =
  'vm:100, vm:101 and ct:102 cannot fail over: the other nodes would lose quorum.';
const resources = (...ids: string[]): Files => ({
  'ha/resources.cfg': ids.map((id) => `${id.replace(':', ': ')}\n`).join('\n'),
});
const old = { timestamp: seconds() - 1_728_000 };

test.each<[what: string, files: Files, says: readonly string[], members?: number[]]>([
  ['all is well', status(three), []],
  [
    'somebody has disarmed HA',
    status(three, { disarm: {} }),
    [
      'HA recovers nothing: HA is disarmed.',
      'vm:100, vm:101 and ct:102 cannot fail over: HA is disarmed.',
    ],
  ],
  [
    'the HA manager is dead',
    status(three, { timestamp: 0 }),
    [
      'HA recovers nothing: the HA manager on node1 does not work.',
      'ct:102 cannot fail over: the HA manager does not work.',
    ],
  ],
  [
    'it never ran, and shall run a guest',
    { ...status({}), ...resources('vm:100'), 'ha/manager_status': '' },
    [
      'HA recovers nothing: no node has an HA manager that works.',
      'vm:100 waits for the HA manager.',
    ],
  ],
  [
    'it stopped long before somebody gave it a guest',
    { ...status({}, old), ...resources('vm:100') },
    [
      'HA recovers nothing: the HA manager on node1 does not work.',
      'vm:100 waits for the HA manager.',
    ],
  ],
  ['it rests, because it has no guests', status({}, old), []],
  ['it sees a new guest in a moment', { ...status(three), ...resources('vm:200') }, []],
  [
    'a node without a LRM',
    status(three, {}, { node3: { ...idle, timestamp: 0 } }),
    [
      'node3 has no LRM: the HA manager cannot start guests there.',
      'vm:100, vm:101 and ct:102 cannot fail over: no LRM runs on node3.',
    ],
  ],
  [
    'one node is missing, and one has guests',
    status(three, {}, { node2: idle, node3: idle }),
    [lost, stuck],
    [1, 2],
  ],
  [
    'one node with guests is missing',
    status({ ...three, 'vm:103': started('node3'), 'vm:104': started('node3') }),
    [
      lost,
      stuck,
      'vm:103 and vm:104 are down: node3 is gone, and others take over its guests within four minutes.',
    ],
    [1, 2],
  ],
])('%s', (_, files, says, members = [1, 2, 3]) => {
  expect(textsOf(files, { members })).toEqual(says);
});

test('a node that is about to go says for which guests it waits', () => {
  const departureOf = (mode: string, rules = '') =>
    messages(
      { ...status(three, {}, { node2: { mode } }), 'ha/rules.cfg': rules },
      { outlook: { quorate: true }, isComplete: true },
    ).map(({ text, command }) => [text, command]);
  expect(departureOf('maintenance')).toEqual([
    ['node2 is in maintenance.', 'ha-manager status'],
  ]);
  const pin = 'node-affinity: pin\n\tnodes node2\n\tresources ct:102\n\tstrict 1\n';
  expect(departureOf('shutdown', pin)).toEqual([
    [
      'node2 is shutting down: it waits for ct:102, which cannot move.',
      'ha-manager set ct:102 --state stopped   # stops it, so that its node can go. Afterwards: --state started',
    ],
  ]);
});

test('another node takes over from the HA manager within three minutes', () => {
  const texts = (age: number) =>
    textsOf(status({ 'vm:100': started('node2') }, { timestamp: seconds() - age }), {
      members: [2, 3],
      outlook: { quorate: true },
    });
  expect(texts(170)).toEqual([]);
  expect(texts(200)).toEqual([
    'HA recovers nothing: no node has an HA manager that works.',
  ]);
});

test('the page knows which guests nobody recovers', () => {
  const files = {
    ...status({ 'vm:100': started('node1') }),
    guests: [
      // A guest that stands still is in HA, too.
      'vm:100 node1 io-error',
      'vm:107 node1 running',
      'ct:108 node1 ',
      'vm:109 node1 stopped',
      'vm:110 node2 running',
    ].join('\n'),
  };
  expect(textsOf(files, { isComplete: true })).toEqual([
    '1 of 3 guests on node1 and no guest on node2 are in HA.',
    'vm:100 is down: it is paused, because its disk has failed or is full.',
  ]);
});

test('a node with the server of the quorum device must not fail', () => {
  const files = { ...status(three), device: 'ct:102 node2' };
  const cost = 'so the cluster would lose two votes and its quorum';
  expect(textsOf(files, { outlook: { quorate: false } })).toContain(
    `node2 must not fail: the server of the quorum device is ct:102, which runs there, ${cost}.`,
  );
  expect(textsOf(files)).toEqual([]);
});

test('a command that can stop or move a guest says so', () => {
  const commands = [
    status(three, { disarm: {} }),
    status(three, {
      node_request: { node2: { maintenance: 1 }, node3: { maintenance: 1 } },
    }),
    status({ ...three, 'vm:100': { node: 'node1', state: 'error' } }),
  ].flatMap((files) => messages(files).map(({ command }) => command));
  const harmless = /^(ssh \S+ )?(less|pvecm|systemctl status|ha-manager status)/;
  for (const command of commands.filter((each) => each && !harmless.test(each)))
    expect(command).toMatch(/ {3}# .*(stop|move)/);
  expect(commands.join()).toMatch(/arm-ha.*node-maintenance.*--state disabled/);
});

test('the page knows whether the watchdog is armed, also without quorum', () => {
  const proxmox = new ProxmoxReader(file);
  const watchdog = (lrm: object, more = {}) => {
    writeFileSync(file, textOf(status(three, more, { node1: lrm })));
    proxmox.read([1, 2, 3]);
    return watchdogOf(proxmox.last, 1);
  };
  expect(watchdog({})).toBe(
    'After a minute without quorum or /etc/pve, node1 resets itself with 2 guests',
  );
  expect(watchdog(idle, { master_node: 'node2' })).toBe(
    'HA is idle here, so no watchdog is armed',
  );
  expect(watchdog(idle)).toBe(
    'The HA manager runs here, so node1 resets itself if Corosync hangs for a minute',
  );
  // People disarm HA before they work on the network.
  expect(watchdog(idle, { disarm: { state: 'disarming' } })).toContain('resets itself');
  expect(watchdog(idle, { disarm: { state: 'disarmed' } })).toContain('no watchdog');
  // An LRM that crashes leaves the watchdog armed, and one that somebody stops does
  // not.
  const crashed = { timestamp: 1 };
  expect(watchdog(crashed)).toContain('resets itself with');
  expect(watchdog({ ...crashed, mode: 'restart' }, { master_node: 'node2' })).toContain(
    'no watchdog',
  );
});

test('a locked guest would run again after a failure, but not after a reboot', () => {
  const files = {
    ...status(three),
    ...resources('vm:100'),
    '100.conf': 'lock: snapshot',
  };
  const { problems, services } = managerOf(stateOf(files), () => ({
    quorate: true,
    lost: [],
  }));
  expect(services[0]?.status.text).toBe('would run again');
  expect(problems).toMatchObject([
    {
      about: 'vm:100',
      what: 'is locked',
      command: 'ssh node1 qm unlock 100   # if no task works on it',
      needed: ['node1'],
    },
  ]);
});
