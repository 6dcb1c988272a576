import { spawnSync } from 'node:child_process';
import { expect, test } from 'vitest';
import { MetricRegistry } from '../../exporter/metrics/registry.ts';
import { allMetrics } from '../../scripts/generate/metric-reference.ts';
import { EXPORTER_PATH } from '../lab/exporter.ts';

/** Runs `promtool check metrics`, and returns its findings. */
function lintMetrics(text: string): readonly string[] {
  const { stderr, error } = spawnSync('promtool', ['check', 'metrics'], {
    input: text,
    encoding: 'utf8',
  });
  if (error) throw error;
  return stderr.split('\n').filter(Boolean);
}

// promtool skips a metric without samples, and no single cluster has values for all of them.
test('promtool accepts all metrics and labels', async () => {
  const registry = new MetricRegistry();
  const texts = await Promise.all(
    allMetrics.map((metric) => {
      const labels = Object.fromEntries(
        metric.labelNames?.map((name) => [name, 'a']) ?? [],
      );
      return registry.render(metric, [[labels, 1]]);
    }),
  );
  expect(lintMetrics(`${texts.join('\n')}\n`)).toEqual([]);
});

test('promtool accepts the output of the exporter', () => {
  const { stdout } = spawnSync(EXPORTER_PATH, ['--demo', '--once'], {
    encoding: 'utf8',
  });
  expect(stdout).toContain('pacemaker_resource_failcount{');
  expect(lintMetrics(stdout)).toEqual([]);
});
