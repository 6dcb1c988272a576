import { readFileSync } from 'node:fs';
import { parse } from 'yaml';
import { computeGroundTruth, type State } from './ground-truth.ts';
import { type QueryServer, type Result, withQueryServer } from './prometheus.ts';
import { type FiringAlerts, findViolations } from './properties.ts';
import { scrapeNode } from './scrapes.ts';
import { generateTimeline, listIds, type Timeline } from './timeline.ts';

const TESTED_ALERTS =
  /^Corosync(QuorumLost|QuorumFlapping|NodeWithoutQuorum|Silent|SplitBrain)$/;
/** The number of timelines that one Prometheus evaluates, as separate clusters. */
const BATCH_SIZE = 100;

interface Rule {
  readonly alert: string;
  readonly expr: string;
  /** In seconds, such as "45s". */
  readonly for?: string;
}

/** A timeline whose alerts were wrong, and the second at which each violation began. */
export interface Failure {
  readonly timeline: Timeline;
  readonly violations: Readonly<Record<string, number>>;
}

/** Applies the `for` clauses to the results of the expressions. A restart resets them. */
function computeFiringAlerts(
  { evaluationInterval }: Timeline,
  truth: readonly State[],
  results: readonly (Result & { rule: Rule })[],
): FiringAlerts {
  const firing = new Map<number, Set<string>>();
  const activeSince = new Map<Result, number>();
  for (const [time, { hasPrometheus }] of truth.entries()) {
    if (!hasPrometheus) activeSince.clear();
    if (!hasPrometheus || time === 0 || time % evaluationInterval !== 0) continue;
    const alerts = new Set<string>();
    firing.set(time, alerts);
    for (const result of results) {
      const { rule, labels, times } = result;
      const since = activeSince.get(result) ?? time;
      if (!times.has(time)) {
        activeSince.delete(result);
        continue;
      }
      activeSince.set(result, since);
      if (time - since >= Number.parseInt(rule.for ?? '0', 10))
        alerts.add([rule.alert, labels.instance].filter(Boolean).join(' '));
    }
  }
  return firing;
}

async function testBatch(
  server: QueryServer,
  rules: readonly Rule[],
  timelines: readonly Timeline[],
): Promise<Failure[]> {
  const runs = timelines.map((timeline, index) => ({
    timeline,
    cluster: `${index}`,
    truth: computeGroundTruth(timeline),
  }));
  for (const { timeline, cluster, truth } of runs)
    await server.write(
      listIds(timeline.size).flatMap((id) =>
        Array.from(scrapeNode(timeline, truth, id), ([key, samples]) => {
          const pairs = `__name__=${key}`.split(' ').map((pair) => pair.split('='));
          return {
            labels: {
              ...Object.fromEntries(pairs),
              cluster,
              job: 'corosync',
              instance: `node${id}`,
            },
            samples,
          };
        }),
      ),
    );
  const results: (Result & { rule: Rule })[] = [];
  for (const rule of rules)
    for (const result of await server.query(rule.expr))
      results.push({ ...result, rule });
  return runs.flatMap(({ timeline, cluster, truth }) => {
    const own = results.filter(({ labels }) => labels.cluster === cluster);
    const violations = findViolations(
      timeline,
      truth,
      computeFiringAlerts(timeline, truth, own),
    );
    return violations.size > 0
      ? [{ timeline, violations: Object.fromEntries(violations) }]
      : [];
  });
}

/** Tests the quorum alerts of a rule file on random timelines, and returns those that fail. */
export async function testTimelines(
  ruleFile: string,
  seed: number,
  count: number,
): Promise<readonly Failure[]> {
  const groups: { rules: Rule[] }[] = parse(readFileSync(ruleFile, 'utf8')).groups;
  const rules = groups
    .flatMap((group) => group.rules)
    .filter(({ alert }) => TESTED_ALERTS.test(alert));
  const timelines = listIds(count).map((index) => generateTimeline(seed, index));
  const failures: Failure[] = [];
  while (timelines.length > 0) {
    const batch = timelines.splice(0, BATCH_SIZE);
    failures.push(
      ...(await withQueryServer((server) => testBatch(server, rules, batch))),
    );
  }
  return failures;
}
