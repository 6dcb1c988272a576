// npm run soak -- ceph: reboots the nodes of a real Ceph cluster in turn, under write load, as
// fast as may-reboot allows.
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { LabCeph } from '../lab/ceph.ts';
import { CephLoad, type CephLoadResult } from '../lab/ceph-load.ts';
import { createOptionsWithStateDir, EXPORTER_PATH, Exporter } from '../lab/exporter.ts';
import { Lab } from '../lab/lab.ts';
import { type CommandResult, collectOutput, pollUntil } from '../lab/processes.ts';

const DOWNTIME_SECONDS = 15;
/** A real node first has to activate the OSD's volume, and to open a much larger store. */
const OSD_START_DELAY_SECONDS = 15;
/** Every change of the OSD map makes placement groups peer, which normally takes a second or two. */
const MAX_PEERING_SECONDS = 15;
const DAEMONS_MODULE = new URL(
  '../../dist/exporter/reboot/ceph/daemons.js',
  import.meta.url,
).href;

/** A lab with Ceph and exporters. */
interface Cluster {
  readonly lab: Lab;
  readonly ceph: LabCeph;
  /** By node ID minus one. */
  readonly exporters: Exporter[];
}

interface RunResult extends CephLoadResult {
  /** For the second and third node: the time from the previous node's boot to the approval. */
  readonly waitSeconds: readonly number[];
}

const log = (text: string): void =>
  console.log(`${new Date().toISOString().slice(11, 19)} ${text.trim()}`);

function runMayReboot(
  { lab, ceph }: Cluster,
  nodeid: number,
  ...args: string[]
): Promise<CommandResult> {
  const env = { ...ceph.spawnOptions.env, STATE_DIRECTORY: lab.node(nodeid).stateDir };
  const options = { ...ceph.spawnOptions, env };
  return collectOutput(
    lab.spawn(nodeid, EXPORTER_PATH, ['may-reboot', ...args], options),
  );
}

async function waitForApproval(
  cluster: Cluster,
  nodeid: number,
  ...args: string[]
): Promise<void> {
  const isApproved = async (): Promise<boolean> => {
    const { code, stdout } = await runMayReboot(cluster, nodeid, ...args);
    log(`node${nodeid}: ${stdout}`);
    return code === 0;
  };
  assert(
    await pollUntil(isApproved, 300_000, 2_000),
    `node${nodeid} was never approved`,
  );
}

/** Shuts a node down and boots it again, except for its OSD. */
async function reboot(
  { lab, ceph, exporters }: Cluster,
  nodeid: number,
): Promise<void> {
  const node = lab.node(nodeid);
  await exporters[nodeid - 1]?.stop('SIGTERM');
  await ceph.stopNode(nodeid);
  await node.stop();
  await sleep(DOWNTIME_SECONDS * 1000);
  node.reboot();
  await node.start();
  ceph.startMonitor(nodeid);
  const options = createOptionsWithStateDir(lab, nodeid);
  exporters[nodeid - 1] = new Exporter(lab, nodeid, options);
  log(`${node.name} has booted`);
}

async function rebootAllNodes(cluster: Cluster): Promise<RunResult> {
  const { lab, ceph } = cluster;
  await ceph.run('osd', 'set', 'noout');
  const load = await CephLoad.start(lab, ceph);
  const waitSeconds: number[] = [];
  const osdStarts: Promise<void>[] = [];
  let bootedAt: number | undefined;
  for (const { nodeid } of lab.nodes) {
    await waitForApproval(cluster, nodeid);
    if (bootedAt !== undefined) waitSeconds.push((performance.now() - bootedAt) / 1000);
    await reboot(cluster, nodeid);
    bootedAt = performance.now();
    osdStarts.push(
      sleep(OSD_START_DELAY_SECONDS * 1000).then(() => ceph.startOsd(nodeid)),
    );
  }
  await Promise.all(osdStarts);
  await ceph.waitUntilClean();
  return { ...(await load.stop()), waitSeconds };
}

/** The exporter's unit has no capabilities, and hides the processes of other users. */
async function verifyUnprivilegedDetection({ lab }: Cluster): Promise<void> {
  const script = `const { listLocalCephDaemons } = await import('${DAEMONS_MODULE}');
    process.setgroups([]); process.setgid(65534); process.setuid(65534);
    console.log(JSON.stringify(listLocalCephDaemons()));`;
  const hideProcesses = 'mount -t proc -o hidepid=invisible proc /proc && exec "$@"';
  const command = [process.execPath, '--input-type=module', '-e', script];
  const { stdout, stderr } = await lab.exec(1, 'sh', [
    '-c',
    hideProcesses,
    'sh',
    ...command,
  ]);
  assert.equal(stderr, '');
  assert.deepEqual(JSON.parse(stdout), [
    { type: 'mon', id: 'node1' },
    { type: 'osd', id: '1' },
  ]);
}

/** Verifies the refusals on a cluster that is otherwise ready for a reboot. */
async function verifyRefusals(cluster: Cluster): Promise<void> {
  const { ceph, exporters } = cluster;
  const assertRefused = ({ code, stdout }: CommandResult, reason: RegExp): void => {
    log(stdout);
    assert.equal(code, 1);
    assert.match(stdout, reason);
  };
  await waitForApproval(cluster, 1, '--dry-run');
  assertRefused(await runMayReboot(cluster, 2, 'node1'), /Run as root on node1/);
  for (const exporter of exporters.slice(0, 2)) {
    const { body } = await exporter.scrape('/api/v1/reboot-check?node=node1');
    const { yes, nextStep } = JSON.parse(body);
    assert.equal(yes, false);
    assert.match(nextStep, /Run as root on node1/);
  }
  ceph.signal('osd.3', 'SIGSTOP');
  assertRefused(await runMayReboot(cluster, 1), /Ceph/);
  ceph.signal('osd.3', 'SIGCONT');
}

const lab = await Lab.up({ nodes: 3 });
try {
  const ceph = await LabCeph.up(lab);
  const exporters = await Exporter.startOnAllNodes(lab, createOptionsWithStateDir);
  const cluster = { lab, ceph, exporters };
  const result = await rebootAllNodes(cluster);
  log(JSON.stringify(result));
  assert.equal(result.unavailableGroups, 0, 'placement groups became inactive');
  assert(result.longestInactiveSeconds < MAX_PEERING_SECONDS, 'peering took too long');
  await verifyUnprivilegedDetection(cluster);
  await verifyRefusals(cluster);
} finally {
  await lab.down();
}
