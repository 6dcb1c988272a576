import { table } from '../report.ts';
import { startExporters, withCluster } from './cluster.ts';
import {
  measureIdleTraffic,
  SCRAPE_INTERVALS_MS,
  SETTLE_SECONDS,
  startScrapingAtDifferentRates,
} from './idle-traffic.ts';
import { formatRatio, type Part } from './part.ts';

export const idlePart: Part = {
  name: 'idle',
  title: 'Idle cluster',
  runsInBackground: true,
  async measure({ release, idleMinutes }) {
    const cluster = { name: 'idle', nodes: SCRAPE_INTERVALS_MS.length };
    const [baseline, { messageCounts, tokenRotations }] = await Promise.all([
      withCluster(cluster, (lab) => measureIdleTraffic(lab, 60 * idleMinutes)),
      withCluster(cluster, async (lab) => {
        await startExporters(lab, release);
        startScrapingAtDifferentRates(lab);
        return measureIdleTraffic(lab, 60 * idleMinutes);
      }),
    ]);
    const rows = messageCounts.map((count, index) => {
      const intervalMs = SCRAPE_INTERVALS_MS[index];
      return [
        `node${index + 1}`,
        intervalMs === undefined ? 'never' : `every ${intervalMs / 1000} s`,
        count,
        ((60 * count) / idleMinutes).toFixed(0),
      ];
    });
    return [
      `Three nodes without faults, for ${idleMinutes} min. Counting begins ${SETTLE_SECONDS} s after the exporters have started.`,
      table(['node', 'scraped', 'CPG messages', 'as a rate per hour'], rows),
      `The token rotated ${tokenRotations} times with exporters, and ${baseline.tokenRotations} times without: a ratio of ${formatRatio(tokenRotations, baseline.tokenRotations)}.`,
    ];
  },
};
