import { spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { test as vitestTest } from 'vitest';
import { parse, stringify } from 'yaml';
import { tempDir } from '../../support/temp-dir.ts';

/** Whether promtool, which the tests of the rules need, is on the PATH. */
export const hasPromtool = spawnSync('promtool', ['--version']).status === 0;

/** Declares a test that is skipped without promtool. */
export const test = vitestTest.skipIf(!hasPromtool);

interface Rule {
  /** Undefined in a recording rule. */
  readonly alert?: string;
  readonly expr: string;
  readonly labels?: Readonly<Record<string, string>>;
  readonly annotations: Readonly<Record<string, string>>;
}

/** Returns the rules of all groups in a Prometheus rule file. */
export const readRules = (file: string): readonly Rule[] =>
  parse(readFileSync(file, 'utf8')).groups.flatMap(
    (group: { rules: Rule[] }) => group.rules,
  );

/** Runs `promtool test rules` on rule files. Throws promtool's output if a test fails. */
export function testRules(
  files: readonly string[],
  evaluationSeconds: number,
  tests: readonly object[],
): void {
  const interval = `${evaluationSeconds}s`;
  const file = join(tempDir, 'tests.yml');
  writeFileSync(
    file,
    stringify({
      rule_files: files.map((each) => resolve(each)),
      evaluation_interval: interval,
      tests: tests.map((test) => ({ interval, ...test })),
    }),
  );
  const { status, stderr, error } = spawnSync('promtool', ['test', 'rules', file], {
    encoding: 'utf8',
  });
  if (status !== 0) throw error ?? new Error(stderr);
}

/**
 * The value of a series at a given second. Undefined means that there was no scrape, and
 * `stale` that the series was missing from it.
 */
export type Timeline = (second: number) => number | 'stale' | undefined;

/** A constant value, or one that changes over time. */
export type SeriesValue = number | Timeline;

/** Input series for a rule test, by their name and labels. */
export type Series = Readonly<Record<string, SeriesValue>>;

/**
 * Returns the input of a rule test. As in a real Prometheus, scrapes and rule evaluations
 * happen at different moments.
 */
export const simulateScrapes = (
  series: Series,
  intervalSeconds: number,
  seconds: number,
) => ({
  interval: `${250 * intervalSeconds}ms`,
  input_series: Object.entries(series).map(([name, value]) => {
    const timeline = typeof value === 'function' ? value : () => value;
    const sample = (_: unknown, i: number) =>
      `_ _ _ ${timeline((i + 0.75) * intervalSeconds) ?? '_'}`;
    return {
      series: name,
      values: Array.from({ length: seconds / intervalSeconds + 1 }, sample).join(' '),
    };
  }),
});

/** Converts the body of /metrics into constant series of one target. */
export function parseExposition(
  text: string,
  instance: string,
  labels = 'job="corosync",cluster="lab"',
): Series {
  const target = `${labels},instance="${instance}"`;
  const lines = `up 1\n${text}`.matchAll(/^(\w+)(?:\{(.*)\})? (\S+)$/gm);
  return Object.fromEntries(
    Array.from(lines, ([, name, labels, value]) => [
      `${name}{${target}${labels ? `,${labels}` : ''}}`,
      Number(value),
    ]),
  );
}

/** Asserts how many alerts of each name are firing after some minutes. */
export function expectFiring(
  files: readonly string[],
  series: Series,
  counts: Readonly<Record<string, number>>,
  minutes = 12,
): void {
  const exp_samples = Object.entries(counts).map(([name, value]) => ({
    labels: `{alertname="${name}"}`,
    value,
  }));
  const expr = 'count by (alertname) (ALERTS{alertstate="firing"})';
  const promql_expr_test = [{ expr, eval_time: `${minutes}m`, exp_samples }];
  testRules(files, 60, [
    { ...simulateScrapes(series, 60, 60 * minutes), promql_expr_test },
  ]);
}
