import { startCpgClients } from '../lab/cpg-clients.ts';
import { dropIncomingPackets, type RepairNetworkFault } from '../lab/link-faults.ts';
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
    const share = measureBlockedShare();
    const result = `The clients were blocked for ${Math.round(100 * share)} % of the time`;
    if (share < MIN_BLOCKED_SHARE) throw new Error(`${result}, which is too little`);
    console.log(result);
    await repairNetwork();
  },
};
