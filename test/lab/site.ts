import type { ChildProcess } from 'node:child_process';
import { Exporter, withClock, withStateDir } from './exporter.ts';
import type { Lab } from './lab.ts';
import { Pacemaker } from './pacemaker.ts';
import { signal } from './processes.ts';
import { HaManager } from './proxmox.ts';
import { startQdevice, startQnetd } from './qdevice.ts';
import { Sbd, withSbd } from './sbd.ts';
import { startServices, startStatus, statusProcesses } from './services.ts';

/** What runs besides Corosync and the exporters. */
export interface Equipment {
  /** A quorum device, for a lab that is configured with it. */
  readonly qdevice?: boolean;
  /** Pacemaker with a few services. */
  readonly services?: boolean;
  /** sbd, beside Pacemaker. */
  readonly sbd?: boolean;
  /** Proxmox's HA manager, with a guest on each node. */
  readonly guests?: boolean;
  /** Clocks that can be wrong. */
  readonly clocks?: boolean;
}

/** A cluster with all that runs on its nodes, to break it and to repair it. */
export interface Site {
  readonly lab: Lab;
  /** How exporters start. */
  readonly options: typeof withStateDir;
  readonly exporters: Exporter[];
  readonly pacemakers: Pacemaker[];
  readonly qdevices: readonly ChildProcess[];
  readonly sbds: Sbd[];
  /** Only with guests. */
  readonly ha: HaManager;
  /** Runs commands on a node, one after the other. */
  run(nodeid: number, ...commands: readonly string[]): Promise<void>;
}

export async function siteOf(
  lab: Lab,
  { qdevice, services, sbd, guests, clocks }: Equipment = {},
): Promise<Site> {
  const ids = lab.nodes.map(({ nodeid }) => nodeid);
  if (qdevice) await startQnetd(lab, 1);
  const options = clocks ? withClock : withStateDir;
  const site: Site = {
    lab,
    options,
    exporters: await Exporter.onAll(lab, options),
    pacemakers: services ? await startServices(lab) : [],
    qdevices: qdevice ? ids.map((nodeid) => startQdevice(lab, nodeid)) : [],
    sbds: sbd ? ids.map((nodeid) => new Sbd(lab, nodeid)) : [],
    ha: (guests && new HaManager(lab)) as HaManager,
    run: async (nodeid, ...commands) => {
      for (const command of commands) {
        const { code, stderr } = await lab.exec(nodeid, 'sh', ['-c', command]);
        if (code !== 0) console.log(`${command}: ${stderr}`);
      }
    },
  };
  for (const nodeid of services ? ids : [])
    await startStatus(lab, nodeid, sbd ? withSbd : []);
  return site;
}

export async function cutPower(
  { lab, exporters, pacemakers }: Site,
  ...nodeids: readonly number[]
): Promise<void> {
  const each = nodeids.map((nodeid) => exporters[nodeid - 1]?.process);
  // Corosync would tell the other nodes that they have ended.
  for (const exporter of each) exporter?.kill('SIGSTOP');
  await Promise.all(
    nodeids.map(
      (nodeid) => pacemakers[nodeid - 1]?.killNode() ?? lab.node(nodeid).kill(),
    ),
  );
  for (const exporter of each) exporter?.kill('SIGKILL');
}

/** Boots nodes on which everything has ended. */
export async function boot(site: Site, ...nodeids: readonly number[]): Promise<void> {
  const { lab, options, exporters, pacemakers, sbds } = site;
  for (const nodeid of nodeids) lab.node(nodeid).reboot();
  await Promise.all(nodeids.map((nodeid) => lab.node(nodeid).start()));
  for (const nodeid of nodeids) {
    exporters[nodeid - 1] = new Exporter(lab, nodeid, options(lab, nodeid));
    if (pacemakers.length === 0) continue;
    for (const pid of statusProcesses(lab, nodeid)) signal(pid, 'SIGKILL');
    pacemakers[nodeid - 1] = new Pacemaker(lab, nodeid);
    if (sbds.length > 0) sbds[nodeid - 1] = new Sbd(lab, nodeid);
    await startStatus(lab, nodeid, sbds.length > 0 ? withSbd : []);
  }
}
