import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { LinkQualityEstimator } from '../../../../exporter/collectors/corosync/links/quality/estimator.ts';
import type { MeasuredLinkQuality } from '../../../../exporter/model/link-quality.ts';
import { scaleRuns } from '../../../support/quick-run.ts';

/** A link with one ping per second, whose counters follow knet's integer arithmetic. */
class SimulatedLink {
  readonly #estimator = new LinkQualityEstimator();
  counters = { pingsSent: 0, pongsReceived: 0, latencySamples: 0 };
  mtuBytes = 1397;
  localCallSeconds = 0.001;
  peerMembershipChanges = 0;
  #averageMicroseconds = 0;
  #atSeconds = 0;

  constructor() {
    this.advance();
  }

  get quality(): MeasuredLinkQuality {
    return this.#estimator.getQuality(this.#atSeconds, true);
  }

  get qualityWhileDown(): MeasuredLinkQuality {
    return this.#estimator.getQuality(this.#atSeconds, false);
  }

  /** Lets time pass, and takes one reading. */
  advance({ seconds = 15, roundTripMs = 0.2, lost = 0 } = {}): MeasuredLinkQuality {
    const { counters } = this;
    counters.pingsSent += seconds;
    for (let pong = 0; pong < seconds - lost; pong++) {
      counters.pongsReceived += 1;
      const samples = Math.min(2048, counters.latencySamples + 1);
      counters.latencySamples = samples;
      this.#averageMicroseconds = Math.floor(
        (this.#averageMicroseconds * (samples - 1) + 1000 * roundTripMs) / samples,
      );
    }
    this.#atSeconds += seconds;
    this.#estimator.addReading({
      ...counters,
      atSeconds: this.#atSeconds,
      averageLatencySeconds: this.#averageMicroseconds / 1e6,
      mtuBytes: this.mtuBytes,
      localCallSeconds: this.localCallSeconds,
      peerMembershipChanges: this.peerMembershipChanges,
    });
    return this.quality;
  }

  advanceQuietly(seconds: number): MeasuredLinkQuality {
    for (let passed = 0; passed < seconds; passed += 15) this.advance();
    return this.quality;
  }
}

test.each([60, 1_000, 5_000])(
  'after %i pings, the recent latency follows each step within 2.1 ms, and is not negative',
  (seconds) => {
    const link = new SimulatedLink();
    link.advance({ seconds });
    for (const roundTripMs of [8, 50, 140, 0.1, 20, 0.1, 3]) {
      const estimateMs =
        1000 * Number(link.advance({ roundTripMs }).recentLatencySeconds);
      expect(Math.abs(estimateMs - roundTripMs)).toBeLessThan(2.1);
      expect(estimateMs).toBeGreaterThanOrEqual(0);
    }
  },
);

test('a fast link with 2,048 samples shows its average, although truncation lowers that', () => {
  const link = new SimulatedLink();
  link.advance({ seconds: 3_000 });
  const { recentLatencySeconds } = link.advance({ roundTripMs: 0.19 });
  expect(recentLatencySeconds).toBeCloseTo(0.00019, 5);
});

test('the sustained latency is high only after three slow readings in a row', () => {
  const link = new SimulatedLink();
  const isSlow = [50, 50, 0.2, 50, 50, 50, 0.2].map(
    (roundTripMs) =>
      (link.advance({ roundTripMs }).sustainedLatencySeconds ?? 0) > 0.005,
  );
  expect(isSlow).toEqual([false, false, false, false, false, true, false]);
});

test('a long round trip is unknown while local calls to Corosync take even longer', () => {
  const link = new SimulatedLink();
  link.localCallSeconds = 0.2;
  const isKnown = [0.2, 100, 300].map(
    (roundTripMs) => link.advance({ roundTripMs }).recentLatencySeconds !== undefined,
  );
  expect(isKnown).toEqual([true, false, true]);
});

test('a link that flaps every ten minutes is unstable from the third flap until long after the last', () => {
  const link = new SimulatedLink();
  const isRecurring = [1, 2, 3, 4].map(() => {
    link.advance({ lost: 3 });
    return link.advanceQuietly(585).isLossRecurring;
  });
  expect(isRecurring).toEqual([false, false, true, true]);
  expect(link.advanceQuietly(3_015)).toMatchObject({
    isLossRecurring: false,
    lossEpisodes: 0,
  });
});

test('steady loss has its ratio, and stops recurring three minutes after the repair', () => {
  const link = new SimulatedLink();
  for (let i = 0; i < 50; i++) link.advance({ seconds: 20, lost: 2 });
  expect(link.quality).toMatchObject({ lossRatio: 0.1, isLossRecurring: true });
  expect(link.advanceQuietly(165).isLossRecurring).toBe(true);
  expect(link.advanceQuietly(15).isLossRecurring).toBe(false);
  expect(link.advanceQuietly(420).lossRatio).toBe(0);
});

test('pings that are in flight at any of the readings are not losses', async () => {
  const inFlightAtEachReading = fc.array(fc.nat(3), { minLength: 5, maxLength: 60 });
  await fc.assert(
    fc.property(inFlightAtEachReading, (counts) => {
      const link = new SimulatedLink();
      for (const [index, count] of [...counts, 0].entries())
        link.advance({ lost: count - (counts[index - 1] ?? 0) });
      expect(link.quality).toMatchObject({ lossEpisodes: 0, lossRatio: 0 });
    }),
    { seed: 65, numRuns: scaleRuns(50) },
  );
});

test('the pings that a restarting peer misses, even before it leaves, are not losses', () => {
  const link = new SimulatedLink();
  link.advance({ lost: 1 });
  link.advance();
  link.advance({ lost: 2 });
  link.peerMembershipChanges += 2;
  expect(link.advance({ seconds: 90, lost: 80 }).lossEpisodes).toBe(1);
});

test('cleared counters give no estimate', () => {
  const link = new SimulatedLink();
  link.advanceQuietly(60);
  link.counters = { pingsSent: 0, pongsReceived: 0, latencySamples: 0 };
  expect(link.advance().recentLatencySeconds).toBeUndefined();
});

test('the MTU ignores a dip, and the value from before the first probe', () => {
  const link = new SimulatedLink();
  const mtus = [722, 722, 1397, 522, 522, 522, 1093, 1093, 1093].map((mtuBytes) => {
    link.mtuBytes = mtuBytes;
    return link.advance().mtuBytes;
  });
  expect(mtus).toEqual([...Array(8).fill(1397), 1093]);
});

test('a link that is down has no latency and no MTU', () => {
  const link = new SimulatedLink();
  link.advanceQuietly(60);
  expect(link.qualityWhileDown).toEqual({
    recentPings: undefined,
    lossRatio: 0,
    lossEpisodes: 0,
    isLossRecurring: false,
  });
});
