import type { QuorumEvent } from '../../../src/index.ts';
import type { CleanShutdownDetector } from '../../history/clean-shutdown.ts';
import type { RingEntry } from '../../history/membership-log.ts';
import type { ClusterEvent } from '../../model/event.ts';
import { type Node, nodeLabels } from '../../model/node.ts';
import {
  info,
  type Metrics,
  type Problems,
  warning,
} from '../../model/transitional.ts';
import type { PeersState } from '../../peers/exchange.ts';
import { sh } from '../../util/shell.ts';
import { HOUR_SECONDS } from '../../util/time.ts';
import type { ConfigurationState } from './config.ts';

/** The nodes: which there are, which are here, and what they report. */
export interface MembershipState extends ConfigurationState, PeersState {
  /** Undefined without a quorum provider: corosync then calls every node quorate. */
  readonly quorum?:
    | {
        readonly quorate: boolean;
        /** Seconds since this node lost quorum; 0 while it has it. */
        readonly lostFor: number;
        /**
         * When quorum was last gained or lost, in milliseconds since 1970; undefined if
         * never since the exporter started.
         */
        readonly changedAt?: number | undefined;
      }
    | undefined;
  /** Times that quorum was gained and lost; undefined without a quorum provider. */
  readonly transitions?: { readonly gained: number; readonly lost: number } | undefined;
  /** Ids of the nodes in this node's partition, itself included. */
  readonly members?: readonly number[] | undefined;
  /** The member that names the partition: two of them in one cluster are a split. */
  readonly representative?: number | undefined;
  /** Times that nodes joined and left this node's partition. */
  readonly moves: readonly {
    readonly node: Node;
    readonly joins: number;
    readonly leaves: number;
    /**
     * Times that it left although nobody had stopped Corosync there; undefined with
     * --cpg.join=false.
     */
    readonly losses?: number | undefined;
    /**
     * The last one, in milliseconds since 1970, and how long ago this exporter noticed
     * it, in seconds.
     */
    readonly lastLoss?: number;
    readonly lossAge?: number;
  }[];
}

/** Quorum and members, as corosync last reported them, and how often they changed. */
export class MembershipTracker {
  /** Without a quorum provider, corosync calls every node quorate. */
  hasProvider = true;
  /** Undefined until corosync said it. */
  quorate: boolean | undefined;
  members: readonly number[] | undefined;
  /** By node id. */
  readonly moves = new Map<number, { joins: number; leaves: number }>();
  #representative: number | undefined;
  readonly #transitions = { gained: 0, lost: 0 };
  /**
   * When quorum was last gained or lost, in milliseconds since 1970; undefined if
   * never.
   */
  #changedAt: number | undefined;
  /** The same on the clock of performance.now(). */
  #since = 0;
  /** Names of the memberships that corosync last announced members and quorum for. */
  #ofMembers: string | undefined;
  #ofQuorum: string | undefined;
  /** Memberships that corosync has announced, without saying whether they have quorum. */
  readonly #begun: RingEntry[] = [];
  /** The first event on a connection is about a membership that can be old. */
  #hasBegun = false;
  /** Corosync has ended since the exporter started. */
  #hasEnded = false;
  readonly #goodbyes: CleanShutdownDetector;
  readonly #report: (change: ClusterEvent) => void;

  constructor(goodbyes: CleanShutdownDetector, report: (change: ClusterEvent) => void) {
    this.#goodbyes = goodbyes;
    this.#report = report;
  }

  /**
   * Corosync is still agreeing on a new membership: it announces the members halfway,
   * and quorum at the end.
   */
  get syncing(): boolean {
    return this.#ofQuorum !== undefined && this.#ofQuorum !== this.#ofMembers;
  }

  /** `answer` is what corosync says about quorum if it is asked. */
  stateWith(
    answer: boolean | undefined,
    isComplete: boolean,
  ): Pick<MembershipState, 'quorum' | 'transitions' | 'members' | 'representative'> {
    const quorate = this.hasProvider ? this.quorate : undefined;
    // They differ only while corosync changes its mind.
    const isConfirmed = quorate !== undefined && quorate === answer;
    const lostFor = quorate ? 0 : (performance.now() - this.#since) / 1000;
    return {
      quorum: isConfirmed
        ? { quorate, lostFor, changedAt: this.#changedAt }
        : undefined,
      transitions: quorate === undefined ? undefined : this.#transitions,
      // Corosync announces the new members when it has agreed on them.
      ...(isComplete && {
        members: this.members,
        representative: this.#representative,
      }),
    };
  }

  handle(event: QuorumEvent): void {
    const { nodeid, seq } = event.ringId;
    if (event.kind === 'nodelist') {
      this.#representative = nodeid;
      this.#ofMembers = `${nodeid}/${seq}`;
      // A node that restarts fast leaves and joins at once.
      const others = event.members.filter((id) => !event.left.includes(id));
      if (others.length < event.members.length)
        this.#begin({ ...event.ringId, seq: seq - 1n }, others);
      this.#begin(event.ringId, event.members);
      return;
    }
    const isNews = event.quorate !== this.quorate;
    this.#setQuorate(event.quorate);
    // Without a quorum provider there are no members here, and no membership has a name.
    if (event.members.length === 0) return;
    // Corosync before 3.1.0 sends no nodelist.
    const isOld = nodeid === undefined;
    if (!isOld) this.#ofQuorum = `${nodeid}/${seq}`;
    // A quorum device can give and take quorum, too.
    if (isOld || (isNews && this.#begun.length === 0))
      this.#begin(event.ringId, event.members);
    if (!this.syncing) this.#complete(event.members);
  }

  #begin({ nodeid, seq }: QuorumEvent['ringId'], members: readonly number[]): void {
    this.#setMembers(members);
    const former = nodeid ?? Math.min(...members);
    const begin = { ring: Number(seq), former, members, from: Date.now() };
    const late = !this.#hasBegun;
    this.#begun.push({
      ...begin,
      quorate: false,
      late,
      ...(late && this.#hasEnded && { restarted: true }),
    });
    this.#hasBegun = true;
  }

  #complete(members: readonly number[]): void {
    const begun = this.#begun.splice(0);
    if (begun.length === 0) return;
    // Some did not last until corosync said whether they had quorum.
    const hadQuorum = (each: RingEntry) =>
      each === begun.at(-1) || 2 * each.members.length > members.length;
    this.#goodbyes.enter(
      begun.map((each) => ({
        ...each,
        quorate: this.quorate === true && hadQuorum(each),
      })),
    );
  }

  /** A restarted corosync begins alone and without quorum. */
  restart(localId: number | undefined, hasProvider: boolean): void {
    this.hasProvider = hasProvider;
    this.#hasBegun = false;
    this.#hasEnded = this.members !== undefined;
    this.#ofQuorum = undefined;
    this.members = this.members?.filter((id) => id === localId);
    // That it stopped has been told.
    if (hasProvider && this.quorate) this.#setQuorate(false, () => {});
  }

  #setQuorate(quorate: boolean, report = this.#report): void {
    if (quorate === this.quorate) return;
    this.#since = performance.now();
    if (this.quorate !== undefined) {
      this.#changedAt = Date.now();
      this.#transitions[quorate ? 'gained' : 'lost'] += 1;
      report({ time: this.#changedAt, kind: 'quorum', quorate });
    }
    this.quorate = quorate;
  }

  #setMembers(members: readonly number[]): void {
    const before = this.members ?? members;
    this.members = members;
    for (const id of new Set([...before, ...members])) {
      const { joins, leaves } = this.moves.get(id) ?? { joins: 0, leaves: 0 };
      this.moves.set(id, {
        joins: joins + Number(!before.includes(id)),
        leaves: leaves + Number(!members.includes(id)),
      });
    }
  }
}

export const metrics = (state: MembershipState): Metrics => ({
  ...quorumMetrics(state),
  ...memberMetrics(state),
  ...moveMetrics(state),
});

const quorumMetrics = ({ quorum, transitions }: MembershipState): Metrics => ({
  corosync_quorum_quorate: [
    "1 if this node's partition has quorum, else 0.",
    quorum?.quorate,
  ],
  corosync_quorum_lost_seconds: [
    'Time since this node lost quorum; 0 while it has it.',
    quorum?.lostFor,
  ],
  corosync_quorum_transitions_total: [
    'Times that quorum was gained or lost.',
    [
      [{ to: 'quorate' }, transitions?.gained],
      [{ to: 'inquorate' }, transitions?.lost],
    ],
  ],
  corosync_quorum_last_transition_timestamp_seconds: [
    'When quorum was last gained or lost, in seconds since 1970.',
    quorum?.changedAt && quorum.changedAt / 1000,
  ],
});

function memberMetrics(state: MembershipState): Metrics {
  const { configuration, members, representative } = state;
  const nodes = configuration?.nodes ?? [];
  return {
    corosync_membership_members: [
      "Nodes in this node's partition, itself included.",
      members?.length,
    ],
    corosync_membership_member: [
      "1 if the node is in this node's partition, else 0.",
      nodes.map((node) => [nodeLabels(node), members?.includes(node.id)]),
    ],
    corosync_membership_representative_node_id: [
      'Node ID that identifies the partition. Two values in one cluster mean a split.',
      representative,
    ],
  };
}

const moveMetrics = ({ moves }: MembershipState): Metrics => ({
  corosync_membership_node_joins_total: [
    "Times that the node joined this node's partition.",
    moves.map(({ node, joins }) => [nodeLabels(node), joins]),
  ],
  corosync_membership_node_leaves_total: [
    "Times that the node left this node's partition.",
    moves.map(({ node, leaves }) => [nodeLabels(node), leaves]),
  ],
  corosync_membership_node_losses_total: [
    'Times that the node vanished: nobody had stopped Corosync there.',
    moves.map(({ node, losses }) => [nodeLabels(node), losses]),
  ],
  corosync_membership_node_last_loss_timestamp_seconds: [
    'When the node last vanished, in seconds since 1970.',
    moves.map(({ node, lastLoss }) => [
      nodeLabels(node),
      lastLoss && Math.floor(lastLoss / 1000),
    ]),
  ],
  corosync_membership_node_loss_age_seconds: [
    'Time since this exporter noticed that the node had vanished.',
    moves.map(({ node, lossAge }) => [nodeLabels(node), lossAge]),
  ],
});

export function* problems(state: MembershipState): Problems {
  if (state.members === undefined) {
    const what = 'does not say which nodes are here';
    yield info('Corosync', what, { command: 'corosync-quorumtool', needed: 'others' });
  }
  for (const { name } of findAbsentNodes(state))
    yield warning(name, 'is missing', { command: sh`ping ${name}`, needed: 'others' });
}

/** What is over, but can happen again. */
export function* losses({ moves, members = [], views }: MembershipState): Problems {
  // The others can have heard a goodbye before this exporter started. They tell that
  // with their next read, and this one hears it with its own.
  const isUntold = members.length > 1 && Object.keys(views).length < 2;
  for (const { node, lastLoss = 0, lossAge = HOUR_SECONDS } of moves) {
    if (lossAge >= HOUR_SECONDS) continue;
    const time = new Date(lastLoss).toISOString().slice(11, 16);
    const now = members.includes(node.id) ? '. It is back' : '';
    yield warning(node.name, 'vanished', {
      why: `because of a crash, a pause, fencing or the network, at ${time} UTC${now}`,
      command: sh`ssh ${node.name} journalctl --boot=-1 --lines=100   # its last lines, if it has restarted`,
      // When a node has just joined, its exporter has yet to tell where it was.
      patience: isUntold ? 40 : 10,
    });
  }
}

/** Nodes that are not in this node's partition. */
export function findAbsentNodes({
  configuration,
  members,
}: MembershipState): readonly Node[] {
  return configuration?.nodes.filter(({ id }) => members?.includes(id) === false) ?? [];
}
