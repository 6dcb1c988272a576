import { stat } from 'node:fs/promises';
import { expect, test, vi } from 'vitest';
import {
  isOnReadOnlyFileSystem,
  isStateDirWritable,
} from '../../exporter/corosync/state-dir.ts';

vi.mock('node:fs/promises', async (importOriginal) => {
  const fs = await importOriginal<typeof import('node:fs/promises')>();
  return { ...fs, stat: vi.fn(fs.stat) };
});

// In the exporter's systemd unit, every mount is read-only, even if its file system is not.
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
])(
  "the options of the directory's own file system decide whether it is read-only: %s %s",
  (options, more, expected) => {
    expect(isOnReadOnlyFileSystem('/var/lib/corosync', mounts(options, more))).toBe(
      expected,
    );
  },
);

test('a directory on an XFS that has shut down is unwritable, and a missing one is unknown', async () => {
  expect(await isStateDirWritable('/')).toBeTypeOf('boolean');
  vi.mocked(stat).mockRejectedValueOnce(Object.assign(new Error(), { code: 'EIO' }));
  expect(await isStateDirWritable('/')).toBe(false);
  // In a container, the directory does not exist.
  expect(await isStateDirWritable('/var/lib/no-corosync')).toBeUndefined();
});
