import type { ChildProcess } from 'node:child_process';
import { createOptionsWithStateDir } from '../../test/lab/exporter.ts';
import type { Lab } from '../../test/lab/lab.ts';
import { pollUntil } from '../../test/lab/processes.ts';
import { currentBuild } from '../../test/lab/releases.ts';
import { startExportersWithFlags } from '../exporters.ts';
import { EXPORTER_PORT } from '../scraping.ts';
import type { Version } from '../versions.ts';
import type { PhaseTiming } from './part.ts';

const HA_CLUSTER_EXPORTER_PORT = 9664;

/** An exporter with its flags: one column of the report. */
export interface Contender {
  readonly name: string;
  readonly port: number;
  readonly timing: PhaseTiming;
  /** The path of the pacemaker-status that it needs on a cluster with Pacemaker. */
  readonly helper: string | undefined;
  /** The scrapes on each node that make V8 compile the code. */
  readonly warmUpScrapes: number;
  /** Starts the exporter on every node, and waits until each has read Corosync. */
  start(lab: Lab): Promise<ChildProcess[]>;
}

const OWN_SETTINGS = { port: EXPORTER_PORT, warmUpScrapes: 30 };

/** Describes the exporter that is built in this checkout. */
export function describeCurrentExporter(
  name: string,
  flags: readonly string[],
  timing: PhaseTiming,
): Contender {
  return {
    ...OWN_SETTINGS,
    name,
    timing,
    helper: currentBuild.pacemakerHelper,
    start: async (lab) =>
      (await startExportersWithFlags(lab, 'current', flags)).map(
        (exporter) => exporter.process,
      ),
  };
}

/** Describes another version of this exporter. */
export function describeBaseline(version: Version, timing: PhaseTiming): Contender {
  return {
    ...OWN_SETTINGS,
    name: version.name,
    timing,
    helper: version.helper,
    async start(lab) {
      const exporters = lab.nodes.map(({ nodeid }) =>
        lab.spawn(nodeid, version.main, [], {
          ...createOptionsWithStateDir(lab, nodeid),
          stdio: 'ignore',
        }),
      );
      await waitForSample(lab, EXPORTER_PORT, 'corosync_up 1');
      return exporters;
    },
  };
}

/** Describes ClusterLabs' ha_cluster_exporter. */
export function describeHaClusterExporter(
  hasPacemaker: boolean,
  timing: PhaseTiming,
): Contender {
  const port = HA_CLUSTER_EXPORTER_PORT;
  const flags = [
    `--web.listen-address=:${port}`,
    // Imitates a machine on which Pacemaker is not installed.
    ...(hasPacemaker ? [] : ['--crm-mon-path=/nonexistent']),
  ];
  return {
    name: 'ha_cluster_exporter',
    port,
    timing,
    helper: undefined,
    warmUpScrapes: 0,
    async start(lab) {
      const exporters = lab.nodes.map(({ nodeid }) =>
        lab.spawn(nodeid, 'ha_cluster_exporter', flags, { stdio: 'ignore' }),
      );
      await waitForSample(lab, port, 'ha_cluster_corosync_quorate 1');
      return exporters;
    },
  };
}

/** Waits until the exporter on every node serves a sample. Throws on timeout. */
async function waitForSample(lab: Lab, port: number, sample: string): Promise<void> {
  const args = ['-s', '--max-time', '10', `localhost:${port}/metrics`];
  for (const { nodeid, name } of lab.nodes) {
    const isServed = async (): Promise<boolean> =>
      (await lab.exec(nodeid, 'curl', args)).stdout.includes(`\n${sample}`);
    if (!(await pollUntil(isServed, 60_000, 100)))
      throw new Error(`Port ${port} of ${name} does not serve ${sample}`);
  }
}
