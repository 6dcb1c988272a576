import { setTimeout as sleep } from 'node:timers/promises';
import type { PacemakerStatusReader } from '../collectors/pacemaker/reading/reader.ts';
import { TICK_MS, TOKEN_AGE_KEY } from '../corosync/progress/announcements.ts';
import { KNET_STATS_KEY } from '../corosync/transport.ts';
import {
  decodeLockGroupMessage,
  encodeLockGroupMessage,
} from '../formats/lock-messages.ts';
import { encodePeerGroupMessage } from '../formats/peer-messages.ts';
import { SAFE } from '../model/reboot.ts';
import { SimulatedCorosync } from './simulated-corosync.ts';
import { createDemoPacemakerReader, type WebOperation } from './simulated-pacemaker.ts';
import { SimulatedPeerHistory } from './simulated-peers.ts';

const NODE_IDS = [1, 2, 3, 4, 5];
const LINK_NUMBERS = [0, 1];
const LOCAL_NODE_ID = 1;
/** This node is off whenever it is absent. The others keep running, and reach each other. */
const CRASHING_NODE_ID = 5;
/** Long enough to try the commands on a healthy cluster. */
const HEALTHY_PHASE_MS = 60_000;
const FAULT_PHASE_MS = 15_000;
/** Long enough for the delay of the quorum alert, and for Prometheus to notice it. */
const QUORUM_LOSS_PHASE_MS = 60_000;
const PING_INTERVAL_MS = 1_000;
/** A peer's report expires unless it is repeated, even within one phase. */
const PEER_REPORT_INTERVAL_MS = 10_000;

/** How long the token is missing when nodes fail: the token timeout plus the consensus timeout. */
const TOKEN_WAIT_MS = 6_600;

/** knet notices that a link has failed before Corosync changes the membership. */
const LINK_FAILURE_LEAD_MS = 3_000;

/** The faults that are active during one phase of the demo. */
interface Phase {
  /** The default is FAULT_PHASE_MS. */
  readonly durationMs?: number;
  /** An operator has moved the group web, and left bans on all other nodes. */
  readonly banned?: boolean;
  /** The nodes that the local node cannot reach. */
  readonly absent?: readonly number[];
  /** A link that is down between two nodes. */
  readonly broken?: {
    readonly between: readonly [number, number];
    readonly number: number;
  };
  /** The local Corosync does not respond. */
  readonly frozen?: boolean;
  /** The next phase, if its links have already failed. */
  readonly next?: Phase;
}

const HEALTHY: Phase = { durationMs: HEALTHY_PHASE_MS };

/** The phases of `--demo`, which repeat forever. */
const PHASES: readonly Phase[] = [
  HEALTHY,
  { banned: true },
  { broken: { between: [1, 3], number: 1 } },
  { broken: { between: [2, 4], number: 0 } },
  { absent: [5] },
  { absent: [2, 3, 4, 5], durationMs: QUORUM_LOSS_PHASE_MS },
  { frozen: true },
];

/** Creates the simulated Corosync of `--demo`: node1 in a healthy cluster of five nodes. */
export function createDemoCorosync(): SimulatedCorosync {
  const corosync = new SimulatedCorosync(LOCAL_NODE_ID);
  corosync.configure({
    'totem.cluster_name': 'demo',
    'totem.config_version': 7,
    'totem.crypto_cipher': 'aes256',
    'totem.crypto_hash': 'sha256',
    'runtime.config.totem.token': 3000,
    'runtime.config.totem.consensus': 3600,
    'runtime.config.totem.knet_pmtud_interval': 30,
    'runtime.services.cfg.4.tx': 0,
    ...Object.assign({}, ...NODE_IDS.map(buildDemoNodeCmapKeys)),
  });
  corosync.setStats({
    'stats.srp.operational_token_lost': 0,
    'stats.srp.mcast_retx': 0,
    'stats.srp.consensus_timeouts': 0,
    'stats.srp.mtt_rx_token': 40,
    [TOKEN_AGE_KEY]: 0,
    [KNET_STATS_KEY]: 0,
    'stats.srp.firewall_enabled_or_nic_failure': 0,
  });
  // knet gives each node a single loopback link to itself.
  for (const id of NODE_IDS)
    for (const number of id === LOCAL_NODE_ID ? [0] : LINK_NUMBERS)
      setSimulatedLinkState(corosync, id, number, true);
  corosync.onMulticast = (message, group) => approveReboot(corosync, message, group);
  applyPhase(corosync, HEALTHY);
  return corosync;
}

/** The simulated components of the cluster of `--demo`. */
export interface DemoCluster {
  readonly corosync: SimulatedCorosync;
  readonly pacemaker: PacemakerStatusReader;
}

/** Creates the healthy cluster of `--demo`, and injects its faults in an endless loop. */
export function startDemoCluster(): DemoCluster {
  const corosync = createDemoCorosync();
  let current = HEALTHY;
  let tokenLostAt = Number.NEGATIVE_INFINITY;
  let webOperation: WebOperation | undefined;
  const histories = new Map(
    NODE_IDS.filter((id) => id !== LOCAL_NODE_ID).map((id) => [
      id,
      new SimulatedPeerHistory(id),
    ]),
  );
  void runPhases((phase) => {
    current = phase;
    if (phase.absent && !phase.next) tokenLostAt = performance.now();
    applyPhase(corosync, phase);
    if (phase.frozen) return;
    // Pacemaker stops its resources without quorum.
    const task = hasQuorum(corosync.members) ? 'start' : 'stop';
    if (task !== (webOperation?.task ?? 'start'))
      webOperation = { task, timeMs: Date.now() };
    for (const [id, history] of histories) {
      recordPhaseOnPeer(id, history, phase, corosync.ringSequence);
      if (!canReachLocalNode(phase, id)) continue;
      for (const message of history.takeMessages()) corosync.deliver(id, message);
    }
    // An exporter that joins the group later receives only the last message of each peer.
    sendPeerReports(corosync, phase);
  });
  setInterval(() => {
    for (const id of NODE_IDS)
      for (const number of LINK_NUMBERS)
        simulateLinkPings(corosync, id, number, { sent: 1 });
  }, PING_INTERVAL_MS);
  setInterval(() => {
    if (!current.frozen) sendPeerReports(corosync, current);
  }, PEER_REPORT_INTERVAL_MS);
  setInterval(() => {
    const waitMs = Math.round(performance.now() - tokenLostAt);
    if (!current.frozen)
      corosync.setStats({ [TOKEN_AGE_KEY]: waitMs < TOKEN_WAIT_MS ? waitMs : 20 });
  }, TICK_MS);
  const pacemaker = createDemoPacemakerReader(
    () => corosync.members,
    () => current.banned === true,
    () => webOperation,
  );
  return { corosync, pacemaker };
}

/** Lets the simulated peers approve a reboot request, so that the local node's checks decide. */
function approveReboot(corosync: SimulatedCorosync, text: string, group: string): void {
  const message = decodeLockGroupMessage(text);
  if (message?.kind !== 'request' && message?.kind !== 'dryRun') return;
  const { requestId } = message;
  const verdict = encodeLockGroupMessage({ kind: 'verdict', requestId, verdict: SAFE });
  const reply = encodeLockGroupMessage({
    kind: 'reply',
    requestId,
    refusal: undefined,
  });
  for (const id of corosync.members.filter((each) => each !== LOCAL_NODE_ID)) {
    if (id === message.nodeId) corosync.deliver(id, verdict, group);
    corosync.deliver(id, reply, group);
  }
}

async function runPhases(enter: (phase: Phase) => void): Promise<never> {
  for (;;) {
    for (const [index, phase] of PHASES.entries()) {
      enter(phase);
      await sleep((phase.durationMs ?? FAULT_PHASE_MS) - LINK_FAILURE_LEAD_MS);
      const next = PHASES[index + 1];
      if (next) enter({ ...phase, next });
      await sleep(LINK_FAILURE_LEAD_MS);
    }
  }
}

/** Returns the cmap keys that describe a node of the demo cluster. */
export function buildDemoNodeCmapKeys(id: number): Record<string, string | number> {
  const prefix = `nodelist.node.${id - 1}`;
  const addresses = LINK_NUMBERS.map((number) => `192.0.2.${10 * number + id}`);
  return {
    [`${prefix}.nodeid`]: id,
    [`${prefix}.name`]: `node${id}`,
    ...Object.fromEntries(
      addresses.map((address, number) => [`${prefix}.ring${number}_addr`, address]),
    ),
    [`runtime.members.${id}.ip`]: addresses
      .map((address, number) => `r(${number}) ip(${address}) `)
      .join(''),
  };
}

function applyPhase(corosync: SimulatedCorosync, phase: Phase): void {
  const { absent = [], frozen = false } = phase;
  corosync.condition = frozen ? 'frozen' : 'running';
  if (frozen) return;
  const members = NODE_IDS.filter((id) => !absent.includes(id));
  for (const group of ['stonith-ng\0', 'corosync-exporter'])
    corosync.groups.set(group, new Map(NODE_IDS.map((id) => [id, 1])));
  const localDownLinks = listDownLinks(phase, LOCAL_NODE_ID);
  for (const id of NODE_IDS.filter((id) => id !== LOCAL_NODE_ID))
    for (const number of LINK_NUMBERS)
      setSimulatedLinkState(
        corosync,
        id,
        number,
        !localDownLinks[id]?.includes(number),
      );
  sendPeerReports(corosync, phase);
  corosync.join(members);
}

/** Lets a peer record its own view of a phase. `position` is that of the local node's ring. */
function recordPhaseOnPeer(
  id: number,
  history: SimulatedPeerHistory,
  phase: Phase,
  position: number,
): void {
  const members = listPartition(phase, id);
  if (members.length === 0) return history.crash();
  history.enterRing({
    position,
    members,
    quorate: hasQuorum(members),
  });
  if (listPartition(phase.next ?? phase, id).length > 0)
    history.recordDownLinks(listDownLinks(phase, id));
}

/** Lists the members of a node's partition in a phase. Empty if the node is off. */
function listPartition({ absent = [] }: Phase, id: number): readonly number[] {
  const isOff = (each: number): boolean =>
    each === CRASHING_NODE_ID && absent.includes(each);
  if (isOff(id)) return [];
  return NODE_IDS.filter(
    (each) => !isOff(each) && absent.includes(each) === absent.includes(id),
  );
}

const hasQuorum = (members: readonly number[]): boolean =>
  2 * members.length > NODE_IDS.length;

const canReachLocalNode = ({ absent, next }: Phase, id: number): boolean =>
  !absent?.includes(id) && !next?.absent?.includes(id);

/** Returns the numbers of a node's links that are down in a phase, by the ID of the peer. */
function listDownLinks(phase: Phase, id: number): Record<number, readonly number[]> {
  const isDown = (each: Phase, peer: number, number: number): boolean =>
    !listPartition(each, id).includes(peer) ||
    (each.broken?.number === number &&
      [id, peer].every((end) => each.broken?.between.includes(end)));
  const entries = NODE_IDS.filter((peer) => peer !== id).map(
    (peer): [number, readonly number[]] => [
      peer,
      LINK_NUMBERS.filter(
        (number) =>
          isDown(phase, peer, number) || isDown(phase.next ?? phase, peer, number),
      ),
    ],
  );
  return Object.fromEntries(entries.filter(([, numbers]) => numbers.length > 0));
}

/** Delivers a report from each simulated peer that the local node can reach. */
function sendPeerReports(corosync: SimulatedCorosync, phase: Phase): void {
  for (const id of NODE_IDS) {
    if (id === LOCAL_NODE_ID || !canReachLocalNode(phase, id)) continue;
    const report = {
      quorate: true,
      downLinks: listDownLinks(phase, id),
      blockedResources: [],
    };
    corosync.deliver(id, encodePeerGroupMessage({ kind: 'report', report }));
  }
}

/** Marks a link to a node as up or down in the stats map, and counts each failure. */
export function setSimulatedLinkState(
  corosync: SimulatedCorosync,
  id: number,
  number: number,
  connected: boolean,
): void {
  const prefix = `stats.knet.node${id}.link${number}`;
  const before = corosync.statistics.get(`${prefix}.connected`);
  if (before === Number(connected)) return;
  const downCount = Number(corosync.statistics.get(`${prefix}.down_count`) ?? 0);
  corosync.setStats({
    [`${prefix}.connected`]: Number(connected),
    [`${prefix}.down_count`]: connected ? downCount : downCount + 1,
    [`${prefix}.latency_ave`]: 200,
  });
}

/** Advances knet's ping counters of a link to a node, if the link is up. */
export function simulateLinkPings(
  corosync: SimulatedCorosync,
  id: number,
  number: number,
  { sent, lost = 0 }: { readonly sent: number; readonly lost?: number },
): void {
  const prefix = `stats.knet.node${id}.link${number}`;
  const get = (key: string): number =>
    Number(corosync.statistics.get(`${prefix}.${key}`) ?? 0);
  if (get('connected') === 0) return;
  corosync.setStats({
    [`${prefix}.tx_ping_packets`]: get('tx_ping_packets') + sent,
    [`${prefix}.tx_ping_retries`]: get('tx_ping_retries'),
    [`${prefix}.rx_pong_packets`]: get('rx_pong_packets') + sent - lost,
    [`${prefix}.latency_samples`]: 2048,
    [`${prefix}.mtu`]: 1397,
  });
}
