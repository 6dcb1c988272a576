import { existsSync, readFileSync, statSync } from 'node:fs';
import type { CollectorReport } from '../collector.ts';
import type { Reading } from '../corosync/daemon.ts';
import type { CorosyncState } from '../corosync/state.ts';
import { eventsIn } from './events.ts';
import { parseDrbdStatus } from './parse.ts';
import type { DrbdCluster, DrbdState } from './state.ts';

/** Milliseconds. drbd-status writes every ten seconds. */
const MAX_AGE = 30_000;

/**
 * What DRBD on this node says. drbd-status asks it, so that nobody here waits for it.
 * `proc` is there while DRBD is loaded.
 */
export class DrbdReader {
  readonly name = 'drbd';
  readonly #file: string;
  readonly #proc: string;
  #last: DrbdState | undefined;

  constructor(file = '/run/corosync-exporter/drbd', proc = '/proc/drbd') {
    this.#file = file;
    this.#proc = proc;
  }

  report(cluster: CorosyncState): CollectorReport<DrbdCluster> {
    const drbd = this.#read(cluster);
    if (typeof drbd === 'string') return { state: { drbd } };
    const events = eventsIn(this.#last, drbd);
    this.#last = drbd;
    return { state: { drbd }, events };
  }

  #read(cluster: CorosyncState): Reading<DrbdState> {
    if (!existsSync(this.#proc)) return 'absent';
    if (!existsSync(this.#file)) return 'unwatched';
    try {
      const isOld = Date.now() - statSync(this.#file).mtimeMs > MAX_AGE;
      const text = isOld ? '' : readFileSync(this.#file, 'utf8');
      return parseDrbdStatus(text, cluster) ?? 'silent';
    } catch {
      return 'silent';
    }
  }
}
