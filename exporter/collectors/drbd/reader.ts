import { existsSync, readFileSync, statSync } from 'node:fs';
import type { ResourceManagerEvent } from '../../model/service.ts';
import type { CollectorReader, CollectorReadResult } from '../collector.ts';
import type { StatusOrUnavailable } from '../corosync/daemon.ts';
import type { CorosyncState } from '../corosync/state.ts';
import { listPeerDisconnectEvents, listReplicaRecoveryEvents } from './events.ts';
import { KernelModuleProbe } from './kernel-module.ts';
import { getLocalAndPeerNodeNames, type LocalAndPeerNodeNames } from './node-names.ts';
import { parseDrbdStatus } from './parse.ts';
import type { CorosyncStateWithDrbd, DrbdState } from './state.ts';

/** The age at which the helper's file is stale. drbd-status writes every ten seconds. */
const MAX_FILE_AGE_MS = 30_000;

/**
 * The assumed resolution of file modification times. Two writes within one tick of the
 * kernel's clock get the same time, so a file younger than this can still change unnoticed.
 */
const MTIME_RESOLUTION_MS = 20;

/**
 * The most recently parsed DRBD state, with the version of the status file and the node names
 * from which it was parsed.
 */
interface CachedSnapshot {
  readonly drbd: DrbdState;
  /**
   * The parsed DRBD state as JSON. It is compared with that of the next file, so that the
   * cached object is kept if the state is unchanged.
   */
  readonly json: string;
  /**
   * The inode, size and timestamps of the status file when it was parsed. Undefined if the
   * file was so new that it could still change without getting a new modification time.
   */
  readonly fileVersion: string | undefined;
  readonly namesKey: string;
}

/**
 * Reads the state of DRBD on the local node from the file that drbd-status writes, so that
 * a DRBD that hangs in the kernel cannot block a scrape. It does not need Corosync.
 */
export class DrbdStatusReader implements CollectorReader<CorosyncStateWithDrbd> {
  readonly name = 'drbd';
  readonly #statusFile: string;
  readonly #procFile: string;
  readonly #moduleProbe: KernelModuleProbe;
  #cached: CachedSnapshot | undefined;

  /**
   * Creates a reader for `statusFile`, which the helper program drbd-status writes.
   * `procFile` is the file that exists only while the DRBD module is loaded.
   */
  constructor(
    statusFile = '/run/corosync-exporter/drbd',
    procFile = '/proc/drbd',
    moduleProbe = new KernelModuleProbe({ procFile }),
  ) {
    this.#statusFile = statusFile;
    this.#procFile = procFile;
    this.#moduleProbe = moduleProbe;
  }

  report(corosync: CorosyncState): CollectorReadResult<CorosyncStateWithDrbd> {
    const isLoaded = existsSync(this.#procFile);
    const previous = this.#cached;
    const drbd = isLoaded ? this.#read(getLocalAndPeerNodeNames(corosync)) : 'absent';
    const state = { drbd, drbdModuleFault: this.#moduleProbe.findFault(isLoaded) };
    if (typeof drbd === 'string') return { state };
    return { state, events: this.#listEvents(previous, drbd) };
  }

  #read(names: LocalAndPeerNodeNames): StatusOrUnavailable<DrbdState> {
    if (!existsSync(this.#statusFile)) return 'unwatched';
    try {
      return this.#parseIfChanged(names) ?? 'silent';
    } catch {
      return 'silent';
    }
  }

  #parseIfChanged(names: LocalAndPeerNodeNames): DrbdState | undefined {
    const { ino, size, mtimeMs, ctimeMs } = statSync(this.#statusFile);
    const ageMs = Date.now() - mtimeMs;
    if (ageMs > MAX_FILE_AGE_MS) return undefined;
    const cached = this.#cached;
    const fileVersion = [ino, size, mtimeMs, ctimeMs].join();
    const namesKey = JSON.stringify(names);
    if (cached?.fileVersion === fileVersion && cached.namesKey === namesKey)
      return cached.drbd;

    const parsed = parseDrbdStatus(readFileSync(this.#statusFile, 'utf8'), names);
    if (parsed === undefined) return undefined;
    // Most new files differ only in timestamps and I/O counters. Keeping the old object
    // keeps the problems and metrics that are memoized for it.
    const json = JSON.stringify(parsed);
    this.#cached = {
      drbd: json === cached?.json ? cached.drbd : parsed,
      json,
      fileVersion: ageMs > MTIME_RESOLUTION_MS ? fileVersion : undefined,
      namesKey,
    };
    return this.#cached.drbd;
  }

  #listEvents(
    previous: CachedSnapshot | undefined,
    drbd: DrbdState,
  ): readonly ResourceManagerEvent[] {
    const disconnects = listPeerDisconnectEvents(drbd);
    // When Corosync first responds, nodes can get new names. That is not a recovery.
    return previous && previous.namesKey === this.#cached?.namesKey
      ? [...disconnects, ...listReplicaRecoveryEvents(previous.drbd, drbd)]
      : disconnects;
  }
}
