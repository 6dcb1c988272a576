import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { hostname } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { MembershipRecord } from '../../exporter/model/membership-record.ts';
import { createOfflineNodeReader } from '../../exporter/monitor/offline-node-reader.ts';
import { RebootLockFileStore } from '../../exporter/reboot/lock/store.ts';
import { tempDir } from '../support/temp-dir.ts';

const RECORD: MembershipRecord = {
  position: 4,
  representative: 1,
  members: [1, 2],
  quorate: true,
  nodeId: 2,
  bootId: 'earlier',
  startedAt: 1000,
  durationMs: 500,
};

function createNode(record?: MembershipRecord, name = 'beta', address = 'ring-b') {
  const directory = mkdtempSync(join(tempDir, 'node'));
  const path = join(directory, 'corosync.conf');
  writeFileSync(
    path,
    `system {
      state_dir: ${directory}
    }
    nodelist {
      node {
        nodeid: 1
        name: alpha
      }
      node {
        nodeid: 2
        name: ${name}
        ring0_addr: ${address}
      }
    }`,
  );
  const remembered = { getLastRecord: () => record, getApprovedUntil: () => undefined };
  return { directory, path, read: createOfflineNodeReader(remembered, path) };
}

test.each([
  ['host name', undefined, `${hostname()}.example.org`, 'ring-b'],
  ['address', undefined, 'beta', '127.0.0.1'],
  ['last node ID', RECORD, 'beta', 'ring-b'],
])(
  'a node finds itself in corosync.conf by its %s',
  async (_, record, name, address) => {
    expect(await createNode(record, name, address).read()).toMatchObject({
      id: 2,
      name,
    });
  },
);

test('a read whose deadline has passed does not wait for the files', async () => {
  const { read } = createNode(RECORD);
  expect(await read(performance.now())).toEqual({ name: hostname() });
});

test.each([RECORD, undefined])(
  'a node without corosync.conf knows whether it was a member',
  async (record) => {
    const { path, read } = createNode(record);
    rmSync(path);
    expect(await read()).toMatchObject({
      name: hostname(),
      lacksConfigFile: true,
      wasMember: record !== undefined,
    });
  },
);

test('a node tells a crash, a clean shutdown and a failed start apart', async () => {
  expect(await createNode(RECORD).read()).toMatchObject({
    hasRebooted: true,
    shutDownAt: undefined,
  });
  const { directory, read } = createNode({ ...RECORD, exitedForShutdown: true });
  expect(await read()).toMatchObject({ shutDownAt: 1500, ranUnobservedAt: undefined });
  writeFileSync(join(directory, 'ringid_2'), '');
  expect((await read()).ranUnobservedAt).toBeDefined();
});

test.each([
  ['own', true],
  ['other', false],
])(
  'after a boot, the lock of the %s node counts as an approval: %s',
  async (bootId, isApproved) => {
    const { directory } = createNode();
    await new RebootLockFileStore(directory, 'own').save(() => ({
      claims: [{ requestId: 'a', nodeId: 2, bootId, remainingMs: 600_000 }],
      releasedIds: [],
    }));
    const store = new RebootLockFileStore(directory, 'next');
    store.load();
    expect((store.approvedUntil ?? 0) > Date.now()).toBe(isApproved);
  },
);

test('corosync.conf does not count as lost if its whole directory is hidden', async () => {
  const { directory, read } = createNode(RECORD);
  rmSync(directory, { recursive: true });
  expect((await read()).lacksConfigFile).toBe(false);
});
