import { readFileSync } from 'node:fs';
import type { StallPercentByResource } from '../../model/membership-record.ts';

const MIN_STALL_PERCENT = 30;

/**
 * The key in `StallPercentByResource` for each file in /proc/pressure. The keys are stored, sent to peers
 * and served by the API, so they must not change.
 */
const PRESSURE_KEYS = { cpu: 'the CPU', memory: 'memory', io: 'the disk' };

/**
 * Reads Linux's pressure stall information (PSI) for the last ten seconds. Returns only the
 * resources with high pressure, and none if the kernel does not provide PSI.
 */
export function readPressureStallPercentages(): StallPercentByResource {
  try {
    const entries = Object.entries(PRESSURE_KEYS).flatMap(([file, key]) => {
      const text = readFileSync(`/proc/pressure/${file}`, 'utf8');
      const percent = Number(/some avg10=(\d+)/.exec(text)?.[1]);
      return percent >= MIN_STALL_PERCENT ? [[key, percent] as const] : [];
    });
    return Object.fromEntries(entries);
  } catch {
    return {};
  }
}
