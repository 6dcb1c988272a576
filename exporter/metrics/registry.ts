import { createRequire } from 'node:module';
import type * as client from 'prom-client';
import type { MetricDefinition, MetricValue, Sample } from '../model/metric.ts';

// The index of prom-client would also load OpenTelemetry, which needs 1 MB.
const require = createRequire(import.meta.url);
const Counter: typeof client.Counter = require('prom-client/lib/counter');
const Gauge: typeof client.Gauge = require('prom-client/lib/gauge');
const Registry: typeof client.Registry = require('prom-client/lib/registry');

/** The HTTP content type of the Prometheus text format. */
export const METRICS_CONTENT_TYPE = Registry.PROMETHEUS_CONTENT_TYPE;
/** A metric's text of this length or more is kept as a buffer, outside the V8 heap. */
const LARGE_TEXT_LENGTH = 16_384;
const NO_LABELS: Sample[0] = {};

/** The declaration of a metric, without the function that reads it. */
export type MetricDescriptor = Omit<MetricDefinition<never>, 'read'>;

interface RenderedMetric {
  /** What the metric's `read()` returned. */
  result: MetricValue | readonly Sample[];
  samples: readonly Sample[];
  text: string | Buffer;
  /** The text before each value. Undefined until values are replaced for the first time. */
  prefixes?: readonly string[];
}

/**
 * Formats metrics with prom-client. Most metrics are the same in every scrape, so the text
 * of each one is kept until its samples change. If only their values change, those are
 * replaced in the text.
 */
export class MetricRegistry {
  readonly #registry = new Registry();
  readonly #rendered = new Map<string, RenderedMetric>();

  /** Returns one metric in the Prometheus text format, without a final newline. */
  render(
    descriptor: MetricDescriptor,
    result: MetricValue | readonly Sample[],
  ): string | Buffer | Promise<string | Buffer> {
    const last = this.#rendered.get(descriptor.name);
    if (last !== undefined && last.result === result) return last.text;
    const samples: readonly Sample[] =
      typeof result === 'object' ? result : [[NO_LABELS, result]];
    const change = last ? compareSamples(last.samples, samples) : 'series';
    const text =
      last &&
      (change === 'none'
        ? last.text
        : change === 'values' && replaceValues(last, samples));
    if (!last || !text) return this.#format(descriptor, result, samples);
    // The next comparison is immediate if the collector returns this array again.
    last.result = result;
    last.samples = samples;
    last.text = text;
    return text;
  }

  async #format(
    descriptor: MetricDescriptor,
    result: MetricValue | readonly Sample[],
    samples: readonly Sample[],
  ): Promise<string | Buffer> {
    const metric = this.#getMetric(descriptor);
    metric.reset();
    // After reset(), a metric without labels reports 0. An unknown quorum would read as lost.
    if (!descriptor.labelNames?.length) metric.remove({});
    for (const [labels, value] of samples)
      if (value !== undefined) setValue(metric, labels, Number(value));
    const formatted = await this.#registry.getSingleMetricAsString(descriptor.name);
    metric.reset();
    const text =
      formatted.length < LARGE_TEXT_LENGTH ? formatted : Buffer.from(formatted);
    this.#rendered.set(descriptor.name, { result, samples, text });
    return text;
  }

  #getMetric({
    name,
    help,
    type,
    labelNames = [],
  }: MetricDescriptor): client.Gauge | client.Counter {
    const known = this.#registry.getSingleMetric(name);
    if (known instanceof Gauge || known instanceof Counter) return known;
    const options = { name, help, labelNames, registers: [this.#registry] };
    return type === 'counter' ? new Counter(options) : new Gauge(options);
  }
}

function setValue(
  metric: client.Gauge | client.Counter,
  labels: Sample[0],
  value: number,
): void {
  if (metric instanceof Gauge) {
    metric.set(labels, value);
    return;
  }
  // A counter can only be incremented, and a repeated label set must not add up.
  metric.remove(labels);
  metric.inc(labels, value);
}

/** Says whether the values differ, or also the series that the text would have. */
function compareSamples(
  a: readonly Sample[],
  b: readonly Sample[],
): 'none' | 'values' | 'series' {
  if (a.length !== b.length) return 'series';
  let change: 'none' | 'values' = 'none';
  // This runs for every series in every scrape, so it allocates nothing.
  for (let i = 0; i < a.length; i += 1) {
    const left = a[i];
    const right = b[i];
    if (left === right) continue;
    if (!left || !right) return 'series';
    if (
      left[0] !== right[0] &&
      !(hasLabels(left[0], right[0]) && hasLabels(right[0], left[0]))
    )
      return 'series';
    if (left[1] === right[1]) continue;
    if (left[1] === undefined || right[1] === undefined) return 'series';
    change = 'values';
  }
  return change;
}

/**
 * Puts new values into the last text of the same series. Returns undefined if that needs
 * prom-client, which merges repeated series, spells out infinity and rejects negative counters.
 */
function replaceValues(
  last: RenderedMetric,
  samples: readonly Sample[],
): string | undefined {
  if (typeof last.text !== 'string') return undefined;
  last.prefixes ??= splitBeforeValues(last.text);
  let text = '';
  let count = 0;
  for (const sample of samples) {
    if (sample[1] === undefined) continue;
    const value = Number(sample[1]);
    if (!(value >= 0 && value < Number.POSITIVE_INFINITY)) return undefined;
    text += `${last.prefixes[count++]}${value}`;
  }
  return count === last.prefixes.length ? text : undefined;
}

/** Returns the text before each value. The first piece includes the lines HELP and TYPE. */
function splitBeforeValues(text: string): readonly string[] {
  const [help, type, ...series] = text.split('\n');
  return series.map(
    (line, i) =>
      `${i === 0 ? `${help}\n${type}` : ''}\n${line.slice(0, line.lastIndexOf(' ') + 1)}`,
  );
}

function hasLabels(labels: Sample[0], expected: Sample[0]): boolean {
  for (const name in expected) if (labels[name] !== expected[name]) return false;
  return true;
}
