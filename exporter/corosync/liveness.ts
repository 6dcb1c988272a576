import type { CorosyncUnreachableReason } from '../model/corosync-unreachable.ts';
import type { ClusterEvent } from '../model/event.ts';

/**
 * Receives an event when Corosync starts or stops responding. `isInitialUp` is true if
 * Corosync responded to the exporter's very first probe.
 */
export type CorosyncUpDownListener = (
  event: ClusterEvent,
  isInitialUp: boolean,
) => void;

/** Tracks whether Corosync responds, and if it does not, why and for how long. */
export class CorosyncLivenessTracker {
  #hasProbed = false;
  #outage: CorosyncUnreachableReason | undefined;
  #lastAliveAt = performance.now();
  readonly #onChange: CorosyncUpDownListener;

  constructor(onChange: CorosyncUpDownListener) {
    this.#onChange = onChange;
  }

  /** Why Corosync does not respond. Undefined while it does. */
  get outage(): CorosyncUnreachableReason | undefined {
    return this.#outage;
  }

  /** Seconds since Corosync stopped responding. 0 while it responds. */
  get downSeconds(): number {
    return this.#outage ? (performance.now() - this.#lastAliveAt) / 1000 : 0;
  }

  /** Records the result of a probe: the kind of outage, or undefined for a response. */
  recordProbe(outage: CorosyncUnreachableReason | undefined): void {
    // An exit is detected at once, so Corosync was alive until now. A freeze is detected
    // late, so it counts from the last response.
    if (!outage || (!this.#outage && outage !== 'frozen'))
      this.#lastAliveAt = performance.now();
    if (this.#hasProbed && outage === this.#outage) return;
    const isInitialUp = !this.#hasProbed && !outage;
    this.#hasProbed = true;
    this.#outage = outage;
    const time = Date.now();
    this.#onChange(
      outage ? { time, kind: 'down', problem: outage } : { time, kind: 'up' },
      isInitialUp,
    );
  }
}
