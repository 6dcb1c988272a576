import { type CmapEvent, type CpgEvent, CpgReason } from '../../src/index.ts';
import type { CmapConnection } from '../corosync-client/client.ts';
import type { ManagedConnection } from '../corosync-client/connection.ts';
import { TIMED_OUT, withDeadline } from '../util/deadline.ts';
import type { EventHistory } from './history.ts';
import type { RingEntry } from './membership-log.ts';
import type { Departure } from './membership-record.ts';

/**
 * An exporter that leaves the group, and its node within this time, were both stopped.
 */
const GOODBYE = 60_000;
const DEADLINE = 2_000;

/**
 * Who said goodbye before it left. See "What happened" in docs/design.md.
 */
export class CleanShutdownDetector {
  /**
   * When exporters said goodbye, on the clock of performance.now(). Where somebody
   * stops Corosync, the exporter leaves the group first.
   */
  readonly #goodbyes = new Map<number, number>();
  /**
   * systemd lets Corosync announce to all nodes that it stops. That never comes too late,
   * but has no name. Corosync counts from 0 when it starts.
   */
  readonly #countStops: ReturnType<typeof withDeadline<unknown>>;
  readonly #story: EventHistory;
  /** Settles when the last membership is in the story, to keep their order. */
  #told: Promise<void> = Promise.resolve();

  constructor(cmap: ManagedConnection<CmapConnection, CmapEvent>, story: EventHistory) {
    this.#countStops = withDeadline<unknown>(DEADLINE, () =>
      cmap.use((connection) => connection.get('runtime.services.cfg.2.rx')),
    );
    this.#story = story;
  }

  /** Exporters have joined or left the group. */
  hear({ joined, left }: Extract<CpgEvent, { kind: 'confchg' }>): void {
    for (const { nodeid, reason } of left) {
      if (reason !== CpgReason.CPG_REASON_NODEDOWN)
        this.#goodbyes.set(nodeid, performance.now());
    }
    for (const { nodeid } of joined) this.#goodbyes.delete(nodeid);
    if (joined.length > 0) this.#story.membershipLog.greetedAt = performance.now();
  }

  /** This node is in new memberships. */
  enter(arrivals: readonly RingEntry[]): void {
    this.#told = this.#told.then(() => this.#enter(arrivals));
  }

  async #enter(arrivals: readonly RingEntry[]): Promise<void> {
    const count = await this.#countStops();
    const { store: memory, membershipLog: stays } = this.#story;
    const stops = Number((count === TIMED_OUT ? memory.current?.stops : count) ?? 0);
    const isPolite = (id: number) =>
      performance.now() - (this.#goodbyes.get(id) ?? -GOODBYE) < GOODBYE;
    for (const arrival of arrivals) {
      const { members = [], stops: before = stops } = memory.current ?? {};
      const gone = members.filter((id) => !arrival.members.includes(id));
      // Corosync's goodbyes have no names, so those of the exporters come first.
      gone.sort((a, b) => Number(isPolite(b)) - Number(isPolite(a)));
      const left: Record<number, Departure> = {};
      for (const [i, id] of gone.entries()) {
        const goodbye =
          i < stops - before ? 'corosync' : isPolite(id) ? 'exporter' : undefined;
        left[id] = { goodbye, services: stays.places.get(id) };
      }
      this.#story.enter({ ...arrival, stops, left });
    }
  }
}
