// Scrapes until it is killed: paced-scraper.ts INTERVAL_MS URL...
// Like Prometheus, it keeps its connections open, accepts gzip, and spreads the targets over the
// interval. For each scrape, it prints a `PacedScrape` as one line of JSON.
import { Agent, get } from 'node:http';
import { buffer } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { gunzipSync } from 'node:zlib';

const TIMEOUT_MS = 10_000;

const [interval, ...urls] = process.argv.slice(2);
const agent = new Agent({ keepAlive: true });
const headers = { 'accept-encoding': 'gzip' };

function scrape(url: string): Promise<string | undefined> {
  return new Promise((resolve) => {
    get(
      url,
      { agent, headers, signal: AbortSignal.timeout(TIMEOUT_MS) },
      (response) => {
        const isCompressed = response.headers['content-encoding'] === 'gzip';
        buffer(response)
          .then((bytes) => String(isCompressed ? gunzipSync(bytes) : bytes))
          .then(
            (body) => resolve(response.statusCode === 200 ? body : undefined),
            () => resolve(undefined),
          );
      },
    ).on('error', () => resolve(undefined));
  });
}

const firstStart = performance.now();
for (let count = 0; ; count += 1) {
  const due = firstStart + (count * Number(interval)) / urls.length;
  await sleep(Math.max(0, due - performance.now()));
  const start = performance.now();
  const url = urls[count % urls.length] as string;
  void scrape(url).then((body) => {
    const durationMs = performance.now() - start;
    console.log(JSON.stringify({ host: new URL(url).hostname, durationMs, body }));
  });
}
