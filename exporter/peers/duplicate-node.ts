import { readFileSync, statSync } from 'node:fs';
import type { NodeReportSharedWithPeers } from '../model/peers.ts';

/** How long a duplicate node is reported after it was detected. */
const RETENTION_MS = 3_600_000;

/** The boot ID in a node's last report, and when it was seen on the monotonic clock. */
interface Sighting {
  readonly bootId: string;
  readonly seenAt: number;
}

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
 * Detects two machines with the same node ID, such as a node and a copy restored from its
 * backup. The sign is a new boot ID from a machine that was already running while the
 * previous one was still a member.
 */
export class DuplicateNodeDetector {
  readonly #sightings = new Map<number, Sighting>();
  /** When each duplicate was detected, on the monotonic clock, by node ID. */
  readonly #detectedAt = new Map<number, number>();

  /** The node IDs that two machines have used within the last hour. */
  get duplicateIds(): readonly number[] {
    return [...this.#detectedAt]
      .filter(([, detectedAt]) => performance.now() - detectedAt < RETENTION_MS)
      .map(([nodeId]) => nodeId);
  }

  /** Forgets when the nodes were last seen. Call it if the local node may have missed a change. */
  forgetSightings(): void {
    this.#sightings.clear();
  }

  /** Forgets a node ID that can pass to another machine. */
  forgetNode(nodeId: number): void {
    this.#sightings.delete(nodeId);
    this.#detectedAt.delete(nodeId);
  }

  /**
   * Detects duplicate nodes by comparing the boot ID in each exporter's report with the
   * previous one for that node ID. `failureDetectionSeconds` is how long a failed node can
   * still appear as a member, until Corosync notices.
   */
  update(
    reports: Readonly<Record<number, NodeReportSharedWithPeers>>,
    failureDetectionSeconds: number,
  ): void {
    const now = performance.now();
    for (const [key, report] of Object.entries(reports)) {
      if (report.boot === undefined) continue;
      const nodeId = Number(key);
      const previous = this.#sightings.get(nodeId);
      if (previous !== undefined && previous.bootId !== report.boot) {
        const maxAbsenceSeconds =
          (now - previous.seenAt) / 1000 + failureDetectionSeconds;
        if ((report.uptimeAtJoinSeconds ?? 0) > maxAbsenceSeconds)
          this.#detectedAt.set(nodeId, now);
      }
      this.#sightings.set(nodeId, { bootId: report.boot, seenAt: now });
    }
  }
}
