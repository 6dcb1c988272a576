import type { ClusterState } from '../../health/state.ts';
import type { MetricValue, Sample } from '../../model/metric.ts';
import { log } from '../../util/log.ts';

/** With more series of one subsystem, formatting them could exhaust the heap. */
const MAX_SERIES = 20_000;

/** Declares a metric of ha_cluster_exporter. It is a gauge unless it has a type. */
export interface SubsystemMetric {
  readonly help: string;
  readonly labelNames?: readonly string[];
  readonly type?: 'counter';
}

/** Adds one series. `name` is the part after `ha_cluster_SUBSYSTEM_`. NaN is omitted. */
export type AddSeries = (name: string, labels: Sample[0], value: MetricValue) => void;

/** The samples of a subsystem, by the name of their metric. */
export type SamplesByMetric = ReadonlyMap<string, readonly Sample[]>;

/** The counterpart of one collector of ha_cluster_exporter. */
export interface Subsystem {
  readonly name: string;
  /** The collector of this exporter that supplies the data. */
  readonly collector: string;
  readonly metrics: Readonly<Record<string, SubsystemMetric>>;
  /** Whether the subsystem has scrape metrics on this node. */
  isExpected(state: ClusterState): boolean;
  /** Returns undefined if the data is not confirmed. */
  read(state: ClusterState): SamplesByMetric | undefined;
}

let hasLoggedLimit = false;

/** Groups the series that `produce` adds by their metric. Undefined if there are too many. */
export function collectSeries(
  produce: (add: AddSeries) => void,
): SamplesByMetric | undefined {
  const samplesByMetric = new Map<string, Sample[]>();
  let count = 0;
  produce((name, labels, value) => {
    count += 1;
    if (count > MAX_SERIES || Number.isNaN(value)) return;
    samplesByMetric.getOrInsert(name, []).push([labels, value]);
  });
  if (count <= MAX_SERIES) return samplesByMetric;
  if (!hasLoggedLimit)
    log.warn('A component has too many ha_cluster series; omitting them', {
      count,
      limit: MAX_SERIES,
    });
  hasLoggedLimit = true;
  return undefined;
}
