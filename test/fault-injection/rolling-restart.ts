import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import type { ClusterStack } from '../lab/cluster-stack.ts';
import { startCpgClients } from '../lab/cpg-clients.ts';
import { startQdevice } from '../lab/qdevice.ts';
import { editConfig } from './actions.ts';
import type { Fault } from './fault.ts';

const NODE_IDS = [1, 2, 3, 4, 5, 6];
/** Five departures at this interval span more than the delay of CorosyncSyncStuck. */
const INTERVAL_MS = 25_000;
/** Above this share, the run says nothing about a cluster that serves its clients. */
const MAX_BLOCKED_SHARE = 0.1;

/** Restarts Corosync as systemd does: corosync-qdevice stops before it, and starts after it. */
async function restartCorosync(
  { lab, qdevices }: ClusterStack,
  nodeid: number,
): Promise<void> {
  const qdevice = qdevices[nodeid - 1];
  if (qdevice?.kill()) await once(qdevice, 'exit');
  await lab.node(nodeid).stop();
  await lab.node(nodeid).start();
  startQdevice(lab, nodeid);
}

/**
 * The counterpart of `blockedByPacketLoss`: as many membership changes, which block no client.
 * With a quorum device, each departure synchronizes for long enough that the exporters see it.
 */
export const rollingRestartWithQdevice: Fault = {
  name: 'planned: Corosync restarts on six nodes with a quorum device, 25 s apart',
  nodes: NODE_IDS.length,
  links: 1,
  qdevice: true,
  skipInCloud: 'it has a token timeout of its own',
  requiredAlerts: [],
  prepare: (site) =>
    editConfig(site, NODE_IDS, (text) =>
      text.replace('version: 2', '$&\n  token: 10000'),
    ),
  async inject(site) {
    const measureBlockedShare = await startCpgClients(site.lab);
    for (const nodeid of NODE_IDS)
      await Promise.all([restartCorosync(site, nodeid), sleep(INTERVAL_MS)]);
    const share = measureBlockedShare();
    const result = `The clients were blocked for ${Math.round(100 * share)} % of the time`;
    if (share > MAX_BLOCKED_SHARE) throw new Error(`${result}, which is too much`);
    console.log(result);
    // The check would fire for a second at a time. Prometheus can miss that, but not the history.
    for (const exporter of site.exporters) {
      const { body } = await exporter.scrape('/api/v1/history');
      if (!body.includes('Corosync stopped on'))
        throw new Error(`node${exporter.nodeid} has recorded no restart`);
      if (body.includes('CorosyncSyncStuck'))
        throw new Error(`node${exporter.nodeid} has recorded CorosyncSyncStuck`);
    }
  },
};
