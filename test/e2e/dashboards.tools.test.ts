import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { PacemakerStatusReader } from '../../exporter/collectors/pacemaker/reading/reader.ts';
import {
  createDemoCorosync,
  setSimulatedLinkState,
} from '../../exporter/demo/scenario.ts';
import { ClusterMonitor } from '../../exporter/monitor/cluster-monitor.ts';
import {
  createHelperOutput,
  readRecordedXml,
} from '../collectors/pacemaker/situation.ts';
import { createScraper } from '../support/expose-text.ts';
import { parseExposition, testRules } from './alerts/promtool.ts';

const panels: { title: string; targets: { expr: string }[] }[] = [
  'services',
  'cluster',
].flatMap(
  (name) => JSON.parse(readFileSync(`dashboards/corosync-${name}.json`, 'utf8')).panels,
);

const formatLabels = (labels: object) =>
  `{${Object.entries(labels).map(([name, value]) => `${name}="${value}"`)}}`;

const toInputSeries = (text: string, instance: string) =>
  Object.entries(parseExposition(text, instance)).map(([series, value]) => ({
    series,
    values: `${value}`,
  }));

/**
 * Returns the metrics for a recorded Pacemaker status, as input for promtool. `losses` is the
 * helper's failover prediction for the node.
 */
async function exposeSituation(situation: string, instance = 'node1', losses = '') {
  const pacemaker = new PacemakerStatusReader(
    createHelperOutput((name) =>
      name === 'losses' ? losses : readRecordedXml(`${situation}-${name}`),
    ),
  );
  const text = await createScraper(
    new ClusterMonitor({
      corosync: createDemoCorosync(),
      joinsGroups: false,
      readers: [pacemaker],
    }),
  )();
  return toInputSeries(text, instance);
}

/** Asserts the labels and values of the series that a panel shows. */
function expectPanel(
  title: string,
  series: readonly { readonly series: string; readonly values: string }[],
  rows: readonly Readonly<Record<string, string | number>>[],
  eval_time = '0s',
): void {
  const query = panels
    .find((panel) => panel.title.startsWith(title))
    ?.targets[0]?.expr.replaceAll('$cluster', 'lab')
    .replaceAll('$job', 'ha')
    .replaceAll('$__range', '1h')
    .replaceAll('$__interval', '15s');
  // Of several nodes that report the same row, `topk` picks any one.
  const expr = `max without (rank) (label_replace(${query}, "instance", "node1", "instance", "node."))`;
  const exp_samples = rows.map(({ value = 1, ...labels }) => ({
    labels: formatLabels(labels),
    value,
  }));
  testRules([], 15, [
    { input_series: series, promql_expr_test: [{ expr, eval_time, exp_samples }] },
  ]);
}

/** Where each resource runs. */
const places = (states: Readonly<Record<string, string>>) =>
  Object.entries(states).map(([resource, state]) => ({ resource, state }));

test('the placement panel shows where resources run, and which cannot fail over', async () => {
  const rows = { vip: 'node1 only', nginx: 'node1 only', ping: '3 nodes', db: 'node2' };
  const losses = ['vip', 'nginx'].map(
    (id) => `<reason resource="${id}" kind="ban" name="vip" nodes="node2 node3"/>`,
  );
  const series = await exposeSituation('banned', 'node1', losses.join(''));
  expectPanel('Placement', series, places(rows));
});

test('a problem is one row with its start, cause and next step, however many nodes report it', () => {
  const missing = (node: string) => ({
    cluster: 'lab',
    about: node,
    problem: 'CorosyncNodeMissing',
    severity: 'warning',
  });
  const identity = (node: string) => ({
    cluster: 'lab',
    check: 'CorosyncNodeMissing',
    node,
  });
  const health = (node: string, state: string) => ({
    ...missing(node),
    ...identity(node),
    state,
  });
  const advice = {
    summary: 'node3 is offline',
    cause: 'it crashed',
    command: 'ping node3',
  };
  const pendingAdvice = { summary: 'node4 is offline', command: 'ping node4' };
  const split = {
    cluster: 'lab',
    alertname: 'CorosyncSplitBrain',
    severity: 'critical',
  };
  const series = (name: string, labels: object, value = 1) => ({
    series: name + formatLabels(labels),
    values: `${value}x50`,
  });
  const instance = 'node1';
  const input = [
    ...['node1', 'node2'].flatMap((reporter) => [
      series('corosync_health_check', {
        ...health('node3', 'firing'),
        instance: reporter,
      }),
      series('corosync_health_check_info', {
        ...identity('node3'),
        ...advice,
        state: 'firing',
        instance: reporter,
      }),
      series('corosync_exporter_problem', { ...missing('node3'), instance: reporter }),
      series(
        'corosync_exporter_alert',
        { ...missing('node3'), instance: reporter },
        660,
      ),
    ]),
    series('corosync_health_check', { ...health('node4', 'pending'), instance }),
    series('corosync_exporter_problem', { ...missing('node4'), instance }),
    series('corosync_health_check_info', {
      ...identity('node4'),
      ...pendingAdvice,
      state: 'pending',
      instance,
    }),
    // In a mass failure, a check has no texts.
    series('corosync_health_check', { ...health('node5', 'pending'), instance }),
    series('corosync_exporter_problem', { ...missing('node5'), instance }),
    // An exporter leaves this one to another node, which no longer reports it.
    series('corosync_exporter_problem', { ...missing('node6'), instance: 'node2' }),
    series('ALERTS_FOR_STATE', split, 540),
    series('ALERTS', { ...split, alertstate: 'firing' }),
    series('ALERTS_FOR_STATE', { ...split, alertname: 'CorosyncQuorumLost' }, 700),
    series('ALERTS', {
      ...split,
      alertname: 'CorosyncQuorumLost',
      alertstate: 'pending',
    }),
    series('ALERTS_FOR_STATE', { ...split, alertname: 'CorosyncProblem' }, 540),
  ];
  const rows = [
    {
      ...split,
      check: 'CorosyncSplitBrain',
      summary: 'CorosyncSplitBrain',
      cause: 'CorosyncSplitBrain',
      command: 'CorosyncSplitBrain',
      state: 'firing',
      order: 'firing critical 0 lab CorosyncSplitBrain',
      value: 540_000,
    },
    {
      ...health('node3', 'firing'),
      ...advice,
      instance,
      order: 'firing warning 1 lab node3 is offline',
      value: 60_000,
    },
    {
      ...health('node4', 'pending'),
      ...pendingAdvice,
      instance,
      severity: 'pending',
      order: 'pending warning 1 lab node4 is offline',
      value: 0,
    },
    {
      ...health('node5', 'pending'),
      summary: 'CorosyncNodeMissing node5',
      command: 'corosync-exporter check --now',
      instance,
      severity: 'pending',
      state: 'pending',
      order: 'pending warning 1 lab CorosyncNodeMissing node5',
      value: 0,
    },
  ];
  expectPanel('Problems', input, rows, '12m');
});

test('the quorum panel does not say quorate if two clusters share the label', () => {
  const series = ['berlin', 'munich'].flatMap((name, quorate) =>
    toInputSeries(
      `corosync_cluster_info{cluster_name="${name}"} 1\ncorosync_quorum_quorate ${quorate}`,
      name,
    ),
  );
  expectPanel('Quorum', series, [{ value: 2 }]);
});

test('the first row of the cluster dashboard shows a lost quorum, the offline nodes and their links', async () => {
  const corosync = createDemoCorosync();
  const expose = createScraper(new ClusterMonitor({ corosync, joinsGroups: false }));
  await expose();
  corosync.join([1, 2]);
  for (const id of [3, 4, 5]) setSimulatedLinkState(corosync, id, 0, false);
  const text = await expose();
  const series = toInputSeries(text, 'node1');
  const linksDown = text.match(/^corosync_link_connected.* 0$/gm)?.length ?? 0;
  expect(linksDown).toBeGreaterThan(0);
  const expected = {
    Quorum: 0,
    Members: 2,
    'Nodes offline': 3,
    'Votes to spare': -1,
    'Links down': linksDown,
  };
  for (const [title, value] of Object.entries(expected))
    expectPanel(title, series, [{ value }]);
  const values = Object.fromEntries(
    series.map((each) => [each.series, Number(each.values)]),
  );
  expectOverview('Clusters', 5, values, { lab: linksDown });
});

test('link quality is poor while a link check fails, and unknown without measurements', () => {
  const measured = 'corosync_link_recent_latency_seconds{link="0"} 0.001';
  const failing = 'corosync_health_check{check="CorosyncNetworkTrouble"} 1';
  const expectQuality = (text: string, values: readonly number[]) =>
    expectPanel(
      'Link quality',
      toInputSeries(text, 'node1'),
      values.map((value) => ({ value })),
    );
  expectQuality(measured, [0]);
  expectQuality(`${measured}\n${failing}`, [1]);
  expectQuality('corosync_up 1', []);
});

test('the loss panel shows a measured loss of zero, so that it differs from missing data', () => {
  const text = [0, 0.05]
    .map((ratio, link) => `corosync_link_recent_loss_ratio{link="${link}"} ${ratio}`)
    .join('\n');
  expectPanel('Packet loss', toInputSeries(text, 'node1'), [
    { cluster: 'lab', instance: 'node1', job: 'corosync', link: 0, value: 0 },
    { cluster: 'lab', instance: 'node1', job: 'corosync', link: 1, value: 0.05 },
  ]);
});

test('links that are down do not displace those that still work', () => {
  const links = [0, 1, 2, 3, 4, 5, 6, 7];
  const text = links.flatMap((link) => [
    `corosync_link_recent_loss_ratio{link="${link}"} ${link}`,
    `corosync_link_connected{link="${link}"} ${Number(link === 0)}`,
  ]);
  const target = { cluster: 'lab', instance: 'node1', job: 'corosync' };
  expectPanel(
    'Packet loss',
    toInputSeries(text.join('\n'), 'node1'),
    [0, 2, 3, 4, 5, 6, 7].map((link) => ({ ...target, link, value: link })),
  );
});

test('a remote node is not listed as a problem', async () => {
  expectPanel('Problems', await exposeSituation('remote-node'), [
    { severity: 'ok', summary: 'No problems', value: -1 },
  ]);
});

test('"No problems" is not claimed without a responding Corosync', () => {
  expectPanel('Problems', toInputSeries('corosync_up 0', 'node1'), []);
});

test('an unreachable node is shown under any job name, but targets of other exporters are not', () => {
  const series = ['corosync', 'ha', 'other'].map((job) => ({
    series: `up{job="${job}",cluster="lab",instance="${job}"}`,
    values: '0',
  }));
  expectPanel('Node history', series, [
    { instance: 'corosync', value: 3 },
    { instance: 'ha', value: 3 },
  ]);
});

test('the placement panel ignores a node without quorum', async () => {
  const cutOff = (await exposeSituation('standby', 'node1')).map(
    ({ series, values }) => ({
      series,
      values: series.startsWith('corosync_quorum_quorate') ? '0' : values,
    }),
  );
  const rows = { vip: 'node1', nginx: 'node1', ping: '3 nodes', db: 'node2' };
  const series = [...cutOff, ...(await exposeSituation('healthy', 'node2'))];
  expectPanel('Placement', series, places(rows));
});

/** Asserts the value that a query of the overview has for each cluster. */
function expectOverview(
  title: string,
  query: number,
  series: Readonly<Record<string, number>>,
  values: object,
): void {
  const { panels } = JSON.parse(
    readFileSync('dashboards/corosync-clusters.json', 'utf8'),
  );
  const expr = panels
    .find((panel) => panel.title === title)
    .targets[query].expr.replaceAll('$job', 'ha')
    .replaceAll('$__interval', '15s');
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
    `${name}{job="ha",cluster="${cluster}",instance="node${instance}"}`;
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
  expectOverview('Clusters', 2, series, { dead: 0, stopped: 0, half: 1, whole: 2 });
  expectOverview('Nodes with quorum', 0, series, { dead: 0, stopped: 0, half: 0.5 });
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
    'corosync_up{cluster="lost"}': 1,
    'corosync_up{cluster="calm"}': 1,
    'up{job="node",cluster="other"}': 0,
  };
  expectOverview('Clusters', 0, series, { lost: 2, late: 1, guests: 1, calm: 0 });
});
