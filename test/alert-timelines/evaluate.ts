import { readFileSync } from 'node:fs';
import { parse } from 'yaml';
import type { AlertPeriod } from './evidence.ts';
import { computeGroundTruth, type State } from './ground-truth.ts';
import { findViolations, type Verdict } from './oracle.ts';
import { type Rule, runPromtool } from './promtool.ts';
import { type Sample, type Samples, scrapeNode } from './scrapes.ts';
import { listSpans, type Span } from './spans.ts';
import { EVALUATION_INTERVAL, listIds, type Timeline } from './timeline.ts';

const TESTED_ALERTS =
  /^Corosync(Quorum(Lost|Flapping|Interrupted)|Node(WithoutQuorum|Missing|Vanished)|Silent|SplitBrain|ExporterDown|ClusterLabelAmbiguous)$/;
/** The number of timelines that one promtool evaluates, as separate clusters. */
const BATCH_SIZE = 50;
/**
 * How long Alertmanager keeps the alerts of a stopped Prometheus, at least. They are valid for four
 * minutes, and are sent again every minute.
 */
const EXPIRY_SECONDS = 180;

/** The alerts of a timeline, and what is wrong with them. */
export interface Outcome extends Verdict {
  readonly timeline: Timeline;
  readonly alerts: readonly AlertPeriod[];
}

/** A timeline during its evaluation. */
interface Cluster {
  readonly name: string;
  readonly timeline: Timeline;
  readonly truth: readonly State[];
  readonly scraped: Samples;
  /** The periods from each start of Prometheus to its next stop. */
  readonly uptimes: readonly Span[];
  /** The evaluations that have written each series of ALERTS, by its labels. */
  readonly alerts: Map<string, number[]>;
}

/** Reads the tested rules, and limits them to the clusters whose Prometheus is running. */
function readRules(file: string): readonly Rule[] {
  const groups: { rules: Rule[] }[] = parse(readFileSync(file, 'utf8')).groups;
  return groups
    .flatMap(({ rules }) => rules)
    .filter(({ alert }) => TESTED_ALERTS.test(alert))
    .map((rule) => ({
      ...rule,
      expr: `(${rule.expr}) and on (cluster) prometheus_running`,
      annotations: undefined,
    }));
}

function createCluster(timeline: Timeline, index: number): Cluster {
  const truth = computeGroundTruth(timeline);
  const scraped = new Map<string, readonly Sample[]>();
  for (const id of listIds(timeline.size))
    for (const [key, samples] of scrapeNode(timeline, truth, id)) {
      const [name, ...pairs] =
        `${key} job=corosync cluster=${index} instance=node${id}`.split(' ');
      const labels = pairs.map((pair) => pair.replace(/=(.*)/, '="$1"'));
      scraped.set(`${name}{${labels.join()}}`, samples);
    }
  const uptimes = listSpans(truth, ({ hasPrometheus }) => hasPrometheus);
  return { name: `${index}`, timeline, truth, scraped, uptimes, alerts: new Map() };
}

/** Whether Prometheus stops before the evaluation after this one. */
const isLastEvaluation = ({ uptimes }: Cluster, time: number): boolean =>
  uptimes.some(({ to }) => time <= to && to < time + EVALUATION_INTERVAL);

/** Returns what is in the database during one uptime, except the alerts of that uptime. */
function listInput(
  cluster: Cluster,
  { from, to }: Span,
): [string, readonly Sample[]][] {
  const running: Sample[] = [];
  for (let time = from; time <= to; time += 60) running.push([time, 1]);
  const earlierAlerts = Array.from(
    cluster.alerts,
    ([labels, times]): [string, Sample[]] => [
      `ALERTS${labels}`,
      times.flatMap((time, index): Sample[] => {
        const next = time + EVALUATION_INTERVAL;
        const isStale = times[index + 1] !== next && !isLastEvaluation(cluster, time);
        return isStale
          ? [
              [time, 1],
              [next, 'stale'],
            ]
          : [[time, 1]];
      }),
    ],
  );
  return [
    ...Array.from(cluster.scraped, ([series, samples]): [string, Sample[]] => [
      series,
      samples.filter(([time]) => time <= to),
    ]).filter(([, samples]) => samples.length > 0),
    ...earlierAlerts,
    [`prometheus_running{cluster="${cluster.name}"}`, [...running, [to + 1, 'stale']]],
  ];
}

/**
 * Fills in the alerts of the clusters. Each uptime of Prometheus gets a new promtool, so a restart
 * resets `for`, and leaves the series ALERTS without staleness markers.
 */
function evaluateRules(rules: readonly Rule[], clusters: readonly Cluster[]): void {
  for (let index = 0; ; index += 1) {
    const running = clusters.flatMap((cluster) => {
      const uptime = cluster.uptimes[index];
      return uptime ? { cluster, uptime } : [];
    });
    if (running.length === 0) return;
    const input = running.flatMap(({ cluster, uptime }) => listInput(cluster, uptime));
    const end = Math.max(...running.map(({ uptime }) => uptime.to));
    for (const { labels, time } of runPromtool(rules, new Map(input), end)) {
      const name = readLabel(labels, 'cluster');
      const owner = running.find(({ cluster }) => cluster.name === name);
      if (owner === undefined) throw new Error(`${labels} belongs to no timeline`);
      const { alerts } = owner.cluster;
      if (time >= owner.uptime.from)
        alerts.set(labels, [...(alerts.get(labels) ?? []), time]);
    }
  }
}

const readLabel = (labels: string, name: string): string | undefined =>
  new RegExp(`\\b${name}="(.*?)"`).exec(labels)?.[1];

/** Lists the periods in which Alertmanager has each alert, by their start. */
function listAlertPeriods(cluster: Cluster): readonly AlertPeriod[] {
  const periods: AlertPeriod[] = [];
  for (const [labels, times] of cluster.alerts) {
    if (readLabel(labels, 'alertstate') !== 'firing') continue;
    const name = `${readLabel(labels, 'alertname')}`;
    const node = readLabel(labels, 'node');
    let open: AlertPeriod | undefined;
    for (const time of times) {
      const continued = open && time <= open.resolvedAt ? periods.pop() : undefined;
      const validSeconds = isLastEvaluation(cluster, time)
        ? EXPIRY_SECONDS
        : EVALUATION_INTERVAL;
      open = {
        name,
        node,
        firedAt: continued?.firedAt ?? time,
        lastFiredAt: time,
        resolvedAt: time + validSeconds,
      };
      periods.push(open);
    }
  }
  return periods.sort((a, b) => a.firedAt - b.firedAt);
}

/** Evaluates the quorum alerts of a rule file on timelines, and compares them with the truth. */
export function testTimelines(
  ruleFile: string,
  timelines: readonly Timeline[],
): readonly Outcome[] {
  const rules = readRules(ruleFile);
  const outcomes: Outcome[] = [];
  for (let start = 0; start < timelines.length; start += BATCH_SIZE) {
    const clusters = timelines.slice(start, start + BATCH_SIZE).map(createCluster);
    evaluateRules(rules, clusters);
    for (const cluster of clusters) {
      const { timeline, truth } = cluster;
      const alerts = listAlertPeriods(cluster);
      outcomes.push({ timeline, alerts, ...findViolations(timeline, truth, alerts) });
    }
  }
  return outcomes;
}
