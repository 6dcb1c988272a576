import type { ChildProcess } from 'node:child_process';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import type { Lab } from '../test/lab/lab.ts';

/** The usual scrape interval of Prometheus. */
export const SCRAPE_INTERVAL_MS = 15_000;
export const EXPORTER_PORT = 15405;

const SCRAPER = fileURLToPath(new URL('paced-scraper.ts', import.meta.url));

/** One scrape of a node. It has no body if it failed. */
export interface PacedScrape {
  readonly host: string;
  readonly durationMs: number;
  readonly body?: string;
}

/** Which exporters to scrape, and how often. The default is ours, on all nodes, every 15 s. */
export interface ScrapingOptions {
  readonly nodeids?: readonly number[];
  readonly port?: number;
  readonly intervalMs?: number;
  /** Ends the scraping before the lab is removed. */
  readonly signal?: AbortSignal;
  readonly onScrape?: (scrape: PacedScrape) => void;
}

/**
 * Scrapes exporters over the management network until the lab is removed. Returns a list that
 * grows by the duration of each scrape in milliseconds, or by NaN if it failed.
 */
export function startScraping(
  lab: Lab,
  {
    nodeids = lab.nodes.map(({ nodeid }) => nodeid),
    port = EXPORTER_PORT,
    intervalMs = SCRAPE_INTERVAL_MS,
    signal,
    onScrape,
  }: ScrapingOptions = {},
): readonly number[] {
  const urls = nodeids.map((nodeid) => `http://node${nodeid}:${port}/metrics`);
  const scraper = lab.spawnOutside(
    process.execPath,
    [SCRAPER, String(intervalMs), ...urls],
    { stdio: ['ignore', 'pipe', 'inherit'] },
  );
  signal?.addEventListener('abort', () => scraper.kill());
  const durationsMs: number[] = [];
  forEachOutputLine(scraper, (line) => {
    let scrape: PacedScrape;
    try {
      scrape = JSON.parse(line);
    } catch {
      // The scraper was killed in the middle of a line.
      return;
    }
    durationsMs.push(scrape.body === undefined ? Number.NaN : scrape.durationMs);
    onScrape?.(scrape);
  });
  return durationsMs;
}

/** Calls a function with each line that a child prints. */
export function forEachOutputLine(
  { stdout }: ChildProcess,
  onLine: (line: string) => void,
): void {
  if (stdout === null) throw new Error('The output of the child is not a pipe');
  createInterface(stdout).on('line', onLine);
}
