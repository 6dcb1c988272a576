import { type CmapEvent, CmapTrack } from '../../../src/index.ts';
import type { CmapConnection } from '../client.ts';

/** Corosync updates its statistics this often, and then announces each tracked key that has changed. */
export const TICK_MS = 1_500;

/** It changes in almost every tick, unless the token rotates without a pause. */
export const TOKEN_AGE_KEY = 'stats.srp.time_since_token_last_received';
export const GATHER_COUNT_KEY = 'stats.srp.gather_entered';
const OPERATIONAL_COUNT_KEY = 'stats.srp.operational_entered';

/** Older releases store the token's arrival in 32 bits, so the age jumps after 49 days of uptime. */
const TOKEN_CLOCK_RANGE_MS = 2 ** 32;

/**
 * Asks Corosync to announce the token's age and Totem's state. Resolves to the current age, or to
 * undefined if Corosync does not report it.
 */
export async function subscribeToTotemProgress(
  stats: CmapConnection,
): Promise<number | undefined> {
  const age = await stats.get(TOKEN_AGE_KEY);
  if (age === undefined) return undefined;
  // Corosync notifies the newest tracker first. So a tick announces that Totem has gathered, then
  // that it has become operational, and last the age.
  for (const key of [TOKEN_AGE_KEY, OPERATIONAL_COUNT_KEY, GATHER_COUNT_KEY])
    await stats.track(key, CmapTrack.CMAP_TRACK_MODIFY);
  return parseTokenAgeMs(age);
}

/** Converts a value of `TOKEN_AGE_KEY`. */
export const parseTokenAgeMs = (value: CmapEvent['value']): number =>
  Number(value) % TOKEN_CLOCK_RANGE_MS;
