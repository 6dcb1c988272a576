import { setTimeout as sleep } from 'node:timers/promises';
import { startCpgClients } from '../lab/cpg-clients.ts';
import { dropIncomingPackets, type RepairNetworkFault } from '../lab/link-faults.ts';
import type { Fault } from './fault.ts';

/** The faults vary. Below this share, the run says nothing about a blocked cluster. */
const MIN_BLOCKED_SHARE = 0.5;

let measureBlockedShare: () => number;
let repairNetwork: RepairNetworkFault;

/** Packet loss that blocks the cluster, as independent CPG clients confirm. */
export const blockedByPacketLoss: Fault = {
  name: 'packet loss on one node blocks the clients of all nodes',
  links: 1,
  requiredAlerts: ['CorosyncSyncStuck', 'CorosyncNetworkTrouble'],
  // The loss can also cost any node its membership for a moment.
  allowedAlerts: ['CorosyncNodeDroppingOut', 'CorosyncQuorumInterrupted'],
  firesWithinSeconds: 300,
  // A recurring fault of the network ends after five times its usual gap, which can be the whole run.
  resolvesWithinSeconds: 5 * 360,
  async inject({ lab }) {
    measureBlockedShare = await startCpgClients(lab);
    repairNetwork = await dropIncomingPackets(lab, { nodeid: 3, link: 0 }, 18);
  },
  async repair() {
    requireBlockedShare(measureBlockedShare());
    await repairNetwork();
  },
};

const CRASH_INTERVAL_MS = 12_000;

let stopCrashLoop: () => Promise<void>;

/** A node that returns within the token timeout blocks the clients, although no token times out. */
export const blockedByCrashLoop: Fault = {
  name: 'a crash loop of Corosync on one node blocks the clients of all nodes',
  links: 1,
  tokenMs: 10_000,
  skipInCloud: 'it has a token timeout of its own',
  // node2 is the last to see the token, so its waits are shorter, and can add up to less than half.
  requiredAlerts: ['CorosyncSyncStuck node1'],
  allowedAlerts: [
    'CorosyncDown node3',
    'CorosyncNetworkTrouble',
    'CorosyncNodeDroppingOut',
    'CorosyncNodeVanished node3',
    'CorosyncNodeWithoutQuorum node3',
    'CorosyncSyncStuck node2',
    'CorosyncSyncStuck node3',
  ],
  firesWithinSeconds: 200,
  resolvesWithinSeconds: 5 * 360,
  async inject({ lab }) {
    // The clients wait for about eight seconds after each crash, so few messages are five seconds late.
    const measureShare = await startCpgClients(lab, { deadlineSeconds: 1 });
    let isOver = false;
    const loop = (async () => {
      while (!isOver) {
        await lab.node(3).kill();
        await Promise.all([lab.node(3).start(), sleep(CRASH_INTERVAL_MS)]);
      }
    })();
    stopCrashLoop = async () => {
      const share = measureShare();
      isOver = true;
      await loop;
      requireBlockedShare(share);
    };
  },
  repair: () => stopCrashLoop(),
};

function requireBlockedShare(share: number): void {
  const result = `The clients were blocked for ${Math.round(100 * share)} % of the time`;
  if (share < MIN_BLOCKED_SHARE) throw new Error(`${result}, which is too little`);
  console.log(result);
}
