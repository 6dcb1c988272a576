// Scrapes until it is killed: paced-scraper.ts INTERVAL_MS URL...
// Like Prometheus, it keeps its connections open and spreads the targets over the interval.
// For each scrape, it prints the duration in milliseconds, or "failed".
import { Agent, get } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';

const TIMEOUT_MS = 10_000;

const [interval, ...urls] = process.argv.slice(2);
const agent = new Agent({ keepAlive: true });

function scrape(url: string): Promise<boolean> {
  return new Promise((resolve) => {
    get(url, { agent, signal: AbortSignal.timeout(TIMEOUT_MS) }, (response) => {
      response.resume().on('end', () => resolve(response.statusCode === 200));
      response.on('error', () => resolve(false));
    }).on('error', () => resolve(false));
  });
}

const firstStart = performance.now();
for (let count = 0; ; count += 1) {
  const due = firstStart + (count * Number(interval)) / urls.length;
  await sleep(Math.max(0, due - performance.now()));
  const start = performance.now();
  void scrape(urls[count % urls.length] as string).then((hasSucceeded) =>
    console.log(hasSucceeded ? (performance.now() - start).toFixed(1) : 'failed'),
  );
}
