import { execFileSync } from 'node:child_process';
import {
  closeSync,
  copyFileSync,
  mkdirSync,
  openSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import koffi from 'koffi';
import { afterAll, expect, test } from 'vitest';
import { EventHistory } from '../../exporter/history/history.ts';
import { HistoryStore } from '../../exporter/history/storing/store.ts';
import { tempDir } from '../support/temp-dir.ts';

// Shuts down a loop-mounted file system without flushing it. As in a power failure, all
// data that was not synced is lost.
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
  // The mount namespace of another test may hold the old file system, so mount a copy.
  run('umount', '--lazy', mounted);
  copyFileSync(disk, `${disk}+`);
  disk += '+';
  run('mount', '-o', 'loop', disk, mounted);
}
afterAll(() => run('umount', '--lazy', mounted));

test('every event that was recorded before a power failure is on the disk afterwards', async () => {
  mkdirSync(mounted);
  writeFileSync(disk, '');
  truncateSync(disk, 64 * 2 ** 20);
  run('mkfs.ext4', '-q', disk);
  run('mount', '-o', 'loop', disk, mounted);
  for (let round = 1; round <= 3; round += 1) {
    const store = await HistoryStore.open(mounted);
    const history = new EventHistory({ store });
    expect(history.timeline).toHaveLength(round - 1);
    history.record({ time: round, kind: 'pause', seconds: round });
    await store.pendingWrite;
    cutPower();
    expect((await HistoryStore.open(mounted)).events.length).toBe(round);
  }
});
