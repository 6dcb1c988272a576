import { Counter, Gauge, Registry } from 'prom-client';
import type { MetricDefinition, Sample } from '../model/metric.ts';

/** A metric's text of this length or more is kept as a buffer, outside the V8 heap. */
const LARGE_TEXT_LENGTH = 16_384;

/** The declaration of a metric, without the function that reads it. */
export type MetricDescriptor = Omit<MetricDefinition<never>, 'read'>;

interface RenderedMetric {
  samples: readonly Sample[];
  readonly text: string | Buffer;
}

/**
 * Formats metrics with prom-client. Most metrics are the same in every scrape, so the text
 * of each one is kept until its samples change.
 */
export class MetricRegistry {
  readonly #registry = new Registry();
  readonly #rendered = new Map<string, RenderedMetric>();

  /** Returns one metric in the Prometheus text format, without a final newline. */
  render(
    descriptor: MetricDescriptor,
    samples: readonly Sample[],
  ): string | Buffer | Promise<string | Buffer> {
    const last = this.#rendered.get(descriptor.name);
    if (last === undefined || !areSamplesEqual(last.samples, samples))
      return this.#format(descriptor, samples);
    // The next comparison is immediate if the collector returns this array again.
    last.samples = samples;
    return last.text;
  }

  async #format(
    descriptor: MetricDescriptor,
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
    this.#rendered.set(descriptor.name, { samples, text });
    return text;
  }

  #getMetric({ name, help, type, labelNames = [] }: MetricDescriptor): Gauge | Counter {
    const known = this.#registry.getSingleMetric(name);
    if (known instanceof Gauge || known instanceof Counter) return known;
    const options = { name, help, labelNames, registers: [this.#registry] };
    return type === 'counter' ? new Counter(options) : new Gauge(options);
  }
}

function setValue(metric: Gauge | Counter, labels: Sample[0], value: number): void {
  if (metric instanceof Gauge) {
    metric.set(labels, value);
    return;
  }
  // A counter can only be incremented, and a repeated label set must not add up.
  metric.remove(labels);
  metric.inc(labels, value);
}

function areSamplesEqual(a: readonly Sample[], b: readonly Sample[]): boolean {
  if (a === b) return true;
  if (a.length !== b.length) return false;
  // This runs for every series in every scrape, so it allocates nothing.
  for (let i = 0; i < a.length; i += 1) {
    const left = a[i];
    const right = b[i];
    if (left === right) continue;
    if (!left || !right || left[1] !== right[1]) return false;
    if (!hasLabels(left[0], right[0]) || !hasLabels(right[0], left[0])) return false;
  }
  return true;
}

function hasLabels(labels: Sample[0], expected: Sample[0]): boolean {
  for (const name in expected) if (labels[name] !== expected[name]) return false;
  return true;
}
