import { groupBy } from '../../util/group-by.ts';
import type { ProxmoxStorage } from './parse/storage.ts';
import type { GuestRunStateReport, StorageLostByNode } from './state.ts';

/** The run states of a guest whose process exists, and so has its disks open. */
const STATES_WITH_OPEN_DISKS: ReadonlySet<string | undefined> = new Set([
  'running',
  'io-error',
]);

/**
 * Lists the storages that a node cannot reach, although it runs guests with disks on them.
 * With a hard NFS mount, such guests hang, but Proxmox VE still reports them as running.
 */
export function findStoragesLostUnderRunningGuests(
  storages: ReadonlyMap<string, ProxmoxStorage>,
  reports: readonly GuestRunStateReport[],
): readonly StorageLostByNode[] {
  return [...storages].flatMap(
    ([storage, { isDisabled, unreachableFrom, guestIds }]) => {
      // pvestatd does not report a disabled storage, but running guests keep using it.
      if (isDisabled || unreachableFrom.length === 0) return [];
      const users = new Set(guestIds);
      const affected = reports.filter(
        ({ id, node, condition }) =>
          users.has(id) &&
          STATES_WITH_OPEN_DISKS.has(condition) &&
          unreachableFrom.includes(node),
      );
      return Array.from(
        groupBy(affected, ({ node }) => node),
        ([node, guests]) => ({ storage, node, guestIds: guests.map(({ id }) => id) }),
      );
    },
  );
}
