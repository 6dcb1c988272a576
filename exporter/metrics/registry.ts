import { type Metric, Registry } from 'prom-client';
import { subjects as ofCorosync } from '../collectors/corosync/state.ts';
import { type ClusterState, sources } from '../collectors/index.ts';
import * as problems from '../health/evaluate.ts';
import type { Metrics } from '../model/legacy-report.ts';
import type { ClusterMonitor } from '../monitor/cluster-monitor.ts';
import { log } from '../util/log.ts';
import * as cost from './process.ts';

/** In the order of the output. */
const subjects: Readonly<Record<string, { metrics(state: ClusterState): Metrics }>> = {
  ...ofCorosync,
  ...sources,
  problems,
  alerts: problems.alerts,
  cost,
};

export const contentType = Registry.PROMETHEUS_CONTENT_TYPE;

/** The parts of a text. Large ones are not copied, which would wake the garbage collector. */
export type ExpositionChunks = readonly (string | Buffer)[];
const LARGE = 16_384;

/**
 * Returns a function that reads the cluster and writes its metrics in Prometheus' text
 * format.
 */
export function createExposition(
  cluster: ClusterMonitor,
): () => Promise<ExpositionChunks> {
  let running: Promise<ExpositionChunks> | undefined;
  // Concurrent scrapes share one exposition.
  return () => {
    running ??= cluster
      .read()
      .then(write)
      .finally(() => {
        running = undefined;
      });
    return running;
  };
}

/** What prom-client has last written, by the name of the metric. */
const written = new Map<string, Written>();

interface Written {
  readonly metric: Metrics[string];
  readonly of: string;
  readonly text: string | Buffer;
}

async function write(state: ClusterState): Promise<ExpositionChunks> {
  const metrics = Object.keys(subjects).flatMap((subject) => measure(subject, state));
  const parts: (string | Buffer)[] = [];
  let small = '';
  for (const [name, metric] of metrics) {
    // Most metrics say the same in each scrape, and large ones are the same object.
    const last = written.get(name);
    const of = last?.metric === metric ? last.of : JSON.stringify(metric);
    const text = last?.of === of ? last.text : await format(name, metric);
    written.set(name, { metric, of, text });
    if (typeof text !== 'string') parts.push(small, text);
    small = typeof text === 'string' ? `${small}${text}\n\n` : '\n\n';
  }
  return [...parts, small.slice(0, -1)];
}

/**
 * Each time with a new registry: prom-client's own metrics would keep their values from
 * one scrape to the next.
 */
async function format(
  name: string,
  [help, found]: Metrics[string],
): Promise<Written['text']> {
  const type = name.endsWith('_total') ? 'counter' : 'gauge';
  const samples = typeof found === 'object' ? found : [[{}, found] as const];
  // Prometheus refuses a series that appears twice.
  const series = new Map(
    samples.map((sample) => [Object.values(sample[0]).join('\0'), sample]),
  );
  const values = [...series.values()].flatMap(([labels, value]) =>
    value === undefined ? [] : { labels, value: Number(value) },
  );
  const registry = new Registry();
  registry.registerMetric({
    name,
    get: async () => ({ name, help, type, values }),
  } as unknown as Metric);
  const text = await registry.getSingleMetricAsString(name);
  return text.length < LARGE ? text : Buffer.from(text);
}

const broken = new Set<string>();

/** A subject that fails takes only itself away, and says so once. */
function measure(subject: string, state: ClusterState): [string, Metrics[string]][] {
  try {
    return Object.entries(subjects[subject]?.metrics(state) ?? {});
  } catch (error) {
    if (!broken.has(subject))
      log.error('Some metrics are missing', { subject, error: String(error) });
    broken.add(subject);
    return [];
  }
}
