import { setTimeout as sleep } from 'node:timers/promises';
import type { Lab } from '../../test/lab/lab.ts';
import { dropIncomingPackets } from '../../test/lab/link-faults.ts';
import { readLoggedRings, readSentBytes } from '../../test/lab/traffic.ts';
import { type Flap, flapLastNode } from './cluster.ts';

export const NODE_COUNT = 5;
export const FLAP_COUNT = 5;
export const LOSS_PERCENT = 10;

/** What a cluster sent while one node was losing packets. */
export interface TrafficUnderLoss {
  /** The sum over all nodes. */
  readonly bytesPerSecond: number;
  /** The rings that node1 has entered. Each one causes traffic, also without exporters. */
  readonly membershipChanges: number;
}

/** Disconnects the last node several times, which fills the history of the exporters. */
export async function flapRepeatedly(lab: Lab): Promise<Flap[]> {
  const flaps: Flap[] = [];
  while (flaps.length < FLAP_COUNT) flaps.push(await flapLastNode(lab));
  return flaps;
}

/** Makes the last node lose a share of its incoming packets for a time, and repairs it. */
export async function measureTrafficUnderLoss(
  lab: Lab,
  seconds: number,
): Promise<TrafficUnderLoss> {
  const cable = { nodeid: lab.nodes.length, link: 0 };
  const repair = await dropIncomingPackets(lab, cable, LOSS_PERCENT);
  const [bytesBefore, ringsBefore] = [
    readSentBytes(lab),
    readLoggedRings(lab, 1).count,
  ];
  const start = performance.now();
  await sleep(1000 * seconds);
  const bytes = readSentBytes(lab) - bytesBefore;
  const bytesPerSecond = (1000 * bytes) / (performance.now() - start);
  const membershipChanges = readLoggedRings(lab, 1).count - ringsBefore;
  await repair();
  return { bytesPerSecond, membershipChanges };
}
