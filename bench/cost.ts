// Measures what a node pays for this exporter and for ha_cluster_exporter, on real clusters.
// It needs an idle machine, and fails only if it cannot measure.
//
//   npm run bench -- cost [FLAG...] [PART...]
//
// Parts: corosync-3 and corosync-16 (nodes; 3 to 4 minutes each), pacemaker-10 and
// pacemaker-200 (resources on three nodes; about 8 minutes each). The default is all of them.
//
//   --length N          Makes each phase N times as long.
//   --smoke             Runs five times as fast, which gives no meaningful figures.
//   --runtimes NODE[:CHECKOUT]...
//                       Instead, compares Node.js programs or built checkouts (5 to 6 minutes).
import { parseArgs } from 'node:util';
import { type ClusterSize, measureCluster } from './cost/cluster.ts';
import { compareRuntimes } from './cost/runtimes.ts';
import { describeOrigin, runPart } from './report.ts';
import { SCRAPE_INTERVAL_MS } from './scraping.ts';

const PARTS = new Map<string, ClusterSize>([
  ['corosync-3', { nodes: 3, resources: 0 }],
  ['corosync-16', { nodes: 16, resources: 0 }],
  ['pacemaker-10', { nodes: 3, resources: 10 }],
  ['pacemaker-200', { nodes: 3, resources: 200 }],
]);

const { values, positionals } = parseArgs({
  options: {
    length: { type: 'string', default: '1' },
    smoke: { type: 'boolean' },
    runtimes: { type: 'boolean' },
  },
  allowPositionals: true,
});
if (!/^[1-9]\d*$/.test(values.length))
  throw new Error('--length must be a positive integer');
const timing = {
  intervalMs: SCRAPE_INTERVAL_MS / (values.smoke ? 5 : 1),
  length: Number(values.length),
};

console.log(describeOrigin());
if (values.runtimes)
  await runPart('runtimes', () => compareRuntimes(positionals, timing));
else {
  if (!positionals.every((name) => PARTS.has(name)))
    throw new Error(`The parts are ${[...PARTS.keys()].join(', ')}`);
  for (const [name, size] of PARTS)
    if (positionals.length === 0 || positionals.includes(name))
      await runPart(name, () => measureCluster(size, timing));
}
