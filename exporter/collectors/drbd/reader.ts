import { createHash } from 'node:crypto';
import { closeSync, existsSync, openSync, statSync } from 'node:fs';
import { createReading, NOT_INSTALLED } from '../../model/component.ts';
import type { ExceededInputLimit } from '../../model/limit.ts';
import type { ResourceManagerEvent } from '../../model/service.ts';
import type { ComponentStatusReader, ComponentStatusReadResult } from '../collector.ts';
import { LargeStatusFileWatcher } from '../large-file-watcher.ts';
import type { CorosyncState } from '../state.ts';
import { listPeerDisconnectEvents, listReplicaRecoveryEvents } from './events.ts';
import {
  createHostToNodeNameMapper,
  getLocalAndPeerNodeNames,
  type LocalAndPeerNodeNames,
} from './node-names.ts';
import { parseDrbdResource } from './parse.ts';
import type { CorosyncStateWithDrbd, DrbdResource, DrbdState } from './state.ts';
import {
  type DrbdStatusFileFrame,
  forEachResourceInDrbdStatusFile,
  readDrbdStatusFileFrame,
} from './status-file.ts';

/** The file that exists only while the DRBD module is loaded. */
export const DRBD_PROC_FILE = '/proc/drbd';

/** The age at which the helper's file is stale. drbd-status writes every ten seconds. */
export const MAX_FILE_AGE_MS = 30_000;
/** The age up to which an incomplete file is taken to be still being written. */
const MAX_WRITE_DURATION_MS = 2_000;
/**
 * The assumed resolution of file modification times. Two writes within one tick of the
 * kernel's clock get the same time, so a file younger than this can still change unnoticed.
 */
const MTIME_RESOLUTION_MS = 20;

const MAX_FILE_MIB = 32;
/** With more resources and replicas, a mass failure would not fit into the heap. */
const MAX_RESOURCES = 10_000;
const MAX_REPLICAS = 32_000;

const EXCEEDED_LIMIT: ExceededInputLimit = {
  input: 'DRBD status',
  cause: `it has more than ${MAX_RESOURCES} resources, ${MAX_REPLICAS} replicas or ${MAX_FILE_MIB} MiB, so DRBD is not monitored`,
  command: 'drbdsetup status',
  blocksReboots: true,
};

/** The state of DRBD in a status file, or the fact that it exceeds a limit or has an unknown format. */
type FileContent = DrbdState | 'tooLarge' | 'incompatible';

/** The most recently parsed status file, and the ways to recognize the same content again. */
interface CachedFile {
  readonly content: FileContent;
  /** A hash of `content`. The object is kept if the next file has the same state. */
  readonly contentHash: string;
  readonly helperDigest: string | undefined;
  /**
   * The inode, size and timestamps of the file. Undefined if the file was so new that it could
   * still change without getting a new modification time.
   */
  readonly fileVersion: string | undefined;
  readonly mtimeMs: number;
  readonly namesKey: string;
}

/**
 * Reads the state of DRBD on the local node from the file that drbd-status writes, so that
 * a DRBD that hangs in the kernel cannot block a scrape. It does not need Corosync.
 */
export class DrbdStatusReader implements ComponentStatusReader<CorosyncStateWithDrbd> {
  readonly name = 'drbd';
  readonly #statusFile: string;
  readonly #procFile: string;
  readonly #watcher: LargeStatusFileWatcher | undefined;
  #cached: CachedFile | undefined;
  #lastNames: LocalAndPeerNodeNames | undefined;
  #lastReported: { readonly drbd: DrbdState; readonly namesKey: string } | undefined;

  /**
   * Creates a reader for `statusFile`, which the helper program drbd-status writes.
   * `procFile` is the file that exists only while the DRBD module is loaded. With `onChange`,
   * a large file is parsed as soon as it is written, and a new state is announced.
   */
  constructor(
    statusFile = '/run/corosync-exporter/drbd',
    procFile = DRBD_PROC_FILE,
    onChange?: () => void,
  ) {
    this.#statusFile = statusFile;
    this.#procFile = procFile;
    this.#watcher =
      onChange &&
      new LargeStatusFileWatcher(statusFile, () => {
        const content = this.#lastNames && this.#read(this.#lastNames);
        if (typeof content === 'object' && content !== this.#lastReported?.drbd)
          onChange();
      });
  }

  report(corosync: CorosyncState): ComponentStatusReadResult<CorosyncStateWithDrbd> {
    if (!existsSync(this.#procFile)) return { state: { drbd: NOT_INSTALLED } };
    const names = getLocalAndPeerNodeNames(corosync);
    this.#lastNames = names;
    const drbd = this.#read(names);
    if (drbd === 'tooLarge')
      return {
        state: { drbd: createReading('outdated') },
        exceededLimit: EXCEEDED_LIMIT,
      };
    const state = { drbd: createReading(drbd) };
    if (typeof drbd === 'string') return { state };
    return { state, events: this.#listEvents(drbd, JSON.stringify(names)) };
  }

  #read(names: LocalAndPeerNodeNames): FileContent | 'unwatched' | 'silent' {
    if (!existsSync(this.#statusFile)) return 'unwatched';
    try {
      const content = this.#parseIfChanged(names);
      if (content !== undefined) return content;
    } catch {
      // A malformed file is treated like a stale one.
    }
    this.#cached = undefined;
    return 'silent';
  }

  #parseIfChanged(names: LocalAndPeerNodeNames): FileContent | undefined {
    const { ino, size, mtimeMs, ctimeMs } = statSync(this.#statusFile);
    this.#watcher?.watchOnceIfLarge(size);
    const ageMs = Date.now() - mtimeMs;
    if (ageMs > MAX_FILE_AGE_MS) return undefined;
    if (size > MAX_FILE_MIB * 1024 * 1024) return 'tooLarge';
    const namesKey = JSON.stringify(names);
    const cached = this.#cached?.namesKey === namesKey ? this.#cached : undefined;
    const fileVersion = [ino, size, mtimeMs, ctimeMs].join();
    if (cached?.fileVersion === fileVersion) return cached.content;

    const parsed = parseUnlessIncomplete(this.#statusFile, size, names, cached);
    if (parsed === undefined) {
      const isRecent = cached && Date.now() - cached.mtimeMs <= MAX_FILE_AGE_MS;
      return isRecent && ageMs <= MAX_WRITE_DURATION_MS ? cached.content : undefined;
    }
    this.#cached = {
      // Keeping the old object keeps the problems and metrics that are memoized for it.
      content:
        parsed.contentHash === cached?.contentHash ? cached.content : parsed.content,
      contentHash: parsed.contentHash,
      helperDigest: parsed.helperDigest,
      fileVersion: ageMs > MTIME_RESOLUTION_MS ? fileVersion : undefined,
      mtimeMs,
      namesKey,
    };
    return this.#cached.content;
  }

  #listEvents(drbd: DrbdState, namesKey: string): readonly ResourceManagerEvent[] {
    const previous = this.#lastReported;
    this.#lastReported = { drbd, namesKey };
    const disconnects = listPeerDisconnectEvents(drbd);
    // When Corosync first responds, nodes can get new names. That is not a recovery.
    return previous?.namesKey === namesKey
      ? [...disconnects, ...listReplicaRecoveryEvents(previous.drbd, drbd)]
      : disconnects;
  }
}

type ParsedFile = Pick<CachedFile, 'content' | 'contentHash' | 'helperDigest'>;

const INCOMPATIBLE_FILE: ParsedFile = {
  content: 'incompatible',
  contentHash: '',
  helperDigest: undefined,
};

/**
 * Parses the status file, or returns `previous` if the helper's digest is unchanged. Returns
 * undefined if the helper has not finished writing, or starts to write meanwhile.
 */
function parseUnlessIncomplete(
  path: string,
  sizeBytes: number,
  names: LocalAndPeerNodeNames,
  previous: ParsedFile | undefined,
): ParsedFile | undefined {
  const descriptor = openSync(path, 'r');
  try {
    const frame = readDrbdStatusFileFrame(descriptor, sizeBytes);
    if (frame === undefined) return undefined;
    if (frame.startOffset === undefined) return INCOMPATIBLE_FILE;
    if (frame.digest !== undefined && frame.digest === previous?.helperDigest)
      return previous;
    const isUnchanged = (): boolean =>
      readDrbdStatusFileFrame(descriptor, sizeBytes)?.timestamp === frame.timestamp;
    try {
      const parsed = parseResources(descriptor, frame, names);
      return isUnchanged() ? parsed : undefined;
    } catch (error) {
      if (isUnchanged()) throw error;
      return undefined;
    }
  } finally {
    closeSync(descriptor);
  }
}

function parseResources(
  descriptor: number,
  frame: DrbdStatusFileFrame,
  names: LocalAndPeerNodeNames,
): ParsedFile {
  const resolvePeer = createHostToNodeNameMapper(names);
  const hash = createHash('sha256');
  const resources: DrbdResource[] = [];
  let replicaCount = 0;
  const isTooLarge = (): boolean =>
    resources.length > MAX_RESOURCES || replicaCount > MAX_REPLICAS;
  forEachResourceInDrbdStatusFile(descriptor, frame, (status) => {
    if (isTooLarge()) return;
    const resource = parseDrbdResource(status, names.local, resolvePeer);
    resources.push(resource);
    hash.update(JSON.stringify(resource));
    replicaCount += resource.replicas.length;
  });
  return {
    content: isTooLarge() ? 'tooLarge' : { localNode: names.local, resources },
    contentHash: hash.digest('hex'),
    helperDigest: frame.digest,
  };
}
