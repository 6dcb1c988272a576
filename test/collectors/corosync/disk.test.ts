import { stat } from 'node:fs/promises';
import { expect, test, vi } from 'vitest';
import {
  canWrite,
  isReadOnly,
} from '../../../exporter/collectors/corosync/state-dir.ts';

vi.mock('node:fs/promises', { spy: true });

// As the service of the exporter sees them: each mount is read-only, the file systems
// are not.
const mounts = (options: string, more = '') =>
  `22 1 8:1 / / ro,relatime shared:1 - ext4 /dev/sda1 rw,errors=remount-ro
30 22 8:2 / /var ro,nosuid shared:2 - ext4 /dev/sda2 ${options}
31 22 8:3 / /var/lib/coro ro shared:3 - ext4 /dev/sda3 ro
${more}`;

test.each([
  ['rw,errors=remount-ro', '', false],
  ['ro,errors=remount-ro', '', true],
  ['rw,emergency_ro', '', true],
  ['ro', '32 30 0:40 / /var/lib/corosync ro shared:4 - tmpfs tmpfs rw\n', false],
  ['rw', '32 30 0:40 / /var/lib/corosync ro shared:4 - tmpfs tmpfs ro\n', true],
])('the file system of the folder decides: %s %s', (options, more, expected) => {
  expect(isReadOnly('/var/lib/corosync', mounts(options, more))).toBe(expected);
});

test('XFS that has shut down answers statfs, but not stat', async () => {
  expect(await canWrite('/')).toBeTypeOf('boolean');
  vi.mocked(stat).mockRejectedValueOnce(Object.assign(new Error(), { code: 'EIO' }));
  expect(await canWrite('/')).toBe(false);
  // In a container, there is no such folder.
  expect(await canWrite('/var/lib/no-corosync')).toBeUndefined();
});
