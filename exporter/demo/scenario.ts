import { setTimeout as sleep } from 'node:timers/promises';
import { SimulatedCorosync } from './simulated-corosync.ts';

const ids = [1, 2, 3, 4, 5];
const links = [0, 1];
const SELF = 1;

interface Situation {
  /** Nodes that this node cannot reach. */
  readonly absent?: readonly number[];
  /** A link that is down between two nodes. */
  readonly broken?: {
    readonly between: readonly [number, number];
    readonly number: number;
  };
  readonly frozen?: boolean;
}

/** What happens in --demo, over and over. */
const script: readonly Situation[] = [
  {},
  { broken: { between: [1, 3], number: 1 } },
  { broken: { between: [2, 4], number: 0 } },
  { absent: [5] },
  { absent: [2, 3, 4, 5] },
  { frozen: true },
];

/** The corosync of --demo: node1 in a healthy cluster of five. */
export function createDemo(): SimulatedCorosync {
  const corosync = new SimulatedCorosync(SELF);
  corosync.configure({
    'totem.cluster_name': 'demo',
    'totem.config_version': 7,
    'totem.crypto_cipher': 'aes256',
    'totem.crypto_hash': 'sha256',
    'runtime.config.totem.token': 3000,
    'runtime.config.totem.knet_pmtud_interval': 30,
    'runtime.services.cfg.4.tx': 0,
    ...Object.assign({}, ...ids.map(nodeKeys)),
  });
  corosync.count({
    'stats.srp.operational_token_lost': 0,
    'stats.srp.mcast_retx': 0,
    'stats.srp.consensus_timeouts': 0,
    'stats.srp.mtt_rx_token': 40,
    'stats.srp.firewall_enabled_or_nic_failure': 0,
  });
  // A node has one link to itself.
  for (const id of ids)
    for (const number of id === SELF ? [0] : links) setLink(corosync, id, number, true);
  enter(corosync, {});
  return corosync;
}

/** Enters one situation after the other. */
export async function playScenario(corosync: SimulatedCorosync): Promise<never> {
  for (;;) {
    for (const situation of script) {
      enter(corosync, situation);
      await sleep(15_000);
    }
  }
}

/** The keys of a node in cmap. */
export function nodeKeys(id: number): Record<string, string | number> {
  const prefix = `nodelist.node.${id - 1}`;
  const addresses = links.map((number) => `192.0.2.${10 * number + id}`);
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

function enter(corosync: SimulatedCorosync, situation: Situation): void {
  const { absent = [], broken, frozen = false } = situation;
  corosync.condition = frozen ? 'frozen' : 'running';
  if (frozen) return;
  const members = ids.filter((id) => !absent.includes(id));
  for (const group of ['stonith-ng\0', 'corosync-exporter'])
    corosync.groups.set(group, new Map(ids.map((id) => [id, 1])));
  /** Numbers of the links that are down, by the id of the node at the other end. */
  const downFrom = (id: number): Record<number, readonly number[]> => {
    const down = Object.fromEntries(absent.map((peer) => [peer, links]));
    const [one, other] = broken?.between ?? [];
    const peer = id === one ? other : id === other ? one : undefined;
    return peer === undefined ? down : { ...down, [peer]: [broken?.number ?? 0] };
  };
  for (const id of ids.filter((id) => id !== SELF)) {
    for (const number of links)
      setLink(corosync, id, number, !downFrom(SELF)[id]?.includes(number));
    if (members.includes(id))
      corosync.deliver(
        id,
        JSON.stringify({ quorate: true, down: downFrom(id), notReady: [] }),
      );
  }
  corosync.join(members);
}

export function setLink(
  corosync: SimulatedCorosync,
  id: number,
  number: number,
  connected: boolean,
): void {
  const prefix = `stats.knet.node${id}.link${number}`;
  const before = corosync.statistics.get(`${prefix}.connected`);
  if (before === Number(connected)) return;
  const downs = Number(corosync.statistics.get(`${prefix}.down_count`) ?? 0);
  corosync.count({
    [`${prefix}.connected`]: Number(connected),
    [`${prefix}.down_count`]: connected ? downs : downs + 1,
    [`${prefix}.latency_ave`]: 200,
  });
}
