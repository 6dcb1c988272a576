import { createClusterPart } from './cost/cluster.ts';
import { FULL_TIMING, type Part, type PartOptions, SMOKE_TIMING } from './cost/part.ts';
import { simulatedPart } from './cost/simulated.ts';
import { findMetricsOnlyFlag } from './exporters.ts';
import { runPart, type SectionedReport } from './report.ts';
import type { Version } from './versions.ts';

/** The parts of `npm run bench`, in the order of the report. */
export const PARTS: readonly Part[] = [
  createClusterPart('corosync', 3),
  createClusterPart('corosync', 16),
  createClusterPart('pacemaker', 3),
  createClusterPart('pacemaker', 16),
  simulatedPart,
];

const REPORT: SectionedReport = {
  name: 'benchmark',
  introduction: `# Benchmark

\`npm run bench -- [PART...]\` measures what an exporter costs, in its own processes and inside Corosync, and replaces the sections of the parts that it has run.

Each real cluster has two links, and goes through one phase for each column of its table. In a phase, every node runs that exporter, which is scraped every 15 seconds. corosync-exporter has a state directory. Its phase begins 90 seconds after its start and lasts five minutes, so that it includes one periodic report from each node. The phases with \`--metrics-only\` and with ha_cluster_exporter last one minute. So do the two without exporters, which come before and after that of corosync-exporter, and are averaged.

The figures are means over all nodes. CPU time comes from the kernel's schedstat, and includes all threads and the commands that an exporter runs. "Added" is the difference from the phase without exporters. Bytes are those of the knet interfaces, with all headers. "Burst" means back-to-back scrapes of one node after the phase.`,
  titles: PARTS.map(({ title }) => title),
  limits: `## Limits

- All nodes share one machine, so compare the ratios, not the times.
- Each figure is from one run, and the phases follow each other. The added CPU time is a difference between phases. With 16 nodes, an idle Corosync varies by about 5 ms from one minute or cluster to the next, which is a tenth of what ha_cluster_exporter adds. A small value can therefore be negative.
- A full garbage collection takes about 35 ms, and a phase of one minute may include or miss it.
- The CPU time that an exporter causes in Pacemaker's daemons is not measured.
- The clusters are healthy and idle. [Network load](network.md) covers packet loss and membership changes.`,
};

/**
 * Runs parts of the benchmark. Each replaces its section of docs/reports/benchmark.md as soon
 * as it has finished, except in a smoke run.
 */
export async function runFullBenchmark(
  parts: readonly Part[],
  baseline: Version | undefined,
  isSmokeRun: boolean,
): Promise<void> {
  const options: PartOptions = isSmokeRun
    ? {
        baseline,
        timing: SMOKE_TIMING,
        metricsOnlyFlag: findMetricsOnlyFlag('current'),
      }
    : { baseline, timing: FULL_TIMING, metricsOnlyFlag: '--metrics-only' };
  for (const part of parts)
    await runPart(part, () => part.measure(options), isSmokeRun ? undefined : REPORT);
}
