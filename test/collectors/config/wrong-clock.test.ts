import { stat } from 'node:fs/promises';
import { describe, expect, test, vi } from 'vitest';
import {
  findPendingQdeviceAndDrbdChanges,
  readChangeTime,
} from '../../../exporter/collectors/corosync/config/changed-files.ts';
import { readKeyFileStatus } from '../../../exporter/collectors/corosync/config/key-file.ts';
import type { CorosyncFileAccess } from '../../../exporter/corosync/client.ts';

vi.mock('node:os', async (importOriginal) => ({
  ...(await importOriginal<object>()),
  uptime: () => 3600,
}));
vi.mock('node:fs/promises', async (importOriginal) => ({
  ...(await importOriginal<object>()),
  stat: vi.fn(),
}));

/** Sets the clock to 12:00, an hour after the boot, and dates the files in /run and /etc. */
function setTimes(started: string, changed: string | undefined): void {
  const parse = (time: string) => Date.parse(`2026-01-01T${time}Z`);
  vi.spyOn(Date, 'now').mockReturnValue(parse('12:00'));
  vi.mocked(stat).mockImplementation(async (path) => {
    const time = String(path).startsWith('/run/') ? started : changed;
    if (time === undefined) throw new Error('ENOENT');
    return { ctimeMs: parse(time), mtimeMs: parse(time) };
  });
}

describe.each([
  ['a file from an earlier boot', '11:01', '10:00', false],
  ['a change after the start', '11:01', '11:30', true],
  ['a change at this moment', '11:01', '12:00:00.001', true],
  ['a clock that is still behind', '11:01', '13:00', undefined],
  ['a clock that was behind at the start', '09:01', '10:00', undefined],
  ['a change after that clock was corrected', '09:01', '11:30', true],
  ['a file that is older than the error of that clock', '09:01', '08:00', false],
  ['a clock that was ahead at the start', '13:01', '11:30', undefined],
])('with %s', (_situation, started, changed, hasChanged) => {
  const state = { true: 'changed', false: 'unchanged' }[`${hasChanged}`] ?? 'unchecked';

  test(`the key is ${state}`, async () => {
    setTimes(started, changed);
    const files = { readChangeTime } as CorosyncFileAccess;
    expect(await readKeyFileStatus(files, new Map())).toMatchObject({ hasChanged });
  });

  test(`the certificates are ${state}`, async () => {
    setTimes(started, changed);
    const found = await findPendingQdeviceAndDrbdChanges();
    expect(found.markers.includes('certificates')).toBe(state === 'changed');
    expect(found.areCertificatesUnknown).toBe(state === 'unchecked');
  });
});

test('a quorum device without certificates has none that are unchecked', async () => {
  setTimes('11:01', undefined);
  expect((await findPendingQdeviceAndDrbdChanges()).areCertificatesUnknown).toBe(false);
});
