import { readFileSync } from 'node:fs';
import { expect } from 'vitest';
import { parse } from 'yaml';
import { getLegacyLabels } from '../../../exporter/compat/phrases.ts';
import { allChecks, checksByComponent } from '../../../exporter/health/catalog.ts';
import { getPrometheusAlertSeverity } from '../../../exporter/health/severity.ts';
import type { CheckDefinition } from '../../../exporter/model/check.ts';
import {
  formatProblemImpact,
  formatProblemSummary,
} from '../../../exporter/model/problem.ts';
import { findAlertingFiles, ruleFiles } from '../../support/rule-files.ts';
import { createSample, expose, keep, NODE1_ISOLATED } from './check-series.ts';
import {
  readRules,
  type Series,
  type SeriesValue,
  simulateScrapes,
  slowTest,
  test,
  testRules,
} from './promtool.ts';

// Tests the generated rules with promtool, on what the exporter really exposes for each check.

const DOCS = `${JSON.parse(readFileSync('package.json', 'utf8')).homepage}/blob/main/docs`;

const moveToCluster = (name: string, cluster: string): string =>
  name.replace('cluster="lab"', `cluster="${cluster}"`);
const HEALTH = /^corosync_(health|exporter_alert|quorum_quorate)/;

test('each check raises one alert, with its summary, impact, cause, next step and runbook', async () => {
  const input: Record<string, SeriesValue> = {};
  const expected = new Map<string, object[]>([['CorosyncProblem', []]]);
  for (const { name: component, checks } of checksByComponent) {
    for (const check of checks) {
      // Each check has a cluster of its own, so that one run of promtool tests them all.
      const cluster = `${check.id}-${check.variant}`;
      const problem = createSample(check);
      const nodes = check.perInstance ? ['node1'] : ['node2', 'node1'];
      const series = await Promise.all(nodes.map((node) => expose([problem], node)));
      const lacksQuorum = check.id === 'CorosyncNodeWithoutQuorum';
      const preface = lacksQuorum ? 'Another node has quorum. ' : '';
      const alert = {
        exp_labels: {
          cluster,
          severity: getPrometheusAlertSeverity(check),
          component,
          ...(check.perInstance && { job: 'corosync', instance: 'node1' }),
          ...(check.variant && { variant: check.variant }),
          ...problem.labels,
          ...getLegacyLabels(problem),
        },
        exp_annotations: {
          summary: `${cluster}: ${formatProblemSummary(problem)}`,
          description: `${preface}${formatProblemImpact(problem)} Cause: the "cause". Next step, on node1: true   # comment`,
          cause: 'the "cause".',
          impact: `${preface}${formatProblemImpact(problem)}`,
          next_step: 'on node1: true   # comment',
          runbook_url: `${DOCS}/alerts.md#${check.id.toLowerCase()}`,
        },
      };
      const exposed = {
        ...keep(Object.assign({}, ...series), HEALTH),
        ...(lacksQuorum && NODE1_ISOLATED),
      };
      for (const [name, value] of Object.entries(exposed))
        input[moveToCluster(name, cluster)] = value;
      expected.set(check.id, [...(expected.get(check.id) ?? []), alert]);
    }
  }
  const alert_rule_test = Array.from(expected, ([alertname, exp_alerts]) => ({
    alertname,
    eval_time: '1m',
    exp_alerts,
  }));
  testRules(ruleFiles, 60, [{ ...simulateScrapes(input, 60, 60), alert_rule_test }]);
});

/** The labels that the expressions of 0.5.0 gave each alert, besides `severity`. */
const RELEASED_LABELS: Readonly<Record<string, string>> = {
  CorosyncQuorumLost: 'cluster',
  CorosyncSilent: 'cluster',
  CorosyncNoTargets: 'job',
  CorosyncNodeWithoutQuorum: 'cluster job instance',
  CorosyncSplitBrain: 'cluster',
  CorosyncDown: 'cluster job instance',
  CorosyncSyncStuck: 'cluster job instance',
  CorosyncNodeMissing: 'cluster node_id node',
  CorosyncNodeVanished: 'cluster node_id node',
  CorosyncOneVoteFromQuorumLoss: 'cluster',
  CorosyncQdeviceNotVoting: 'cluster job instance',
  CorosyncLinkDown: 'cluster job instance node_id node link',
  CorosyncRingFaulty: 'cluster job instance ring',
  CorosyncNetworkTrouble: 'cluster job instance',
  CorosyncStarved: 'cluster job instance',
  CorosyncCannotWrite: 'cluster job instance',
  CorosyncCpgGroupIncomplete: 'cluster group node_id node',
  CorosyncConfigDiffers: 'cluster',
  CorosyncConfigReloadFailed: 'cluster job instance',
  CorosyncExporterDown: 'cluster job instance',
  DrbdNoCompleteCopy: 'cluster resource volume',
  DrbdBlocked: 'cluster resource',
  DrbdCopyOld: 'cluster resource volume node',
  DrbdDown: 'cluster job instance',
  PacemakerResourceDown: 'cluster resource',
  PacemakerNodeUnclean: 'cluster node',
  PacemakerResourceDuplicate: 'cluster resource',
  PacemakerResourceStarting: 'cluster resource',
  PacemakerSbdDown: 'cluster group node_id node',
  PacemakerSbdCannotFence: 'cluster instance',
  PacemakerFailoverNotReady: 'cluster node',
  PacemakerResourceFailing: 'cluster resource node',
  // It has `node` or `resource`, or neither in maintenance mode.
  PacemakerUnattended: 'cluster node? resource?',
  PacemakerFencingDisabled: 'cluster',
  PacemakerSbdMissing: 'cluster group node_id node',
  PacemakerSbdDeviceDown: 'cluster job instance device',
  PacemakerDown: 'cluster job instance node',
  ProxmoxGuestDown: 'cluster guest',
  ProxmoxFailoverNotReady: 'cluster node',
  ProxmoxHaDown: 'cluster instance',
  ProxmoxMaintenance: 'cluster job instance',
};

slowTest(
  'all 41 alerts of 0.5.0 fire with their released name, severity and labels',
  async () => {
    const released = findAlertingFiles('0.5.0')
      .rules.flatMap(readRules)
      .filter(({ alert }) => alert);
    expect(released.map(({ alert }) => alert).sort()).toEqual(
      Object.keys(RELEASED_LABELS).sort(),
    );
    expect(released).toHaveLength(41);

    const target = (cluster: string) =>
      `job="corosync",cluster="${cluster}",instance="node1"`;
    const node2 = 'node_id="2",node="node2"';
    const everything: Series = {
      ...keep(await expose(allChecks.map(createSample), 'node1'), HEALTH),
      ...NODE1_ISOLATED,
      [`up{${target('dead')}}`]: 0,
      [`up{${target('inquorate')}}`]: 1,
      [`corosync_up{${target('inquorate')}}`]: 1,
      [`corosync_quorum_quorate{${target('inquorate')}}`]: 0,
      [`up{${target('split')}}`]: 1,
      [`corosync_up{${target('split')}}`]: 1,
      [`corosync_quorum_lost_seconds{${target('inquorate')}}`]: 60,
      [`corosync_quorum_quorate{${target('split')}}`]: 1,
      [`corosync_membership_member{${target('split')},${node2}}`]: 0,
      [`corosync_node_info{${target('split')},${node2},local="true"}`]: 1,
    };
    const tests = [everything, {}].map((series) => ({
      ...simulateScrapes(series, 60, 600),
      promql_expr_test: released
        .filter(
          ({ alert }) => (alert === 'CorosyncNoTargets') !== (series === everything),
        )
        .flatMap(({ alert = '', labels }) => {
          const firing = `alertname="${alert}", alertstate="firing"`;
          const names = `${RELEASED_LABELS[alert]}`.split(' ');
          const required = names
            .filter((name) => !name.endsWith('?'))
            .map((name) => `${name}!=""`);
          const complete = `ALERTS{${firing}, severity="${labels?.severity}", ${required.join(', ')}}`;
          return [
            `count(${complete}) == bool count(ALERTS{${firing}})`,
            ...names
              .filter((name) => name.endsWith('?'))
              .map((name) => `group(ALERTS{${firing}, ${name.slice(0, -1)}!=""})`),
          ].map((expr) => ({
            expr,
            eval_time: '9m',
            exp_samples: [{ labels: '{}', value: 1 }],
          }));
        }),
    }));
    testRules(ruleFiles, 60, tests);
  },
);

const resourceDown = allChecks.find(
  ({ id }) => id === 'PacemakerResourceDown',
) as CheckDefinition;

/** The series of a cluster, and how many alerts of each name must be firing after 12 minutes. */
type Case = readonly [series: Series, counts: Readonly<Record<string, number>>];

/** Lists the cases in which exporters of several releases, or several exporters, see one fault. */
async function listCases(): Promise<Readonly<Record<string, Case>>> {
  const problems = [createSample(resourceDown)];
  const current = await expose(problems, 'node1');
  const peer = await expose(problems, 'node2');
  const peerOf060 = keep(peer, /^(up|corosync_up|corosync_exporter_alert)/);
  const peerOf050 = {
    ...keep(peer, /^(up|corosync_up|corosync_exporter_problem)/),
    'corosync_exporter_build_info{cluster="lab",instance="node2",version="0.5.0"}': 1,
  };
  const override = (names: RegExp, value: SeriesValue): Series =>
    Object.fromEntries(Object.keys(keep(current, names)).map((name) => [name, value]));
  const firstMinute = override(/^corosync_exporter_alert/, 0);
  const { legacy: _, ...newCheck } = { ...resourceDown, id: 'CheckOfALaterRelease' };
  const shared = allChecks
    .filter(
      ({ id, variant }) =>
        id === 'ProxmoxMaintenance' ||
        variant === 'manager' ||
        (id === 'CorosyncLinkDown' && variant === 'network'),
    )
    .filter(({ perInstance }) => perInstance)
    .map(createSample);
  return {
    'only an exporter of 0.6.0 reports a problem': [peerOf060, { CorosyncProblem: 1 }],
    'an exporter of 0.6.0 and a current one report it': [
      { ...peerOf060, ...current },
      { PacemakerResourceDown: 1 },
    ],
    'an exporter of 0.6.0 resolves it 90 seconds after a current one': [
      {
        ...peerOf060,
        ...Object.fromEntries(
          Object.keys(keep(peerOf060, /alert/)).map((name) => [
            name,
            (second) => (second < 600 ? 1 : 'stale'),
          ]),
        ),
        ...current,
        ...override(HEALTH, (second) => (second < 450 ? 1 : 'stale')),
      },
      {},
    ],
    'only an exporter of 0.5.0 reports a critical problem': [
      peerOf050,
      { CorosyncProblem: 1, CorosyncExporterOld: 1 },
    ],
    'an exporter of 0.5.0 and a current one report it': [
      { ...peerOf050, ...current },
      { PacemakerResourceDown: 1, CorosyncExporterOld: 1 },
    ],
    'a check is newer than the rules': [
      await expose([createSample(newCheck)], 'node1'),
      { CorosyncProblem: 1 },
    ],
    'in the first minute, a current exporter can leave the named alert to a peer': [
      {
        ...keep(current, /^(up|corosync_up|corosync_exporter_collector_success)/),
        ...firstMinute,
      },
      {},
    ],
    'in the first minute, an exporter of 0.6.0 is reported at once': [
      { ...keep(current, /^(up|corosync_up)/), ...firstMinute },
      { CorosyncProblem: 1 },
    ],
    // There is no staleness marker, and the last sample is 3 min 15 s old.
    'an alert ends while Prometheus restarts': [
      {
        ...current,
        ...override(/^corosync_(health|exporter_alert)/, (second) =>
          second < 540 ? 60 : undefined,
        ),
      },
      {},
    ],
    'several exporters claim a fault': [
      { ...(await expose(shared, 'node1')), ...(await expose(shared, 'node2')) },
      { CorosyncLinkDown: 1, ProxmoxHaDown: 1, ProxmoxMaintenance: 1 },
    ],
  };
}

test('a fault raises one alert while it lasts, and CorosyncProblem only in place of a named one', async () => {
  // Each case has a cluster of its own, because promtool needs half a second to load the rules.
  const cases = Object.entries(await listCases());
  const input = cases.flatMap(([cluster, [series]]) =>
    Object.entries(series).map(([name, value]) => [
      moveToCluster(name, cluster),
      value,
    ]),
  );
  const exp_samples = cases.flatMap(([cluster, [, counts]]) =>
    Object.entries(counts).map(([name, value]) => ({
      labels: `{alertname="${name}",cluster="${cluster}"}`,
      value,
    })),
  );
  const expr = 'count by (cluster, alertname) (ALERTS{alertstate="firing"})';
  testRules(ruleFiles, 60, [
    {
      ...simulateScrapes(Object.fromEntries(input), 60, 720),
      promql_expr_test: [{ expr, eval_time: '12m', exp_samples }],
    },
  ]);
});

test('the PrometheusRule for Kubernetes has the same rules', () => {
  const read = (file: string) => parse(readFileSync(file, 'utf8'));
  expect(read('config/prometheus-rule.yml').spec).toEqual(read('config/alerts.yml'));
});

test('kubectl apply can record the PrometheusRule in its annotation', () => {
  const text = readFileSync('config/prometheus-rule.yml', 'utf8');
  // kubectl stores JSON, in which Go writes each of <, > and & as six characters.
  const recorded = JSON.stringify(parse(text)).replace(/[<>&]/g, '\\u0000');
  expect(Buffer.byteLength(recorded)).toBeLessThan(262_144);
});

test('the rules without a comment have the shape that the header describes', () => {
  const expressions = Array.from(
    readFileSync('config/alerts.yml', 'utf8').matchAll(
      /(?<!#.*\n) {6}- alert: (\w+)\n +expr: (?:\|-\n)?(.*)/g,
    ),
  );
  expect(Math.round(expressions.length / 10)).toBe(9);
  for (const [, alert, expression] of expressions)
    expect(expression).toContain(
      `(last_over_time(corosync_health_check{check="${alert}", state="firing"}[3m])`,
    );
});
