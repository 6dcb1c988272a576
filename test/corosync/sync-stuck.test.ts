import { expect, test, vi } from 'vitest';
import { TokenWaitTracker } from '../../exporter/collectors/links/token-wait.ts';
import { TotemTimeoutTracker } from '../../exporter/collectors/links/totem-timeouts.ts';
import { MembershipTracker } from '../../exporter/corosync/membership.ts';
import type { CorosyncState } from '../../exporter/corosync/state.ts';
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
  const results = ages.map((age) => tracker.update(Math.round(1000 * age), 132_000));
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

test('a node without quorum keeps that alert if its token is overdue', async () => {
  corosync.join([1]);
  await listChecksAtTokenAge(100);
  expect(await listChecksAtTokenAge(200)).toEqual(['CorosyncNodeWithoutQuorum']);
});

async function readAtCounts(operational: number, gather: number) {
  corosync.setStats({
    'stats.srp.operational_entered': BigInt(operational),
    'stats.srp.gather_entered': BigInt(gather),
  });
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
  ['a lost token after stats.clear', '2/2 0/0 0/1', true],
  [
    'stats.clear and a change that restores the count',
    '1/1 1/2 1/2 1/2 1/2 1/2',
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
 * `t` an overdue token, and `?` an unknown result. `W` is a wait after a timeout of Totem.
 */
function fires(reads: string, evidence: Partial<CorosyncState> = {}): boolean {
  const tracker = new AlertTracker();
  const results = [...reads].map((each) => {
    vi.advanceTimersByTime(5_000);
    const problems = findProblems(
      {
        ...buildCluster(),
        ...evidence,
        ...(each === 'W' && { hasRecentTotemTimeout: true }),
        syncing: each === 'w' || each === 'W',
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

const UNTROUBLED = { hasRecentTotemTimeout: false, hasRecentBlockingChange: false };

test.each([
  { hasRecentTotemTimeout: true },
  { hasRecentBlockingChange: true },
  { hasRecentTotemTimeout: undefined },
  { hasRecentBlockingChange: undefined },
])('with %o, changes that recur within half a minute add up', (evidence) => {
  expect(fires('.....w'.repeat(4), { ...UNTROUBLED, ...evidence })).toBe(true);
  expect(fires('......w'.repeat(10), { ...UNTROUBLED, ...evidence })).toBe(false);
});

test('the short changes of a rolling restart do not add up, but one long change fires', () => {
  expect(fires('...w'.repeat(20), UNTROUBLED)).toBe(false);
  expect(fires('w'.repeat(19), UNTROUBLED)).toBe(true);
  expect(fires(`${'w'.repeat(19)}...w`, UNTROUBLED)).toBe(true);
});

test('the change before the first timeout that a node counts is part of the fault', () => {
  expect(fires('w.....W.....W.....W', UNTROUBLED)).toBe(true);
});

test.each([
  'operational_token_lost',
  'gather_token_lost',
  'commit_token_lost',
  'recovery_token_lost',
  'consensus_timeouts',
])('an increase of %s is a recent timeout for three minutes', async (name) => {
  const readAfter = async (seconds: number) => {
    await pass(seconds);
    return (await read()).hasRecentTotemTimeout;
  };
  expect(await readAfter(2)).toBe(false);
  corosync.setStats({ [`stats.srp.${name}`]: 1n });
  expect(await readAfter(2)).toBe(true);
  expect(await readAfter(170)).toBe(true);
  expect(await readAfter(12)).toBe(false);
});

// The reads are 200 s apart, and `R` is a restart of Corosync.
test.each([
  ['a first read of earlier timeouts', '4', true],
  ['old timeouts', '4 4', false],
  ['stats.clear', '4 0', false],
  ['a timeout after stats.clear', '4 1', true],
  ['a clean restart', '4 R 0', false],
  ['as many timeouts after a restart', '4 R 4', true],
])('after %s, with the sums %s, a timeout is recent: %s', (_, reads, isRecent) => {
  const tracker = new TotemTimeoutTracker();
  for (const each of reads.split(' ')) {
    vi.advanceTimersByTime(200_000);
    if (each === 'R') tracker.reset();
    else tracker.update(Number(each));
  }
  expect(tracker.hasRecentTimeout).toBe(isRecent);
});

test('timeouts from before the first read count for a minute, which is less than the delay', () => {
  const tracker = new TotemTimeoutTracker();
  tracker.reset();
  const readAfter = (seconds: number) => {
    vi.advanceTimersByTime(1000 * seconds);
    tracker.update(4);
    return tracker.hasRecentTimeout;
  };
  expect([0, 59, 1].map(readAfter)).toEqual([true, true, false]);
});

test('counters that cannot be read do not prove that there was no timeout', () => {
  const tracker = new TotemTimeoutTracker();
  expect(tracker.hasRecentTimeout).toBeUndefined();
  tracker.update(0);
  vi.advanceTimersByTime(61_000);
  expect(tracker.hasRecentTimeout).toBeUndefined();
});

test('a synchronization of over five seconds is recent for three minutes', () => {
  const tracker = new MembershipTracker({ enter() {} }, () => {});
  const synchronize = (seq: bigint, seconds: number) => {
    const ring = { ringId: { nodeid: 1, seq }, members: [1, 2] };
    tracker.handle({ kind: 'nodelist', ...ring, joined: [], left: [] });
    vi.advanceTimersByTime(1000 * seconds);
    tracker.handle({ kind: 'quorum', ...ring, quorate: true });
    return tracker.hasRecentBlockingChange;
  };
  expect(tracker.hasRecentBlockingChange).toBeUndefined();
  expect(synchronize(1n, 0)).toBe(false);
  expect(synchronize(2n, 5)).toBe(false);
  vi.advanceTimersByTime(10_000);
  expect(synchronize(3n, 6)).toBe(true);
  vi.advanceTimersByTime(170_000);
  expect(synchronize(4n, 1)).toBe(true);
  vi.advanceTimersByTime(10_000);
  expect(synchronize(5n, 1)).toBe(false);
  expect(synchronize(6n, 600)).toBe(true);
  vi.advanceTimersByTime(180_000);
  expect(synchronize(7n, 1)).toBe(false);
});

test('a crash with a return within the token timeout is recent for three minutes, and a clean restart is not', () => {
  const tracker = new MembershipTracker({ enter() {} }, () => {});
  let seq = 0n;
  const change = (members: number[], joined: number[], left: number[]) => {
    seq += 4n;
    const ring = { ringId: { nodeid: 1, seq }, members };
    tracker.handle({ kind: 'nodelist', ...ring, joined, left });
    tracker.handle({ kind: 'quorum', ...ring, quorate: true });
    return tracker.hasRecentBlockingChange;
  };
  expect(change([1, 2, 3], [], [])).toBe(false);
  expect(change([1, 2], [], [3])).toBe(false);
  // One node returns while the next one stops.
  expect(change([1, 3], [3], [2])).toBe(false);
  expect(change([1, 2, 3], [2], [])).toBe(false);
  expect(change([1, 2, 3], [3], [3])).toBe(true);
  vi.advanceTimersByTime(179_000);
  expect(tracker.hasRecentBlockingChange).toBe(true);
  vi.advanceTimersByTime(1000);
  expect(tracker.hasRecentBlockingChange).toBe(false);
});

test.each([
  [2, 4, 1, true],
  [4, 2, 4, true],
  [9, 1, 1, true],
  [20, 1, 4, true],
  [2, 5, 6, true],
  [20, 3, 8, true],
  [2, 3, 5, false],
  [20, 2, 6, false],
  [20, 5, 15, false],
])(
  '%d synchronizations of %d s with pauses of %d s count as a long one: %s',
  (count, seconds, pauseSeconds, isLong) => {
    const tracker = new MembershipTracker({ enter() {} }, () => {});
    // The exporter does not see the first ring's synchronization.
    for (let seq = 0n; seq <= count; seq++) {
      const ring = { ringId: { nodeid: 1, seq }, members: [1, 2] };
      tracker.handle({ kind: 'nodelist', ...ring, joined: [], left: [] });
      vi.advanceTimersByTime(1000 * seconds);
      tracker.handle({ kind: 'quorum', ...ring, quorate: true });
      vi.advanceTimersByTime(1000 * pauseSeconds);
    }
    expect(tracker.hasRecentBlockingChange).toBe(isLong);
  },
);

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
