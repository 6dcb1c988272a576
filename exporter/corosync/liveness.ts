import { CsError } from '../../src/index.ts';
import type { CorosyncUnreachableReason } from '../model/corosync-unreachable.ts';
import type { ClusterEvent } from '../model/event.ts';

/**
 * How long Corosync must refuse clients before that is reported. Every start does so briefly.
 * It is shorter than the delay of `CorosyncDown`, so that the first notification has the cause.
 */
export const NOT_READY_AFTER_MS = 10_000;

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
  /** When the current series of connection attempts with `CS_ERR_TRY_AGAIN` began. */
  #tryAgainSince: number | undefined;
  #hasTryAgainLasted = false;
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

  /** Whether Corosync runs, but has refused clients for longer than a start takes. */
  get isNotReady(): boolean {
    return this.#outage === 'stopped' && this.#hasTryAgainLasted;
  }

  /**
   * Records the error code of the last connection attempt, or undefined for a success. Until
   * Corosync has formed its first membership, every client gets `CS_ERR_TRY_AGAIN`.
   */
  recordConnectResult(code: number | undefined): void {
    const now = performance.now();
    this.#tryAgainSince =
      code === CsError.CS_ERR_TRY_AGAIN ? (this.#tryAgainSince ?? now) : undefined;
    this.#hasTryAgainLasted = now - (this.#tryAgainSince ?? now) >= NOT_READY_AFTER_MS;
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
