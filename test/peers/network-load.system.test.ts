// @module-tag soak/links

import { test } from 'vitest';
import { startExporters, withCluster } from '../../bench/network/cluster.ts';
import {
  measureIdleTraffic,
  SCRAPE_INTERVALS_MS,
  startScrapingAtDifferentRates,
} from '../../bench/network/idle-traffic.ts';
import {
  flapRepeatedly,
  measureTrafficUnderLoss,
  NODE_COUNT,
} from '../../bench/network/packet-loss.ts';
import { startScraping } from '../../bench/scraping.ts';

// `npm run bench -- network` has the long versions of these tests.

// Chance decides how many membership changes the loss causes, so two runs without exporters
// differ by a factor of two or more. Exporters that flood the ring send above 200 KB/s.
const HIGH_BASELINE_BYTES_PER_SECOND = 20_000;
const MAX_RATIO = 3;

test.concurrent('under packet loss after five flaps, a cluster with exporters sends about as many bytes as one without', async ({
  expect,
}) => {
  const measure = (hasExporters: boolean) =>
    withCluster({ name: 'loss', nodes: NODE_COUNT }, async (lab) => {
      if (hasExporters) {
        await startExporters(lab, 'current');
        startScraping(lab);
      }
      await flapRepeatedly(lab);
      return measureTrafficUnderLoss(lab, 75);
    });
  const [baseline, withExporters] = await Promise.all([measure(false), measure(true)]);
  expect(
    withExporters.bytesPerSecond /
      Math.max(baseline.bytesPerSecond, HIGH_BASELINE_BYTES_PER_SECOND),
    JSON.stringify({ baseline, withExporters }),
  ).toBeLessThanOrEqual(MAX_RATIO);
});

test.concurrent('an idle exporter sends almost nothing, whether it is scraped every second, every 15 seconds or never', async ({
  expect,
}) => {
  const cluster = { name: 'idle', nodes: SCRAPE_INTERVALS_MS.length };
  const { messageCounts } = await withCluster(cluster, async (lab) => {
    await startExporters(lab, 'current');
    startScrapingAtDifferentRates(lab);
    return measureIdleTraffic(lab, 90);
  });
  // One repetition can fall into these 90 s. On a busy machine, a check can also fail and
  // recover, which changes the report twice. One message per 15 s would make six.
  expect(
    Math.max(...messageCounts),
    `messages per node: ${messageCounts}`,
  ).toBeLessThanOrEqual(3);
});
