import { fileURLToPath } from 'node:url';
import type { Lab } from '../test/lab/lab.ts';

const SCRAPER = fileURLToPath(new URL('scraper.mjs', import.meta.url));

/** Where an exporter listens. */
export interface Target {
  readonly nodeid: number;
  readonly port: number;
}

/** The output of scraper.mjs. A duration is null if that scrape failed. */
export interface ScraperOutput {
  readonly durationsMs: readonly (number | null)[];
  readonly lastBody: string;
}

/** Returns the value below which this fraction of the values lies. */
export const getQuantile = (values: readonly number[], fraction: number): number =>
  [...values].sort((a, b) => a - b)[Math.floor(fraction * (values.length - 1))] ??
  Number.NaN;

/** Scrapes a port of a node `count` times, from that node. */
export async function runScraper(
  lab: Lab,
  { nodeid, port }: Target,
  count: number,
  intervalMs: number,
): Promise<ScraperOutput> {
  const args = [SCRAPER, String(count), String(intervalMs), String(port)];
  return JSON.parse((await lab.exec(nodeid, process.execPath, args)).stdout);
}
