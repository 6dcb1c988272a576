import { truncateSync, writeFileSync } from 'node:fs';
import { expect, test, vi } from 'vitest';
import { ProxmoxHaStatusReader } from '../../../exporter/collectors/proxmox/reader.ts';
import { simulateRecoveryAfterNodeFailure } from '../../../exporter/collectors/proxmox/recovery.ts';
import { buildCluster } from '../../support/states.ts';
import { file, formatHelperOutput, started, status } from './pve.ts';

vi.mock('../../../exporter/collectors/proxmox/recovery.ts', { spy: true });

/** Publishes 1,500 guests on node1, except that vm:100 is on the given node. */
function publishGuests(nodeOfFirstGuest: string): void {
  const guests = Array.from({ length: 1_500 }, (_, i) => [
    `vm:${100 + i}`,
    started(i === 0 ? nodeOfFirstGuest : 'node1'),
  ]);
  writeFileSync(file, formatHelperOutput(status(Object.fromEntries(guests))));
}

/** Returns a reader that has noticed by itself that vm:100 has moved to node2. */
async function createReaderAfterMove(): Promise<ProxmoxHaStatusReader> {
  const onChange = vi.fn();
  const reader = new ProxmoxHaStatusReader(file, onChange);
  publishGuests('node1');
  reader.report(buildCluster());
  publishGuests('node2');
  await expect.poll(() => onChange.mock.calls.length, { timeout: 20_000 }).toBe(1);
  return reader;
}

test('the prediction for a large file is made when the file is written', async () => {
  const reader = await createReaderAfterMove();
  vi.mocked(simulateRecoveryAfterNodeFailure).mockClear();
  expect(reader.report(buildCluster()).blockedResources).toEqual([]);
  expect(simulateRecoveryAfterNodeFailure).not.toHaveBeenCalled();
});

test('an event is not lost if the membership changes before the next read', async () => {
  const reader = await createReaderAfterMove();
  expect(reader.report(buildCluster({ absent: [3] })).events).toMatchObject([
    { kind: 'started', resource: 'vm:100', node: 'node2' },
  ]);
});

test('an oversized file names the limit, and is not blamed on Proxmox VE', () => {
  publishGuests('node1');
  truncateSync(file, 100 * 2 ** 20);
  expect(new ProxmoxHaStatusReader(file).report(buildCluster())).toMatchObject({
    state: { proxmox: { noStatusReason: 'outdated' } },
    exceededLimit: { input: 'Proxmox VE status', blocksReboots: true },
  });
});
