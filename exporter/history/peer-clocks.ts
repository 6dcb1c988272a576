import type { ParsedPeerHistory } from '../formats/history-message.ts';
import type { Node } from '../model/node.ts';
import { getMonotonicOrigin, MIN_STEP_MS } from './clock.ts';
import {
  CLOCK_SKEW_TOLERANCE_MS,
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
  readonly bootId: string | undefined;
  readonly samples: readonly Sample[];
  readonly offsetMs: number;
}

/** Estimates how far the peers' clocks are ahead, from the send times of their messages. */
export class PeerClockOffsetEstimator {
  readonly #clocksByNodeName = new Map<string, PeerClock>();

  /** The offsets, by the boot ID of each peer's last message. A negligible one is 0. */
  get offsetsByBootId(): ClockOffsetMsByBootId {
    const offsets = new Map<string, number>();
    for (const { bootId, offsetMs } of this.#clocksByNodeName.values())
      if (bootId) offsets.set(bootId, offsetMs);
    return offsets;
  }

  /** Returns how many milliseconds a node's clock is ahead, or 0 if that is negligible or unknown. */
  getOffsetMs(nodeName: string): number {
    return this.#clocksByNodeName.get(nodeName)?.offsetMs ?? 0;
  }

  /**
   * Notes a message whose send time was `offsetMs` ahead of the local clock when it arrived at
   * the monotonic time `receivedAt`. A delay in transit makes the sender's clock look slow, so
   * the greatest recent offset is the best estimate.
   */
  addSample(
    { name }: Node,
    { bootId, clockSteps: peerSteps }: Pick<ParsedPeerHistory, 'bootId' | 'clockSteps'>,
    offsetMs: number,
    receivedAt: number,
  ): void {
    const previous = this.#clocksByNodeName.get(name);
    const earlier = (previous?.bootId === bootId ? previous?.samples : undefined) ?? [];
    const localOrigin = getMonotonicOrigin();
    const samples = earlier
      .filter(
        (sample) =>
          sample.receivedAt !== receivedAt &&
          receivedAt - sample.receivedAt < SAMPLE_WINDOW_MS &&
          sample.peerSteps === peerSteps &&
          Math.abs(sample.localOrigin - localOrigin) < MIN_STEP_MS &&
          // A larger difference means that an older exporter's clock was stepped.
          Math.abs(sample.offsetMs - offsetMs) < CLOCK_SKEW_TOLERANCE_MS,
      )
      .concat({ offsetMs, receivedAt, peerSteps, localOrigin })
      .slice(-MAX_SAMPLES);
    const bestMs = Math.max(...samples.map((sample) => sample.offsetMs));
    // Keeping an estimate that has hardly changed saves deriving the events again.
    const lastMs = previous?.offsetMs ?? 0;
    const stableMs = Math.abs(bestMs - lastMs) < 1_000 ? lastMs : Math.round(bestMs);
    const isSignificant = Math.abs(stableMs) >= MIN_CORRECTED_CLOCK_OFFSET_MS;
    this.#clocksByNodeName.set(name, {
      bootId,
      samples,
      offsetMs: isSignificant ? stableMs : 0,
    });
  }
}
