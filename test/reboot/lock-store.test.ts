import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { tmpdir, uptime } from 'node:os';
import { join } from 'node:path';
import {
  array,
  assert,
  integer,
  jsonValue,
  oneof,
  property,
  record,
  string,
} from 'fast-check';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import type { WireRebootLockClaim } from '../../exporter/formats/lock-messages.ts';
import { RebootLockFileStore } from '../../exporter/reboot/lock/store.ts';
import { log } from '../../exporter/util/log.ts';

vi.mock('node:os', async (importOriginal) => ({
  ...(await importOriginal<object>()),
  uptime: vi.fn(),
}));

const LOCAL_BOOT = 'boot-1';
const buildClaim = (bootId: string): WireRebootLockClaim => ({
  requestId: `request-${bootId}`,
  nodeId: 2,
  remainingMs: 600_000,
  bootId,
});

let directory: string;
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'lock-store-'));
  vi.mocked(uptime).mockReturnValue(5_000);
  vi.spyOn(log, 'warn')
    .mockReset()
    .mockImplementation(() => {});
});
afterEach(() => rmSync(directory, { recursive: true, force: true }));

const save = (...claims: WireRebootLockClaim[]): Promise<void> =>
  new RebootLockFileStore(directory, LOCAL_BOOT).save(() => ({
    claims,
    releasedIds: ['old'],
  }));

function loadAt(uptimeSeconds: number, bootId = LOCAL_BOOT) {
  vi.mocked(uptime).mockReturnValue(uptimeSeconds);
  return new RebootLockFileStore(directory, bootId).load();
}

test('the time without an exporter counts towards the TTL', async () => {
  await save(buildClaim(LOCAL_BOOT));
  expect(loadAt(5_100)).toEqual({
    claims: [{ ...buildClaim(LOCAL_BOOT), remainingMs: 500_000 }],
    releasedIds: ['old'],
  });
  expect(loadAt(5_600)?.claims).toEqual([]);
});

test("a reboot ends the node's own claim, and only the new uptime counts for other claims", async () => {
  await save(buildClaim(LOCAL_BOOT), buildClaim('peer'));
  expect(loadAt(30, 'boot-2')?.claims).toEqual([
    { ...buildClaim('peer'), remainingMs: 570_000 },
  ]);
});

test('a change during a write is saved too', async () => {
  const store = new RebootLockFileStore(directory, LOCAL_BOOT);
  let releasedIds = ['first'];
  const getState = () => ({ claims: [], releasedIds });
  void store.save(getState);
  await Promise.resolve();
  releasedIds = ['second'];
  await store.save(getState);
  expect(loadAt(5_000)?.releasedIds).toEqual(['second']);
});

test('a damaged file is logged, but a missing one is not', () => {
  expect(loadAt(5_000)).toBeUndefined();
  expect(log.warn).not.toHaveBeenCalled();
  writeFileSync(join(directory, 'reboot-lock'), '{"claims":[');
  expect(loadAt(5_000)).toBeUndefined();
  expect(log.warn).toHaveBeenCalledOnce();
});

test('an unwritable directory does not make saving fail', async () => {
  rmSync(directory, { recursive: true });
  await expect(save(buildClaim('peer'))).resolves.toBeUndefined();
});

test('no file content makes a claim last longer than the file says', async () => {
  const anyValue = oneof(jsonValue({ maxDepth: 1 }), integer());
  const claim = record({
    requestId: string(),
    nodeId: anyValue,
    remainingMs: integer({ max: 1_000 }),
  });
  const file = record({
    uptimeMs: anyValue,
    claims: array(claim),
    released: array(anyValue),
  });
  await assert(
    property(file, (content) => {
      writeFileSync(
        join(directory, 'reboot-lock'),
        JSON.stringify({ ...content, bootId: LOCAL_BOOT }),
      );
      for (const { remainingMs } of loadAt(0)?.claims ?? []) {
        expect(remainingMs).toBeGreaterThan(0);
        expect(remainingMs).toBeLessThanOrEqual(1_000);
      }
    }),
    { seed: 1 },
  );
});

test('a claim is saved without waiting for a slow disk', async () => {
  const handle = await open(directory);
  const sync = vi
    .spyOn(Object.getPrototypeOf(handle), 'sync')
    .mockReturnValue(new Promise(() => {}));
  await handle.close();
  await save(buildClaim('boot-2'));
  sync.mockRestore();
  expect(loadAt(5_000)?.claims).toHaveLength(1);
});
