import { mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { Lab } from '../../test/lab/lab.ts';
import { buildRelease, type Release } from '../../test/lab/releases.ts';
import { startPacemakerHelper } from '../../test/lab/services.ts';
import { LATEST_RELEASE } from '../../test/support/releases.ts';
import { EXPORTER_PORT } from '../scraping.ts';
import type { ContenderDefinition, NodeProcesses } from './contender.ts';

const SUBREAPER = fileURLToPath(new URL('subreaper.py', import.meta.url));
const HA_CLUSTER_EXPORTER_PORT = 9664;
/** Runs a command that sees the directory `$0` as the output directory of the helpers. */
const WITH_HELPER_DIRECTORY = `install --directory --owner=hacluster --group=nogroup "$0" /run/corosync-exporter &&
  mount --bind "$0" /run/corosync-exporter && exec "$@"`;

/**
 * Builds the latest release with CPG groups of its own. Otherwise, it and the working tree would
 * take each other for a second exporter on the same node.
 */
export function prepareLatestRelease(): void {
  const file = join(dirname(buildRelease(LATEST_RELEASE).exporter), 'model/peers.js');
  const original = readFileSync(file, 'utf8');
  const renamed = original.replaceAll("_CPG_GROUP = '", '$&released-');
  if (renamed === original) throw new Error(`${file} names no CPG group`);
  writeFileSync(file, renamed);
}

/** Defines this exporter and its helper, with a port and directories for that release only. */
export function defineOwnExporter(
  lab: Lab,
  release: Release,
  hasPacemaker: boolean,
): ContenderDefinition {
  const { exporter, pacemakerHelper } = buildRelease(release);
  const isCurrent = release === 'current';
  const port = isCurrent ? EXPORTER_PORT : EXPORTER_PORT + 1;
  const shellArgs = ['-c', WITH_HELPER_DIRECTORY, `/run/${release}`];
  const helperPrefix = ['sh', ...shellArgs, 'python3', SUBREAPER];
  return {
    name: isCurrent ? 'corosync-exporter' : `release ${release}`,
    port,
    readySample: hasPacemaker ? 'pacemaker_failover_ready' : 'corosync_up 1',
    // V8 compiles the code during the first scrapes.
    warmUpScrapes: 30,
    async start(nodeid): Promise<NodeProcesses> {
      const stateDirectory = join(lab.node(nodeid).stateDir, release);
      mkdirSync(stateDirectory, { recursive: true });
      const command = [exporter, `--web.listen-address=:${port}`];
      return {
        subreaper: hasPacemaker
          ? await startPacemakerHelper(lab, nodeid, helperPrefix, pacemakerHelper)
          : undefined,
        exporter: lab.spawn(nodeid, 'sh', [...shellArgs, ...command], {
          stdio: 'ignore',
          // The environment of a service. NODE_EXTRA_CA_CERTS, for example, would cost memory.
          env: { PATH: process.env.PATH, STATE_DIRECTORY: stateDirectory },
        }),
      };
    },
    readPredictionTime: (nodeid) =>
      statSync(join(lab.node(nodeid).runDir, release, 'losses.xml'), {
        throwIfNoEntry: false,
      })?.mtimeMs,
  };
}

/** Defines ClusterLabs' ha_cluster_exporter. */
export function defineHaClusterExporter(
  lab: Lab,
  hasPacemaker: boolean,
): ContenderDefinition {
  const flags = [
    `--web.listen-address=:${HA_CLUSTER_EXPORTER_PORT}`,
    // Imitates a machine on which these are not installed.
    '--sbd-path=/nonexistent',
    '--drbdsetup-path=/nonexistent',
    ...(hasPacemaker ? [] : ['--crm-mon-path=/nonexistent']),
  ];
  return {
    name: 'ha_cluster_exporter',
    port: HA_CLUSTER_EXPORTER_PORT,
    readySample: hasPacemaker
      ? 'ha_cluster_pacemaker_resources'
      : 'ha_cluster_corosync_quorate 1',
    warmUpScrapes: 1,
    start: async (nodeid) => ({
      exporter: lab.spawn(nodeid, 'ha_cluster_exporter', flags, { stdio: 'ignore' }),
    }),
  };
}
