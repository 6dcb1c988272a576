import type { ChildProcess } from 'node:child_process';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Lab } from '../../test/lab/lab.ts';
import { pollUntil, sendSignal } from '../../test/lab/processes.ts';
import {
  listPacemakerHelperPids,
  startPacemakerHelper,
  stopPacemakerHelper,
} from '../../test/lab/services.ts';
import { readTotalCpuMs } from '../cpu-time.ts';

const PREDICTION_FILE = '/run/corosync-exporter/losses.xml';

/** Starts pacemaker-status on every node, and waits until its predictions are stable. */
export async function startHelpers(
  lab: Lab,
  script: string,
  stableSeconds: number,
): Promise<ChildProcess[]> {
  const helpers: ChildProcess[] = [];
  for (const { nodeid } of lab.nodes) {
    // The file of an earlier phase would look like a stable prediction.
    await lab.exec(nodeid, 'rm', ['-f', PREDICTION_FILE]);
    helpers.push(await startPacemakerHelper(lab, nodeid, [], script));
  }
  const since = `-${stableSeconds} seconds`;
  const args = [PREDICTION_FILE, '-size', '+0', '-not', '-newermt', since];
  for (const { nodeid, name } of lab.nodes) {
    const isStable = async (): Promise<boolean> =>
      (await lab.exec(nodeid, 'find', args)).stdout !== '';
    if (!(await pollUntil(isStable, 600_000, 1_000)))
      throw new Error(`pacemaker-status on ${name} has no stable prediction`);
  }
  return helpers;
}

/** Stops the helpers and, as systemd does, the processes that they have started. */
export async function stopHelpers(
  lab: Lab,
  helpers: readonly ChildProcess[],
): Promise<void> {
  if (helpers.length === 0) return;
  await Promise.all(helpers.map(stopPacemakerHelper));
  for (const pid of listHelperPids(lab)) sendSignal(pid, 'SIGKILL');
}

/** Reads the CPU time of the helpers of all nodes, with the commands that they have run. */
export const readHelperCpuMs = (lab: Lab): number =>
  readTotalCpuMs(listHelperPids(lab));

/** Puts node2 into standby, and returns the CPU time that a helper then needs on average. */
export async function measureStandby(lab: Lab, seconds: number): Promise<number> {
  const before = readHelperCpuMs(lab);
  await lab.exec(1, 'crm_standby', ['--node', 'node2', '--update', 'on']);
  await sleep(1000 * seconds);
  return (readHelperCpuMs(lab) - before) / lab.nodes.length;
}

const listHelperPids = (lab: Lab): number[] =>
  lab.nodes.flatMap(({ nodeid }) => listPacemakerHelperPids(lab, nodeid));
