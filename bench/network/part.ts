import type { Release } from '../../test/lab/releases.ts';

/** The flags of `npm run bench -- network`. */
export interface PartOptions {
  readonly release: Release;
  /** How often the parts with packet loss are repeated. */
  readonly runs: number;
  readonly lossSeconds: number;
  readonly idleMinutes: number;
}

/** One measurement of `npm run bench -- network`. */
export interface Part {
  /** The name on the command line. */
  readonly name: string;
  /** The heading of its result. */
  readonly title: string;
  /** The part only counts on an idle cluster, so it can run beside the others. */
  readonly runsInBackground: boolean;
  /** Returns the paragraphs to print: the method and the result. */
  measure(options: PartOptions): Promise<string[]>;
}

/** Formats a measurement as a multiple of that without exporters. */
export const formatRatio = (value: number, baseline: number): string =>
  (value / baseline).toFixed(2);
