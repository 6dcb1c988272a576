import { describe, expect, test, vi } from 'vitest';
import { ClusterMonitor } from '../../exporter/monitor/cluster-monitor.ts';
import { CmapMap, CsError } from '../../src/index.ts';
import { cluster, corosync, pass, read, scrape } from '../support/simulation.ts';

// The token timeout of the simulated cluster is 3 s.

const COUNTER = 'corosync_blocked_seconds_total';
const AGE = 'stats.srp.time_since_token_last_received';

/** Plays ticks of 1.5 s: in `#` the token is missing, and in `.` it arrives. Returns the state of the alert after each. */
async function play(ticks: string, monitor = cluster): Promise<string> {
  let states = '';
  for (const tick of ticks) {
    const start = performance.now();
    const age = Number(corosync.statistics.get(AGE));
    const isWaiting = tick === '#';
    // Totem gathers soon after the token timeout, and is operational when the token is back.
    if (isWaiting && age >= 3000)
      corosync.setStats({ 'stats.srp.gather_entered': age });
    if (!isWaiting && age > 1)
      corosync.setStats({ 'stats.srp.operational_entered': age });
    corosync.setStats({ [AGE]: isWaiting ? age + 1500 : Number(age === 0) });
    const { alerts } = await read(monitor);
    const alert = alerts.find(({ check }) => check.id === 'CorosyncSyncStuck');
    states += alert?.state[0] ?? '-';
    await pass(1.5 - (performance.now() - start) / 1000);
  }
  return states;
}

/** Each is 12 s long. */
const MOSTLY_BLOCKED = '######..';
const PARTLY_BLOCKED = '###.....';
const SERVING = '........';
const secondsUntilFiring = (states: string) => 1.5 * states.indexOf('f');

async function startMonitor(options = {}) {
  const monitor = new ClusterMonitor({ corosync, joinsGroups: false, ...options });
  await read(monitor);
  return monitor;
}

async function synchronize(seconds: number, members: number[]) {
  corosync.condition = 'syncing';
  corosync.announceMembers(members);
  await pass(seconds);
  corosync.condition = 'running';
  corosync.announceQuorum();
}

describe('the counter', () => {
  test('counts a wait for the token from its beginning, once it exceeds half of the timeout', async () => {
    await play('..#..');
    expect((await scrape())(COUNTER)).toBeLessThan(1.6);
    const before = (await scrape())(COUNTER);
    await play('####..');
    expect((await scrape())(COUNTER) - before).toBeCloseTo(6, 1);
  });

  test('takes a longer rest of the token for idle while a peer has other settings', async () => {
    const rest = async () => {
      const before = (await scrape())(COUNTER);
      for (const age of [1, 1501, 2400, 0]) {
        corosync.setStats({ [AGE]: age });
        await pass(1.5);
      }
      return (await scrape())(COUNTER) - before;
    };
    expect(await rest()).toBeGreaterThan(2);
    corosync.deliver(2, JSON.stringify({ quorate: true, down: {}, hash: 1 }));
    await pass(2);
    expect(await rest()).toBe(0);
    expect(await play(MOSTLY_BLOCKED.repeat(12))).toContain('f');
  });

  test('counts a synchronization, also without the CPG groups', async () => {
    const monitor = await startMonitor();
    void monitor.watch();
    await pass(2);
    await synchronize(7, [1, 2, 3, 4]);
    await pass(2);
    expect((await read(monitor)).blockedSeconds).toBeCloseTo(7, 0);
  });

  test('sends no request for the values that Corosync announces', async () => {
    const get = vi.spyOn(corosync.statistics, 'get');
    await read();
    const keys = get.mock.calls.map(([key]) => key);
    expect(keys).toContain('stats.srp.mtt_rx_token');
    expect(keys.filter((key) => /time_since|_entered/.test(key))).toEqual([]);
  });

  test('adds no trackers on two connections at once, however slow Corosync is', async () => {
    const connect = corosync.cmap.bind(corosync);
    const calls = { running: 0, most: 0 };
    vi.spyOn(corosync, 'cmap').mockImplementation(async (map) => {
      const cmap = await connect(map);
      if (map !== CmapMap.CMAP_MAP_STATS) return cmap;
      const track = async (key, type) => {
        calls.most = Math.max(calls.most, ++calls.running);
        await cmap.track(key, type);
        calls.running -= 1;
      };
      return { ...cmap, track };
    });
    for (corosync.delayMs = 0; corosync.delayMs <= 200; corosync.delayMs += 20) {
      await startMonitor();
      await pass(60);
    }
    expect(calls.most).toBe(1);
  });

  test('announcements do not wake the poll loop', async () => {
    await pass(2);
    const count = async () => (await read()).connectionStats.quorum.dispatches;
    const before = await count();
    for (let age = 1; age <= 5; age++) {
      corosync.setStats({ [AGE]: age });
      await pass(1.5);
    }
    expect((await count()) - before).toBe(1);
  });

  test.each([
    [
      'Corosync has no stats map',
      () => corosync.refusals.set('cmap_stats', CsError.CS_ERR_NOT_SUPPORTED),
    ],
    ['Corosync does not report the age', () => corosync.setStats({ [AGE]: undefined })],
    [
      'an idle token rests for most of its timeout',
      () => corosync.configure({ 'runtime.config.totem.hold': 2000 }),
    ],
  ])('is absent if %s', async (_, change) => {
    change();
    expect(await read(await startMonitor())).toMatchObject({
      up: true,
      blockedSeconds: undefined,
      isBlockedTimeComplete: false,
    });
  });

  test('is absent while Corosync is down, and continues after its restart', async () => {
    await play('####..');
    const before = (await scrape())(COUNTER);
    corosync.condition = 'stopped';
    expect((await scrape())(COUNTER)).toBeUndefined();
    expect((await read()).isBlockedTimeComplete).toBe(true);
    corosync.condition = 'running';
    await pass(2);
    expect((await scrape())(COUNTER)).toBe(before);
  });

  test('is absent while its dispatch fails, and then catches up', async () => {
    await pass(2);
    const fail = () =>
      corosync.failNextDispatch('cmap_stats', CsError.CS_ERR_TRY_AGAIN);
    for (let i = 0; i < 7; i++) fail();
    for (const age of [1500, 3000, 4500, 6000, 1]) corosync.setStats({ [AGE]: age });
    expect((await scrape())(COUNTER)).toBeUndefined();
    await play('........');
    expect((await scrape())(COUNTER)).toBeCloseTo(6, 1);
  });
});

describe('CorosyncSyncStuck', () => {
  test('fires at 90 s of blocked time, and without a gap until less remains in three minutes', async () => {
    await play(SERVING.repeat(15));
    const states = await play(MOSTLY_BLOCKED.repeat(20) + SERVING.repeat(10));
    expect(secondsUntilFiring(states)).toBeGreaterThan(112);
    expect(secondsUntilFiring(states)).toBeLessThan(124);
    expect(states).toMatch(/^[-p]+f+-+$/);
    expect(1.5 * states.lastIndexOf('f') - 240).toBeCloseTo(55, -1);
  });

  test('names the blocked time after a recovery, and inhibits no other check', async () => {
    await play(MOSTLY_BLOCKED.repeat(11) + SERVING);
    expect((await read()).alerts).toMatchObject([
      {
        state: 'firing',
        inhibitsNothing: true,
        cause: expect.stringMatching(
          /^Corosync was blocked for at least 90 seconds of the last three minutes\./,
        ),
      },
    ]);
  });

  test('does not fire if Corosync is blocked for less than half of the time', async () => {
    expect(await play(PARTLY_BLOCKED.repeat(30))).not.toContain('f');
  });

  test('does not begin when a node regains quorum', async () => {
    corosync.join([1]);
    await pass(2);
    await play(MOSTLY_BLOCKED.repeat(12));
    corosync.join([1, 2, 3, 4, 5]);
    expect(await play(SERVING)).not.toContain('f');
    expect((await scrape())(COUNTER)).toBeGreaterThan(100);
  });

  test('does not begin when a Corosync continues that was frozen during a synchronization', async () => {
    corosync.condition = 'syncing';
    corosync.announceMembers([1, 2, 3, 4]);
    await pass(2);
    corosync.condition = 'frozen';
    await pass(130);
    corosync.condition = 'running';
    corosync.announceQuorum();
    corosync.setStats({ [AGE]: 130_000 });
    expect(await play(SERVING)).not.toContain('f');
    expect((await scrape())(COUNTER)).toBeLessThan(20);
  });

  const override = (forSeconds: number) => ({
    settings: {
      overrides: [{ key: '', selector: { checkId: 'CorosyncSyncStuck' }, forSeconds }],
    },
  });

  test('with a longer delay, fires when the fault has lasted for that long', async () => {
    const monitor = await startMonitor(override(300));
    const seconds = secondsUntilFiring(await play(MOSTLY_BLOCKED.repeat(30), monitor));
    expect(seconds).toBeGreaterThanOrEqual(300);
    expect(seconds).toBeLessThan(345);
  });

  test('with a longer delay, does not fire after a fault that was shorter', async () => {
    const monitor = await startMonitor(override(150));
    const states = await play(MOSTLY_BLOCKED.repeat(11) + SERVING.repeat(10), monitor);
    expect(states).toContain('p'.repeat(40));
    expect(states).not.toContain('f');
  });

  test('with a shorter delay, fires for one change of that length', async () => {
    const monitor = await startMonitor(override(6));
    expect(await play('########', monitor)).toContain('f');
  });

  test('with a shorter delay, fires once half of the time has been blocked for that long', async () => {
    const monitor = await startMonitor(override(30));
    expect(await play(PARTLY_BLOCKED.repeat(15), monitor)).not.toContain('f');
    await play(SERVING.repeat(10), monitor);
    expect(
      secondsUntilFiring(await play(MOSTLY_BLOCKED.repeat(4), monitor)),
    ).toBeCloseTo(39, -0.5);
  });

  test('with a longer delay, does not fire at a short change after a shorter fault', async () => {
    const monitor = await startMonitor(override(150));
    const ticks = '#'.repeat(67) + SERVING.repeat(5) + PARTLY_BLOCKED + SERVING;
    expect(await play(ticks, monitor)).not.toContain('f');
  });

  test('does not resume at short changes after it has ended', async () => {
    const states = await play(
      '#'.repeat(67) + SERVING.repeat(12) + (PARTLY_BLOCKED + SERVING).repeat(3),
    );
    expect(states).toMatch(/^[-p]+f+[-p]+$/);
  });

  test('a new exporter holds no alert that it has raised itself', async () => {
    const monitor = await startMonitor(override(6));
    expect(await play(MOSTLY_BLOCKED + SERVING, monitor)).toMatch(/f-{10}$/);
  });

  test('before Corosync 3.1.0, failing reads still add up without the CPG groups', async () => {
    const connect = corosync.quorum.bind(corosync);
    vi.spyOn(corosync, 'quorum').mockImplementation(async () => {
      const quorum = await connect();
      const dispatch = (mode) => {
        const { code, events } = quorum.dispatch(mode);
        const old = events
          .filter(({ kind }) => kind === 'quorum')
          .map((event) => ({ ...event, ringId: { seq: event.ringId.seq } }));
        return { code, events: old };
      };
      return { ...quorum, dispatch };
    });
    for (const joinsGroups of [false, true])
      expect(await read(await startMonitor({ joinsGroups }))).toMatchObject({
        blockedSeconds: 0,
        isBlockedTimeComplete: joinsGroups,
      });
  });

  test('never fires if it is muted', async () => {
    const monitor = await startMonitor(override(Infinity));
    expect(await play(MOSTLY_BLOCKED.repeat(12), monitor)).toMatch(/^-+$/);
  });

  test('a pending alert ends with its fault', async () => {
    const monitor = await startMonitor();
    expect(await play(MOSTLY_BLOCKED + SERVING, monitor)).toMatch(/^-*p+-{10}$/);
  });
});
