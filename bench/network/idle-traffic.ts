import { setTimeout as sleep } from 'node:timers/promises';
import type { Lab } from '../../test/lab/lab.ts';
import { readCpgMessageCount, readTokenCount } from '../../test/lab/traffic.ts';
import { SCRAPE_INTERVAL_MS, startScraping } from '../scraping.ts';

/** The time after the start of the exporters in which they exchange their history. */
export const SETTLE_SECONDS = 60;

/** The scrape interval of each of three nodes. The last one is never scraped. */
export const SCRAPE_INTERVALS_MS = [1_000, SCRAPE_INTERVAL_MS, undefined] as const;

/** What a cluster sent in a period without faults. */
export interface IdleTraffic {
  /** The CPG messages of each node, in any group. */
  readonly messageCounts: readonly number[];
  readonly tokenRotations: number;
}

/** Scrapes each of three nodes at its interval from `SCRAPE_INTERVALS_MS`. */
export function startScrapingAtDifferentRates(lab: Lab): void {
  for (const [index, intervalMs] of SCRAPE_INTERVALS_MS.entries())
    if (intervalMs !== undefined)
      startScraping(lab, { nodeids: [index + 1], intervalMs });
}

/** Lets a new cluster settle, and then counts what it sends. */
export async function measureIdleTraffic(
  lab: Lab,
  seconds: number,
): Promise<IdleTraffic> {
  await sleep(1000 * SETTLE_SECONDS);
  const before = await readTotals(lab);
  await sleep(1000 * seconds);
  const after = await readTotals(lab);
  return {
    messageCounts: after.messageCounts.map(
      (count, index) => count - (before.messageCounts[index] as number),
    ),
    tokenRotations: after.tokenRotations - before.tokenRotations,
  };
}

async function readTotals(lab: Lab): Promise<IdleTraffic> {
  return {
    messageCounts: await Promise.all(
      lab.nodes.map(({ nodeid }) => readCpgMessageCount(lab, nodeid)),
    ),
    tokenRotations: await readTokenCount(lab, 1),
  };
}
