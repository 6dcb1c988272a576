import { createDisk, ExporterModel, type Scrape } from './exporter-model.ts';
import type { NodeState, State } from './ground-truth.ts';
import type { Timeline } from './timeline.ts';

/** A value, and the second at which it becomes visible. */
export type Sample = readonly [time: number, value: number | 'stale'];
/** The samples of one target by series. */
export type Samples = ReadonlyMap<string, readonly Sample[]>;

const SCRAPE_TIMEOUT_SECONDS = 10;
const DISCOVERY_SECONDS = 5;
const FAILURE: Scrape = new Map([['up', 0]]);

/** Scrapes one node of a timeline as Prometheus would. */
export function scrapeNode(
  timeline: Timeline,
  truth: readonly State[],
  id: number,
): Samples {
  const { scrapeInterval, offsets } = timeline;
  const samples = new Map<string, Sample[]>();
  const disk = createDisk();
  let previous: Scrape = new Map();
  let exporter: ExporterModel | undefined;
  let timesOutAt: number | undefined;
  let knownSeconds = Infinity;
  let droppedSeconds = 0;
  const store = (scrape: Scrape, time: number): void => {
    for (const key of new Set([...scrape.keys(), ...previous.keys()])) {
      if (!samples.has(key)) samples.set(key, []);
      samples.get(key)?.push([time, scrape.get(key) ?? 'stale']);
    }
    previous = scrape;
  };
  for (const [time, { hasPrometheus, nodes }] of truth.entries()) {
    const node = nodes[id - 1] as NodeState;
    if (node.hasExporter) exporter ??= new ExporterModel(timeline, disk, time);
    else exporter = undefined;
    exporter?.observe(node, nodes, time);
    knownSeconds = hasPrometheus && node.isTarget ? knownSeconds + 1 : 0;
    droppedSeconds = node.isTarget ? 0 : droppedSeconds + 1;
    // A Prometheus that restarts forgets its series, and so writes no staleness markers for them.
    if (!hasPrometheus) [previous, timesOutAt] = [new Map(), undefined];
    // Those of a dropped target follow two intervals later.
    else if (droppedSeconds === 2 * scrapeInterval) store(new Map(), time);
    else if (timesOutAt === time) store(FAILURE, time);
    if (knownSeconds <= DISCOVERY_SECONDS || time % scrapeInterval !== offsets[id - 1])
      continue;
    if (node.isReachable) store(exporter?.scrape(node, time) ?? FAILURE, time);
    else timesOutAt = time + Math.min(SCRAPE_TIMEOUT_SECONDS, scrapeInterval - 1);
  }
  return samples;
}
