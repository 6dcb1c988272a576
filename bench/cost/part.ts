import { SCRAPE_INTERVAL_MS } from '../scraping.ts';
import type { Version } from '../versions.ts';

/** The durations of one phase, in which one kind of exporter runs on every node. */
export interface PhaseTiming {
  /** The time between the start of the exporters and the measurement. */
  readonly settleMs: number;
  /** A multiple of the scrape interval, so that all nodes are scraped equally often. */
  readonly measureMs: number;
  /** The number of back-to-back scrapes of one node after the measurement. */
  readonly burstScrapes: number;
}

/** The durations of a run. */
export interface Timing {
  readonly scrapeIntervalMs: number;
  /** For an exporter that sends reports to its peers. */
  readonly withPeers: PhaseTiming;
  readonly metricsOnly: PhaseTiming;
  /** For ha_cluster_exporter, and for the cluster without exporters. */
  readonly other: PhaseTiming;
  /** How long the failover predictions must be unchanged before a phase begins. */
  readonly stablePredictionSeconds: number;
  /** How long pacemaker-status is measured after a node has gone into standby. */
  readonly standbySeconds: number;
}

export const FULL_TIMING: Timing = {
  scrapeIntervalMs: SCRAPE_INTERVAL_MS,
  // An exporter sends a few messages in its first 90 s, and then one every five minutes.
  withPeers: { settleMs: 90_000, measureMs: 300_000, burstScrapes: 300 },
  metricsOnly: { settleMs: 15_000, measureMs: 60_000, burstScrapes: 300 },
  other: { settleMs: 3_000, measureMs: 60_000, burstScrapes: 50 },
  stablePredictionSeconds: 45,
  standbySeconds: 60,
};

const SMOKE_PHASE: PhaseTiming = { settleMs: 1_000, measureMs: 2_000, burstScrapes: 3 };

/** Enough to show that the benchmark works, but too short for meaningful figures. */
export const SMOKE_TIMING: Timing = {
  scrapeIntervalMs: 1_000,
  withPeers: SMOKE_PHASE,
  metricsOnly: SMOKE_PHASE,
  other: SMOKE_PHASE,
  stablePredictionSeconds: 1,
  standbySeconds: 1,
};

/** What all parts of a run share. */
export interface PartOptions {
  /** Another version, which is measured beside this one. */
  readonly baseline: Version | undefined;
  readonly timing: Timing;
  readonly metricsOnlyFlag: string;
}

/** One measurement of `npm run bench`, and one section of its report. */
export interface Part {
  /** The name on the command line. */
  readonly name: string;
  /** The heading in the report. */
  readonly title: string;
  /** Returns the paragraphs of the section. */
  measure(options: PartOptions): Promise<string[]>;
}
