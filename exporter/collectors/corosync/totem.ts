import type { CmapValue } from '../../../src/index.ts';
import type { CmapConnection } from '../../corosync-client/client.ts';
import type { ClusterEvent } from '../../model/event.ts';
import { commandOnNode } from '../../model/node.ts';
import { type Metrics, type Problems, warning } from '../../model/transitional.ts';
import type { ConfigurationState } from './config.ts';
import type { StatsMap } from './stats.ts';

export interface TotemState {
  /** Rings of corosync 2, by number: true if it has marked the ring as faulty. */
  readonly faultyRings?: readonly boolean[] | undefined;
  readonly totem?: Totem | undefined;
  /** What it lost in the last three minutes. */
  readonly trouble?: Trouble | undefined;
  /** How long corosync last had to wait for the CPU, in seconds; undefined if never. */
  readonly lastPause?: number | undefined;
  /** Times that it had to wait. */
  readonly pauses: number;
}

/** Keys below `stats.srp.` in cmap_keys(7) that every release has. */
const counters = [
  'operational_token_lost',
  'mcast_retx',
  'consensus_timeouts',
  // Milliseconds between two tokens.
  'mtt_rx_token',
  'firewall_enabled_or_nic_failure',
] as const;
/** Statistics of the totem protocol. */
type Totem = Readonly<Record<(typeof counters)[number], number>>;

interface Trouble {
  readonly tokenLosses: number;
  readonly retransmits: number;
}

const WINDOW = 3 * 60_000;
const STEP = 5_000;
/** A healthy network needs some, too. */
const MANY_RETRANSMITS = 100;
/** A node that restarts loses its links only once or twice. */
const MANY_DOWNS = 3;

/** A moment in which corosync had to wait for the CPU. */
interface Pause {
  readonly time: number;
  readonly seconds: number;
}

/** What corosync counts about its protocol, and its waits for the CPU. */
export class TotemReader {
  /** Pauses since the exporter started. */
  pauses = 0;
  #last: Pause | undefined;
  #isFirst = true;
  /** The counters of the last three minutes. */
  #history: readonly { readonly at: number; readonly totem: Totem }[] = [];
  readonly #report: (pause: Pause) => void;

  constructor(report: (pause: Pause) => void) {
    this.#report = report;
  }

  async read(
    statistics: StatsMap,
  ): Promise<Pick<TotemState, 'totem' | 'trouble' | 'lastPause'>> {
    const pause = await readPause(statistics, this.#last);
    if (pause && pause !== this.#last && !this.#isFirst) {
      this.pauses += 1;
      this.#report(pause);
    }
    this.#last = pause;
    this.#isFirst = false;
    const totem = await readTotem((name) => {
      const key = `stats.srp.${name}`;
      // This average changes all the time, and is not announced.
      return name === 'mtt_rx_token' ? statistics.get(key) : statistics.announced(key);
    });
    const trouble = totem && this.#compare(totem);
    return { totem, trouble, lastPause: this.#last?.seconds };
  }

  #compare(totem: Totem): Trouble {
    const at = performance.now();
    // Somebody can scrape all the time.
    if (at - (this.#history.at(-1)?.at ?? Number.NEGATIVE_INFINITY) > STEP) {
      const recent = this.#history.filter((each) => at - each.at < WINDOW);
      this.#history = [...recent, { at, totem }];
    }
    const first = this.#history[0]?.totem ?? totem;
    return {
      tokenLosses: totem.operational_token_lost - first.operational_token_lost,
      retransmits: totem.mcast_retx - first.mcast_retx,
    };
  }
}

/** The same of corosync 2, which has no statistics map. */
export async function readCorosync2Totem(
  cmap: CmapConnection,
): Promise<Pick<TotemState, 'totem' | 'faultyRings'>> {
  const prefix = 'runtime.totem.pg.mrp';
  const faultyRings: boolean[] = [];
  for (;;) {
    const faulty = await cmap.get(`${prefix}.rrp.${faultyRings.length}.faulty`);
    if (faulty === undefined) break;
    faultyRings.push(faulty === 1);
  }
  return {
    totem: await readTotem((name) => cmap.get(`${prefix}.srp.${name}`)),
    faultyRings,
  };
}

/** Undefined if one of them is missing. */
async function readTotem(
  get: (name: keyof Totem) => Promise<CmapValue | undefined>,
): Promise<Totem | undefined> {
  const totem = {} as Record<keyof Totem, number>;
  for (const name of counters) totem[name] = Number(await get(name));
  return Object.values(totem).some(Number.isNaN) ? undefined : totem;
}

/** The last one. Corosync forgets it when it restarts. */
async function readPause(
  statistics: StatsMap,
  known: Pause | undefined,
): Promise<Pause | undefined> {
  const time = await statistics.get('stats.schedmiss.0.timestamp');
  if (time === undefined) return undefined;
  if (Number(time) === known?.time) return known;
  const delay = await statistics.get('stats.schedmiss.0.delay');
  return { time: Number(time), seconds: Number(delay) / 1000 };
}

export const metrics = ({
  faultyRings,
  totem,
  pauses,
  lastPause,
}: TotemState): Metrics => ({
  corosync_ring_faulty: [
    '1 if Corosync 2 marked the ring as faulty, else 0.',
    faultyRings?.map((isFaulty, ring) => [{ ring }, isFaulty]),
  ],
  corosync_totem_token_losses_total: [
    'Times that the token was lost since Corosync started.',
    totem?.operational_token_lost,
  ],
  corosync_totem_retransmits_total: [
    'Messages sent again since Corosync started.',
    totem?.mcast_retx,
  ],
  corosync_totem_consensus_timeouts_total: [
    'Membership changes that timed out since Corosync started.',
    totem?.consensus_timeouts,
  ],
  corosync_totem_token_interval_seconds: [
    'Average time between two arrivals of the token.',
    totem && totem.mtt_rx_token / 1000,
  ],
  corosync_totem_firewall_or_nic_failure: [
    '1 if Corosync cannot send, which points to a firewall or a network card, else 0.',
    totem?.firewall_enabled_or_nic_failure,
  ],
  corosync_scheduling_pauses_total: [
    'Times that Corosync had to wait too long for the CPU.',
    pauses,
  ],
  corosync_scheduling_last_pause_seconds: [
    'How long Corosync last had to wait for the CPU.',
    lastPause,
  ],
});

interface Story extends ConfigurationState {
  readonly time: number;
  readonly changes: readonly ClusterEvent[];
}

export function* problems(state: TotemState & Story): Problems {
  for (const [ring, isFaulty] of (state.faultyRings ?? []).entries())
    if (isFaulty)
      yield warning(`Ring ${ring}`, 'is faulty', { command: 'corosync-cfgtool -s' });

  const recent = state.changes.filter(({ time }) => state.time - time < WINDOW);
  yield* starvation(state, recent);
  yield* packetLoss(state, recent);
}

/** Nodes on which Corosync had to wait for the CPU. */
function* starvation(
  { localId, configuration }: ConfigurationState,
  recent: readonly ClusterEvent[],
): Problems {
  const ids = recent.flatMap((change) =>
    change.kind === 'pause' ? [change.from?.id ?? localId] : [],
  );
  for (const node of configuration?.nodes ?? []) {
    if (!ids.includes(node.id)) continue;
    yield warning(node.name, 'had no CPU time for Corosync', {
      why: 'that waited almost as long as the token timeout. A longer wait takes the node out of the cluster',
      command: commandOnNode(node, localId, 'vmstat 1 5'),
      patience: 0,
    });
  }
}

function* packetLoss(
  { trouble, totem, localId }: TotemState & ConfigurationState,
  recent: readonly ClusterEvent[],
): Problems {
  const { tokenLosses = 0, retransmits = 0 } = trouble ?? {};
  // A node that somebody stops takes its links along, and each other node tells of that.
  const stopped = recent.flatMap((each) =>
    each.kind === 'membership' ? each.left : [],
  );
  const downs = recent
    .filter((change) => change.kind === 'links')
    .filter(({ connected, from }) => !connected && (from?.id ?? localId) === localId)
    .filter(({ node }) => !stopped.some(({ id }) => id === node.id)).length;
  const isTroubled =
    tokenLosses > 0 ||
    retransmits > MANY_RETRANSMITS ||
    totem?.firewall_enabled_or_nic_failure === 1;
  // A node that joins or leaves costs tokens and messages, too.
  const isRestless = recent.some(({ kind }) =>
    /^(membership|loss|quorum|up)$/.test(kind),
  );
  if (downs > MANY_DOWNS || (isTroubled && !isRestless)) {
    yield warning('Corosync', 'loses packets', {
      why: `lost tokens: ${tokenLosses}, messages sent again: ${retransmits}, links that went down: ${downs}, in the last three minutes. If that gets worse, nodes drop out`,
      command: 'ip -statistics link   # errors and drops',
      // Corosync loses the token some time before it reports that a node has left.
      patience: 60,
    });
  }
}
