import type { ChildProcess } from 'node:child_process';
import {
  createOptionsWithClock,
  createOptionsWithStateDir,
  Exporter,
  type SpawnOptionsFactory,
} from './exporter.ts';
import type { Lab } from './lab.ts';
import { Pacemaker } from './pacemaker.ts';
import { sendSignal } from './processes.ts';
import { HaManager } from './proxmox.ts';
import { startQdevice, startQnetd } from './qdevice.ts';
import { buildRelease, type Release } from './releases.ts';
import { SBD_CONFIG_WRAPPER, Sbd } from './sbd.ts';
import {
  listPacemakerHelperPids,
  startPacemakerHelper,
  startPacemakerWithResources,
  waitForResources,
} from './services.ts';

/** Selects the software that runs on a lab's nodes, in addition to Corosync. */
export interface ClusterStackOptions {
  /** A quorum device. The lab's corosync.conf must declare it. */
  readonly qdevice?: boolean;
  /** Pacemaker, with a few resources. */
  readonly pacemaker?: boolean;
  /** A simulated sbd. It requires Pacemaker. */
  readonly sbd?: boolean;
  /** A simulated HA manager of Proxmox VE, with a guest on each node. */
  readonly proxmox?: boolean;
  /** The exporters use their node's simulated clock, which a test can set. */
  readonly clocks?: boolean;
  /** The release of each node's exporter and Pacemaker helper. The default is `current`. */
  readonly releases?: readonly Release[];
}

/** A lab and the processes on its nodes. Each array is in the order of the nodes. */
export interface ClusterStack {
  readonly lab: Lab;
  /** Creates the spawn options of the exporters. */
  readonly createExporterOptions: SpawnOptionsFactory;
  readonly releases: readonly Release[];
  readonly exporters: Exporter[];
  readonly pacemakers: Pacemaker[];
  readonly qdevices: readonly ChildProcess[];
  readonly sbds: Sbd[];
  /** The simulated HA manager. It exists only if guests were requested. */
  readonly haManager: HaManager;
  /** Runs shell commands on a node in sequence, and logs those that fail. */
  run(nodeid: number, ...commands: readonly string[]): Promise<void>;
}

/** Starts the exporters and the selected software on all nodes of a lab. */
export async function startClusterStack(
  lab: Lab,
  { qdevice, pacemaker, sbd, proxmox, clocks, releases = [] }: ClusterStackOptions = {},
): Promise<ClusterStack> {
  const nodeids = lab.nodes.map(({ nodeid }) => nodeid);
  if (qdevice) await startQnetd(lab, 1);
  const options = clocks ? createOptionsWithClock : createOptionsWithStateDir;
  const site: ClusterStack = {
    lab,
    createExporterOptions: options,
    releases,
    exporters: await Exporter.startOnAllNodes(lab, options, releases),
    pacemakers: pacemaker ? await startPacemakerWithResources(lab) : [],
    qdevices: qdevice ? nodeids.map((nodeid) => startQdevice(lab, nodeid)) : [],
    sbds: sbd ? nodeids.map((nodeid) => new Sbd(lab, nodeid)) : [],
    haManager: (proxmox && new HaManager(lab)) as HaManager,
    run: async (nodeid, ...commands) => {
      for (const command of commands) {
        const { code, stderr } = await lab.exec(nodeid, 'sh', ['-c', command]);
        if (code !== 0) console.log(`${command}: ${stderr}`);
      }
    },
  };
  if (pacemaker) {
    // An exporter that saw the resources stopped would start its alert timers before a fault.
    await waitForResources(lab);
    for (const nodeid of nodeids) await startNodeHelper(site, nodeid);
    // A starting crm_mon can miss a change, which then stays hidden until the next one.
    for (const exporter of site.exporters)
      await exporter.scrapeUntil(({ value }) => value('pacemaker_up') === 1);
  }
  return site;
}

/**
 * Simulates a power loss: the nodes' processes die without notifying their peers, and
 * scrapes of these nodes time out.
 */
export async function cutPower(
  { lab, exporters, pacemakers }: ClusterStack,
  ...nodeids: readonly number[]
): Promise<void> {
  for (const nodeid of nodeids) lab.setScrapesBlocked(nodeid, true);
  const processes = nodeids.map((nodeid) => exporters[nodeid - 1]?.process);
  // If an exporter died first, Corosync would report that to the other nodes.
  for (const exporter of processes) exporter?.kill('SIGSTOP');
  await Promise.all(
    nodeids.map(
      (nodeid) => pacemakers[nodeid - 1]?.killNode() ?? lab.node(nodeid).kill(),
    ),
  );
  for (const exporter of processes) exporter?.kill('SIGKILL');
}

/** Boots nodes with a new boot ID. Their previous processes must have exited. */
export async function bootNodes(
  site: ClusterStack,
  ...nodeids: readonly number[]
): Promise<void> {
  const { lab, createExporterOptions, releases, exporters, pacemakers, sbds } = site;
  for (const nodeid of nodeids) {
    lab.node(nodeid).reboot();
    lab.setScrapesBlocked(nodeid, false);
  }
  await Promise.all(nodeids.map((nodeid) => lab.node(nodeid).start()));
  for (const nodeid of nodeids) {
    const index = nodeid - 1;
    exporters[index] = new Exporter(
      lab,
      nodeid,
      createExporterOptions(lab, nodeid),
      [],
      releases[index],
    );
    if (pacemakers.length === 0) continue;
    for (const pid of listPacemakerHelperPids(lab, nodeid)) sendSignal(pid, 'SIGKILL');
    pacemakers[index] = new Pacemaker(lab, nodeid);
    if (sbds.length > 0) sbds[index] = new Sbd(lab, nodeid);
    await startNodeHelper(site, nodeid);
  }
}

async function startNodeHelper(
  { lab, releases, sbds }: ClusterStack,
  nodeid: number,
): Promise<void> {
  const { pacemakerHelper } = buildRelease(releases[nodeid - 1] ?? 'current');
  await startPacemakerHelper(
    lab,
    nodeid,
    sbds.length > 0 ? SBD_CONFIG_WRAPPER : [],
    pacemakerHelper,
  );
}
