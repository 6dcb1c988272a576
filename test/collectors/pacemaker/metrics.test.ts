import { expect, test } from 'vitest';
import { pacemakerCollector } from '../../../exporter/collectors/pacemaker/collector.ts';
import { pacemakerMetrics } from '../../../exporter/collectors/pacemaker/metrics.ts';
import { createDemoCorosync } from '../../../exporter/demo/scenario.ts';
import { ClusterMonitor } from '../../../exporter/monitor/cluster-monitor.ts';
import { createScraper } from '../../support/expose-text.ts';
import { buildCluster, buildPacemaker, buildResource } from '../../support/states.ts';
import { createRecordedReader } from './situation.ts';

test('no series appears twice', async () => {
  for (const situation of [
    'healthy',
    'failures',
    'bundle',
    'promoted-bundle',
    'cloned-group',
    'unique-clone',
  ]) {
    const cluster = new ClusterMonitor({
      corosync: createDemoCorosync(),
      joinsGroups: false,
      readers: [createRecordedReader(situation)],
    });
    const series = (await createScraper(cluster)())
      .split('\n')
      .filter((line) => line.startsWith('pacemaker_'));
    const names = series.map((line) => line.slice(0, line.lastIndexOf(' ')));
    expect(names.length).toBeGreaterThan(30);
    expect(new Set(names).size).toBe(names.length);
  }
});

test('failover readiness is omitted if only the fence device knows its targets', () => {
  const device = { agent: 'stonith:fence_azure_arm', targets: 'unknown' } as const;
  const resources = [
    buildResource('fence', ['node2'], device),
    buildResource('vip', ['node1']),
    buildResource('banned', ['node1']),
    buildResource('ping', ['node1', 'node2']),
  ];
  const cluster = buildCluster({
    pacemaker: buildPacemaker([], { resources }),
    notReady: { 1: ['banned'] },
  });
  const metric = pacemakerMetrics.find(
    ({ name }) => name === 'pacemaker_failover_ready',
  );
  expect(metric?.read(cluster)).toEqual([
    [{ resource: 'vip', node: 'node1' }, undefined],
    [{ resource: 'banned', node: 'node1' }, false],
    [{ resource: 'ping', node: 'node1' }, true],
  ]);
});

test('an unchanged status with 1,000 resources is neither sampled nor assessed again', () => {
  const resources = Array.from({ length: 1_000 }, (_, i) =>
    buildResource(`app-${i}`, ['node1']),
  );
  const cluster = buildCluster({
    pacemaker: buildPacemaker(resources),
    notReady: { 1: ['app-1'] },
  });
  // Each scrape builds new report objects.
  const views = structuredClone(cluster.peerReports);
  const large = pacemakerMetrics.filter(({ name }) =>
    /^pacemaker_(resource|failover)_/.test(name),
  );
  for (const metric of large)
    expect(metric.read({ ...cluster, peerReports: views })).toBe(metric.read(cluster));

  const manager = pacemakerCollector.describeServices?.(cluster);
  expect(manager?.services).toHaveLength(1_000);
  expect(
    pacemakerCollector.describeServices?.({ ...cluster, peerReports: views })?.services,
  ).toBe(manager?.services);
  expect(
    pacemakerCollector.describeServices?.({ ...cluster, peerReports: {} })?.services,
  ).not.toBe(manager?.services);
});
