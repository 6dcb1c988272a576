import type { VolumeReplica } from './state.ts';

/** Whether a replica is on a peer that the local node has no DRBD connection to. */
export const isReplicaDisconnected = ({ connection }: VolumeReplica): boolean =>
  connection === 'disconnected' || connection === 'standAlone';

/** Groups replicas or devices by their volume number, keeping their order. */
export function groupByVolume<Item extends { readonly volume: number }>(
  items: readonly Item[],
): ReadonlyMap<number, readonly Item[]> {
  const groups = new Map<number, Item[]>();
  for (const item of items) {
    const group = groups.get(item.volume);
    if (group) group.push(item);
    else groups.set(item.volume, [item]);
  }
  return groups;
}

/** Formats a Unix time in milliseconds as in "15 Dec, 03:12 UTC". */
export function formatUtcTime(timeMs: number): string {
  const text = new Date(timeMs).toUTCString();
  return `${Number(text.slice(5, 7))} ${text.slice(8, 11)}, ${text.slice(17, 22)} UTC`;
}
