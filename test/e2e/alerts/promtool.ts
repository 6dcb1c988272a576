import { spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { expect, test } from 'vitest';
import { parse, stringify } from 'yaml';
import { tempDir } from '../../support/temp-dir.ts';

interface Rule {
  /** Undefined in a recording rule. */
  readonly alert?: string;
  readonly annotations: Readonly<Record<string, string>>;
}

export const rulesIn = (file: string): readonly Rule[] =>
  parse(readFileSync(file, 'utf8')).groups.flatMap(
    (group: { rules: Rule[] }) => group.rules,
  );

/**
 * Runs unit tests of `promtool test rules` on these files. Throws what promtool says if
 * one fails.
 */
export function testRules(
  files: readonly string[],
  seconds: number,
  tests: readonly object[],
): void {
  const interval = `${seconds}s`;
  const rule_files = files.map((file) => resolve(file));
  const timed = tests.map((test) => ({ interval, ...test }));
  const file = join(tempDir, 'tests.yml');
  writeFileSync(
    file,
    stringify({ rule_files, evaluation_interval: interval, tests: timed }),
  );
  const { status, stderr, error } = spawnSync('promtool', ['test', 'rules', file], {
    encoding: 'utf8',
  });
  if (status !== 0) throw error ?? new Error(stderr);
}

/**
 * What a series is after so many seconds; undefined without a scrape, and stale if it
 * is missing in one.
 */
type Course = (second: number) => number | 'stale' | undefined;
export type Value = number | Course;
export type Series = Readonly<Record<string, Value>>;

/**
 * The first part of a test for `testRules`. Prometheus scrapes at other moments than it
 * evaluates rules, as in real life.
 */
export const scrape = (series: Series, interval: number, seconds: number) => ({
  interval: `${250 * interval}ms`,
  input_series: Object.entries(series).map(([series, value]) => {
    const at = typeof value === 'function' ? value : () => value;
    const sample = (_: unknown, i: number) =>
      `_ _ _ ${at((i + 0.75) * interval) ?? '_'}`;
    return {
      series,
      values: Array.from({ length: seconds / interval + 1 }, sample).join(' '),
    };
  }),
});

/**
 * A value that does not fire the alert, one that fires it after so many seconds, and
 * the series that have it.
 */
export type Limit = readonly [
  alert: string,
  quiet: number | undefined,
  fires: number | undefined,
  seconds: number,
  series: (value: Course) => Series,
];

/** Tries each limit from both sides. It notices if the time changes by a fifteenth. */
export function testLimits(file: string, limits: readonly Limit[]): void {
  test(`each alert in ${file} has a row with its limits`, () => {
    const alerts = rulesIn(file).flatMap(({ alert = [] }) => alert);
    expect(alerts.filter((alert) => !limits.some(([name]) => name === alert))).toEqual(
      [],
    );
  });

  test.each(limits)(
    '%s is quiet at %s, and fires at %s after %i s',
    (alert, quiet, fires, seconds, series) => {
      const step = seconds / 15 || 15;
      const start = 30 * step;
      const trouble = series((second) => (second < start ? quiet : fires));
      const promql_expr_test = [-1, 1].map((side) => ({
        expr: `count(ALERTS{alertname="${alert}", alertstate="firing"}) or vector(0)`,
        eval_time: `${start + seconds + side * step}s`,
        exp_samples: [{ value: Number(side > 0), labels: '{}' }],
      }));
      testRules([file], step, [
        { ...scrape(trouble, Math.min(step, 60), 2 * start), promql_expr_test },
      ]);
    },
  );
}
