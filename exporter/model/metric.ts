/** The value of a time series. An undefined value is omitted, never reported as 0. */
export type MetricValue = number | boolean | undefined;

/** One time series of a metric: its labels and its current value. */
export type Sample = readonly [
  labels: Readonly<Record<string, string | number>>,
  value: MetricValue,
];

/** Declares a Prometheus metric and how to read it from a snapshot. */
export interface MetricDefinition<State> {
  readonly name: string;
  readonly type: 'gauge' | 'counter';
  /** One sentence, with the unit. It also appears in docs/metrics.md. */
  readonly help: string;
  readonly labelNames?: readonly string[];
  /** The values of each label that has a fixed set. docs/metrics.md lists them. */
  readonly labelValues?: Readonly<Record<string, readonly string[]>>;
  /**
   * Returns the value, or one sample per label set. A large metric should return the
   * same array while nothing has changed: the registry then reuses its text.
   */
  read(state: State): MetricValue | readonly Sample[];
}
