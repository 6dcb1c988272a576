import { expect, test } from 'vitest';
import {
  findNewestKernel,
  findNextKernel,
  nextKernelLacksDrbdModule,
} from '../../../exporter/collectors/corosync/config/drbd-module.ts';

test('a kernel lacks the DRBD module if it has none, or only the in-tree one instead of DRBD 9', () => {
  const other = 'kernel/fs/ext4/ext4.ko.xz: kernel/fs/jbd2/jbd2.ko.xz\n';
  const dkms = `${other}updates/dkms/drbd.ko: kernel/lib/libcrc32c.ko\n`;
  const inTree = `${other}kernel/drivers/block/drbd/drbd.ko: kernel/lib/lru_cache.ko\n`;
  const redHat = `${other}weak-updates/drbd9x/drbd.ko.xz: kernel/lib/libcrc32c.ko.xz\n`;
  expect(nextKernelLacksDrbdModule(dkms, dkms)).toBe(false);
  expect(nextKernelLacksDrbdModule(inTree, inTree)).toBe(false);
  expect(nextKernelLacksDrbdModule(dkms, redHat)).toBe(false);
  expect(nextKernelLacksDrbdModule(dkms, other)).toBe(true);
  expect(nextKernelLacksDrbdModule(dkms, inTree)).toBe(true);
  // The running kernel has no DRBD either.
  expect(nextKernelLacksDrbdModule(other, other)).toBe(false);
  expect(
    nextKernelLacksDrbdModule(dkms, `${other}updates/drbd_transport_tcp.ko:\n`),
  ).toBe(true);
});

test.each([
  ['4.18.0-553.el8_10.x86_64', '4.18.0-553.16.1.el8_10.x86_64'],
  ['4.18.0-553.8.1.el8_10.x86_64', '4.18.0-553.16.1.el8_10.x86_64'],
  ['4.18.0-513.24.1.el8_9.x86_64', '4.18.0-553.el8_10.x86_64'],
  ['6.8.12-9-pve', '6.14.8-2-pve'],
  ['6.1.0-9-amd64', '6.1.0-28-amd64'],
  ['6.12.9+deb13-amd64', '6.12.43+deb13-amd64'],
  ['5.14.21-150500.55.7-default', '5.14.21-150500.55.88-default'],
])('kernel %s is older than %s', (older, newer) => {
  expect(findNewestKernel([older, newer])).toBe(newer);
  expect(findNewestKernel([newer, older])).toBe(newer);
});

test('a pinned kernel boots instead of the newest one, if it is installed', () => {
  const installed = ['6.8.12-4-pve', '6.8.12-9-pve', '6.14.8-2-pve'];
  const findNext = (...pins: string[]) => findNextKernel(installed, pins);
  expect(findNext('', '')).toBe('6.14.8-2-pve');
  expect(findNext('', '6.8.12-4-pve\n')).toBe('6.8.12-4-pve');
  expect(findNext('6.8.12-9-pve\n', '6.8.12-4-pve\n')).toBe('6.8.12-9-pve');
  expect(findNext('', '6.5.13-1-pve\n')).toBe('6.14.8-2-pve');
});
