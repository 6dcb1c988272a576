import { log } from '../util/log.ts';
import { formatList, pluralize } from '../util/text.ts';
import type { Node } from './node.ts';
import type { ServiceEvent } from './service.ts';

/**
 * Something that happened. Each one is a line in the log and on the page; the counters
 * count them.
 */
export type ClusterEvent = (ServiceEvent | CorosyncEvent) & {
  readonly time: number;
  /** Its name, whoever tells it. */
  readonly id?: string | undefined;
  /** The clock that has dated it, by the name of the boot. */
  readonly clock?: string | undefined;
  /** The node that reported it, and what the clock there said. */
  readonly from?: (Node & { readonly time: number }) | undefined;
  /** The number of the first membership without a node, for other programs. */
  readonly ring?: number | undefined;
};

type CorosyncEvent =
  | { readonly kind: 'up' }
  | { readonly kind: 'down'; readonly problem: CorosyncOutage }
  /** Without quorum, Pacemaker stops what runs on the node. */
  | {
      readonly kind: 'quorum';
      readonly quorate: boolean;
      readonly resources?: readonly string[];
    }
  /** Nodes joined or left. */
  | {
      readonly kind: 'membership';
      readonly joined: readonly Node[];
      readonly left: readonly NodeBoot[];
      /** They ran only on the one that was stopped. */
      readonly resources?: readonly string[];
      /** When the one that left was back, if it is. */
      readonly until?: number | undefined;
      /** Who said goodbye before. Where Corosync does, somebody has stopped it. */
      readonly goodbye?: 'corosync' | 'exporter';
    }
  /** Nobody had stopped Corosync on a node that left. */
  | {
      readonly kind: 'loss';
      readonly node: NodeBoot;
      /** When it was back, if it is. */
      readonly until?: number | undefined;
      /** They ran only there. */
      readonly resources: readonly string[];
      /** The whole node died, not only Corosync: another boot followed. */
      readonly died?: boolean | undefined;
      /** Percentage of its last seconds in which something waited. */
      readonly pressure?: Readonly<Record<string, number>> | undefined;
      /** When somebody first knew of it. */
      readonly noticed?: number | undefined;
      /** Why it was away, in a sentence. */
      readonly why?: string | undefined;
    }
  /**
   * Links from this node to another one, and to `others` at about the same time, went
   * down or up.
   */
  | {
      readonly kind: 'links';
      readonly node: Node;
      readonly others: readonly Node[];
      readonly numbers: readonly number[];
      readonly connected: boolean;
    }
  /** The quorum device began or ended to vote for this node. */
  | { readonly kind: 'device'; readonly votes: boolean }
  /** Corosync had to wait for the CPU. */
  | { readonly kind: 'pause'; readonly seconds: number };

/** A node, and its boot: false if that goes on, and undefined if it is not known. */
export type NodeBoot = Node & { readonly boot?: string | false | undefined };

/** How a node went. */
export type NodeDeparture = NodeFailure | Extract<ClusterEvent, { kind: 'membership' }>;
export type NodeFailure = Extract<ClusterEvent, { kind: 'loss' }>;

export const isNodeFailure = (
  change: ClusterEvent | undefined,
): change is NodeFailure => change?.kind === 'loss';

export const isNodeDeparture = (change: ClusterEvent): change is NodeDeparture =>
  isNodeFailure(change) ||
  (change.kind === 'membership' &&
    change.left.length === 1 &&
    change.joined.length === 0);

export const getDepartedNode = (end: NodeDeparture): NodeBoot =>
  end.kind === 'loss' ? end.node : (end.left[0] as NodeBoot);

/** Such as "died". */
export const getDepartureKind = (end: NodeDeparture): string =>
  describeEvent(end)[0].slice(`${getDepartedNode(end).name} `.length);

/** The same for everybody who tells it, whatever the clocks say later. */
export function getEventId(change: ClusterEvent): string {
  const { id, from, time } = change;
  return id ?? `${describeEvent(change)[0]} ${from?.time ?? time} ${from?.id ?? ''}`;
}

/** The same change in the time of this clock. */
export function redate(
  change: ClusterEvent,
  clocks: ReadonlyMap<string, number>,
): ClusterEvent {
  const ahead = change.clock && clocks.get(change.clock);
  return ahead ? { ...change, time: change.time - ahead } : change;
}

type Words = readonly [text: string, importance: number, detail?: string | undefined];
type Kinds = { [Kind in ClusterEvent['kind']]: Extract<ClusterEvent, { kind: Kind }> };

/**
 * One line for the page and the log, how important it is, and details if there are any.
 * The importance goes from 0, what is no news by itself, to 7. From 2 on, it is a
 * warning in the log.
 */
export const describeEvent = (change: ClusterEvent): Words =>
  (words[change.kind] as (change: ClusterEvent) => Words)(change);

const words: { readonly [Kind in keyof Kinds]: (change: Kinds[Kind]) => Words } = {
  up: () => ['Corosync answers', 0],
  // Somebody can have stopped it. If not, the others tell that the node has vanished.
  down: ({ from, problem }) => [
    from ? `Corosync on ${from.name} did not answer` : outages[problem].title,
    problem === 'stopped' ? 2 : 4,
  ],
  quorum({ from, quorate }) {
    if (quorate) return ['Quorum gained', 1];
    return from ? [`${from.name} lost quorum`, 4] : ['Quorum lost', 6];
  },
  membership({ joined, left, goodbye }) {
    const went = goodbye === 'corosync' ? 'was stopped' : 'left';
    if (joined.length === 0) return [`${namesOf(left)} ${went}`, 2.5];
    if (left.length === 0) return [`${namesOf(joined)} joined`, 1];
    return [`${namesOf(left)} ${went}, ${namesOf(joined)} joined`, 2];
  },
  loss({ node, died, pressure = {}, time, until = time, why }) {
    if (node.boot === false) {
      const detail = `for ${formatDuration(until - time)}, and went on: ${why}`;
      return [`${node.name} was away`, 5, why ? detail : 'and went on'];
    }
    if (!died) return [`${node.name} vanished`, 5, 'nobody had stopped Corosync there'];
    const waits = Object.entries(pressure).map(
      ([what, share]) => `${share} % of the time for ${what}`,
    );
    const before = waits[0]
      ? `; before that, programs waited ${formatList(waits)}`
      : '';
    return [`${node.name} died`, 7, `a crash, a reset or a power failure${before}`];
  },
  links({ node, others, numbers, connected }) {
    const links = `${pluralize('Link', numbers.length)} ${formatList(numbers.map(String))}`;
    const which = `${links} to ${namesOf([node, ...others])}`;
    return connected ? [`${which} up`, 0] : [`${which} down`, 2];
  },
  device: ({ votes }) =>
    votes
      ? ['The quorum device votes', 1]
      : ['The quorum device does not vote any more', 3],
  pause({ from, seconds }) {
    const who = from ? `Corosync on ${from.name}` : 'Corosync';
    return [`${who} waited ${seconds.toFixed(1)} s for the CPU`, 2];
  },
  failed: ({ resource, node, reason }) => [`${resource} failed on ${node}`, 3, reason],
  duplicate: ({ resource, node, other }) => [
    `${resource} ran on ${node} and ${other} at the same time`,
    5,
  ],
  fenced: ({ by, node }) => [`${by} fenced ${node}`, 4],
  fencingFailed: ({ by, node }) => [`${by} could not fence ${node}`, 4],
  started: ({ resource, node }) => [`${resource} started on ${node}`, 0],
  promoted: ({ resource, node }) => [`${resource} promoted on ${node}`, 0],
  demoted: ({ resource, node }) => [`${resource} demoted on ${node}`, 1],
  stopped: ({ resource, node }) => [`${resource} stopped on ${node}`, 1.5],
  note: ({ text, importance, detail }) => [text, importance, detail],
};

const namesOf = (nodes: readonly Node[]): string =>
  formatList(nodes.map(({ name }) => name));

export function formatDuration(milliseconds: number): string {
  const seconds = Math.round(milliseconds / 1000);
  if (seconds < 120) return `${seconds} s`;
  return seconds < 7200
    ? `${Math.round(seconds / 60)} min`
    : `${Math.round(seconds / 3600)} h`;
}

export const getImportance = (change: ClusterEvent): number => describeEvent(change)[1];

/**
 * Whether something that was written down, or that another exporter has sent, is a
 * change that can be told. A later version can have other kinds.
 */
export function isClusterEvent(value: unknown): value is ClusterEvent {
  try {
    const { time, joined = [], left = [], resources = [] } = Object(value);
    return (
      Number.isFinite(time) &&
      [joined, left, resources].every(Array.isArray) &&
      Object.hasOwn(words, (value as ClusterEvent).kind) &&
      // What is missing shows in its words, unless somebody has written that.
      (!/undefined/.test(`${describeEvent(value as ClusterEvent)}`) ||
        /undefined/.test(JSON.stringify(value)))
    );
  } catch {
    return false;
  }
}

/** Writes one line for a change of the cluster. */
export function logEvent(change: ClusterEvent): void {
  const [text, importance, reason] = describeEvent(change);
  const run = change.kind === 'down' ? outages[change.problem].command : undefined;
  // Without quorum, or with a frozen Corosync, this node is fenced or resets itself soon.
  const mightBeReset =
    (change.kind === 'quorum' && !change.quorate) ||
    (change.kind === 'down' && change.problem === 'frozen');
  const level = importance >= 2 ? 'warn' : 'info';
  log[mightBeReset && !change.from ? 'critical' : level](text, { reason, run });
}

/**
 * `stopped`: nothing accepts connections. `refused`: corosync does not let this user
 * in. `frozen`: no answer in time. `isolated`: corosync's shared memory is not visible,
 * as in a container. `full`: there is no shared memory left.
 */
export type CorosyncOutage = 'stopped' | 'refused' | 'frozen' | 'isolated' | 'full';

/**
 * Why corosync cannot be reached: a title, a reason, and what to type. `mightBeFine`:
 * only the exporter cannot see it.
 */
export const outages: Readonly<
  Record<
    CorosyncOutage,
    { title: string; why: string; command: string; mightBeFine: boolean }
  >
> = {
  stopped: {
    title: 'Cannot connect to Corosync',
    why: 'it is stopped, so the node takes no part in the cluster',
    command: 'systemctl status corosync',
    mightBeFine: false,
  },
  refused: {
    title: 'Corosync refuses the exporter',
    why: 'it does not let this user in. Corosync itself might be fine',
    command: 'corosync-exporter doctor',
    mightBeFine: true,
  },
  frozen: {
    title: 'Corosync does not answer',
    why: 'it is frozen or gets no CPU time, so the node takes no part in the cluster',
    command: 'corosync-exporter doctor',
    mightBeFine: false,
  },
  isolated: {
    title: 'The exporter cannot see Corosync',
    why: 'the exporter has no access to its shared memory. Corosync itself might be fine',
    command: 'corosync-exporter doctor   # in a container, use --ipc=host',
    mightBeFine: true,
  },
  full: {
    title: 'The exporter cannot connect to Corosync',
    why: 'there is no shared memory left for the exporter. Corosync itself might be fine',
    command: 'df -h /dev/shm',
    mightBeFine: true,
  },
};
