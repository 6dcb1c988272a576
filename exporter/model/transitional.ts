// Adapters for collectors that do not declare their checks and metrics yet.
import { HOUR_SECONDS } from '../util/time.ts';
import type { Severity } from './check.ts';
import type { MetricDefinition, MetricValue, Sample } from './metric.ts';
import { createProblem, type Problem } from './problem.ts';
import type { ResourceManager, Service } from './service.ts';

export type Metrics = Readonly<
  Record<string, readonly [help: string, MetricValue | readonly Sample[]]>
>;
export type Manager = ResourceManager & { readonly problems: readonly Problem[] };
export type Problems = Generator<Problem, void>;

export const toDefinitions = (metrics: Metrics): MetricDefinition<unknown>[] =>
  Object.entries(metrics).map(([name, [help, value]]) => ({
    name,
    help,
    type: name.endsWith('_total') ? 'counter' : 'gauge',
    labelNames: LABELS,
    read: () => value,
  }));
const LABELS =
  'about by call cluster_name code condition crypto_cipher crypto_hash device flag group guest library link local name node node_id node_version problem reason resource ring role severity to transport value version volume'.split(
    ' ',
  );

interface Details {
  readonly why?: string | undefined;
  readonly command: string;
  readonly needed?: Problem['blocksRebootOf'];
  readonly patience?: number | undefined;
  readonly later?: Severity | undefined;
}
const delays = { critical: 120, warning: 300, unknown: 300, info: Infinity };

export const problem = (
  severity: Severity,
  about: string,
  what: string,
  details: Details,
): Problem =>
  createProblem(
    {
      id: what,
      severity: details.later ?? severity,
      ...(details.later && { pendingSeverity: severity }),
      forSeconds:
        severity === 'info' && !details.later
          ? Infinity
          : (details.patience ?? delays[severity]),
      labels: ['node'],
      summary: `{node} ${what}`,
      impact: '',
      legacy: ['{node}', what],
    },
    { node: about },
    { cause: details.why, command: details.command, blocksRebootOf: details.needed },
  );
type Say = (about: string, what: string, details: Details) => Problem;
export const critical: Say = (...words) => problem('critical', ...words);
export const warning: Say = (...words) => problem('warning', ...words);
export const info: Say = (...words) => problem('info', ...words);

export function* problemsOf(services: readonly Service[]): Problems {
  for (const service of services) {
    if (service.status.level === 'good' || service.status.level === 'off') continue;
    for (const about of service.names)
      for (const each of problemOf(about, service))
        yield typeof each.blocksRebootOf === 'string'
          ? each
          : { ...each, owners: each.blocksRebootOf };
  }
}

function* problemOf(
  about: string,
  { nodes, promoted = [], status }: Service,
): Problems {
  const { level, text, node, reason: why, command = '', forSeconds: patience } = status;
  const serving = promoted.length > 0 ? promoted : nodes;
  const details = {
    why,
    command,
    needed: node === undefined ? serving : [node],
    patience,
  };
  if (level === 'unknown')
    yield info(about, 'might not fail over', {
      ...details,
      why: why ?? text,
      patience: HOUR_SECONDS,
      later: 'unknown',
    });
  else if (node !== undefined)
    yield warning(about, 'cannot fail over', {
      ...details,
      patience: patience ?? HOUR_SECONDS / 4,
    });
  else if (why !== undefined)
    yield level === 'bad'
      ? critical(about, `is ${text}`, details)
      : warning(about, `is ${text}`, {
          ...details,
          needed: 'all',
          patience: HOUR_SECONDS / 4,
          later: 'critical',
        });
}
