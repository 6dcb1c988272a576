import { writeFileSync } from 'node:fs';
import { beforeAll, expect } from 'vitest';
import { drbdMetrics } from '../../../exporter/collectors/drbd/metrics.ts';
import type { ClusterState } from '../../../exporter/health/state.ts';
import {
  formatProblemSummary,
  needsOperatorAction,
} from '../../../exporter/model/problem.ts';
import { VotequorumFlag } from '../../../src/index.ts';
import {
  setDrbdsetupScript,
  startDrbdHelper,
  waitForNextState,
} from '../../helpers/drbd-status.ts';
import { pythonTest as test } from '../../support/python.ts';
import {
  formatRebootableNodes,
  listDrbdProblems,
  procDrbdFile,
  runCheckNow,
} from './states.ts';

// The lines of /proc/drbd in these tests come from a real DRBD 8.4.11.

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
  setDrbdsetupScript(`[ "$2" = --verbose ] || exit 20\necho '${names}'`);
  startDrbdHelper();
});

const flags = VotequorumFlag.VOTEQUORUM_INFO_TWONODE;
const twoNodeCluster = { nodes: 2, needed: 1, flags };

/** Writes /proc/drbd for one volume. A complete state line gets a line of counters. */
const writeProcDrbd = (states: string, outOfSyncKiB = 0, progress = '') => {
  const text = / [rs]$/.test(states)
    ? `${states}-----\n    ${counters} oos:${outOfSyncKiB}\n${progress}`
    : states;
  writeFileSync(procDrbdFile, `${head} ${text}\n`);
};

// A node may reboot if the other node does not depend on its replica.
test.each<
  [
    title: string,
    states: string,
    outOfSyncKiB: number,
    status: number,
    mayReboot: string,
    ...summaries: string[],
  ]
>([
  [
    'connected replicas are healthy',
    '0: cs:Connected ro:Primary/Secondary ds:UpToDate/UpToDate C r',
    0,
    0,
    'node1 node2',
  ],
  [
    'a disk that was missing at boot is reported',
    '0: cs:Unconfigured',
    0,
    1,
    'node1',
    'db on node1 has no disk',
  ],
  [
    'a Diskless primary needs its peer',
    '0: cs:Connected ro:Primary/Secondary ds:Diskless/UpToDate C r',
    0,
    1,
    'node1',
    'db on node1 has no disk',
  ],
  [
    'a Diskless secondary is reported by the primary',
    '0: cs:Connected ro:Primary/Secondary ds:UpToDate/Diskless C r',
    256,
    1,
    'node2',
    'db on node2 has no disk',
  ],
  [
    'a peer that has missed no writes is only disconnected',
    '0: cs:WFConnection ro:Primary/Unknown ds:UpToDate/DUnknown C r',
    0,
    1,
    'node2',
    'db on node2 is disconnected',
  ],
  [
    'a disconnected peer is outdated once the primary has written',
    '0: cs:WFConnection ro:Primary/Unknown ds:UpToDate/DUnknown C r',
    2048,
    1,
    'node2',
    'db on node2 is not up to date',
  ],
  [
    'a secondary that the operator has disconnected may be outdated',
    '0: cs:StandAlone ro:Secondary/Unknown ds:UpToDate/DUnknown   r',
    0,
    1,
    '',
    'db on node1 may be outdated',
  ],
  [
    'an Outdated secondary reports its own replica',
    '0: cs:StandAlone ro:Secondary/Unknown ds:Outdated/DUnknown   r',
    0,
    1,
    'node1',
    'db on node1 is not up to date',
  ],
  [
    'StandAlone with out-of-sync blocks is a possible split brain',
    '0: cs:StandAlone ro:Primary/Unknown ds:UpToDate/DUnknown   r',
    256,
    2,
    '',
    'Possible DRBD split brain on db',
  ],
  [
    'the node that discards its changes after a split brain may be outdated',
    '0: cs:WFConnection ro:Secondary/Unknown ds:UpToDate/DUnknown C r',
    256,
    1,
    '',
    'db on node1 may be outdated',
  ],
  [
    'suspended I/O is critical',
    '0: cs:Connected ro:Primary/Secondary ds:UpToDate/UpToDate C s',
    0,
    2,
    '',
    'DRBD blocks I/O on db',
  ],
  [
    'a running verification is not reported',
    '0: cs:VerifyS ro:Primary/Secondary ds:UpToDate/UpToDate C r',
    16,
    0,
    'node1 node2',
  ],
  [
    'the primary reports blocks that a verification has found',
    '0: cs:Connected ro:Primary/Secondary ds:UpToDate/UpToDate C r',
    16,
    1,
    'node2',
    'db on node2 has out-of-sync blocks',
  ],
  [
    'a secondary leaves the result of a verification to the primary',
    '0: cs:Connected ro:Secondary/Primary ds:UpToDate/UpToDate C r',
    16,
    0,
    'node1 node2',
  ],
  [
    'a minor number is mapped to its resource',
    '11: cs:Connected ro:Primary/Secondary ds:Diskless/UpToDate C r',
    0,
    1,
    'node1',
    'web on node1 has no disk',
  ],
  [
    'a volume without a known resource is named after its device',
    '3: cs:WFConnection ro:Primary/Unknown ds:UpToDate/DUnknown C r',
    8,
    1,
    'node2',
    'drbd3 on node2 is not up to date',
  ],
])('%s', async (_, states, outOfSyncKiB, status, mayReboot, ...summaries) => {
  writeProcDrbd(states, outOfSyncKiB);
  const state = await waitForNextState(twoNodeCluster);
  expect(
    listDrbdProblems(state).filter(needsOperatorAction).map(formatProblemSummary),
  ).toEqual(summaries);
  expect(runCheckNow(state).status).toBe(status);
  expect(formatRebootableNodes(state)).toBe(mayReboot);
});

const readSyncedRatio = (state: ClusterState) =>
  drbdMetrics.find(({ name }) => name === 'drbd_copy_synced_ratio')?.read(state);

test('the progress refers to the whole volume, not to the current resync', async () => {
  const progress = "\t[===================>] sync'ed:100.0% (1832/2048)K\n";
  writeProcDrbd(
    '0: cs:SyncSource ro:Primary/Secondary ds:UpToDate/Inconsistent C r',
    1832,
    progress,
  );
  const state = await waitForNextState(twoNodeCluster);
  expect(runCheckNow(state).status).toBe(0);
  expect(readSyncedRatio(state)).toMatchObject([
    [{ node: 'node2' }, expect.closeTo(0.925)],
  ]);
  expect(formatRebootableNodes(state)).toBe('node2');
});

test('a resync that stays at 100 % is still reported (ganeti/ganeti#1868)', async () => {
  writeProcDrbd('0: cs:SyncSource ro:Primary/Secondary ds:UpToDate/Inconsistent C r');
  const state = await waitForNextState(twoNodeCluster);
  expect(listDrbdProblems(state)).toMatchObject([{ check: { id: 'DrbdCopyOld' } }]);
  expect(readSyncedRatio(state)).toMatchObject([[{ node: 'node2' }, 1]]);
});

test.each([
  [
    'the operator',
    'r--u--',
    'warning',
    'drbdadm resume-sync db   # resumes the resync',
  ],
  ['the peer', 'r-p---', 'info', 'drbdadm status db'],
  ['another resync', 'ra----', 'info', 'drbdadm status db'],
])(
  'a resync that waits for %s (%s) has the severity %s',
  async (_, flags, severity, command) => {
    writeProcDrbd(
      `0: cs:PausedSyncS ro:Primary/Secondary ds:UpToDate/Inconsistent C ${flags}\n    ${counters} oos:9048`,
    );
    expect(listDrbdProblems(await waitForNextState(twoNodeCluster))).toMatchObject([
      { severity, command },
    ]);
  },
);
