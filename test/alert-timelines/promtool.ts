// Evaluates rules with `promtool test rules`, so that `for` and the series ALERTS are Prometheus' own.
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Sample, Samples } from './scrapes.ts';
import { EVALUATION_INTERVAL } from './timeline.ts';

/** An alerting rule, without its annotations. */
export interface Rule {
  readonly alert: string;
  readonly expr: string;
  readonly for?: string;
  readonly labels?: Readonly<Record<string, string>>;
}

/** A series of ALERTS that an evaluation has written. */
export interface ActiveAlert {
  /** The labels in the notation of PromQL, such as `{alertname="CorosyncSilent"}`. */
  readonly labels: string;
  readonly time: number;
}

/** Writes samples in promtool's notation, with one step for each second. */
function formatValues(samples: readonly Sample[]): string {
  return samples
    .map(([time, value], index) => {
      const gap = time - (samples[index - 1]?.[0] ?? -1) - 1;
      return gap > 0 ? `_x${gap} ${value}` : value;
    })
    .join(' ');
}

/** Evaluates rules on some series until the second `end`, and returns what they wrote to ALERTS. */
export function runPromtool(
  rules: readonly Rule[],
  input: Samples,
  end: number,
): readonly ActiveAlert[] {
  const test = {
    interval: '1s',
    input_series: Array.from(input, ([series, samples]) => ({
      series,
      values: formatValues(samples),
    })),
    // promtool prints a result only if it is unexpected.
    promql_expr_test: Array.from(
      { length: Math.floor(end / EVALUATION_INTERVAL) + 1 },
      (_, index) => ({
        expr: 'timestamp(ALERTS) == time()',
        eval_time: `${index * EVALUATION_INTERVAL}s`,
        exp_samples: [],
      }),
    ),
  };
  const files = {
    'rules.yml': { groups: [{ name: 'corosync', rules }] },
    'test.yml': {
      rule_files: ['rules.yml'],
      evaluation_interval: `${EVALUATION_INTERVAL}s`,
      tests: [test],
    },
  };
  const directory = mkdtempSync(join(tmpdir(), 'alert-timelines-'));
  for (const [name, content] of Object.entries(files))
    writeFileSync(join(directory, name), JSON.stringify(content));
  const { status, stdout, stderr, error } = spawnSync(
    'promtool',
    ['test', 'rules', 'test.yml'],
    {
      cwd: directory,
      encoding: 'utf8',
      maxBuffer: 2 ** 30,
      // By default, the garbage collector takes a large part of the time.
      env: { ...process.env, GOMAXPROCS: '1', GOGC: '400' },
    },
  );
  rmSync(directory, { recursive: true });
  if (error) throw error;
  const output = stdout + stderr;
  if (status !== 0 && (!output.includes('got:') || output.includes('err:')))
    throw new Error(`promtool failed: ${output.slice(0, 1000)}`);
  return Array.from(
    output.matchAll(/(\{[^}]*alertname=[^}]*\}) ([\d.E+]+)/g),
    ([, labels = '', time]) => ({ labels, time: Number(time) }),
  );
}
