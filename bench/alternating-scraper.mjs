// Scrapes several exporters in turn: alternating-scraper.mjs ROUNDS PAUSE_MS HOST...
// It pauses after each scrape, and fails unless every scrape succeeds.
import { Agent, get } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';

const [rounds, pauseMs, ...hosts] = process.argv.slice(2);
// Prometheus also keeps its connections open.
const agent = new Agent({ keepAlive: true });

const scrape = (host) =>
  new Promise((resolve, reject) => {
    get({ host, port: 15405, path: '/metrics', agent }, (response) => {
      if (response.statusCode === 200) response.on('end', resolve).resume();
      else reject(new Error(`${host} responded with ${response.statusCode}`));
    }).on('error', reject);
  });

for (let round = 0; round < Number(rounds); round += 1) {
  for (const host of hosts) {
    await scrape(host);
    await sleep(Number(pauseMs));
  }
}
agent.destroy();
