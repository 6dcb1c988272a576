import type { ClusterEvent } from '../model/event.ts';
import type { LocalCorosyncSnapshot } from './state.ts';

/** The part of a snapshot that describes quorum and its changes. */
export type QuorumSnapshot = Pick<
  LocalCorosyncSnapshot,
  'quorum' | 'quorumTransitions' | 'quorumLosses'
>;

/** A change of quorum that a probe has found, and when, in milliseconds since the epoch. */
interface ProbedChange {
  readonly quorate: boolean;
  readonly time: number;
}

/**
 * Tracks whether the local node has quorum, and counts each change once. It follows Corosync's
 * events, or its direct answers while the events cannot be read.
 */
export class QuorumStateTracker {
  #quorate: boolean | undefined;
  readonly #transitions = { gained: 0, lost: 0 };
  /** The losses that Corosync has reported. Unlike the transitions, they omit its restarts. */
  #losses = 0;
  /** When quorum was last gained or lost, in milliseconds since the epoch. */
  #changedAt: number | undefined;
  /** When quorum last changed or was first reported, on the monotonic clock. */
  #stateSince = 0;
  /** The changes that have been counted, but whose events are still queued, oldest first. */
  #probedChanges: ProbedChange[] = [];
  readonly #onChange: (event: ClusterEvent) => void;

  constructor(onChange: (event: ClusterEvent) => void) {
    this.#onChange = onChange;
  }

  /** The last known quorum. Undefined before Corosync has reported it. */
  get quorate(): boolean | undefined {
    return this.#quorate;
  }

  /** When a probe found the oldest change whose event is still queued. No earlier event is newer. */
  get nextProbedChangeAt(): number | undefined {
    return this.#probedChanges[0]?.time;
  }

  /** `probedQuorate` is Corosync's answer to a direct query. */
  getSnapshot(probedQuorate: boolean | undefined): QuorumSnapshot {
    const quorate = this.#quorate;
    if (quorate === undefined) return {};
    const lostSeconds = quorate ? 0 : (performance.now() - this.#stateSince) / 1000;
    return {
      // The last event and the direct answer differ only while quorum is changing.
      quorum:
        quorate === probedQuorate
          ? { quorate, lostSeconds, changedAt: this.#changedAt }
          : undefined,
      quorumTransitions: { ...this.#transitions },
      quorumLosses: this.#losses,
    };
  }

  /** Takes Corosync's direct answer, while the events cannot be read. */
  handleProbe(quorate: boolean): void {
    if (quorate !== this.#quorate)
      this.#probedChanges.push({ quorate, time: Date.now() });
    this.#report(quorate);
  }

  /** Takes an event. Those that were held back count only beyond what the probes have found. */
  handleEvent(quorate: boolean, wasHeldBack: boolean): void {
    if (!wasHeldBack) this.#probedChanges = [];
    const [probed] = this.#probedChanges;
    if (probed === undefined) this.#report(quorate);
    else if (probed.quorate === quorate) this.#probedChanges.shift();
  }

  /** A restarted Corosync begins without quorum. Its outage has been reported already. */
  handleRestart(): void {
    this.#probedChanges = [];
    if (this.#quorate) this.#set(false);
  }

  #report(quorate: boolean): void {
    const before = this.#quorate;
    if (quorate === before) return;
    this.#set(quorate);
    if (before) this.#losses += 1;
    if (before !== undefined)
      this.#onChange({ time: Date.now(), kind: 'quorum', quorate });
  }

  #set(quorate: boolean): void {
    this.#stateSince = performance.now();
    if (this.#quorate !== undefined) {
      this.#changedAt = Date.now();
      this.#transitions[quorate ? 'gained' : 'lost'] += 1;
    }
    this.#quorate = quorate;
  }
}
