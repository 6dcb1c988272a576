import { expect, test } from 'vitest';
import type { CephDaemon } from '../../exporter/model/ceph.ts';
import {
  askCephIfLocalDaemonsCanStop,
  type CephQueryOptions,
} from '../../exporter/reboot/ceph/query.ts';
import { createFakeCeph, type FakeCephReply } from '../support/fake-ceph.ts';

type Replies = Readonly<Record<string, FakeCephReply>>;

const daemons: readonly CephDaemon[] = [
  { type: 'mds', id: 'a' },
  { type: 'mgr', id: 'a' },
  { type: 'mon', id: 'a' },
  { type: 'osd', id: '0' },
  { type: 'osd', id: '1' },
];

const replyWithOsds = (
  third = { up: 1, in: 1 },
  lastUpChange = '2020-01-01T10:41:20.123456+0100',
): Replies => ({
  'osd dump --format=json': {
    stdout: `\n${JSON.stringify({
      last_up_change: lastUpChange,
      osds: [
        { osd: 0, up: 1, in: 1 },
        { osd: 1, up: 1, in: 1 },
        { osd: 2, ...third },
      ],
    })}`,
  },
});

const replyWithQuorum = (quorum: string[], monitors = ['a', 'b', 'c']): Replies => ({
  'quorum_status --format=json': {
    stdout: JSON.stringify({
      quorum_names: quorum,
      monmap: { mons: monitors.map((name) => ({ name })) },
    }),
  },
});

const replyWithGroups = (state = 'active+clean'): Replies => ({
  'status --format=json': {
    stdout: JSON.stringify({
      pgmap: {
        num_pgs: 8,
        pgs_by_state: [
          { state_name: 'active+clean', count: 6 },
          { state_name: state, count: 2 },
        ],
      },
    }),
  },
});

const healthy: Replies = {
  'mgr stat': {},
  'mds metadata a': {},
  'mds ok-to-stop a': {},
  ...replyWithQuorum(['a', 'b', 'c']),
  'tell mon.* version': {},
  'mon ok-to-stop a': {},
  ...replyWithOsds(),
  'tell osd.* version': {},
  ...replyWithGroups(),
  'osd ok-to-stop 0 1': {},
};

const thirdOsdIsSilent: Replies = {
  'tell osd.* version': {
    stdout:
      'osd.0: {\n    "version": "16.2.15"\n}\nosd.1: {\n    "version": "16.2.15"\n}\n',
    stderr: 'Error ENXIO: problem getting command descriptions from osd.2\n',
    status: 6,
  },
};

async function ask(changes: Replies = {}, options: CephQueryOptions = {}) {
  const { program, listCommands } = createFakeCeph({ ...healthy, ...changes });
  const decision = await askCephIfLocalDaemonsCanStop({
    program,
    listDaemons: () => daemons,
    ...options,
  });
  return { decision, refusal: decision?.refusal, commands: listCommands() };
}

test('a healthy Ceph approves, and gets only read-only commands, with all OSDs together', async () => {
  const { decision, commands } = await ask();
  expect(decision).toEqual({ daemons: ['mds.a', 'mgr.a', 'mon.a', 'osd.0', 'osd.1'] });
  expect(commands).toEqual(Object.keys(healthy));
});

test('Ceph is not asked on a node without daemons', async () => {
  expect(await ask({}, { listDaemons: () => [] })).toEqual({ commands: [] });
});

test('a node with only a monitor does not depend on the OSDs', async () => {
  const { decision } = await ask(replyWithOsds({ up: 0, in: 1 }), {
    listDaemons: () => [{ type: 'mon', id: 'a' }],
  });
  expect(decision).toEqual({ daemons: ['mon.a'] });
});

test.each(Object.keys(healthy))(
  'a failure of "ceph %s" is a refusal',
  async (command) => {
    const stderr = 'a line of the log\nError EBUSY: unsafe to stop.\n';
    const { refusal } = await ask({ [command]: { stderr, status: 16 } });
    expect(refusal).toContain(`(ceph ${command}: Error EBUSY: unsafe to stop).`);
  },
);

test.each<[string, Replies, string]>([
  ['another OSD is down', replyWithOsds({ up: 0, in: 1 }), 'osd.2 is down'],
  ['an OSD is dead, but still counts as up', thirdOsdIsSilent, 'from osd.2'],
  ['another monitor is down', replyWithQuorum(['a', 'b']), 'mon.c is not in'],
  [
    'the monitor is of another cluster',
    replyWithQuorum(['x'], ['x']),
    'mon.a is running',
  ],
  [
    'placement groups are degraded',
    replyWithGroups('active+recovering+degraded'),
    "2 of Ceph's 8",
  ],
  [
    'placement groups are in an unknown state',
    replyWithGroups('unknown'),
    'not recovered',
  ],
  [
    'the status has no placement groups',
    { 'status --format=json': { stdout: '{}' } },
    'format',
  ],
  ['the OSD map is not JSON', { 'osd dump --format=json': { stdout: 'ok' } }, 'format'],
  ['the OSD map has no time', replyWithOsds(undefined, 'never'), 'format'],
  ['the quorum is not JSON', { 'quorum_status --format=json': {} }, 'format'],
])(
  'the reboot is refused although ok-to-stop agrees, if %s',
  async (_, replies, reason) => {
    expect((await ask(replies)).refusal).toContain(reason);
  },
);

test.each(['active+clean+scrubbing+deep', 'active+remapped+backfilling'])(
  'placement groups that are %s have all their replicas',
  async (state) => {
    expect((await ask(replyWithGroups(state))).refusal).toBeUndefined();
  },
);

test("the scores inf and nan in Reef's OSD map are accepted", async () => {
  const command = 'osd dump --format=json';
  const stdout = `${healthy[command]?.stdout}`.replace(
    '{',
    '{"pools":[{"score":inf,"raw":-nan}],',
  );
  expect((await ask({ [command]: { stdout } })).refusal).toBeUndefined();
});

const busy = { stderr: 'Error EBUSY: no', status: 16 };
const noKey = {
  stderr: '[errno 2] RADOS object not found (error connecting to the cluster)',
  status: 1,
};

test.each<[string, Replies, boolean, RegExp]>([
  [
    'there are too few monitors',
    { ...replyWithQuorum(['a', 'b'], ['a', 'b']), 'mon ok-to-stop a': busy },
    false,
    /Add monitors/,
  ],
  [
    'a clean pool has no replica to spare',
    { 'osd ok-to-stop 0 1': busy },
    false,
    /min_size/,
  ],
  ['root has no key', { 'mgr stat': noKey }, true, /keyring/],
])('waiting does not help if %s', async (_, replies, isUnknown, nextStep) => {
  expect((await ask(replies)).decision).toMatchObject({
    isUnknown,
    isPermanent: true,
    nextStep: expect.stringMatching(nextStep),
  });
});

test('output that is not understood does not hide a refusal of ok-to-stop', async () => {
  const { decision } = await ask({
    'osd dump --format=json': {},
    'osd ok-to-stop 0 1': busy,
  });
  expect(decision).toMatchObject({
    isUnknown: false,
    refusal: expect.stringContaining('EBUSY'),
  });
  expect(decision?.isPermanent).toBeUndefined();
});

test('an OSD that Ceph does not know is refused', async () => {
  const listDaemons = (): CephDaemon[] => [{ type: 'osd', id: '7' }];
  const { refusal } = await ask({ 'osd ok-to-stop 7': {} }, { listDaemons });
  expect(refusal).toContain('osd.7 is running');
});

test('the reboot is refused just after an OSD has started', async () => {
  // Slightly in the future, as with another clock, which also leaves a slow test more time.
  const now = new Date(Date.now() + 10_000).toISOString();
  expect((await ask(replyWithOsds(undefined, now))).refusal).toContain('30 s ago');
});

test('an OSD that is down and out does not block reboots', async () => {
  const { decision } = await ask({
    ...replyWithOsds({ up: 0, in: 0 }),
    ...thirdOsdIsSilent,
  });
  expect(decision).toEqual({ daemons: expect.any(Array) });
});

test('a command that hangs is killed at the deadline', async () => {
  const { refusal } = await ask({ 'mgr stat': { hangs: true } }, { timeoutMs: 200 });
  expect(refusal).toContain('no answer in time');
});

test('a missing ceph command is a permanent refusal', async () => {
  expect((await ask({}, { program: '/nonexistent/ceph' })).decision).toMatchObject({
    refusal: expect.stringContaining('not found'),
    isPermanent: true,
    nextStep: expect.stringContaining('ceph-common'),
  });
});

test('a failure to list the daemons is a refusal', async () => {
  const listDaemons = (): never => {
    throw new Error('EACCES');
  };
  expect((await ask({}, { listDaemons })).refusal).toContain('EACCES');
});
