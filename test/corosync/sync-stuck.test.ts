import { expect, test, vi } from 'vitest';
import type { CorosyncState } from '../../exporter/collectors/state.ts';
import { parseTokenAgeMs } from '../../exporter/corosync/progress/announcements.ts';
import { TokenWaitTracker } from '../../exporter/corosync/progress/token-wait.ts';
import { AlertTracker } from '../../exporter/health/alert-tracker.ts';
import { describeQuorum } from '../../exporter/status/summary.ts';
import { corosync, pass, read } from '../support/simulation.ts';
import { buildCluster } from '../support/states.ts';
import { findProblems, listCheckIds } from './find-problems.ts';

const WRAP = 2 ** 32 / 1000;

// The token timeout is 60 s, so a membership change takes 132 s. Ages are in seconds.
test.each([
  ['an idle cluster', [0, 11, 3], false],
  ['a crash', [0, 60, 133], false],
  ['a second crash during the change', [0, 133, 205], false],
  ['a crash and stats.clear', [0, 86_400, 86_531], false],
  ['a freeze', [0, 600, 672], false],
  ['a freeze after an earlier wait', [0, 140, 0, 600], false],
  ['an uptime beyond 32 bits', [WRAP + 1], false],
  ['a wait that has ended', [0, 140, 280, 1], false],
  ['a first read during a long change', [200], false],
  ['a wait that goes on', [0, 140, 280], true],
  ['a wait that goes on after stats.clear', [0, 86_400, 86_540], true],
  ['a wait with an uptime beyond 32 bits', [WRAP, WRAP + 140, WRAP + 280], true],
  ['a first read of a stuck Corosync', [280], true],
])('after %s, with the ages %j, the token is overdue: %s', (_, ages, isOverdue) => {
  const tracker = new TokenWaitTracker();
  const results = ages.map((age) =>
    tracker.update(parseTokenAgeMs(Math.round(1000 * age)), 132_000),
  );
  expect(results.at(-1)).toBe(isOverdue);
});

async function listChecksAtTokenAge(seconds: number): Promise<readonly string[]> {
  corosync.setStats({ 'stats.srp.time_since_token_last_received': 1000 * seconds });
  await pass(2);
  return listCheckIds(await read());
}

test("a Corosync is stuck while its token's age far exceeds its own timeouts", async () => {
  expect(await listChecksAtTokenAge(0)).toEqual([]);
  expect(await listChecksAtTokenAge(7)).toEqual([]);
  expect(await listChecksAtTokenAge(13)).toEqual([]);
  expect(await listChecksAtTokenAge(14)).toEqual(['CorosyncSyncStuck']);
  expect(await listChecksAtTokenAge(0)).toEqual([]);
});

test('repeated stats.clear makes no token overdue, even if every read finds a high age', async () => {
  await listChecksAtTokenAge(0);
  for (const uptimeSeconds of [86_400, 86_415, 86_430]) {
    corosync.setStats({ 'stats.srp.time_since_token_last_received': 20 });
    expect(await listChecksAtTokenAge(uptimeSeconds)).toEqual([]);
  }
});

test('a node without quorum keeps that alert if its token is overdue', async () => {
  corosync.join([1]);
  await listChecksAtTokenAge(100);
  expect(await listChecksAtTokenAge(200)).toEqual(['CorosyncNodeWithoutQuorum']);
});

/** Like Corosync, this announces only the counts that have changed, and the gather count first. */
async function readAtCounts(operational: number, gather: number) {
  for (const [key, count] of [
    ['stats.srp.gather_entered', gather],
    ['stats.srp.operational_entered', operational],
  ])
    if (corosync.statistics.get(key) !== BigInt(count))
      corosync.setStats({ [key]: BigInt(count) });
  await pass(2);
  return read();
}

// Each pair is a read, 2 s after the last: operational_entered/gather_entered.
test.each([
  ['a first read', '2/9', false],
  ['a lost token', '2/2 2/3', true],
  ['a wait for consensus', '2/2 2/3 2/3', true],
  ['many rounds', '2/2 2/3 2/3 2/5 2/5 2/6 2/6', true],
  ['a change that has finished', '2/2 2/3 3/4', false],
  ['a whole change between two reads', '2/2 3/4 3/4', false],
  ['stats.clear', '2/2 0/0 0/0', false],
  ['stats.clear right after a change', '0/0 0/1 0/0', false],
  ['a lost token after stats.clear', '2/2 0/0 0/1', true],
  [
    'stats.clear and a change that restores the count',
    '1/1 1/2 1/2 1/2 1/2 1/2 1/2',
    false,
  ],
])('after %s, with the counts %s, the check fails: %s', async (_, reads, fails) => {
  let found: readonly string[] = [];
  for (const pair of reads.split(' ')) {
    const [operational = 0, gather = 0] = pair.split('/').map(Number);
    found = listCheckIds(await readAtCounts(operational, gather));
  }
  expect(found).toEqual(fails ? ['CorosyncSyncStuck'] : []);
});

test('the counts of a restarted Corosync are not compared with the earlier ones', async () => {
  await readAtCounts(2, 2);
  corosync.condition = 'stopped';
  await read();
  corosync.condition = 'running';
  expect((await readAtCounts(2, 4)).isGathering).toBe(false);
});

test('while Totem gathers, the snapshot keeps its quorum, but promises no spare vote', async () => {
  await readAtCounts(2, 2);
  const state = await readAtCounts(2, 3);
  expect(state.quorum?.quorate).toBe(true);
  expect(describeQuorum(state)).toBe('');
});

test('a node without quorum keeps that alert while Totem gathers', async () => {
  corosync.join([1]);
  await readAtCounts(3, 3);
  expect(listCheckIds(await readAtCounts(3, 4))).toEqual(['CorosyncNodeWithoutQuorum']);
});

/**
 * Whether the alert fires in the end. Each character is a read, 5 s after the last: `w` is a wait,
 * `t` an overdue token, and `?` an unknown result.
 */
function fires(reads: string, evidence: Partial<CorosyncState> = {}): boolean {
  const tracker = new AlertTracker();
  const results = [...reads].map((each) => {
    vi.advanceTimersByTime(5_000);
    const problems = findProblems(
      {
        ...buildCluster(),
        ...evidence,
        syncing: each === 'w',
        isTokenOverdue: each === 't',
      },
      'CorosyncSyncStuck',
    );
    return (
      tracker.update({ problems, isUnknown: () => each === '?' })[0]?.state === 'firing'
    );
  });
  return results.at(-1) === true;
}

test('one long wait fires the alert, and separate short ones do not add up', () => {
  expect(fires('w'.repeat(20))).toBe(true);
  expect(fires('.........w'.repeat(10))).toBe(false);
  expect(fires('ttw.....t')).toBe(false);
});

test('without the blocked time, changes that recur within half a minute add up', () => {
  expect(fires('.....w'.repeat(4), { isBlockedTimeComplete: false })).toBe(true);
  expect(fires('......w'.repeat(10), { isBlockedTimeComplete: false })).toBe(false);
});

test('with the blocked time, short changes do not add up, but one long change fires', () => {
  const measured = {
    isBlockedTimeComplete: true,
    recentBlockedTime: {
      seconds: 40,
      streakSeconds: 0,
      pauseSeconds: 0,
    },
  };
  expect(fires('...w'.repeat(20), measured)).toBe(false);
  expect(fires('w'.repeat(19), measured)).toBe(true);
  expect(fires(`${'w'.repeat(19)}...w`, measured)).toBe(true);
});

test('an alert that has fired resumes after a short recovery', () => {
  expect(fires(`${'w'.repeat(20)}..........w`)).toBe(true);
});

test.each(['ww?ww', 'wwtww'])('the reads %s are one wait', (reads) => {
  expect(fires(reads.repeat(4))).toBe(true);
});

test('a long wait between two overdue tokens is no recovery', () => {
  expect(fires('twwwwwwwwt')).toBe(true);
});

test('while Totem gathers, no other check is inhibited', () => {
  const links = buildCluster().links?.map((link) => ({
    ...link,
    connected: link.node.id !== 3,
  }));
  expect(listCheckIds(buildCluster({ links, isGathering: true }))).toEqual([
    'CorosyncNodeUnresponsive',
    'CorosyncSyncStuck',
  ]);
});
