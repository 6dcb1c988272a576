import { readFileSync, statSync } from 'node:fs';
import type { DuplicateNode, NodeReportSharedWithPeers } from '../model/peers.ts';

/** How long a duplicate node is reported after it was detected. */
const RETENTION_MS = 3_600_000;

/** How many boot IDs are remembered for a node, besides its current one. */
const MAX_EARLIER_BOOTS = 8;

/**
 * Returns the seconds since this machine or container got its boot ID. `procDirectory` is the
 * mount point of procfs.
 */
export function readUptimeSeconds(procDirectory = '/proc'): number {
  const kernelStats = readFileSync(`${procDirectory}/stat`, 'utf8');
  const [, bootTime] = /^btime (\d+)$/m.exec(kernelStats) ?? [];
  // A container has its host's boot time. LXC and systemd-nspawn give it a new boot ID at each
  // start, by mounting a regular file here. The kernel's own file has the size 0.
  const bootIdFile = statSync(`${procDirectory}/sys/kernel/random/boot_id`, {
    throwIfNoEntry: false,
  });
  const containerStartMs = bootIdFile?.size ? bootIdFile.mtimeMs : 0;
  // The wall clock can have been stepped since this process started.
  const nowMs = Math.min(Date.now(), performance.timeOrigin + performance.now());
  return Math.round(
    (nowMs - Math.max(1000 * Number(bootTime), containerStartMs)) / 1000,
  );
}

/**
 * Detects two machines with the same node ID, such as a node and a copy restored from its backup.
 * The proof is an earlier boot ID that returns. A new one from a machine that was already running
 * while the previous one was a member is only a suspicion, because a replacement looks the same.
 */
export class DuplicateNodeDetector {
  /** When each node last reported, on the monotonic clock. */
  readonly #seenAt = new Map<number, number>();
  /** The boot IDs that each node has reported, newest first. */
  readonly #bootIds = new Map<number, readonly string[]>();
  /** When each duplicate was detected, on the monotonic clock, by node ID. */
  readonly #suspectedAt = new Map<number, number>();
  readonly #confirmedAt = new Map<number, number>();

  /** The node IDs that two machines have used within the last hour. */
  get duplicates(): readonly DuplicateNode[] {
    const isRecent = (time = -Infinity): boolean =>
      performance.now() - time < RETENTION_MS;
    return [...this.#suspectedAt]
      .filter(([, time]) => isRecent(time))
      .map(([id]) => ({ id, isConfirmed: isRecent(this.#confirmedAt.get(id)) }));
  }

  /** Forgets when the nodes were last seen. Call it if the local node may have missed a change. */
  forgetSightings(): void {
    this.#seenAt.clear();
  }

  /** Forgets a node ID that can pass to another machine. */
  forgetNode(nodeId: number): void {
    for (const map of [
      this.#seenAt,
      this.#bootIds,
      this.#suspectedAt,
      this.#confirmedAt,
    ])
      map.delete(nodeId);
  }

  /**
   * Detects duplicate nodes by comparing the boot ID in each exporter's report with the
   * previous ones for that node ID. `failureDetectionSeconds` is how long a failed node can
   * still appear as a member, until Corosync notices.
   */
  update(
    reports: Readonly<Record<number, NodeReportSharedWithPeers>>,
    failureDetectionSeconds: number,
  ): void {
    const now = performance.now();
    for (const [key, { boot, uptimeAtJoinSeconds = 0 }] of Object.entries(reports)) {
      if (boot === undefined) continue;
      const nodeId = Number(key);
      const seenAt = this.#seenAt.get(nodeId) ?? -Infinity;
      this.#seenAt.set(nodeId, now);
      const bootIds = this.#bootIds.get(nodeId) ?? [];
      if (bootIds[0] === boot) continue;
      this.#bootIds.set(nodeId, [boot, ...bootIds.slice(0, MAX_EARLIER_BOOTS)]);
      const hasReturned = bootIds.includes(boot);
      const hasOverlapped =
        uptimeAtJoinSeconds > (now - seenAt) / 1000 + failureDetectionSeconds;
      if (hasReturned) this.#confirmedAt.set(nodeId, now);
      if (hasReturned || hasOverlapped) this.#suspectedAt.set(nodeId, now);
    }
  }
}
