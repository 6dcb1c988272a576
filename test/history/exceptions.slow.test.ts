import { afterEach, expect, test, vi } from 'vitest';
import { log } from '../../exporter/util/log.ts';
import { SimulatedCluster } from './simulated-cluster.ts';

// These must be loaded after the simulated cluster has installed its mocks.
const { EventHistory } = await import('../../exporter/history/history.ts');
const { HistoryStore } = await import('../../exporter/history/storing/store.ts');
const quorumPeriods = await import(
  '../../exporter/history/incidents/quorum-periods.ts'
);

vi.setConfig({ testTimeout: 600_000 });
afterEach(() => {
  vi.restoreAllMocks();
  vi.useRealTimers();
});

const throwBug = (): never => {
  throw new Error('bug');
};

test.each([
  [
    'applyClockCorrection',
    () => vi.spyOn(HistoryStore.prototype, 'applyClockCorrection'),
  ],
  ['records', () => vi.spyOn(HistoryStore.prototype, 'records', 'get')],
  ['events', () => vi.spyOn(HistoryStore.prototype, 'events', 'get')],
])(
  'if the store throws in %s, the cluster is still monitored, and the error is reported',
  async (_, spyOn) => {
    vi.spyOn(log, 'error').mockReturnValue();
    vi.spyOn(log, 'info').mockReturnValue();
    const cluster = await SimulatedCluster.start();
    const spy = spyOn().mockImplementation(throwBug);
    await cluster.run('link 1 2 1 0, crash 3');
    const { members, collectorErrors, alerts } = await cluster.readState(1);
    expect({ members, collectorErrors }).toEqual({
      members: [1, 2],
      collectorErrors: { history: 'Error: bug' },
    });
    expect(alerts.map(({ check }) => check.id)).toContain(
      'CorosyncExporterCollectorFailed',
    );
    spy.mockRestore();
    await cluster.run('link 1 2 1 1, boot 3');
    expect((await cluster.readState(1)).collectorErrors).toEqual({});
  },
);

test('rings are recorded again after the classification of a departure has thrown', async () => {
  const error = vi.spyOn(log, 'error').mockReturnValue();
  vi.spyOn(log, 'info').mockReturnValue();
  const cluster = await SimulatedCluster.start();
  const spy = vi
    .spyOn(EventHistory.prototype, 'getNodeServices')
    .mockImplementation(throwBug);
  await cluster.run('crash 3');
  spy.mockRestore();
  expect(error).toHaveBeenCalledWith('Cannot record a membership', expect.anything());
  await cluster.run('boot 3, 01:00, crash 2, boot 2');
  expect((await cluster.getIncidents(1))[0]).toBe('01:00 node2 crashed');
});

test('if measuring a loss of quorum throws, the page lists the incident, and the error is reported', async () => {
  vi.spyOn(log, 'error').mockReturnValue();
  vi.spyOn(log, 'info').mockReturnValue();
  const cluster = await SimulatedCluster.start();
  await cluster.run('01:00, partition 1 | 2 | 3, 15 s, heal');
  const spy = vi
    .spyOn(quorumPeriods, 'measureQuorumPeriods')
    .mockImplementation(throwBug);
  expect(await cluster.getIncidents(1)).toEqual(['01:00 Quorum lost']);
  await cluster.poll();
  expect(await cluster.scrape(1)).toContain('collector_success{collector="history"} 0');
  spy.mockRestore();
  await cluster.poll();
  expect((await cluster.readState(1)).collectorErrors).toEqual({});
});
