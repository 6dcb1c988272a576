import { readFileSync } from 'node:fs';
import { test } from 'vitest';
import { PacemakerReader } from '../../exporter/collectors/pacemaker/reader.ts';
import { createDemo } from '../../exporter/demo/scenario.ts';
import { ClusterMonitor } from '../../exporter/monitor/cluster-monitor.ts';
import { answer, source } from '../collectors/pacemaker/situation.ts';
import { exposeText } from '../support/expose-text.ts';
import { testRules } from './alerts/promtool.ts';

const { panels }: { panels: { title: string; targets: { expr: string }[] }[] } =
  JSON.parse(readFileSync('dashboards/corosync-services.json', 'utf8'));

/**
 * What the exporter on node1 exposes, as series for promtool. `losses` is what the
 * scheduler says about a failure of that node.
 */
async function seriesIn(situation: string, instance = 'node1', losses = '') {
  const pacemaker = new PacemakerReader(
    source((name) => (name === 'losses' ? losses : answer(`${situation}-${name}`))),
  );
  const text = await exposeText(
    new ClusterMonitor({ corosync: createDemo(), join: false, sources: [pacemaker] }),
  )();
  return [...text.matchAll(/^(\w+)(?:\{(.*)\})? (\S+)$/gm)].map(
    ([, name, labels, value = '']) => ({
      series: `${name}{${[`cluster="lab",instance="${instance}"`, labels].filter(Boolean).join()}}`,
      values: value,
    }),
  );
}
/** Checks what a panel shows: the labels of its rows, and a value. */
function check(
  title: string,
  series: readonly { readonly series: string; readonly values: string }[],
  rows: readonly Readonly<Record<string, string | number>>[],
  eval_time = '0s',
): void {
  const expr = panels
    .find((panel) => panel.title === title)
    ?.targets[0]?.expr.replaceAll('$cluster', 'lab');
  const exp_samples = rows.map(({ value = 1, ...labels }) => ({
    labels: `{${Object.entries(labels).map(([label, text]) => `${label}="${text}"`)}}`,
    value,
  }));
  testRules([], 15, [
    { input_series: series, promql_expr_test: [{ expr, eval_time, exp_samples }] },
  ]);
}

/** Where each resource runs. */
const places = (states: Readonly<Record<string, string>>) =>
  Object.entries(states).map(([resource, state]) => ({ resource, state }));

test('where services run, and which could run on one node only', async () => {
  const rows = { vip: 'node1 only', nginx: 'node1 only', ping: '3 nodes', db: 'node2' };
  const losses = ['vip', 'nginx'].map(
    (id) => `<reason resource="${id}" kind="ban" name="vip" nodes="node2 node3"/>`,
  );
  const series = await seriesIn('banned', 'node1', losses.join(''));
  check('Where does it run?', series, places(rows));
});

test('a problem is one line that says since when, however many nodes report it', () => {
  const problem = (instance: string, about: string, severity: string) =>
    `corosync_exporter_problem{cluster="lab",instance="${instance}",about="${about}",problem="is missing",severity="${severity}"}`;
  const row = {
    cluster: 'lab',
    instance: 'node1',
    problem: 'is missing',
    severity: 'warning',
  };
  const series = [
    { series: problem('node1', 'node3', 'warning'), values: '_x20 1x30' },
    { series: problem('node2', 'node3', 'warning'), values: '_x24 1x30' },
    { series: problem('node1', 'node4', 'warning'), values: '1x10 stale' },
    // The exporter knows it for 11 minutes.
    { series: problem('node1', 'node5', 'warning'), values: '_x40 1x10' },
    {
      series:
        'corosync_exporter_alert{cluster="lab",instance="node1",about="node5",problem="is missing",severity="warning"}',
      values: '_x40 660x10',
    },
    {
      series:
        'ALERTS_FOR_STATE{cluster="lab",alertname="CorosyncSplitBrain",severity="critical"}',
      values: '540x80',
    },
    {
      series:
        'ALERTS_FOR_STATE{cluster="lab",alertname="CorosyncProblem",severity="critical"}',
      values: '540x80',
    },
  ];
  const split = {
    alertname: 'CorosyncSplitBrain',
    text: 'CorosyncSplitBrain',
    instance: 'all nodes',
  };
  check(
    'Problems',
    series,
    [
      { ...row, about: 'node3', text: 'node3 is missing', value: 0 },
      { ...row, about: 'node5', text: 'node5 is missing', value: 60_000 },
      { ...split, cluster: 'lab', severity: 'critical', value: 540_000 },
    ],
    '12m',
  );
});

test('a remote node is no problem', async () => {
  check('Problems', await seriesIn('remote-node'), []);
});

test('a node without quorum is not believed', async () => {
  const cutOff = (await seriesIn('standby', 'node1')).map(({ series, values }) => ({
    series,
    values: series.startsWith('corosync_quorum_quorate') ? '0' : values,
  }));
  const rows = { vip: 'node1', nginx: 'node1', ping: '3 nodes', db: 'node2' };
  const series = [...cutOff, ...(await seriesIn('healthy', 'node2'))];
  check('Where does it run?', series, places(rows));
});

/** What a query of the overview shows for each cluster. */
function checkOverview(
  panel: number,
  query: number,
  series: Readonly<Record<string, number>>,
  values: object,
): void {
  const { panels } = JSON.parse(
    readFileSync('dashboards/corosync-clusters.json', 'utf8'),
  );
  const { expr } = panels[panel].targets[query];
  const input_series = Object.entries(series).map(([series, value]) => ({
    series,
    values: `${value}`,
  }));
  const exp_samples = Object.entries(values).map(([cluster, value]) => ({
    labels: `{cluster="${cluster}"}`,
    value,
  }));
  testRules([], 15, [
    { input_series, promql_expr_test: [{ expr, eval_time: '0s', exp_samples }] },
  ]);
}

test('the overview shows clusters that are down, and a timeline only of clusters in trouble', () => {
  const node = (name: string, cluster: string, instance: number) =>
    `${name}{job="corosync",cluster="${cluster}",instance="node${instance}"}`;
  const both = (name: string, cluster: string) => ({
    [node(name, cluster, 1)]: 1,
    [node(name, cluster, 2)]: 1,
  });
  const healthy = (cluster: string) => ({
    ...both('up', cluster),
    ...both('corosync_up', cluster),
    ...both('corosync_quorum_quorate', cluster),
  });
  const series = {
    [node('up', 'dead', 1)]: 0,
    [node('up', 'stopped', 1)]: 1,
    [node('corosync_up', 'stopped', 1)]: 0,
    ...healthy('half'),
    [node('corosync_quorum_quorate', 'half', 1)]: 0,
    ...healthy('whole'),
  };
  checkOverview(1, 2, series, { dead: 0, stopped: 0, half: 1, whole: 2 });
  checkOverview(2, 0, series, { dead: 0, stopped: 0, half: 0.5 });
});

test('the overview shows the worst alert of each cluster', () => {
  const alert = (name: string, cluster: string, severity: string, state = 'firing') =>
    `ALERTS{alertname="${name}",alertstate="${state}",cluster="${cluster}",severity="${severity}"}`;
  const series = {
    [alert('CorosyncQuorumLost', 'lost', 'critical')]: 1,
    [alert('CorosyncNodeMissing', 'lost', 'warning')]: 1,
    [alert('PacemakerDown', 'late', 'warning')]: 1,
    [alert('CorosyncQuorumLost', 'late', 'critical', 'pending')]: 1,
    [alert('ProxmoxGuestDown', 'guests', 'warning')]: 1,
    [alert('DiskFull', 'other', 'critical')]: 1,
  };
  checkOverview(1, 0, series, { lost: 2, late: 1, guests: 1 });
});
