import { CmapTrack, type CmapValue } from '../../src/index.ts';
import type { CmapConnection } from './client.ts';

/** Reads Corosync's stats map, either directly or from its change notifications. */
export class CmapStatsReader {
  readonly #connection: CmapConnection;
  readonly #trackedValues: Map<string, CmapValue | undefined>;

  /**
   * Creates a reader for the stats map on a cmap connection. The caller must store the value
   * of each change notification of that connection in `trackedValues`.
   */
  constructor(
    connection: CmapConnection,
    trackedValues: Map<string, CmapValue | undefined>,
  ) {
    this.#connection = connection;
    this.#trackedValues = trackedValues;
  }

  /** Asks Corosync for the current value of a key. */
  get(key: string): Promise<CmapValue | undefined> {
    return this.#connection.get(key);
  }

  /** Asks Corosync for the current values of several keys, in order. */
  async getMany(keys: readonly string[]): Promise<readonly (CmapValue | undefined)[]> {
    return keys.length > 0 ? this.#connection.getMany(keys) : [];
  }

  /** Does `getTracked()` for several keys. */
  async getManyTracked(
    keys: readonly string[],
  ): Promise<readonly (CmapValue | undefined)[]> {
    const values: (CmapValue | undefined)[] = [];
    for (const key of keys)
      values.push(this.#trackedValues.get(key) ?? (await this.getTracked(key)));
    return values;
  }

  /**
   * Returns the value of a stats key from its last change notification. Only the first call
   * for a key sends requests to Corosync, to read the key and subscribe to it. Corosync
   * checks for changes every 1.5 s.
   */
  async getTracked(key: string): Promise<CmapValue | undefined> {
    if (this.#trackedValues.has(key)) return this.#trackedValues.get(key);
    if ((await this.get(key)) === undefined) return undefined;
    // Deletions are not tracked: Corosync before 3.0.4 can crash when it reports one.
    await this.#connection.track(key, CmapTrack.CMAP_TRACK_MODIFY);
    const value = await this.get(key);
    // A notification that has arrived in the meantime is newer.
    this.#trackedValues.getOrInsert(key, value);
    return this.#trackedValues.get(key);
  }

  /** Asks which tracked keys with a prefix exist now, because no notification announces that. */
  async recheckTrackedKeys(prefix: string): Promise<void> {
    const keys = [...this.#trackedValues.keys()].filter((key) =>
      key.startsWith(prefix),
    );
    const values = await this.getMany(keys);
    for (const [i, key] of keys.entries())
      if (values[i] === undefined || this.#trackedValues.get(key) === undefined)
        this.#trackedValues.set(key, values[i]);
  }
}

/** Reads keys of the stats map, and returns those that exist and are numeric. */
export async function readNumericStats(
  connection: CmapConnection,
  keys: readonly string[],
): Promise<Record<string, number>> {
  const values: Record<string, number> = {};
  const results = await connection.getMany(keys);
  for (const [i, key] of keys.entries()) {
    const value = results[i];
    if (typeof value === 'number' || typeof value === 'bigint')
      values[key] = Number(value);
  }
  return values;
}
