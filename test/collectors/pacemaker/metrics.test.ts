import { expect, test } from 'vitest';
import { metrics } from '../../../exporter/collectors/pacemaker/metrics.ts';
import { createDemo } from '../../../exporter/demo/scenario.ts';
import { ClusterMonitor } from '../../../exporter/monitor/cluster-monitor.ts';
import { exposeText } from '../../support/expose-text.ts';
import { buildCluster, buildPacemaker, resource } from '../../support/states.ts';
import { pacemakerIn } from './situation.ts';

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
      corosync: createDemo(),
      join: false,
      sources: [pacemakerIn(situation)],
    });
    const series = (await exposeText(cluster)())
      .split('\n')
      .filter((line) => line.startsWith('pacemaker_'));
    const names = series.map((line) => line.slice(0, line.lastIndexOf(' ')));
    expect(names.length).toBeGreaterThan(30);
    expect(new Set(names).size).toBe(names.length);
  }
});

test('whether a resource would run again is missing where only a fence device knows', () => {
  const device = { agent: 'stonith:fence_azure_arm', targets: 'unknown' } as const;
  const resources = [
    resource('fence', ['node2'], device),
    resource('vip', ['node1']),
    resource('banned', ['node1']),
    resource('ping', ['node1', 'node2']),
  ];
  const cluster = buildCluster({
    pacemaker: buildPacemaker([], { resources }),
    notReady: { 1: ['banned'] },
  });
  expect(metrics(cluster).pacemaker_failover_ready?.[1]).toEqual([
    [{ resource: 'vip', node: 'node1' }, undefined],
    [{ resource: 'banned', node: 'node1' }, false],
    [{ resource: 'ping', node: 'node1' }, true],
  ]);
});
