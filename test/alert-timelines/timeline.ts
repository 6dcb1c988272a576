// Random faults of a cluster and its monitoring. All times are in seconds.

/** The length of a timeline. Its last minutes are calm, so that they show an alert that never ends. */
export const END = 1320;
/** The interval of the rule group. */
export const EVALUATION_INTERVAL = 15;
/** The time by which planned work is finished. */
const PLANNED_WORK_END = 840;

/** One fault. Without `nodes`, it concerns no single node. */
export interface Fault {
  readonly kind:
    | 'power'
    | 'reboot'
    | 'crash'
    | 'stop'
    | 'freeze'
    | 'partition'
    | 'qnetd'
    | 'exporter'
    | 'unreachable'
    | 'evaluation'
    | 'prometheus';
  readonly at: number;
  readonly seconds: number;
  readonly nodes?: readonly number[];
  /** The sides of a partition. */
  readonly groups?: readonly (readonly number[])[];
  /** The partition comes and goes, with these durations. */
  readonly flaps?: { readonly down: number; readonly up: number };
}

/** A cluster, the way in which it is monitored, and its faults. */
export interface Timeline {
  readonly size: number;
  readonly votes: 'majority' | 'two_node' | 'qdevice';
  readonly scrapeInterval: number;
  /** When each node is scraped within the interval. */
  readonly offsets: readonly number[];
  /**
   * `http_sd` asks node1 and node2, and `shipped` also has both as static targets. `dynamic`
   * drops a target a minute after its node has lost power.
   */
  readonly targets: 'static' | 'shipped' | 'http_sd' | 'dynamic';
  /** The delay of CorosyncNodeWithoutQuorum in exporter.yml. */
  readonly override?: 120 | 'never';
  /** A watchdog resets a node after a minute without quorum, once. Its boot takes this long. */
  readonly watchdogBootSeconds?: number;
  /** The only faults are planned work on one node at a time, which must raise no alert. */
  readonly isPlanned?: boolean;
  readonly faults: readonly Fault[];
}

export const listIds = (count: number): number[] =>
  Array.from({ length: count }, (_, index) => index + 1);

/** Cuts all nodes off from each other, so that they lack quorum for `lostSeconds`. */
export const createStall = (size: number, at: number, lostSeconds: number): Fault => ({
  kind: 'partition',
  at,
  // Corosync takes six seconds longer to notice a failure than a repair.
  seconds: lostSeconds + 6,
  groups: listIds(size).map((id) => [id]),
});

/** Creates a Mulberry32 generator of numbers from 0 to 1. */
function createRandom(seed: number): () => number {
  let state = seed >>> 0;
  return () => {
    state = (state + 0x6d2b79f5) >>> 0;
    let x = Math.imul(state ^ (state >>> 15), state | 1);
    x ^= x + Math.imul(x ^ (x >>> 7), x | 61);
    return ((x ^ (x >>> 14)) >>> 0) / 2 ** 32;
  };
}

/** Generates one timeline of a seed. */
export function generateTimeline(seed: number, index: number): Timeline {
  const next = createRandom(Math.imul(seed, 1000003) + Math.imul(index, 7919));
  const int = (low: number, high: number): number =>
    low + Math.floor(next() * (high - low + 1));
  const pick = <const T>(list: readonly T[]): T => list[int(0, list.length - 1)] as T;
  const size = pick([2, 2, 3, 3, 3, 3, 4, 5, 5, 6, 7]);
  const ids = listIds(size);
  const pickNodes = (count: number): number[] =>
    ids
      .map((id) => ({ id, rank: next() }))
      .sort((a, b) => a.rank - b.rank)
      .slice(0, count)
      .map(({ id }) => id);
  const scrapeInterval = pick([5, 15, 15, 30, 60]);
  const cluster: Omit<Timeline, 'faults'> = {
    size,
    votes:
      size === 2
        ? pick(['two_node', 'qdevice'])
        : size % 2 === 0
          ? pick(['majority', 'qdevice'])
          : 'majority',
    scrapeInterval,
    offsets: ids.map(() => int(0, scrapeInterval - 1)),
    targets: pick([
      'static',
      'static',
      'shipped',
      'shipped',
      'shipped',
      'http_sd',
      'dynamic',
    ]),
  };
  if (next() < 0.1) {
    const work = pick([
      { kind: 'reboot', seconds: int(30, 240) },
      { kind: 'stop', seconds: int(2, 8) },
    ]);
    const faults: Fault[] = [];
    let at = int(200, 300);
    for (const id of pickNodes(size)) {
      if (at + work.seconds < PLANNED_WORK_END)
        faults.push({ ...work, nodes: [id], at });
      at += work.seconds + int(30, 90);
    }
    return { ...cluster, isPlanned: true, faults };
  }

  function createFault(): Fault {
    const kind = pick([
      'power',
      'power',
      'blackout',
      'crash',
      'stop',
      'freeze',
      'partition',
      'partition',
      'partition',
      'flap',
      'exporter',
      'exporter',
      'unreachable',
      'prometheus',
      'prometheus',
      'qnetd',
    ]);
    const period = {
      at: int(165, 450),
      seconds: next() < 0.25 ? int(10, 60) : int(100, 400),
    };
    const cut = pickNodes(pick([1, int(1, size - 1)]));
    const groups =
      next() < 0.3
        ? ids.map((id) => [id])
        : [cut, ids.filter((id) => !cut.includes(id))];
    switch (kind) {
      case 'blackout':
        return { ...period, kind: 'power', nodes: ids };
      case 'partition':
        return { ...period, kind, groups };
      case 'flap':
        return {
          ...period,
          kind: 'partition',
          groups,
          seconds: int(150, 400),
          flaps: { down: int(12, 50), up: int(8, 40) },
        };
      case 'prometheus':
        return { ...period, kind, seconds: pick([int(5, 30), int(60, 240)]) };
      case 'qnetd':
        return { ...period, kind };
      case 'exporter':
      case 'unreachable':
        return {
          ...period,
          kind,
          seconds: pick([period.seconds, int(3, 20)]),
          nodes: pickNodes(next() < 0.7 ? 1 : int(1, size)),
        };
      default:
        return { ...period, kind, nodes: pickNodes(next() < 0.4 ? 1 : int(1, size)) };
    }
  }
  const first = createFault();
  const faults = [first, ...listIds(int(0, 3)).map(createFault)];
  // During an incident, operators restart things, and the monitoring can fail with the cluster.
  if (next() < 0.35) {
    const kind = pick(['exporter', 'unreachable', 'prometheus']);
    const at =
      first.at +
      pick([0, int(0, first.seconds), int(0, first.seconds), first.seconds]) -
      int(0, 10);
    faults.push({
      kind,
      at,
      seconds: int(5, 20),
      ...(kind !== 'prometheus' && { nodes: pick([pickNodes(1), ids]) }),
    });
  }
  // Some nodes never return.
  if (first.kind === 'power' && first.nodes && next() < 0.3) {
    const nodes = first.nodes.slice(0, int(1, first.nodes.length));
    faults.push({ ...first, nodes, seconds: END });
  }
  const watchdog = next() < 0.15 && { watchdogBootSeconds: int(30, 150) };
  // An override needs working health checks.
  if (next() < 0.15)
    return { ...cluster, ...watchdog, faults, override: pick([120, 'never']) };
  if (next() < 0.2)
    faults.push({
      kind: 'evaluation',
      at: int(100, 400),
      seconds: END,
      nodes: pickNodes(int(1, size)),
    });
  // A switch stalls before, during or after the other faults.
  if (next() < 0.5)
    faults.push(createStall(size, int(90, 700), pick([int(3, 10), int(10, 60)])));
  return { ...cluster, ...watchdog, faults };
}
