// Measures what a node pays for this exporter and for ha_cluster_exporter, on real clusters.
// It needs an idle machine, and fails only if it cannot measure.
//
//   npm run bench -- cost [FLAG...] [PART...]
//
// Each part is a cluster of its own, and all parts run at once. The default is all of them.
//
//   corosync-3, corosync-16          3 or 16 nodes without Pacemaker (10 minutes).
//   idle-10, idle-200                Pacemaker with 10 or 200 resources on three nodes. After ten
//                                    minutes, a node crashes. With 10 resources, it also
//                                    returns (15 to 20 minutes).
//   score-10, score-200              The same, with a new promotion score every ten seconds.
//
//   --smoke                          Runs five times as fast, which gives no meaningful figures.
//   --runtimes NODE[:CHECKOUT]...    Instead, compares Node.js programs or built checkouts
//                                    (5 to 6 minutes).
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { prepareLatestRelease } from './cost/contenders.ts';
import { measureCorosyncCluster } from './cost/corosync-cluster.ts';
import { measurePacemakerCluster } from './cost/pacemaker-cluster.ts';
import { compareRuntimes } from './cost/runtimes.ts';
import { describeOrigin, runPart } from './report.ts';
import { SCRAPE_INTERVAL_MS } from './scraping.ts';

/** The parts start this many scrape intervals apart, because a start needs most of the machine. */
const INTERVALS_BETWEEN_STARTS = 3;

const { values, positionals } = parseArgs({
  options: { smoke: { type: 'boolean' }, runtimes: { type: 'boolean' } },
  allowPositionals: true,
});
const intervalMs = SCRAPE_INTERVAL_MS / (values.smoke ? 5 : 1);

/** The longest parts come first. */
const parts = new Map<string, () => Promise<string[]>>([
  ['score-10', () => measurePacemakerCluster(10, 'changing score', intervalMs)],
  ['idle-10', () => measurePacemakerCluster(10, 'idle', intervalMs)],
  ['score-200', () => measurePacemakerCluster(200, 'changing score', intervalMs)],
  ['idle-200', () => measurePacemakerCluster(200, 'idle', intervalMs)],
  ['corosync-16', () => measureCorosyncCluster(16, intervalMs)],
  ['corosync-3', () => measureCorosyncCluster(3, intervalMs)],
]);

async function measureParts(names: readonly string[]): Promise<void> {
  if (!names.every((name) => parts.has(name)))
    throw new Error(`The parts are ${[...parts.keys()].join(', ')}`);
  // The build blocks this process, which must not happen during a measurement.
  prepareLatestRelease();
  const selected = [...parts].filter(
    ([name]) => names.length === 0 || names.includes(name),
  );
  await Promise.all(
    selected.map(async ([name, measure], index) => {
      await sleep(index * INTERVALS_BETWEEN_STARTS * intervalMs);
      await runPart(name, measure);
    }),
  );
}

console.log(describeOrigin());
if (values.runtimes)
  await runPart('runtimes', () => compareRuntimes(positionals, intervalMs));
else await measureParts(positionals);
