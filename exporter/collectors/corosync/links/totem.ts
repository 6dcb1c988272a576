import type { CmapValue } from '../../../../src/index.ts';
import type { CmapConnection } from '../../../corosync/client.ts';
import type { CmapStatsReader } from '../../../corosync/stats.ts';
import {
  type RecentTotemErrors,
  TOTEM_ERROR_LOOKBACK_MS,
  type TotemStats,
} from '../../../model/totem.ts';
import type { CorosyncState } from '../../state.ts';
import { NETWORK_FAULT_LOOKBACK_SECONDS } from './quality/recurrence.ts';

const TOTEM_KEYS: readonly (keyof TotemStats)[] = [
  'mtt_rx_token',
  'operational_token_lost',
  'mcast_retx',
  'consensus_timeouts',
  'firewall_enabled_or_nic_failure',
];
const TRACKED_TOTEM_KEYS = TOTEM_KEYS.slice(1).map((name) => `stats.srp.${name}`);

/** A period in which Corosync got no CPU time, from `stats.schedmiss`. */
export interface SchedulingDelay {
  /** When Corosync recorded it, in milliseconds since the epoch. */
  readonly time: number;
  readonly seconds: number;
}

/** The part of a snapshot that describes the totem protocol. */
export type TotemSnapshot = Pick<
  CorosyncState,
  'totem' | 'recentTotemErrors' | 'lastSchedulingDelaySeconds' | 'faultyRings'
>;

/**
 * The shortest time between two stored samples of the totem counters. It limits the number of
 * samples, however often the exporter is scraped.
 */
const MIN_SAMPLE_INTERVAL_MS = 5_000;

/** Reads the totem statistics of Corosync 3, and reports new scheduling delays. */
export class TotemStatsReader {
  /** The number of scheduling delays since the exporter started. */
  schedulingDelayCount = 0;
  #lastDelay: SchedulingDelay | undefined;
  #isFirstRead = true;
  /**
   * Samples of the totem counters for the last three minutes (`TOTEM_ERROR_LOOKBACK_MS`),
   * oldest first.
   */
  #samples: readonly { readonly at: number; readonly totem: TotemStats }[] = [];
  #lastTokenLossCount: number | undefined;
  /** When each token loss of the last hour was noticed, on the monotonic clock. */
  #tokenLostAt: readonly number[] = [];
  readonly #onDelay: (delay: SchedulingDelay) => void;

  constructor(onDelay: (delay: SchedulingDelay) => void) {
    this.#onDelay = onDelay;
  }

  /** Reads the current statistics. */
  async read(stats: CmapStatsReader): Promise<TotemSnapshot> {
    const delay = await readLastSchedulingDelay(stats, this.#lastDelay);
    if (delay && delay !== this.#lastDelay && !this.#isFirstRead) {
      this.schedulingDelayCount += 1;
      this.#onDelay(delay);
    }
    this.#lastDelay = delay;
    this.#isFirstRead = false;
    const totem = parseTotemStats([
      // This value changes all the time, so it is not tracked.
      await stats.get('stats.srp.mtt_rx_token'),
      ...(await stats.getManyTracked(TRACKED_TOTEM_KEYS)),
    ]);
    return {
      totem,
      recentTotemErrors: totem && this.#countRecentErrors(totem),
      lastSchedulingDelaySeconds: this.#lastDelay?.seconds,
    };
  }

  #countRecentErrors(totem: TotemStats): RecentTotemErrors {
    const at = performance.now();
    const lastSampleAt = this.#samples.at(-1)?.at ?? Number.NEGATIVE_INFINITY;
    if (at - lastSampleAt > MIN_SAMPLE_INTERVAL_MS) {
      const recent = this.#samples.filter(
        (sample) => at - sample.at < TOTEM_ERROR_LOOKBACK_MS,
      );
      this.#samples = [...recent, { at, totem }];
    }
    const oldest = this.#samples[0]?.totem ?? totem;
    return {
      tokenLosses: totem.operational_token_lost - oldest.operational_token_lost,
      retransmits: totem.mcast_retx - oldest.mcast_retx,
      tokenLossAgesMs: this.#trackTokenLosses(totem.operational_token_lost, at),
    };
  }

  /** Takes Corosync's count of lost tokens, and returns the ages of those within the last hour. */
  #trackTokenLosses(count: number, now: number): readonly number[] {
    // The count starts again when Corosync restarts.
    const added = Math.max(0, count - (this.#lastTokenLossCount ?? count));
    this.#lastTokenLossCount = count;
    this.#tokenLostAt = this.#tokenLostAt
      .filter((at) => now - at < 1000 * NETWORK_FAULT_LOOKBACK_SECONDS)
      .concat(Array(added).fill(now));
    return this.#tokenLostAt.map((at) => now - at);
  }
}

/** Reads the totem statistics and ring states of Corosync 2, which has no stats map. */
export async function readCorosync2Totem(cmap: CmapConnection): Promise<TotemSnapshot> {
  const prefix = 'runtime.totem.pg.mrp';
  const faultyRings: boolean[] = [];
  for (;;) {
    const faulty = await cmap.get(`${prefix}.rrp.${faultyRings.length}.faulty`);
    if (faulty === undefined) break;
    faultyRings.push(faulty === 1);
  }
  return {
    totem: parseTotemStats(
      await cmap.getMany(TOTEM_KEYS.map((name) => `${prefix}.srp.${name}`)),
    ),
    faultyRings,
  };
}

/** Names the values of `TOTEM_KEYS`. Returns undefined if any of them is missing. */
function parseTotemStats(
  values: readonly (CmapValue | undefined)[],
): TotemStats | undefined {
  const totem = {} as Record<keyof TotemStats, number>;
  for (const [i, name] of TOTEM_KEYS.entries()) totem[name] = Number(values[i]);
  return Object.values(totem).some(Number.isNaN) ? undefined : totem;
}

/**
 * Reads the most recent period in which Corosync got no CPU time, from `stats.schedmiss`.
 * Resolves to `known` if there is no newer one. A restart of Corosync clears the list.
 */
async function readLastSchedulingDelay(
  stats: CmapStatsReader,
  known: SchedulingDelay | undefined,
): Promise<SchedulingDelay | undefined> {
  const time = await stats.get('stats.schedmiss.0.timestamp');
  if (time === undefined) return undefined;
  if (Number(time) === known?.time) return known;
  const milliseconds = await stats.get('stats.schedmiss.0.delay');
  return { time: Number(time), seconds: Number(milliseconds) / 1000 };
}
