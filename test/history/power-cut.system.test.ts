import { execFileSync } from 'node:child_process';
import {
  closeSync,
  copyFileSync,
  mkdirSync,
  openSync,
  readFileSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import koffi from 'koffi';
import { afterAll, expect, test, vi } from 'vitest';
import { EventHistory } from '../../exporter/history/history.ts';
import { HistoryStore } from '../../exporter/history/store.ts';
import { tempDir } from '../support/temp-dir.ts';

// A file system of its own is cut off as a power cut does it: what was not synced is
// gone.
const mounted = join(tempDir, 'mounted');
let disk = join(tempDir, 'disk');
const run = (command: string, ...args: string[]) =>
  execFileSync(command, args, { stdio: 'ignore' });
const ioctl = koffi
  .load('libc.so.6')
  .func('int ioctl(int fd, unsigned long request, _Inout_ uint32_t *flags)');
function cutPower(): void {
  const descriptor = openSync(mounted, 'r');
  // FS_IOC_SHUTDOWN with FS_SHUTDOWN_FLAGS_NOLOGFLUSH
  expect(ioctl(descriptor, 0x8004587d, [2])).toBe(0);
  closeSync(descriptor);
  // Other tests can have copied the mount, which would keep the dead file system.
  run('umount', '--lazy', mounted);
  copyFileSync(disk, `${disk}+`);
  disk += '+';
  run('mount', '-o', 'loop', disk, mounted);
}
afterAll(() => run('umount', '--lazy', mounted));

test('after a power cut, the disk has each change that happened before', async () => {
  mkdirSync(mounted);
  writeFileSync(disk, '');
  truncateSync(disk, 64 * 2 ** 20);
  run('mkfs.ext4', '-q', disk);
  run('mount', '-o', 'loop', disk, mounted);
  for (let times = 1; times <= 3; times += 1) {
    const memory = await HistoryStore.open(mounted);
    const story = new EventHistory({ store: memory });
    expect(story.list).toHaveLength(times - 1);
    story.events.add({ time: times, kind: 'pause', seconds: times });
    // A node without quorum has a minute, and a disk needs some milliseconds.
    await vi.waitFor(() =>
      expect(readFileSync(join(mounted, 'story'), 'utf8')).toContain(
        `"seconds":${times}`,
      ),
    );
    await new Promise((resolve) => setTimeout(resolve, 200));
    cutPower();
    expect((await HistoryStore.open(mounted)).changes.size).toBe(times);
  }
});
