import { writeFileSync } from 'node:fs';
import { beforeAll, expect, test } from 'vitest';
import { decideReboot } from '../../../exporter/health/reboot-blockers.ts';
import { VotequorumFlag } from '../../../src/index.ts';
import { answer, next, start } from '../../helpers/drbd-status.ts';
import { check, proc, saidBy, textOf } from './states.ts';

// What a real DRBD 8.4.11 has written in /proc/drbd.

const head =
  'version: 8.4.11 (api:1/proto:86-101)\nsrcversion: 38031647EEF756E2E7AF5CF\n';
const counters = 'ns:512 nr:0 dw:256 dr:25048 al:9 bm:0 lo:0 pe:0 ua:0 ap:0 ep:1 wo:f';
const names = `db role:Primary suspended:no
    write-ordering:flush
  volume:0 minor:0 disk:UpToDate
      size:24536 read:25048 written:256 al-writes:9 bm-writes:0 upper-pending:0
      lower-pending:0 al-suspended:no blocked:no
  peer connection:Connecting role:Unknown congested:no
    volume:0 replication:Off peer-disk:DUnknown resync-suspended:no
        received:0 sent:512 out-of-sync:0 pending:0 unacked:0

web role:Primary suspended:no
  volume:0 minor:10 disk:UpToDate
      size:16344 read:16344 written:0 al-writes:8 bm-writes:0 upper-pending:0
  volume:1 minor:11 disk:UpToDate
      size:16344 read:16344 written:0 al-writes:8 bm-writes:0 upper-pending:0`;
beforeAll(() => {
  answer(`[ "$2" = --verbose ] || exit 20\necho '${names}'`);
  start();
});

/** Of node1, which asks node2. */
const flags = VotequorumFlag.VOTEQUORUM_INFO_TWONODE;
const options = { nodes: 2, needed: 1, flags };

const play = (states: string, missing = 0, more = '') => {
  const text = / [rs]$/.test(states)
    ? `${states}-----\n    ${counters} oos:${missing}\n${more}`
    : states;
  writeFileSync(proc, `${head} ${text}\n`);
};

/** The nodes that may reboot are those of which nobody needs the data. */
test.each<
  [
    title: string,
    states: string,
    missing: number,
    status: number,
    mayReboot: string,
    ...lines: string[],
  ]
>([
  [
    'connected',
    '0: cs:Connected ro:Primary/Secondary ds:UpToDate/UpToDate C r',
    0,
    0,
    'node1 node2',
  ],
  [
    'the disk was missing when the node started',
    '0: cs:Unconfigured',
    0,
    1,
    'node1',
    'db on node1 has no disk',
  ],
  [
    'the primary has lost its disk',
    '0: cs:Connected ro:Primary/Secondary ds:Diskless/UpToDate C r',
    0,
    1,
    'node1',
    'db on node1 has no disk',
  ],
  [
    'the secondary has lost its disk',
    '0: cs:Connected ro:Primary/Secondary ds:UpToDate/Diskless C r',
    256,
    1,
    'node2',
    'db on node2 has no disk',
  ],
  [
    'no connection, and nothing was written',
    '0: cs:WFConnection ro:Primary/Unknown ds:UpToDate/DUnknown C r',
    0,
    1,
    'node2',
    'db on node2 is not connected',
  ],
  [
    'no connection, and the primary writes',
    '0: cs:WFConnection ro:Primary/Unknown ds:UpToDate/DUnknown C r',
    2048,
    1,
    'node2',
    'db on node2 is not up to date',
  ],
  [
    'somebody has disconnected the secondary',
    '0: cs:StandAlone ro:Secondary/Unknown ds:UpToDate/DUnknown   r',
    0,
    1,
    '',
    'db on node1 might be old',
  ],
  [
    'the secondary knows that it is old',
    '0: cs:StandAlone ro:Secondary/Unknown ds:Outdated/DUnknown   r',
    0,
    1,
    'node1',
    'db on node1 is not up to date',
  ],
  [
    'both have written, and refuse each other',
    '0: cs:StandAlone ro:Primary/Unknown ds:UpToDate/DUnknown   r',
    256,
    2,
    '',
    'db might have a split brain',
  ],
  [
    'the same during the repair, seen by the node that gives up its changes',
    '0: cs:WFConnection ro:Secondary/Unknown ds:UpToDate/DUnknown C r',
    256,
    1,
    '',
    'db on node1 might be old',
  ],
  [
    'suspended',
    '0: cs:Connected ro:Primary/Secondary ds:UpToDate/UpToDate C s',
    0,
    2,
    '',
    'db cannot be used',
  ],
  [
    'a verification',
    '0: cs:VerifyS ro:Primary/Secondary ds:UpToDate/UpToDate C r',
    16,
    0,
    'node1 node2',
  ],
  [
    'it has found something',
    '0: cs:Connected ro:Primary/Secondary ds:UpToDate/UpToDate C r',
    16,
    1,
    'node2',
    'db on node2 differs',
  ],
  [
    'the same, seen by the secondary',
    '0: cs:Connected ro:Secondary/Primary ds:UpToDate/UpToDate C r',
    16,
    0,
    'node1 node2',
  ],
  [
    'the second volume of web has no disk',
    '11: cs:Connected ro:Primary/Secondary ds:Diskless/UpToDate C r',
    0,
    1,
    'node1',
    'web on node1 has no disk',
  ],
  [
    'a volume without a known name',
    '3: cs:WFConnection ro:Primary/Unknown ds:UpToDate/DUnknown C r',
    8,
    1,
    'node2',
    'drbd3 on node2 is not up to date',
  ],
])('%s', async (_, states, missing, status, mayRebootNow, ...lines) => {
  play(states, missing);
  const state = await next(options);
  const found = ['node1', 'node2'].filter((node) => decideReboot(state, node).yes);
  expect([
    check(state).status,
    found.join(' '),
    ...saidBy(state).map((line) => line.replace(/:.*/, '')),
  ]).toEqual([status, mayRebootNow, ...lines]);
});

test('how much is there, and not how much of the rest is copied', async () => {
  const progress = "\t[===================>] sync'ed:100.0% (1832/2048)K\n";
  play(
    '0: cs:SyncSource ro:Primary/Secondary ds:UpToDate/Inconsistent C r',
    1832,
    progress,
  );
  const state = await next(options);
  expect(check(state).status).toBe(0);
  expect(textOf(state)).toContain('db on node2 is not up to date: 92 % are there');
  expect(decideReboot(state, 'node1').yes).toBe(false);
});

test('ganeti/ganeti#1868: everything is copied, and DRBD does not notice', async () => {
  play('0: cs:SyncSource ro:Primary/Secondary ds:UpToDate/Inconsistent C r');
  expect(textOf(await next(options))).toContain(
    'db on node2 is not up to date: 100 % are there',
  );
});

test.each([
  [
    'node1',
    'PausedSyncS',
    'Primary/Secondary ds:UpToDate/Inconsistent C r--u--',
    'drbdadm resume-sync db',
  ],
  [
    'node2',
    'PausedSyncT',
    'Secondary/Primary ds:Inconsistent/UpToDate C r-p---',
    'ssh node2 drbdadm resume-sync db',
  ],
])('somebody has paused the copying on %s', async (node, state, states, command) => {
  play(`0: cs:${state} ro:${states}\n    ${counters} oos:9048`);
  expect(check(await next(options)).output).toContain(
    `63 % are there, and somebody has paused the rest on ${node}. Next step: ${command}`,
  );
});

test('a new connection repairs what a verification has found', async () => {
  play('0: cs:Connected ro:Primary/Secondary ds:UpToDate/UpToDate C r', 16);
  expect(check(await next(options)).output).toContain(
    'Next step: drbdadm disconnect db; drbdadm connect db   # copies them. Meanwhile, node2 cannot take over',
  );
});
