import { readFileSync } from 'node:fs';

/** Percentage of time from which on waiting is worth a word. */
const MUCH = 30;

const waits = { cpu: 'the CPU', memory: 'memory', io: 'the disk' };

/** What programs waited for in much of the last ten seconds. Not every kernel tells. */
export function readPressure(): readonly (readonly [string, number])[] {
  try {
    return Object.entries(waits).flatMap(([name, words]) => {
      const text = readFileSync(`/proc/pressure/${name}`, 'utf8');
      const share = Number(/some avg10=(\d+)/.exec(text)?.[1]);
      return share >= MUCH ? [[words, share]] : [];
    });
  } catch {
    return [];
  }
}
