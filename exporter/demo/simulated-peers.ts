import { randomBytes } from 'node:crypto';
import { encodePeerGroupMessage } from '../formats/peer-messages.ts';
import type { ClusterEvent } from '../model/event.ts';
import type { MembershipRecord } from '../model/membership-record.ts';
import type { SharedHistory } from '../model/shared-history.ts';

/** One cycle of the demo has three rings, so the local exporter receives every record. */
const MAX_RECORDS = 4;

const createBootId = (): string => randomBytes(4).toString('hex');

type DownLinks = Readonly<Record<number, readonly number[]>>;

/** Lists the link numbers that only `a` has, after the ID of their node. */
const subtractLinks = (
  a: DownLinks,
  b: DownLinks,
): readonly (readonly [number, readonly number[]])[] =>
  Object.entries(a)
    .map(
      ([id, numbers]) =>
        [Number(id), numbers.filter((each) => !b[Number(id)]?.includes(each))] as const,
    )
    .filter(([, numbers]) => numbers.length > 0);

/** A Corosync ring that a simulated peer has entered. */
export type SimulatedRing = Pick<MembershipRecord, 'position' | 'members' | 'quorate'>;

/**
 * The history that the exporter on another node of the demo records and shares. Without it, the
 * local exporter could not tell a crash from a split, nor which side of a split kept quorum.
 */
export class SimulatedPeerHistory {
  readonly #nodeId: number;
  #bootId = createBootId();
  #finishedRecords: readonly MembershipRecord[] = [];
  /** Undefined while the node is off. */
  #currentRecord: MembershipRecord | undefined;
  #downLinks: DownLinks = {};
  #unsentEvents: ClusterEvent[] = [];

  constructor(nodeId: number) {
    this.#nodeId = nodeId;
  }

  /** Records a ring, unless the node already has these members. */
  enterRing(ring: SimulatedRing): void {
    const previous = this.#currentRecord?.members ?? [];
    if (previous.join() === ring.members.join()) return;
    const left = previous.filter((id) => !ring.members.includes(id));
    this.#finishedRecords = this.#listRecords();
    this.#currentRecord = {
      ...ring,
      representative: Math.min(...ring.members),
      nodeId: this.#nodeId,
      bootId: this.#bootId,
      startedAt: Date.now(),
      durationMs: 0,
      departures: Object.fromEntries(left.map((id) => [id, {}])),
    };
  }

  /** Cuts the node's power. Its next ring belongs to a new boot. */
  crash(): void {
    this.#finishedRecords = this.#listRecords();
    this.#currentRecord = undefined;
    this.#bootId = createBootId();
  }

  /** Records the links that have gone down or come up. `downLinks` has their numbers by node ID. */
  recordDownLinks(downLinks: DownLinks): void {
    const changes = [
      { connected: false, links: subtractLinks(downLinks, this.#downLinks) },
      { connected: true, links: subtractLinks(this.#downLinks, downLinks) },
    ];
    this.#downLinks = downLinks;
    for (const { connected, links } of changes)
      for (const [id, numbers] of links)
        this.#unsentEvents.push({
          kind: 'links',
          time: Date.now(),
          clock: this.#bootId,
          node: { id, name: `node${id}` },
          others: [],
          numbers,
          connected,
        });
  }

  /** Returns the CPG messages with the latest records and the new events. Each fits into a datagram. */
  takeMessages(): readonly string[] {
    const histories: readonly SharedHistory[] = [
      { events: [], records: this.#listRecords() },
      ...this.#unsentEvents
        .splice(0)
        .map((event) => ({ events: [event], records: [] })),
    ];
    return histories.map((history) =>
      encodePeerGroupMessage({
        kind: 'history',
        history: { ...history, bootId: this.#bootId },
      }),
    );
  }

  #listRecords(): readonly MembershipRecord[] {
    const current = this.#currentRecord;
    if (current === undefined) return this.#finishedRecords;
    const durationMs = Math.max(0, Date.now() - current.startedAt);
    return [...this.#finishedRecords, { ...current, durationMs }].slice(-MAX_RECORDS);
  }
}
