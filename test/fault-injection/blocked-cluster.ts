import { setTimeout as sleep } from 'node:timers/promises';
import { startCpgClients } from '../lab/cpg-clients.ts';
import { dropIncomingPackets, type RepairNetworkFault } from '../lab/link-faults.ts';
import { editConfig } from './actions.ts';
import type { Fault } from './fault.ts';

/** The loss is random. Below this share, the run says nothing about a blocked cluster. */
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
    requireBlockedShare(measureBlockedShare(), MIN_BLOCKED_SHARE);
    await repairNetwork();
  },
};

const CRASH_INTERVAL_MS = 12_000;
/** The clients wait for about eight seconds after each crash, and three of those exceed the deadline. */
const MIN_BLOCKED_SHARE_IN_CRASH_LOOP = 0.2;

let stopCrashLoop: () => Promise<void>;

/** A node that returns within the token timeout blocks the clients, although no token times out. */
export const blockedByCrashLoop: Fault = {
  name: 'a crash loop of Corosync on one node blocks the clients of all nodes',
  links: 1,
  requiredAlerts: ['CorosyncSyncStuck node1', 'CorosyncSyncStuck node2'],
  allowedAlerts: [
    'CorosyncDown node3',
    'CorosyncNetworkTrouble',
    'CorosyncNodeDroppingOut',
    'CorosyncNodeVanished node3',
    'CorosyncNodeWithoutQuorum node3',
    'CorosyncSyncStuck node3',
  ],
  firesWithinSeconds: 200,
  resolvesWithinSeconds: 5 * 360,
  prepare: (site) =>
    editConfig(site, [1, 2, 3], (text) =>
      text.replace('version: 2', '$&\n  token: 10000'),
    ),
  async inject({ lab }) {
    const measureShare = await startCpgClients(lab);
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
      requireBlockedShare(share, MIN_BLOCKED_SHARE_IN_CRASH_LOOP);
    };
  },
  repair: () => stopCrashLoop(),
};

function requireBlockedShare(share: number, minimum: number): void {
  const result = `The clients were blocked for ${Math.round(100 * share)} % of the time`;
  if (share < minimum) throw new Error(`${result}, which is too little`);
  console.log(result);
}
