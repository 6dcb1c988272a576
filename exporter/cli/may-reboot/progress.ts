import { setTimeout as sleep } from 'node:timers/promises';
import type { RebootAnswer } from '../../model/reboot.ts';
import { escapeControlCharacters } from '../terminal.ts';

const MAX_WAIT_MS = 300_000;
const FIRST_DELAY_MS = 1_000;
/** A question about a peer costs messages of the lock, which have a budget. */
const MAX_DELAY_MS = 5_000;

/** Asks again while the missing evidence is being worked on, and shows that work on stderr. */
export async function askUntilDecided(
  ask: () => Promise<RebootAnswer>,
): Promise<RebootAnswer> {
  const startedAt = performance.now();
  for (let delayMs = FIRST_DELAY_MS; ; delayMs = Math.min(2 * delayMs, MAX_DELAY_MS)) {
    const answer = await ask();
    const elapsedMs = performance.now() - startedAt;
    if (answer.progress === undefined || elapsedMs >= MAX_WAIT_MS) return answer;
    const progress = escapeControlCharacters(answer.progress);
    process.stderr.write(`Waiting (${Math.round(elapsedMs / 1000)} s): ${progress}.\n`);
    await sleep(delayMs);
  }
}
