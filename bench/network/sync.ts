import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Exporter } from '../../test/lab/exporter.ts';
import type { Lab } from '../../test/lab/lab.ts';
import { pollUntil } from '../../test/lab/processes.ts';
import { addQdevice, startQdevice, startQnetd } from '../../test/lab/qdevice.ts';
import { readLoggedRings } from '../../test/lab/traffic.ts';
import { findMetricsOnlyFlag, startExportersWithFlags } from '../exporters.ts';
import { table } from '../report.ts';
import { SCRAPE_INTERVAL_MS } from '../scraping.ts';
import { withCluster } from './cluster.ts';
import type { Part } from './part.ts';

export const syncPart: Part = {
  name: 'sync',
  title: 'Held membership change',
  runsInBackground: false,
  async measure({ release }) {
    const flag = findMetricsOnlyFlag(release);
    const variants = [
      { name: 'none', flags: undefined },
      { name: 'with the defaults', flags: [] },
      { name: `with \`${flag}\``, flags: [flag] },
    ];
    const cluster = { name: 'sync', nodes: 2, configure: addQdevice };
    const rows = variants.map(({ name, flags }) =>
      withCluster(cluster, async (lab) => {
        const exporters = flags && (await startExportersWithFlags(lab, release, flags));
        return [name, ...(await measureHeldChange(lab, exporters?.[0]))];
      }),
    );
    return [
      `One of two nodes leaves while the quorum device of the other is suspended, so that Corosync cannot complete the membership change. The table shows the CPU time of that Corosync in the next ${SCRAPE_INTERVAL_MS / 1000} s, which begin with a scrape. A request that waits for the end of the change would make Corosync spin.`,
      table(
        ['exporters', 'CPU time of Corosync (ms)', '`corosync_sync_in_progress`'],
        await Promise.all(rows),
      ),
    ];
  },
};

/** Returns the CPU time of Corosync, and whether the exporter has noticed the change. */
async function measureHeldChange(
  lab: Lab,
  exporter: Exporter | undefined,
): Promise<[string, string]> {
  await holdMembershipChange(lab);
  const before = lab.node(1).cpuTimeMs;
  const [scrape] = await Promise.all([exporter?.scrape(), sleep(SCRAPE_INTERVAL_MS)]);
  const cpuMs = lab.node(1).cpuTimeMs - before;
  if (readLoggedRings(lab, 1).memberCount !== undefined)
    throw new Error('The membership change ended during the measurement');
  const gauge = scrape && (scrape.value('corosync_sync_in_progress') ?? 'omitted');
  return [cpuMs.toFixed(0), String(gauge ?? '')];
}

async function holdMembershipChange(lab: Lab): Promise<void> {
  await startQnetd(lab, 1);
  const qdevice = startQdevice(lab, 1);
  const hasVote = async (): Promise<boolean> =>
    /Total votes:\s+3/.test((await lab.exec(1, 'corosync-quorumtool', ['-s'])).stdout);
  if (!(await pollUntil(hasVote, 60_000, 250)))
    throw new Error('The quorum device did not vote');
  qdevice.kill('SIGSTOP');
  const readLog = (): string => readFileSync(lab.node(1).logFile, 'utf8');
  const logLength = readLog().length;
  await lab.node(2).stop();
  const isHeld = (): boolean =>
    readLog().includes('waiting for quorum device', logLength);
  if (!(await pollUntil(isHeld, 60_000)))
    throw new Error('Corosync did not wait for the quorum device');
}
