import { setTimeout as sleep } from 'node:timers/promises';
import type { Lab } from '../../test/lab/lab.ts';
import { readThreadCpuMs, sum } from '../cpu-time.ts';
import { table } from '../report.ts';
import { withCluster, withStableMembership } from './cluster.ts';
import { Contender } from './contender.ts';
import { defineHaClusterExporter, defineOwnExporter } from './contenders.ts';
import { formatComparison, formatCpuRows } from './format.ts';
import { getCpuMs, measurePhase } from './phase.ts';

/** This number is even, because knet probes the MTU every 30 seconds. */
const DAEMON_INTERVALS = 4;
/** Five minutes, in which each exporter reports to its peers once. */
const SHARED_INTERVALS = 20;

/**
 * Measures both exporters at the same time on a cluster without Pacemaker. Before that, each
 * runs alone, so that the CPU time that they cause inside Corosync can be told apart.
 */
export const measureCorosyncCluster = (
  nodes: number,
  intervalMs: number,
): Promise<string[]> =>
  withCluster(nodes, (lab) =>
    withStableMembership(lab, () => compareExporters(lab, intervalMs)),
  );

async function compareExporters(lab: Lab, intervalMs: number): Promise<string[]> {
  const startOther = (): Promise<Contender> =>
    Contender.start(lab, defineHaClusterExporter(lab, false), intervalMs);
  const otherAlone = await startOther();
  const withOtherMs = await measureDaemonCpuMs(lab, intervalMs);
  otherAlone.stop();
  const baselineMs = await measureDaemonCpuMs(lab, intervalMs);
  const definition = defineOwnExporter(lab, 'current', false);
  const own = await Contender.start(lab, definition, intervalMs);
  const withOwnMs = await measureDaemonCpuMs(lab, intervalMs);

  const phases = await Promise.all(
    [own, await startOther()].map((contender) =>
      measurePhase(lab.nodes, contender, SHARED_INTERVALS, intervalMs),
    ),
  );
  // Noise must not lower a total.
  const addedMs = [withOwnMs, withOtherMs].map((ms) => Math.max(0, ms - baselineMs));
  const totalsMs = phases.map((phase, i) => getCpuMs(phase) + Number(addedMs[i]));
  return [
    formatComparison('idle', phases),
    table(
      ["with Corosync's share", ...phases.map(({ name }) => name)],
      [
        [
          `CPU added to Corosync's ${baselineMs.toFixed(1)} (ms)`,
          ...addedMs.map((ms) => ms.toFixed(1)),
        ],
        ...formatCpuRows('CPU in total', totalsMs),
      ],
    ),
  ];
}

/** Measures Corosync's main thread, which serves the clients, per node and scrape interval. */
async function measureDaemonCpuMs(lab: Lab, intervalMs: number): Promise<number> {
  const pids = lab.nodes.map(({ pid }) => Number(pid));
  const readCpuMs = (): number => sum(pids.map((pid) => readThreadCpuMs(pid, pid)));
  const beforeMs = readCpuMs();
  await sleep(DAEMON_INTERVALS * intervalMs);
  return (readCpuMs() - beforeMs) / pids.length / DAEMON_INTERVALS;
}
