import { ExporterModel, type Scrape } from './exporter-model.ts';
import type { NodeState, State } from './ground-truth.ts';
import type { Timeline } from './timeline.ts';

/** The samples of one target by series. The time is that at which a sample becomes visible. */
export type Samples = ReadonlyMap<string, readonly Sample[]>;
export type Sample = readonly [timeMs: number, value: number | 'stale'];

const SCRAPE_TIMEOUT_SECONDS = 10;
const DISCOVERY_SECONDS = 5;
const FAILURE: Scrape = new Map([['up', 0]]);

/** Scrapes one node of a timeline as Prometheus would. */
export function scrapeNode(
  timeline: Timeline,
  truth: readonly State[],
  id: number,
): Samples {
  const samples = new Map<string, Sample[]>();
  let previous: Scrape = new Map();
  let exporter: ExporterModel | undefined;
  let timesOutAt: number | undefined;
  let knownSeconds = Infinity;
  for (const [time, { hasPrometheus, nodes }] of truth.entries()) {
    const node = nodes[id - 1] as NodeState;
    const store = (scrape: Scrape): void => {
      for (const key of new Set([...scrape.keys(), ...previous.keys()])) {
        if (!samples.has(key)) samples.set(key, []);
        samples.get(key)?.push([1000 * time + 1, scrape.get(key) ?? 'stale']);
      }
      previous = scrape;
    };
    exporter = node.hasExporter ? (exporter ?? new ExporterModel(timeline)) : undefined;
    exporter?.observe(node, time);
    // A Prometheus that restarts forgets its series, and so writes no staleness markers for them.
    if (!hasPrometheus) [previous, timesOutAt] = [new Map(), undefined];
    else if (!node.isTarget) store(new Map());
    else if (timesOutAt === time) store(FAILURE);
    knownSeconds = hasPrometheus && node.isTarget ? knownSeconds + 1 : 0;
    if (
      knownSeconds <= DISCOVERY_SECONDS ||
      time % timeline.scrapeInterval !== timeline.offsets[id - 1]
    )
      continue;
    if (node.isReachable) store(exporter?.scrape(node, time) ?? FAILURE);
    else timesOutAt = time + SCRAPE_TIMEOUT_SECONDS;
  }
  return samples;
}
