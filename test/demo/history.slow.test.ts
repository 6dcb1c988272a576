import { afterEach, expect, test, vi } from 'vitest';
import { startDemoCluster } from '../../exporter/demo/scenario.ts';
import { groupEventsIntoIncidents } from '../../exporter/history/incidents/incidents.ts';
import { ClusterMonitor } from '../../exporter/monitor/cluster-monitor.ts';

const CYCLE_SECONDS = 195;

vi.mock('node:timers/promises', async (original) => ({
  ...(await original<typeof import('node:timers/promises')>()),
  setTimeout: (delayMs: number) =>
    new Promise((resolve) => setTimeout(resolve, delayMs)),
}));
vi.mock('node:os', async (original) => ({
  ...(await original<typeof import('node:os')>()),
  uptime: () => 1000 + performance.now() / 1000,
}));
afterEach(() => vi.useRealTimers());

test('the history of the demo has a crash and an isolation in each cycle, as that of a real cluster', async () => {
  vi.useFakeTimers({
    toFake: [
      'Date',
      'performance',
      'setTimeout',
      'clearTimeout',
      'setInterval',
      'clearInterval',
    ],
  });
  const { corosync, pacemaker } = startDemoCluster();
  const monitor = new ClusterMonitor({
    corosync,
    readers: [pacemaker],
    joinsGroups: true,
  });
  const listEventsAfter = async (seconds: number): Promise<string[]> => {
    for (let second = 0; second < seconds; second += 1) {
      void monitor.read();
      await vi.advanceTimersByTimeAsync(1000);
    }
    const [state] = await Promise.all([
      monitor.read(),
      vi.advanceTimersByTimeAsync(1000),
    ]);
    const incidents = groupEventsIntoIncidents(state, state.manager);
    return incidents.flatMap(({ impact, entries }) => [
      impact,
      ...entries.map(({ text }) => text),
    ]);
  };
  const before = await listEventsAfter(150);
  expect(before).toContain('node2, node3 and node4 left');
  const texts = await listEventsAfter(CYCLE_SECONDS + 90);
  for (const text of [
    'Link 0 between node2 and node4 down',
    'node5 probably crashed or lost power',
    'node1 was isolated',
    'node1 and node5 joined',
    'nginx started on node1',
  ])
    expect(
      texts.filter((each) => each === text),
      text,
    ).toHaveLength(2);
  const { problems } = await monitor.read();
  expect(problems.map(({ check }) => check.id)).toEqual([
    'CorosyncNodeDroppingOut',
    'CorosyncNodeVanished',
  ]);
});
