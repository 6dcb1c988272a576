import { expect, test } from 'vitest';
import { drbdMetrics } from '../../../exporter/collectors/drbd/metrics.ts';
import type { ClusterState } from '../../../exporter/health/state.ts';
import { buildCluster } from '../../support/states.ts';
import { buildDrbdCluster, buildDrbdResource } from './states.ts';

const readMetrics = (state: ClusterState) =>
  Object.fromEntries(drbdMetrics.map(({ name, read }) => [name, read(state)]));

const labels = (node: string) => ({ resource: 'db', volume: 0, node });

test('a healthy primary has two series per resource', () => {
  expect(
    readMetrics(buildDrbdCluster(buildDrbdResource({ node2: {}, node3: {} }))),
  ).toEqual({
    drbd_up: true,
    drbd_resource_usable: [[{ resource: 'db' }, true]],
    drbd_copy_up_to_date: [[labels('node1'), true]],
    drbd_copy_synced_ratio: [],
  });
});

test('the target of a resync also reports its source and the progress', () => {
  const source = { role: 'Primary', replication: 'SyncTarget', percentInSync: 33.5 };
  const target = buildDrbdResource(
    { node2: source },
    { role: 'Secondary', disk: 'Inconsistent' },
  );
  expect(readMetrics(buildDrbdCluster(target))).toEqual({
    drbd_up: true,
    drbd_resource_usable: [],
    drbd_copy_up_to_date: [
      [labels('node1'), false],
      [labels('node2'), true],
    ],
    drbd_copy_synced_ratio: [[labels('node1'), 0.335]],
  });
});

test('only drbd_up is reported while DRBD is not responding', () => {
  expect(readMetrics(buildCluster({ drbd: 'silent' }))).toEqual({ drbd_up: false });
});
