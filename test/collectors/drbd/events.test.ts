import { expect, test } from 'vitest';
import { DrbdStatusReader } from '../../../exporter/collectors/drbd/reader.ts';
import { createDemoCorosync } from '../../../exporter/demo/scenario.ts';
import { ClusterMonitor } from '../../../exporter/monitor/cluster-monitor.ts';
import { buildCluster } from '../../support/states.ts';
import {
  buildDrbdResource,
  helperOutputFile,
  type PeerOptions,
  procDrbdFile,
  renderPageText,
  STALE_SINCE as since,
  writeHelperOutput,
} from './states.ts';

const disconnected = { connection: 'Connecting', outOfSync: 8, since };

test('the history shows a disconnect, and the recovery of the last replica', async () => {
  const monitor = new ClusterMonitor({
    corosync: createDemoCorosync(),
    readers: [new DrbdStatusReader(helperOutputFile, procDrbdFile)],
    joinsGroups: false,
  });
  const renderWith = async (db: PeerOptions, web: PeerOptions) => {
    writeHelperOutput([
      buildDrbdResource({ node2: db }),
      buildDrbdResource({ node2: web }, { name: 'web' }),
    ]);
    return renderPageText(await monitor.read());
  };
  const resyncing = { replication: 'SyncSource', disk: 'Inconsistent', since };

  expect(await renderWith(disconnected, disconnected)).toContain(
    '15 Dec, 03:12 UTC DRBD lost the connection to node2 db and web',
  );
  expect(await renderWith({}, resyncing)).not.toContain('all data');
  // The recovery belongs to the same incident, even a week later.
  const recovered = await renderWith({}, {});
  expect(recovered).toContain('DRBD lost the connection to node2');
  expect(recovered).toContain('node2 has all data of DRBD again');
});

test('a disconnected peer is not reported as recovered when its resource is taken down', () => {
  writeHelperOutput([buildDrbdResource({ node2: disconnected })]);
  const reader = new DrbdStatusReader(helperOutputFile, procDrbdFile);
  expect(reader.report(buildCluster()).events).toHaveLength(1);
  writeHelperOutput([]);
  expect(reader.report(buildCluster()).events).toEqual([]);
});

test('a peer that gets its Corosync name is not reported as recovered', () => {
  writeHelperOutput([buildDrbdResource({ node2: disconnected })]);
  const reader = new DrbdStatusReader(helperOutputFile, procDrbdFile);
  reader.report(buildCluster({ configuration: undefined }));
  const { events } = reader.report(
    buildCluster({ name: (id) => `node${id}.example.org` }),
  );
  expect(events).toMatchObject([{ node: 'node2.example.org', time: 1000 * since }]);
});
