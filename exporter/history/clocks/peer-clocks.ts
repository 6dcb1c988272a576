import type { Node } from '../../model/node.ts';
import type { ClockIdentity, PeerClockReading } from '../../model/shared-history.ts';
import { getMonotonicOrigin, MIN_STEP_MS } from './clock.ts';
import {
  type ClockOffsetMsByBootId,
  MIN_CORRECTED_CLOCK_OFFSET_MS,
} from './clock-offset.ts';

/**
 * How long a measurement of a peer's clock is compared with later ones. An idle peer sends a
 * message every five minutes.
 */
const SAMPLE_WINDOW_MS = 660_000;
const MAX_SAMPLES = 16;

interface Sample {
  readonly offsetMs: number;
  /** When the message arrived, on the monotonic clock. */
  readonly receivedAt: number;
  /** How often the peer's clock had been stepped. */
  readonly peerSteps: number | undefined;
  /** The result of `getMonotonicOrigin()`, which changes when the local clock is stepped. */
  readonly localOrigin: number;
}

interface PeerClock {
  readonly nodeId: number;
  readonly bootId: string | undefined;
  readonly samples: readonly Sample[];
  /** The peer's clock is at least this far ahead. A late message lowers this bound. */
  readonly minOffsetMs: number;
  /** The peer's clock is at most this far ahead, according to its own measurement. */
  readonly maxOffsetMs: number;
}

/** Returns the offset closest to zero that both bounds allow, or 0 if it is negligible. */
function getProvenOffsetMs({ minOffsetMs, maxOffsetMs }: PeerClock): number {
  const offsetMs = Math.max(minOffsetMs, Math.min(0, maxOffsetMs));
  return Math.abs(offsetMs) >= MIN_CORRECTED_CLOCK_OFFSET_MS ? offsetMs : 0;
}

/**
 * Measures the peers' clocks by a round trip. A message cannot arrive before it was sent, so
 * its send time can prove that the sender's clock is ahead. A clock that seems behind may only
 * be a late message, unless that peer reports that the local clock is ahead of its own.
 */
export class PeerClockOffsetEstimator {
  readonly #clocksByNodeName = new Map<string, PeerClock>();

  /** How many seconds the peers' clocks are ahead, by node ID. Undefined if none is. */
  get leadSecondsByNodeId(): Readonly<Record<number, number>> | undefined {
    const leads = [...this.#clocksByNodeName.values()]
      .filter((clock) => getProvenOffsetMs(clock) > 0)
      .map(({ nodeId, minOffsetMs }) => [nodeId, Math.round(minOffsetMs / 1000)]);
    return leads.length > 0 ? Object.fromEntries(leads) : undefined;
  }

  /** The offsets, by the boot ID of each peer's last message. A negligible one is 0. */
  get offsetsByBootId(): ClockOffsetMsByBootId {
    const offsets = new Map<string, number>();
    for (const clock of this.#clocksByNodeName.values())
      if (clock.bootId) offsets.set(clock.bootId, getProvenOffsetMs(clock));
    return offsets;
  }

  /** Returns how many milliseconds a node's clock is ahead, or 0 if that is negligible or unknown. */
  getOffsetMs(nodeName: string): number {
    const clock = this.#clocksByNodeName.get(nodeName);
    return clock ? getProvenOffsetMs(clock) : 0;
  }

  /** Forgets the clock of a machine that has left the cluster for good. */
  forget(nodeId: number): void {
    for (const [name, clock] of this.#clocksByNodeName)
      if (clock.nodeId === nodeId) this.#clocksByNodeName.delete(name);
  }

  /** Notes how many seconds a peer reports the local clock to be ahead of its own, if at all. */
  setLocalLead(nodeName: string, seconds = -Infinity): void {
    const clock = this.#clocksByNodeName.get(nodeName);
    if (clock)
      this.#clocksByNodeName.set(nodeName, { ...clock, maxOffsetMs: -1000 * seconds });
  }

  /** Measures a peer's clock by the times of a message. `now` is the time on the local clock. */
  measure(peer: Node, reading: PeerClockReading, now: number): void {
    const { sentAt, receivedAtMonotonicMs: receivedAt } = reading;
    if (sentAt === undefined) return;
    const arrivedAt =
      receivedAt === undefined ? now : Date.now() - (performance.now() - receivedAt);
    this.addSample(peer, reading, sentAt - arrivedAt, receivedAt ?? performance.now());
  }

  /**
   * Notes a message whose send time was `offsetMs` ahead of the local clock when it arrived at
   * the monotonic time `receivedAt`. A delay in transit makes the sender's clock look slow, so
   * the greatest recent offset is the best estimate.
   */
  addSample(
    { id, name }: Node,
    { bootId, clockSteps: peerSteps }: ClockIdentity,
    offsetMs: number,
    receivedAt: number,
  ): void {
    const known = this.#clocksByNodeName.get(name);
    const previous = known?.bootId === bootId ? known : undefined;
    const localOrigin = getMonotonicOrigin();
    const samples = (previous?.samples ?? [])
      .filter(
        (sample) =>
          sample.receivedAt !== receivedAt &&
          receivedAt - sample.receivedAt < SAMPLE_WINDOW_MS &&
          sample.peerSteps === peerSteps &&
          Math.abs(sample.localOrigin - localOrigin) < MIN_STEP_MS,
      )
      .concat({ offsetMs, receivedAt, peerSteps, localOrigin })
      .slice(-MAX_SAMPLES);
    const bestMs = Math.max(...samples.map((sample) => sample.offsetMs));
    // Keeping an estimate that has hardly changed saves deriving the events again.
    const lastMs = previous?.minOffsetMs ?? 0;
    const stableMs = Math.abs(bestMs - lastMs) < 1_000 ? lastMs : Math.round(bestMs);
    this.#clocksByNodeName.set(name, {
      nodeId: id,
      bootId,
      samples,
      minOffsetMs: stableMs,
      maxOffsetMs: previous?.maxOffsetMs ?? Infinity,
    });
  }
}
