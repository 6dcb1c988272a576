import { expect, test } from 'vitest';
import { formatCephDaemon } from '../../exporter/model/ceph.ts';
import {
  listLocalCephDaemons,
  parseCephDaemons,
} from '../../exporter/reboot/ceph/daemons.ts';

const findNames = (...paths: string[]): string[] =>
  parseCephDaemons(
    paths
      .map(
        (path) =>
          `0000000000000000: 00000002 00000000 00010000 0001 01 31337 ${path}\n`,
      )
      .join(''),
  ).map(formatCephDaemon);

test('each daemon is found once, by its admin socket', () => {
  expect(
    findNames(
      '/var/run/ceph/ceph-osd.12.asok',
      '/run/systemd/notify',
      '/var/run/ceph/ceph-osd.12.asok',
      '/var/run/ceph/ceph-mon.pve-1.asok',
      '/var/run/ceph/ceph-mgr.pve-1.example.org.xkcdab.asok',
      '/run/ceph/second-cluster-mds.a.asok',
    ),
  ).toEqual(['mds.a', 'mgr.pve-1.example.org.xkcdab', 'mon.pve-1', 'osd.12']);
});

test.each([
  '/var/run/ceph/ceph-client.admin.4711.94823.asok',
  '/var/run/ceph/ceph-client.rgw.pve1.asok',
  '/var/run/ceph/ceph-client.backup-osd.1.asok',
  '/var/run/ceph/ceph-osd.--help.asok',
  '/var/run/ceph/ceph-osd.1.asok.old',
  '',
])('the socket "%s" is not that of a daemon', (path) => {
  expect(findNames(path)).toEqual([]);
});

test("the kernel's socket table is readable", () => {
  // A socket named like a daemon's would block the reboots in tests that run at the same time.
  expect(listLocalCephDaemons()).toBeInstanceOf(Array);
});
