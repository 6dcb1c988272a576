import { uptime } from 'node:os';
import { bootId } from './clock.ts';
import { isOwn, keyOf, type MembershipRecord, untilNow } from './membership-record.ts';
import { readPressure } from './psi.ts';
import type { HistoryStore } from './store.ts';

/** What an exporter tells the others fits into half of a message. */
const TOLD_BYTES = 8_192;
const SIGN_INTERVAL = 44_000;
/** For so long after somebody has come, everybody tells everything. */
const GREETING = 600_000;

/** What Corosync says of a new membership. */
export type RingEntry = Omit<MembershipRecord, 'by' | 'boot' | 'lasted'>;

/** Where this node was, and where the others say that they were. */
export class MembershipLog {
  /**
   * What ran only on a node, by its id, when it was last known to be online. What runs
   * services can notice a loss before Corosync does, and then names nothing there.
   */
  readonly places = new Map<number, readonly string[]>();
  /** When somebody has last come, who perhaps has missed something. */
  greetedAt = performance.now();
  /** Others can still repeat what this exporter has forgotten. */
  isForgotten: (stay: MembershipRecord) => boolean = () => false;
  #signAt = 0;
  readonly #memory: HistoryStore;

  constructor(memory: HistoryStore) {
    this.#memory = memory;
  }

  /**
   * For the other exporters: first what only this one knows, and the newest of that. If
   * there is room, also what a node might have lost with its disk.
   */
  get told(): readonly MembershipRecord[] {
    if (performance.now() - this.greetedAt > GREETING) return [];
    const { stays, own, current } = this.#memory;
    let bytes = 0;
    return [...[...stays.values()].filter((stay) => !isOwn(stay)), ...own]
      .reverse()
      .map(({ uptime, stops, ...stay }) =>
        // Signs of life are no news.
        stay.boot === bootId && stay.from === current?.from
          ? { ...stay, lasted: 0, services: undefined, pressure: undefined }
          : stay,
      )
      .filter((stay) => {
        bytes += JSON.stringify(stay).length;
        return bytes < TOLD_BYTES;
      });
  }

  /** This node is in a new membership. */
  enter(by: number, arrival: RingEntry): void {
    this.greetedAt = performance.now();
    const { current, stays } = this.#memory;
    const begin = uptime() - (Date.now() - arrival.from) / 1000;
    const stay = { ...arrival, by, boot: bootId, lasted: 0, uptime: begin };
    // Otherwise nobody knows for how long it was there.
    if (current && !stay.late)
      this.#memory.keep({ ...untilNow(current), services: this.places.get(by) });
    // Quorum can come and go while the membership stays.
    if (current?.former === stay.former && Math.floor(current.ring) === stay.ring)
      stay.ring = current.ring + (current.quorate === stay.quorate ? 0 : 1 / 64);
    // The exporter was restarted meanwhile.
    const known = stays.get(keyOf(stay));
    this.#memory.keep(
      known ? { ...untilNow(known), stops: stay.stops, ended: undefined } : stay,
    );
  }

  /** The node is alive. Call it as often as you like. */
  sign(): void {
    const { current, journal } = this.#memory;
    // While a disk hangs, there is nothing to add.
    if (!current || journal?.writing) return;
    const services = this.places.get(current.by) ?? [];
    if (
      performance.now() < this.#signAt &&
      `${services}` === `${current.services ?? ''}`
    )
      return;
    const waits = readPressure();
    // If programs wait, it might not live for long.
    this.#signAt = performance.now() + SIGN_INTERVAL / (waits.length > 0 ? 2 : 1);
    const pressure = Object.fromEntries(waits);
    this.#memory.keep({ ...untilNow(current), services, pressure }, false);
  }

  /**
   * Another exporter tells where its node was. Everybody keeps everything. Of two
   * versions, the later one knows more, so it does not matter who tells what, or when.
   */
  hear(told: readonly MembershipRecord[]): void {
    for (const stay of told) {
      const { corrected = 0, lasted = -1 } = this.#memory.stays.get(keyOf(stay)) ?? {};
      const isLater = ((stay.corrected ?? 0) - corrected || stay.lasted - lasted) > 0;
      if (isLater && stay.boot !== bootId && !this.isForgotten(stay))
        this.#memory.keep({ ...stay, uptime: undefined });
    }
  }
}
