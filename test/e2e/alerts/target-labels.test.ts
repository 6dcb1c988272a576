import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { stringify } from 'yaml';
import { tempDir } from '../../support/temp-dir.ts';
import {
  parseExposition,
  readRules,
  simulateScrapes,
  test,
  testRules,
} from './promtool.ts';

// Gives a target each label of the demo's metrics in turn, as a cluster of its own.

const ALERT = 'CorosyncTargetLabelConflict';
const METRICS = readFileSync('test/metrics/demo.prom', 'utf8').replace(/^#.*\n/gm, '');
const LABELS = [
  ...new Set(Array.from(METRICS.matchAll(/[{,](\w+)="/g), ([, name = '']) => name)),
];
/** A healthy cluster has no series with these labels. */
const CHECK_LABELS = ['check', 'state'];

/** Returns `corosync_up` and the first series with a label, as Prometheus stores them. */
function scrape(label: string, honorsLabels: boolean): Record<string, unknown> {
  const own = new RegExp(`(?<=[{,])${label}="`);
  const line = METRICS.split('\n').find((each) => own.test(each));
  const stored = CHECK_LABELS.includes(label)
    ? ''
    : `${line}`.replace(own, honorsLabels ? '$&' : `${label}="a",exported_$&`);
  const text = `corosync_up{${label}="a"} 1\n${stored}`;
  return parseExposition(text, 'node1', `job="ha",cluster="${label}"`);
}

function expectConflicts(honorsLabels: boolean, labels: readonly string[]): void {
  const rules = readRules('config/alerts.yml').filter(({ alert }) => alert === ALERT);
  const file = join(tempDir, 'rules.yml');
  writeFileSync(file, stringify({ groups: [{ name: 'labels', rules }] }));
  const { impact, runbook_url } = rules[0]?.annotations ?? {};
  const exp_alerts = labels.map((label) => {
    const next_step = CHECK_LABELS.includes(label)
      ? 'in prometheus.yml, rename that target label in the job ha.'
      : 'in prometheus.yml, add honor_labels: true to the job ha.';
    return {
      exp_labels: {
        cluster: label,
        job: 'ha',
        label,
        severity: 'warning',
        component: 'exporter',
      },
      exp_annotations: {
        summary: `${label}: the target label ${label} conflicts with the exporter's`,
        description: `${impact} Next step: ${next_step}`,
        impact,
        next_step,
        runbook_url,
      },
    };
  });
  const series = Object.assign(
    // Another exporter's series, which has one of our names.
    { 'drbd_resource_usable{job="other",instance="a",exported_resource="r0"}': 1 },
    ...LABELS.map((label) => scrape(label, honorsLabels)),
  );
  testRules([file], 60, [
    {
      ...simulateScrapes(series, 60, 420),
      alert_rule_test: [{ alertname: ALERT, eval_time: '7m', exp_alerts }],
    },
  ]);
}

test('each label that Prometheus renames raises a warning with its remedy', () => {
  expectConflicts(false, LABELS);
});

test('with honor_labels, only the target labels check and state raise it', () => {
  expectConflicts(true, CHECK_LABELS);
});
