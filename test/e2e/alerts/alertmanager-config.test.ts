import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { parse } from 'yaml';

const toSeconds = (duration: string): number =>
  60 * Number(/(\d+)m/.exec(duration)?.[1] ?? 0) +
  Number(/(\d+)s/.exec(duration)?.[1] ?? 0);

test('Alertmanager sends no group within five seconds of a rule evaluation', () => {
  const { route } = parse(readFileSync('config/alertmanager.yml', 'utf8'));
  const { global } = parse(readFileSync('config/prometheus.yml', 'utf8'));
  const evaluationSeconds = toSeconds(global.evaluation_interval);
  const phase = toSeconds(route.group_wait) % evaluationSeconds;
  expect(Math.min(phase, evaluationSeconds - phase)).toBeGreaterThanOrEqual(5);
  expect(toSeconds(route.group_interval) % evaluationSeconds).toBe(0);
});
