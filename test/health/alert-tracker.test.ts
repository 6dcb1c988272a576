import { mkdtempSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { runCheck } from '../../exporter/cli/check.ts';
import { AlertTracker } from '../../exporter/health/alert-tracker.ts';
import { listProblems } from '../../exporter/health/evaluate.ts';
import { selectOwnedProblems } from '../../exporter/health/ownership.ts';
import { decideReboot } from '../../exporter/health/reboot-blockers.ts';
import { describeResourceManagers } from '../../exporter/health/resource-managers.ts';
import type { ClusterState } from '../../exporter/health/state.ts';
import { summarizeHealth } from '../../exporter/http/status-page/summary.ts';
import { critical, info, warning } from '../../exporter/model/transitional.ts';
import { buildCluster, buildPacemaker, resource } from '../support/states.ts';
import { tempDir } from '../support/temp-dir.ts';

beforeEach(() => {
  vi.useFakeTimers({ toFake: ['performance'] });
});
afterEach(() => {
  vi.useRealTimers();
});

const command = 'true';
const down = critical('web', 'is down', { command });

/** Every ten seconds. Returns after how many somebody hears of it, and for how long. */
function hear(judge: AlertTracker, problem: typeof down, seconds: number): number[] {
  const heard: number[] = [];
  for (let second = 0; second <= 1000; second += 10) {
    const found = second < seconds ? [problem] : [];
    if (judge.judge(found).length > 0) heard.push(second);
    vi.advanceTimersByTime(10_000);
  }
  return heard.length > 0 ? [heard[0] as number, heard.at(-1) as number] : [];
}

test('somebody hears of what has lasted, and for a moment longer', () => {
  expect(hear(new AlertTracker(), down, 120)).toEqual([]);
  expect(hear(new AlertTracker(), down, 300)).toEqual([120, 380]);
  expect(hear(new AlertTracker(), warning('web', 'is slow', { command }), 400)).toEqual(
    [300, 480],
  );
  expect(hear(new AlertTracker(), info('web', 'is new', { command }), 900)).toEqual([]);
  const standby = info('node1', 'is in standby', {
    command,
    patience: 600,
    later: 'warning',
  });
  expect(hear(new AlertTracker(), standby, 900)).toEqual([600, 980]);
});

test('the time while somebody works does not count afterwards', () => {
  const judge = new AlertTracker();
  const during = { ...down, patience: 3600 };
  for (let second = 0; second < 3000; second += 10) {
    expect(judge.judge([during])).toEqual([]);
    vi.advanceTimersByTime(10_000);
  }
  expect(hear(judge, down, 60)).toEqual([]);
  expect(hear(judge, down, 130)).toEqual([120, 210]);
});

test('check and the page say what the exporter has judged, also after its restart', async () => {
  const place = mkdtempSync(join(tempDir, 'judge-'));
  const file = join(place, 'problems');
  const state = buildCluster({ absent: [3] });
  const wait = async (judge: AlertTracker, seconds: number) => {
    let alerts = judge.judge(listProblems(state));
    for (let second = 0; second < seconds; second += 10) {
      vi.advanceTimersByTime(10_000);
      alerts = judge.judge(listProblems(state));
      // It writes them down.
      await sleep(5);
    }
    return { ...state, alerts };
  };
  const titleOf = (state: ClusterState) => runCheck(state).output.split(' |')[0];
  expect(titleOf(await wait(new AlertTracker(place), 290))).toBe(
    'OK - node1 has nothing to report. Too new, or reported by another node: node3 is missing',
  );

  const next = await wait(new AlertTracker(place), 110);
  const worse = 'WARNING - node3 is missing, node1 must not fail';
  expect(titleOf(next)).toBe(worse);
  expect(runCheck(next, 'node2').output).toContain('node2 must not fail');
  for (const { severity, lasted } of listProblems(next)) {
    expect(severity).toBe('warning');
    expect(lasted).toBeOneOf([300, 360]);
  }

  // A node that was rebooted for it is well now.
  expect(new AlertTracker(place).judge([])).toEqual([]);
  // The service was off for long, or its disk was full.
  const old = Date.now() / 1000 - 601;
  utimesSync(file, old, old);
  expect(new AlertTracker(place).judge([])).toEqual([]);
  for (const text of ['{', '{}']) {
    writeFileSync(file, text);
    expect(new AlertTracker(place).judge([])).toEqual([]);
  }
});

test('the settings say what is meant to be, and what may last longer', () => {
  const problems = {
    'node3 is missing': 'never',
    'has another corosync.conf': 30,
    'web cannot fail over': 7200,
  } as const;
  const state = { ...buildCluster({ absent: [3] }), settings: { problems } };
  const told = () => {
    const judge = new AlertTracker();
    const heard = new Set<string>();
    for (let second = 0; second < 1000; second += 10) {
      for (const { about, what } of judge.judge(listProblems(state)))
        heard.add(`${about} ${what}`);
      vi.advanceTimersByTime(10_000);
    }
    return [...heard];
  };
  expect(told()).toEqual(['node1 must not fail', 'node2 must not fail']);
  // The page shows it, and another node does not reboot.
  expect(listProblems(state)).toContainEqual({
    about: 'node3',
    what: 'is missing',
    severity: 'info',
    why: 'exporter.yml says that this is meant',
    command: 'ping node3',
    needed: 'others',
  });
  expect(decideReboot(state, 'node2').yes).toBe(false);
  const { text, more } = summarizeHealth(state, describeResourceManagers(state));
  expect(text).not.toContain('All nodes are here');
  expect(more.map((message) => message.text)).toContain(
    'node3 is missing: exporter.yml says that this is meant.',
  );
});

test('a node that is off on purpose does not delay what else is wrong', () => {
  const pacemaker = buildPacemaker([resource('vip', ['node1'])]);
  const options = { absent: [3], pacemaker, notReady: { 1: ['vip'] } };
  const cause = { kind: 'noNode' };
  const patienceWith = (problems: ClusterState['settings']['problems']) =>
    listProblems({
      ...buildCluster({ ...options, cause }),
      settings: { problems },
    }).find(({ what }) => what === 'cannot fail over')?.patience;
  expect(patienceWith({})).toBe(72 * 3600);
  expect(patienceWith({ 'node3 is missing': 'never' })).toBe(900);
});

test('what was told already goes on at once when it gets worse', () => {
  const judge = new AlertTracker();
  const worn = warning('web', 'is down', { command });
  expect(hear(judge, worn, 400)).toEqual([300, 480]);
  for (let second = 0; second < 400; second += 10) {
    judge.judge([worn]);
    vi.advanceTimersByTime(10_000);
  }
  expect(judge.judge([down])).toMatchObject([{ severity: 'critical' }]);
});

test('of two sources that say the same, the worse one counts', () => {
  const judge = new AlertTracker();
  const later = { ...down, severity: 'warning', patience: 3600 } as const;
  for (let second = 0; second <= 120; second += 10) {
    judge.judge([down, later]);
    vi.advanceTimersByTime(10_000);
  }
  expect(judge.judge([down, later])).toMatchObject([{ severity: 'critical' }]);
});

test('a selection that finds nothing says so', () => {
  const titles = (more: object) =>
    listProblems({ ...buildCluster(), ...more }).map(
      ({ about, what }) => `${about} ${what}`,
    );
  const settings = { problems: {}, attributes: true };
  const attributes = [{ node: 'node1', name: 'a', value: '1' }];
  const pacemaker = buildPacemaker([]);
  expect(titles({ stats: {} })).toEqual(['collector.stats selects nothing']);
  expect(titles({ stats: { 'stats.srp.mtt_rx_token': 1 }, settings })).toEqual([]);
  expect(titles({ settings, pacemaker })).toEqual([
    'pacemaker.attributes selects nothing',
  ]);
  expect(titles({ settings, pacemaker: { ...pacemaker, attributes } })).toEqual([]);
  expect(titles({ pacemaker })).toEqual([]);
});

test('a service that is down is reported by its node, or by all if that is gone', () => {
  const pacemaker = buildPacemaker([resource('vip', ['node3'])]);
  const problem = critical('vip', 'is down', { command, needed: ['node3'] });
  const reported = (absent: number[]) =>
    selectOwnedProblems(buildCluster({ absent, pacemaker }), [problem]);
  expect(reported([])).toEqual([]);
  expect(reported([3])).toEqual([problem]);
});

test('nobody hears that a node vanished if its exporter knows better a moment later', () => {
  const node = { id: 2, name: 'node2' };
  const moves = [{ node, joins: 1, leaves: 1, lastLoss: Date.now(), lossAge: 1 }];
  const [vanished = down] = listProblems({ ...buildCluster(), moves });
  expect(vanished.what).toBe('vanished');
  expect(hear(new AlertTracker(), vanished, 5)).toEqual([]);
  expect(hear(new AlertTracker(), vanished, 20)).toEqual([10, 100]);
});
