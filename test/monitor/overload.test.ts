import { expect, onTestFinished, test, vi } from 'vitest';
import type { ComponentStatusReader } from '../../exporter/collectors/collector.ts';
import { createDemoCorosync } from '../../exporter/demo/scenario.ts';
import { shareResponseBetweenRequests } from '../../exporter/http/shared-response.ts';
import { ClusterMonitor } from '../../exporter/monitor/cluster-monitor.ts';
import { pass, read, whileTimePasses } from '../support/simulation.ts';

/**
 * Returns a function that imitates synchronous work: the clock and the CPU time advance,
 * but no timer or I/O callback runs.
 */
function simulateBusyProcess(): (durationMs: number) => void {
  const readClock = performance.now.bind(performance);
  let busyMs = 0;
  const spies = [
    vi.spyOn(performance, 'now').mockImplementation(() => readClock() + busyMs),
    vi.spyOn(process, 'cpuUsage').mockImplementation((before) => ({
      user: 1000 * busyMs - (before?.user ?? 0),
      system: 0,
    })),
  ];
  onTestFinished(() => {
    for (const spy of spies) spy.mockRestore();
  });
  return (durationMs) => {
    busyMs += durationMs;
  };
}

test('concurrent callers share one read, and a later caller gets a new one', async () => {
  const report = vi.fn(() => ({}));
  const monitor = new ClusterMonitor({
    corosync: createDemoCorosync(),
    joinsGroups: true,
    readers: [{ name: 'pacemaker', report }],
  });
  await whileTimePasses(Promise.all(Array.from({ length: 200 }, () => monitor.read())));
  expect(report).toHaveBeenCalledOnce();
  await read(monitor);
  expect(report).toHaveBeenCalledTimes(2);
});

test.each([
  // A read then takes 8 ms, and the last callers need one more.
  ['responds in 2 ms', 'running', 2, 1_000 / 8 + 1],
  ['freezes', 'frozen', 0, 3],
] as const)(
  'a flood of callers causes few reads if Corosync %s',
  async (_, condition, delayMs, maxReads) => {
    const report = vi.fn(() => ({}));
    const corosync = createDemoCorosync();
    const readers = [{ name: 'pacemaker', report }];
    const monitor = new ClusterMonitor({ corosync, joinsGroups: true, readers });
    await read(monitor);
    report.mockClear();
    Object.assign(corosync, { condition, delayMs });
    const states: Promise<unknown>[] = [];
    for (let caller = 0; caller < 1_000; caller += 1) {
      states.push(monitor.read());
      await vi.advanceTimersByTimeAsync(1);
    }
    await whileTimePasses(Promise.all(states));
    expect(report.mock.calls.length).toBeLessThanOrEqual(maxReads);
  },
);

test('a reboot is not decided on a read that began before the request', async () => {
  const report = vi.fn(() => ({}));
  const corosync = createDemoCorosync();
  const monitor = new ClusterMonitor({
    corosync,
    joinsGroups: true,
    readers: [{ name: 'pacemaker', report }],
  });
  corosync.delayMs = 10;
  await whileTimePasses(Promise.all([monitor.read(), monitor.reboots.judge(1)]));
  expect(report).toHaveBeenCalledTimes(2);
});

test.each([
  ['liveness probe', 10],
  ['probe for a membership change', 210],
])('a busy exporter does not blame Corosync for a late %s', async (_, busyAtMs) => {
  const work = simulateBusyProcess();
  const corosync = createDemoCorosync();
  const onEvent = vi.fn();
  const monitor = new ClusterMonitor({ corosync, joinsGroups: true, onEvent });
  await read(monitor);
  await pass(2);
  onEvent.mockClear();
  corosync.delayMs = 200;
  const reading = monitor.read();
  await vi.advanceTimersByTimeAsync(busyAtMs);
  work(10_000);
  await pass(3);
  expect(await reading).toMatchObject({ up: true, syncing: false });
  expect(onEvent).not.toHaveBeenCalled();
});

test('a scrape on a host that leaves the exporter a tenth of the time ends within three seconds', async () => {
  const work = simulateBusyProcess();
  let workMs = 100;
  const reader: ComponentStatusReader = {
    name: 'pacemaker',
    report() {
      work(workMs);
      return {};
    },
  };
  const corosync = createDemoCorosync();
  const monitor = new ClusterMonitor({
    corosync,
    joinsGroups: true,
    readers: [reader],
  });
  await read(monitor);
  await pass(2);
  workMs *= 10;
  corosync.delayMs = 400;
  corosync.configure({ 'totem.config_version': 8 });
  expect(await read(monitor)).toMatchObject({ up: true, syncing: false });
});

test('a flood of requests for an expensive response leaves half of the time free', async () => {
  const work = simulateBusyProcess();
  const format = vi.fn(() => {
    work(100);
    return 'page';
  });
  const respond = shareResponseBetweenRequests(async () => undefined, format);
  const responses: Promise<Buffer>[] = [];
  for (let request = 0; request < 200; request += 1) {
    responses.push(respond());
    await vi.advanceTimersByTimeAsync(1);
  }
  const bodies = await whileTimePasses(Promise.all(responses));
  expect(new Set(bodies.map(String))).toEqual(new Set(['page']));
  expect(format).toHaveBeenCalledTimes(3);
});
