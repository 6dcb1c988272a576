import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { createOptionsWithStateDir, Exporter } from '../../test/lab/exporter.ts';
import { Lab } from '../../test/lab/lab.ts';
import { pollUntil } from '../../test/lab/processes.ts';
import type { Release } from '../../test/lab/releases.ts';
import { readLoggedRings } from '../../test/lab/traffic.ts';
import { forEachOutputLine } from '../scraping.ts';

const LISTENER = fileURLToPath(new URL('cpg-listener.ts', import.meta.url));
const RING_TIMEOUT_MS = 120_000;
const PAUSE_AFTER_FLAP_MS = 2_000;

/** A message in the exporters' CPG group. */
export interface CpgMessage {
  /** The sender. */
  readonly nodeid: number;
  readonly bytes: number;
}

/** The time in which a node's cable was disconnected, in milliseconds since the epoch. */
export interface Flap {
  readonly nodeid: number;
  readonly downAt: number;
  readonly upAt: number;
}

/** The cluster of a measurement. It has one link. */
export interface ClusterOptions {
  readonly name: string;
  readonly nodes: number;
  /** Edits corosync.conf before the first start. */
  readonly configure?: (text: string) => string;
}

let startedLabCount = 0;

/** Runs a measurement on a new cluster with a token timeout of 3 s, and removes the cluster. */
export async function withCluster<Result>(
  { name, nodes, configure = (text) => text }: ClusterOptions,
  measure: (lab: Lab) => Promise<Result>,
): Promise<Result> {
  startedLabCount += 1;
  const lab = await Lab.up({
    name: `network-${name}-${process.pid}-${startedLabCount}`,
    nodes,
    configure: (text) =>
      configure(
        text.replace('version: 2', '$&\n  token: 3000\n  token_coefficient: 0'),
      ),
  });
  try {
    return await measure(lab);
  } finally {
    await lab.down();
  }
}

/** Starts the exporter of a release on every node, with a state directory. */
export const startExporters = (lab: Lab, release: Release): Promise<Exporter[]> =>
  Exporter.startOnAllNodes(
    lab,
    createOptionsWithStateDir,
    lab.nodes.map(() => release),
  );

/**
 * Returns a list that grows by each message of the exporters that node1 receives. Call it
 * before the exporters start. Listening sends nothing on the ring.
 */
export async function recordCpgMessages(lab: Lab): Promise<readonly CpgMessage[]> {
  const listener = lab.spawn(1, process.execPath, [LISTENER], {
    stdio: ['ignore', 'pipe', 'ignore'],
  });
  const messages: CpgMessage[] = [];
  let isReady = false;
  forEachOutputLine(listener, (line) => {
    const [nodeid = 0, bytes = 0] = line.split(' ').map(Number);
    if (line === 'ready') isReady = true;
    else messages.push({ nodeid, bytes });
  });
  if (!(await pollUntil(() => isReady, 60_000)))
    throw new Error('The CPG listener did not start');
  return messages;
}

/** Returns the size of the largest message. Throws if the listener has received none. */
export function findLargestMessageBytes(messages: readonly CpgMessage[]): number {
  if (messages.length === 0)
    throw new Error('Corosync delivered no message to the CPG listener');
  return messages.reduce((largest, { bytes }) => Math.max(largest, bytes), 0);
}

/** Disconnects the last node until both sides have formed a ring, and lets it rejoin. */
export async function flapLastNode(lab: Lab): Promise<Flap> {
  const size = lab.nodes.length;
  const downAt = Date.now();
  lab.setLink(size, 0, 'down');
  await waitForRings(lab, (nodeid) => (nodeid === size ? 1 : size - 1));
  // The exporters date an event when they notice it, which takes a moment on a busy machine.
  await sleep(PAUSE_AFTER_FLAP_MS);
  const upAt = Date.now();
  lab.setLink(size, 0, 'up');
  await waitForRings(lab, () => size);
  await sleep(PAUSE_AFTER_FLAP_MS);
  return { nodeid: size, downAt, upAt };
}

/** Waits until each node has synchronized a ring of the expected size. Throws on timeout. */
export async function waitForRings(
  lab: Lab,
  getExpectedSize: (nodeid: number) => number,
): Promise<void> {
  const haveFormed = (): boolean =>
    lab.nodes.every(
      ({ nodeid }) =>
        readLoggedRings(lab, nodeid).memberCount === getExpectedSize(nodeid),
    );
  if (!(await pollUntil(haveFormed, RING_TIMEOUT_MS, 250)))
    throw new Error(`${lab.name}: Corosync did not complete a membership change`);
}
