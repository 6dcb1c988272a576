// Scrapes an exporter on the local node: scraper.mjs COUNT INTERVAL_MS PORT
// An intervalMs of 0 means back to back. Prints the duration of each scrape and the last
// response as JSON. A duration is null if the scrape failed or took more than five seconds.
import { Agent, request } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';

const [count, intervalMs, port] = process.argv.slice(2).map(Number);
let lastBody = '';
// Prometheus also keeps its connections open.
const agent = new Agent({ keepAlive: true });

function scrape() {
  return new Promise((resolve) => {
    const options = {
      host: '127.0.0.1',
      port,
      path: '/metrics',
      agent,
      signal: AbortSignal.timeout(5_000),
    };
    const sent = request(options, (response) => {
      lastBody = '';
      response.setEncoding('utf8').on('data', (text) => {
        lastBody += text;
      });
      response.on('end', () => resolve(response.statusCode === 200));
    });
    sent.on('error', () => resolve(false)).end();
  });
}

const durationsMs = [];
const firstStart = performance.now();
for (let i = 0; i < count; i += 1) {
  const start = performance.now();
  durationsMs.push((await scrape()) ? performance.now() - start : null);
  const remainingMs = firstStart + (i + 1) * intervalMs - performance.now();
  if (remainingMs > 0) await sleep(remainingMs);
}
console.log(JSON.stringify({ durationsMs, lastBody }));
agent.destroy();
