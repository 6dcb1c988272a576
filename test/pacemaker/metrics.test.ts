import { expect, test } from 'vitest';
import { Cluster } from '../../exporter/cluster/cluster.ts';
import { createDemo } from '../../exporter/demo/demo.ts';
import { metrics } from '../../exporter/pacemaker/metrics.ts';
import { exposeText } from '../cluster/expose-text.ts';
import { clusterOf, pacemakerOf, resource } from '../cluster/states.ts';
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
    const cluster = new Cluster({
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
  const cluster = clusterOf({
    pacemaker: pacemakerOf([], { resources }),
    notReady: { 1: ['banned'] },
  });
  expect(metrics(cluster).pacemaker_failover_ready?.[1]).toEqual([
    [{ resource: 'vip', node: 'node1' }, undefined],
    [{ resource: 'banned', node: 'node1' }, false],
    [{ resource: 'ping', node: 'node1' }, true],
  ]);
});
