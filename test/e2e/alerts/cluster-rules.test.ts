import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { stringify } from 'yaml';
import { PROMETHEUS_ONLY_ALERTS } from '../../../exporter/health/catalog.ts';
import { ruleFiles } from '../../support/rule-files.ts';
import { tempDir } from '../../support/temp-dir.ts';
import {
  readRules,
  type Series,
  simulateScrapes,
  test,
  testRules,
} from './promtool.ts';

// Tests the alerts that are written in PromQL, with promtool and constructed scrapes.

const LOST = 'CorosyncQuorumLost';
const ISOLATED = 'CorosyncNodeWithoutQuorum';
const NO_TARGETS = 'CorosyncNoTargets';
const CHECK_ALERTS = [
  ISOLATED,
  'CorosyncNodeMissing',
  'CorosyncLinkDown',
  'DrbdBlocked',
];
const ALL = [1, 2, 3];

/** The series of one scrape, without the target's labels. Undefined if there was no scrape. */
type Scrape = Readonly<Record<string, number>> | undefined;
/** What Prometheus finds on a node, by the seconds since the fault began. */
type Node = (second: number, id: number) => Scrape;

const FAULT_AT = 180;
const UNREACHABLE = { up: 0 };
const COROSYNC_DOWN = { up: 1, corosync_up: 0 };
const LOSSES = 'corosync_quorum_losses_total';
const TRANSITIONS = 'corosync_quorum_transitions_total{to="inquorate"}';
const EVALUATES = { 'corosync_exporter_collector_success{collector="corosync"}': 1 };
const CHECK = 'corosync_health_check{check="CorosyncNodeWithoutQuorum",state="firing"}';

const quorate = (id: number, members = ALL): NonNullable<Scrape> => ({
  up: 1,
  corosync_up: 1,
  corosync_quorum_quorate: 1,
  corosync_quorum_lost_seconds: 0,
  [`corosync_node_info{node_id="${id}",node="node${id}",local="true"}`]: 1,
  ...Object.fromEntries(
    ALL.map((each) => [
      `corosync_membership_member{node_id="${each}",node="node${each}"}`,
      Number(members.includes(each)),
    ]),
  ),
});

/** A node without quorum. Without further series, its exporter evaluates no checks. */
const inquorateWith =
  (more: Scrape = {}): Node =>
  (second, id) => ({
    ...quorate(id, [id]),
    corosync_quorum_quorate: 0,
    corosync_quorum_lost_seconds: second,
    ...more,
  });
const inquorateAfter =
  (delay: number): Node =>
  (second, id) =>
    inquorateWith({ ...EVALUATES, ...(second >= delay && { [CHECK]: 1 }) })(second, id);
const inquorate = inquorateAfter(20);
const healthy: Node = (_, id) => quorate(id);
const majority: Node = (_, id) => quorate(id, [2, 3]);
const poweredOff: Node = () => UNREACHABLE;
const crashed: Node = () => COROSYNC_DOWN;
const unscraped: Node = () => undefined;
const forced: Node = (_, id) => quorate(id, [id]);
const healthyWith =
  (series: string): Node =>
  (_, id) => ({ ...quorate(id), [series]: 1 });
const booted: Node = inquorateWith({
  ...EVALUATES,
  [CHECK.replace('firing', 'pending')]: 1,
});
const blockedReplica = healthyWith(
  'corosync_health_check{check="DrbdBlocked",state="firing",resource="r0"}',
);
const linkDown = healthyWith(
  'corosync_health_check{check="CorosyncLinkDown",state="firing",link="1",about="Link 1"}',
);
const missesNode1: Node = (_, id) => ({
  ...quorate(id, [2, 3]),
  'corosync_health_check{check="CorosyncNodeMissing",state="pending"}': 1,
});
const reportsNode1: Node = (_, id) => ({
  ...quorate(id, [2, 3]),
  'corosync_health_check{check="CorosyncNodeMissing",state="firing"}': 1,
});
const showsLockOfNode1 = healthyWith(
  'corosync_exporter_reboot_lock_expiry_timestamp_seconds{node_id="1",node="node1"}',
);
const sparesNode1 =
  (members: number[]): Node =>
  (_, id) => ({
    ...quorate(id, members),
    'corosync_node_usually_off{node_id="1",node="node1"}': 1,
  });
const pending = (check: string): Node =>
  healthyWith(`corosync_health_check{check="${check}",state="pending"}`);
const renamed: Node = () => ({
  up: 1,
  corosync_up: 1,
  'corosync_node_info{node_id="1",node="new",local="true"}': 1,
});
const flapping: Node = (second, id) => ({
  ...quorate(id),
  [LOSSES]: Math.floor(second / 40),
  [TRANSITIONS]: Math.floor(second / 40),
});
/** Its counters rise after a minute. A restart of Corosync is a transition, but no loss. */
const counts =
  (losses: number, restarts = 0): Node =>
  (second, id) => ({
    ...quorate(id),
    [LOSSES]: second < 60 ? 0 : losses,
    [TRANSITIONS]: second < 60 ? 0 : losses + restarts,
  });
const until =
  (end: number, first: Node, then: Node): Node =>
  (second, id) =>
    (second < end ? first : then)(second, id);
/** The node's exporter does not answer for two minutes. */
const pause = (node: Node): Node => until(120, node, until(240, poweredOff, node));

interface Case {
  readonly name: string;
  readonly nodes: readonly [Node, Node, Node];
  /** The seconds after the fault at which each alert first and last fires. It has no break, and no other may fire. */
  readonly alerts: Readonly<Record<string, readonly [first: number, last?: number]>>;
  readonly intervalSeconds?: number;
  readonly job?: string;
  /** Prometheus restarts as the fault begins, so the series that end then get no staleness marker. */
  readonly restarts?: boolean;
}

// biome-ignore format: a table
const CASES: readonly Case[] = [
  { name: 'every node is isolated', nodes: [inquorate, inquorate, inquorate], alerts: { [LOST]: [30] } },
  { name: 'two nodes lose power', nodes: [inquorate, poweredOff, poweredOff], alerts: { [LOST]: [45], CorosyncExporterDown: [315] } },
  { name: 'two nodes lose power, with one scrape a minute', nodes: [inquorate, poweredOff, poweredOff], intervalSeconds: 60, alerts: { [LOST]: [105], CorosyncExporterDown: [345] } },
  { name: 'Corosync dies on two nodes during a restart', nodes: [inquorate, crashed, crashed], restarts: true, alerts: { [LOST]: [45] } },
  { name: 'Corosync dies on one node during a restart', nodes: [crashed, majority, majority], restarts: true, alerts: {} },
  { name: 'an exporter without checks has no quorum', nodes: [inquorateWith(), crashed, inquorateWith()], alerts: { [LOST]: [45] } },
  { name: 'the health checks fail', nodes: [inquorateWith({ ...EVALUATES, 'corosync_exporter_collector_success{collector="health"}': 0 }), crashed, crashed], alerts: { [LOST]: [45] } },
  { name: 'a check reports that the health checks fail', nodes: [inquorateWith({ ...EVALUATES, 'corosync_health_check{check="CorosyncExporterCollectorFailed",collector="health"}': 1 }), crashed, crashed], alerts: { [LOST]: [45] } },
  { name: 'exporter.yml mutes the check', nodes: [inquorateAfter(Infinity), crashed, crashed], alerts: {} },
  { name: 'exporter.yml extends the delay', nodes: [inquorateAfter(120), crashed, crashed], alerts: { [LOST]: [135] } },
  { name: 'one node is isolated', nodes: [inquorate, majority, majority], alerts: { [ISOLATED]: [30] } },
  { name: 'a node without checks is isolated', nodes: [inquorateWith(), majority, majority], alerts: { [ISOLATED]: [30] } },
  { name: 'Corosync dies on an isolated node during a restart', nodes: [until(60, inquorate, crashed), majority, majority], restarts: true, alerts: { [ISOLATED]: [30, 210] } },
  { name: 'an isolated node loses power during a restart', nodes: [until(60, inquorate, poweredOff), majority, majority], restarts: true, alerts: { [ISOLATED]: [30, 210], CorosyncExporterDown: [375] } },
  { name: 'a member of a quorate partition has no quorum', nodes: [inquorate, healthy, healthy], alerts: { [ISOLATED]: [165] } },
  { name: "the quorate node's exporter misses two scrapes", nodes: [inquorate, until(60, majority, until(90, poweredOff, majority)), crashed], alerts: { [ISOLATED]: [30] } },
  { name: "the quorate node's exporter misses one of the scrapes a minute", nodes: [inquorate, until(60, majority, until(120, poweredOff, majority)), crashed], intervalSeconds: 60, alerts: { [ISOLATED]: [45] } },
  { name: 'a total partition reaches Prometheus node by node', nodes: [inquorate, until(60, healthy, inquorate), until(60, healthy, inquorate)], intervalSeconds: 60, alerts: { [LOST]: [105] } },
  { name: 'the return of quorum reaches Prometheus node by node', nodes: [until(135, inquorate, healthy), until(90, inquorate, healthy), until(90, inquorate, healthy)], alerts: { [LOST]: [30, 120] } },
  { name: 'Prometheus returns, and scrapes the isolated node first', nodes: [until(165, unscraped, inquorate), until(180, unscraped, majority), until(180, unscraped, majority)], alerts: { CorosyncSilent: [120, 165], [ISOLATED]: [195] } },
  { name: 'quorum flaps between the scrapes', nodes: [flapping, flapping, flapping], alerts: { CorosyncQuorumInterrupted: [45], CorosyncQuorumFlapping: [135] } },
  { name: 'quorum is lost once between two scrapes', nodes: [counts(1), counts(1), counts(1)], alerts: { CorosyncQuorumInterrupted: [75] } },
  { name: 'one node loses quorum between two scrapes', nodes: [counts(1), counts(0), counts(0)], alerts: {} },
  { name: 'Corosync restarts four times on every node', nodes: [counts(0, 4), counts(0, 4), counts(0, 4)], alerts: {} },
  { name: 'three crashes on one node cost the other its quorum', nodes: [counts(3), counts(0, 3), crashed], alerts: { CorosyncQuorumFlapping: [75, 345] } },
  { name: 'one node flaps between the scrapes', nodes: [flapping, (_, id) => ({ ...quorate(id, [2, 3]), [LOSSES]: 0, [TRANSITIONS]: 0 }), majority], alerts: {} },
  { name: 'two partitions are quorate', nodes: [forced, majority, majority], alerts: { CorosyncSplitBrain: [105] } },
  { name: 'all nodes lose power', nodes: [poweredOff, poweredOff, poweredOff], alerts: { CorosyncSilent: [60], CorosyncExporterDown: [315] } },
  { name: 'all nodes lose power, with one scrape a minute', nodes: [poweredOff, poweredOff, poweredOff], intervalSeconds: 60, alerts: { CorosyncSilent: [120], CorosyncExporterDown: [345] } },
  { name: 'all exporters miss one of the scrapes a minute', nodes: ALL.map(() => until(60, poweredOff, healthy)), intervalSeconds: 60, alerts: {} },
  { name: 'all nodes lose power during a restart', nodes: [poweredOff, poweredOff, poweredOff], restarts: true, alerts: { CorosyncSilent: [60], CorosyncExporterDown: [315] } },
  { name: 'all targets vanish', nodes: [unscraped, unscraped, unscraped], job: 'corosync', alerts: { CorosyncSilent: [120], CorosyncNoTargets: [210] } },
  { name: 'one node returns from a power loss of all', nodes: [until(120, poweredOff, until(150, booted, inquorate)), poweredOff, poweredOff], alerts: { CorosyncSilent: [60, 195], [LOST]: [165], CorosyncExporterDown: [315] } },
  { name: 'a node that restores quorum is scraped before the survivor', nodes: [poweredOff, until(105, inquorate, majority), until(90, poweredOff, majority)], alerts: { [LOST]: [45, 105], CorosyncExporterDown: [315] } },
  { name: 'two nodes return together from a power loss of all', nodes: [poweredOff, until(120, poweredOff, missesNode1), until(120, poweredOff, missesNode1)], alerts: { CorosyncSilent: [60, 165], CorosyncNodeMissing: [135], CorosyncExporterDown: [315] } },
  { name: 'quorum returns without a node', nodes: [poweredOff, until(90, inquorate, reportsNode1), until(90, poweredOff, reportsNode1)], alerts: { [LOST]: [45, 135], CorosyncNodeMissing: [105], CorosyncExporterDown: [315] } },
  { name: 'a node is stopped', nodes: [crashed, missesNode1, missesNode1], alerts: {} },
  { name: 'an isolated node is reset', nodes: [until(60, inquorate, until(330, poweredOff, healthy)), majority, majority].map((node) => until(330, node, healthy)), alerts: { [ISOLATED]: [30, 210], CorosyncExporterDown: [210, 330] } },
  { name: 'the only reporter of a fault stops answering', nodes: [until(60, blockedReplica, poweredOff), healthy, healthy], alerts: { DrbdBlocked: [15, 225], CorosyncExporterDown: [210] } },
  { name: 'the only reporter of a fault stops answering, with one scrape a minute', nodes: [until(60, blockedReplica, poweredOff), healthy, healthy], intervalSeconds: 60, alerts: { DrbdBlocked: [45, 210], CorosyncExporterDown: [195] } },
  { name: 'the only reporter of a fault reboots with the lock', nodes: [until(60, blockedReplica, poweredOff), showsLockOfNode1, showsLockOfNode1], alerts: { DrbdBlocked: [15, 225] } },
  { name: 'a node reboots a minute after its fault has ended', nodes: [until(30, blockedReplica, until(90, healthy, until(330, poweredOff, healthy))), healthy, healthy], alerts: { DrbdBlocked: [15, 195] } },
  { name: 'a node that is usually off joins without its exporter', nodes: [poweredOff, ...[2, 3].map(() => until(60, sparesNode1([2, 3]), sparesNode1(ALL)))], alerts: { CorosyncExporterDown: [360] } },
  { name: 'one of two reporters of a fault stops answering', nodes: [until(180, blockedReplica, poweredOff), blockedReplica, healthy], alerts: { DrbdBlocked: [15] } },
  { name: 'a node reboots some minutes after its fault has ended', nodes: [until(30, blockedReplica, until(180, healthy, poweredOff)), healthy, healthy], alerts: { DrbdBlocked: [15, 195] } },
  { name: 'the only reporter of a fault pauses', nodes: [pause(blockedReplica), healthy, healthy], alerts: { DrbdBlocked: [15] } },
  { name: 'the only reporter of a fault pauses, with one scrape a minute', nodes: [pause(blockedReplica), healthy, healthy], intervalSeconds: 60, alerts: { DrbdBlocked: [45], CorosyncExporterDown: [255, 270] } },
  { name: 'a peer reports a link while its reporter pauses', nodes: [until(120, healthy, until(240, linkDown, healthy)), pause(linkDown), healthy], alerts: { CorosyncLinkDown: [15] } },
  { name: 'an isolated node pauses', nodes: [pause(inquorate), majority, majority], alerts: { [ISOLATED]: [30] } },
  { name: 'the peers of an isolated node pause', nodes: [inquorate, pause(majority), pause(majority)], alerts: { [ISOLATED]: [30], [LOST]: [165, 270] } },
  { name: 'an isolated node rejoins during a pause', nodes: [until(180, pause(inquorate), healthy), until(150, majority, healthy), until(150, majority, healthy)], alerts: { [ISOLATED]: [30, 180] } },
  { name: 'the peers of an isolated node lose quorum too', nodes: [inquorate, until(90, majority, inquorate), until(90, majority, inquorate)], alerts: { [ISOLATED]: [30, 90], [LOST]: [105] } },
  { name: 'the last node without quorum pauses', nodes: [pause(inquorate), crashed, crashed], alerts: { [LOST]: [45], CorosyncSilent: [180, 240] } },
  { name: 'one side of a split brain pauses', nodes: [pause(forced), majority, majority], alerts: { CorosyncSplitBrain: [105] } },
  { name: 'a split brain heals', nodes: [forced, majority, majority].map((node) => until(150, node, healthy)), alerts: { CorosyncSplitBrain: [105, 150] } },
  { name: 'one scrape of a flapping cluster fails', nodes: [flapping, flapping, flapping].map((node) => until(180, node, until(195, poweredOff, node))), alerts: { CorosyncQuorumInterrupted: [45], CorosyncQuorumFlapping: [135] } },
  { name: 'the only node that is back from an outage pauses', nodes: [poweredOff, until(90, poweredOff, until(120, missesNode1, until(150, poweredOff, missesNode1))), poweredOff], alerts: { CorosyncSilent: [60, 150], CorosyncNodeMissing: [105], CorosyncExporterDown: [315] } },
  { name: 'Pacemaker does not start after a power failure', nodes: ALL.map(() => until(120, poweredOff, pending('PacemakerNotRunning'))), alerts: { CorosyncSilent: [60, 360] } },
  { name: 'the services start a minute after a power failure', nodes: ALL.map(() => until(120, poweredOff, until(180, pending('PacemakerDown'), healthy))), alerts: { CorosyncSilent: [60, 180] } },
  { name: 'Pacemaker starts on only two nodes after a power failure', nodes: [pending('PacemakerDown'), healthyWith('pacemaker_up'), healthyWith('pacemaker_up')].map((node) => until(120, poweredOff, node)), alerts: { CorosyncSilent: [60, 120] } },
  { name: 'a service stays down after a loss of quorum', nodes: ALL.map(() => until(120, inquorate, pending('PacemakerResourceDown'))), alerts: { [LOST]: [30, 360] } },
  { name: 'the last node of a healing split is scraped before it rejoins', nodes: [until(135, inquorate, healthy), ...[2, 3].map(() => until(120, inquorate, until(135, majority, healthy)))], alerts: { [LOST]: [30, 135] } },
  { name: 'a node is renamed during a restart', nodes: [renamed, healthy, healthy], restarts: true, alerts: {} },
  { name: 'two nodes claim one ID', nodes: [healthy, renamed, healthy], alerts: { CorosyncClusterLabelAmbiguous: [375] } },
  { name: 'Prometheus renames the label node', nodes: [healthyWith('corosync_node_info{exported_node="node1",node="a"}'), healthy, healthy], alerts: { CorosyncTargetLabelConflict: [315] } },
  { name: 'an exporter reports a check that is newer than the rules, and pauses', nodes: [pause(healthyWith('corosync_health_check{check="Later",state="firing",about="web",problem="Later"}')), healthy, healthy], alerts: { CorosyncProblem: [15] } },
];

function buildSeries({ name: cluster, nodes, restarts, job = 'ha' }: Case): Series {
  const series = nodes.flatMap((node, index) => {
    const id = index + 1;
    const scrape = (second: number): Scrape =>
      second < FAULT_AT ? quorate(id) : node(second - FAULT_AT, id);
    const names = new Set(
      Array.from({ length: END_SECONDS / 15 }, (_, i) =>
        Object.keys(scrape(15 * i) ?? {}),
      ).flat(),
    );
    const target = `{job="${job}",cluster="${cluster}",instance="node${id}"`;
    return Array.from(names, (name) => [
      name.includes('{') ? name.replace('{', `${target},`) : `${name}${target}}`,
      (second: number) => {
        const values = scrape(second);
        return (
          values?.[name] ?? (values === undefined || restarts ? undefined : 'stale')
        );
      },
    ]);
  });
  return Object.fromEntries(series);
}

const RULES = ruleFiles.flatMap(readRules);

/** Writes a rule file with only these alerts, since the others would just cost time. */
function writeRules(names: readonly unknown[]): string {
  const rules = RULES.filter(({ alert }) => names.includes(alert));
  const file = join(tempDir, 'cluster-rules.yml');
  writeFileSync(file, stringify({ groups: [{ name: 'cluster', rules }] }));
  return file;
}

const END_SECONDS = FAULT_AT + 420;

/** Runs cases as clusters of one Prometheus, which is much faster than a run for each. */
function testCases(cases: readonly Case[]): void {
  const input_series = cases.flatMap((each) => {
    const { intervalSeconds = 15 } = each;
    const { input_series } = simulateScrapes(
      buildSeries(each),
      intervalSeconds,
      END_SECONDS,
    );
    // All series of a test share one time step.
    const gap = ' _'.repeat(intervalSeconds / 15 - 1);
    // A scrape must not fall on an evaluation: only Prometheus 2 includes the start of a range.
    const shift = gap && '_ ';
    return input_series.map(({ series, values }) => ({
      series,
      values: values.replace(/\S+/g, `$&${gap}`).slice(shift.length),
    }));
  });
  const expectTimes = (aggregation: 'min' | 'max', index: 0 | 1) => ({
    expr: `${aggregation}_over_time((group by (cluster, alertname) (ALERTS{alertstate="firing"}) * time())[${END_SECONDS}s:15s]) - ${FAULT_AT}`,
    eval_time: `${END_SECONDS + 1}s`,
    exp_samples: cases.flatMap(({ name: cluster, alerts }) =>
      Object.entries(alerts).map(([name, times]) => ({
        labels:
          `{alertname="${name}",cluster="${name === NO_TARGETS ? '' : cluster}"}`.replace(
            ',cluster=""',
            '',
          ),
        value: times[index] ?? END_SECONDS - FAULT_AT,
      })),
    ),
  });
  const firing = 'ALERTS{alertstate="firing"}';
  const range = `[${END_SECONDS}s:15s]`;
  // Lists each series of an alert that has started a second time, or has replaced another.
  const expectNoBreak = {
    expr: `count_over_time((${firing} unless ${firing} offset 15s)${range}) > 1
      or count_over_time((${firing} unless ${firing} offset 15s and on (cluster, alertname) (${firing} offset 15s unless ${firing}))${range})`,
    eval_time: `${END_SECONDS + 1}s`,
    exp_samples: [],
  };
  const promql_expr_test = [
    expectTimes('min', 0),
    expectTimes('max', 1),
    expectNoBreak,
  ];
  testRules([writeRules([...PROMETHEUS_ONLY_ALERTS, ...CHECK_ALERTS])], 15, [
    { interval: '3750ms', input_series, promql_expr_test },
  ]);
}

// One run of promtool for all cases can exceed a test's timeout on a busy machine.
const BATCH_COUNT = 4;

for (let batch = 0; batch < BATCH_COUNT; batch++)
  test(`each fault raises the right alerts at the right time, and no others (${batch + 1} of ${BATCH_COUNT})`, () => {
    testCases(
      CASES.filter(
        ({ alerts }, index) => index % BATCH_COUNT === batch && !(NO_TARGETS in alerts),
      ),
    );
  });

test('a cluster whose targets vanish keeps its alert', () => {
  testCases(CASES.filter(({ alerts }) => NO_TARGETS in alerts));
});

test.each([25, 4])(
  'CorosyncSilent fires without a break until a day after the last scrape, if there were scrapes for %i hours',
  (hours) => {
    // Each step is half an hour.
    const firing = 'ALERTS{alertname="CorosyncSilent", alertstate="firing"}';
    const expectValue = (expr: string, value: number) => ({
      expr: `sum(${expr})`,
      eval_time: `${hours + 25}h`,
      exp_samples: [{ labels: '{}', value }],
    });
    testRules([writeRules(['CorosyncSilent'])], 1_800, [
      {
        input_series: ['up', 'corosync_up'].map((name) => ({
          series: `${name}{job="corosync",cluster="lab",instance="node1"}`,
          values: `1x${2 * hours}`,
        })),
        promql_expr_test: [
          expectValue(`count_over_time(${firing}[24h15m] offset 1h15m)`, 46),
          expectValue(`absent_over_time(${firing}[45m])`, 1),
        ],
      },
    ]);
  },
);

test('a reboot lock that is renewed defers CorosyncExporterDown only until ten minutes have passed', () => {
  const nodes = [poweredOff, showsLockOfNode1, showsLockOfNode1];
  const series = buildSeries({ name: 'renewed', nodes, alerts: {} });
  const expectFiring = (second: number, value: number) => ({
    expr: 'count(ALERTS{alertstate="firing"}) or vector(0)',
    eval_time: `${FAULT_AT + second}s`,
    exp_samples: [{ labels: '{}', value }],
  });
  testRules([writeRules(['CorosyncExporterDown'])], 15, [
    {
      ...simulateScrapes(series, 15, FAULT_AT + 660),
      promql_expr_test: [expectFiring(570, 0), expectFiring(615, 1)],
    },
  ]);
});

test('each alert that exists only in Prometheus has a case', () => {
  expect(CASES.flatMap(({ alerts }) => Object.keys(alerts))).toEqual(
    expect.arrayContaining([...PROMETHEUS_ONLY_ALERTS]),
  );
});

test("CorosyncQuorumLost has the latest cause, also at a second loss and after the nodes have reset themselves, and prefers a fault of a node's own network", () => {
  const explained = (cause: string, command = 'ping'): Node =>
    inquorateWith({
      ...EVALUATES,
      [CHECK]: 1,
      [`corosync_health_check_info{check="${ISOLATED}",state="firing",cause="${cause}",command="${command}"}`]: 1,
      ...(command === 'ip link' && { corosync_link_local_fault: 1 }),
    });
  const changed = until(30, explained('a'), explained('b'));
  const reset = until(60, explained('a'), poweredOff);
  const pending = inquorateWith({
    ...EVALUATES,
    [CHECK.replace('firing', 'pending')]: 1,
    [`corosync_health_check_info{check="${ISOLATED}",state="pending",cause="b",command="ping"}`]: 1,
  });
  const again = until(30, explained('a'), until(100, healthy, pending));
  const series = {
    ...buildSeries({ name: 'again', nodes: [again, again, again], alerts: {} }),
    ...buildSeries({ name: 'changed', nodes: [changed, changed, changed], alerts: {} }),
    ...buildSeries({
      name: 'own',
      nodes: [changed, explained('c', 'ip link'), changed],
      alerts: {},
    }),
    ...buildSeries({ name: 'reset', nodes: [reset, reset, reset], alerts: {} }),
  };
  const { impact, runbook_url } =
    RULES.find(({ alert }) => alert === LOST)?.annotations ?? {};
  const exp_alerts = [
    ['again', 'node1 reports: b', 'node1: ping'],
    ['changed', 'node1 reports: b', 'node1: ping'],
    ['reset', 'node1 reports: a', 'node1: ping'],
    ['own', 'node2 reports: c', 'node2: ip link'],
  ].map(([cluster, cause, step]) => ({
    exp_labels: {
      cluster,
      about: cluster,
      severity: 'critical',
      component: 'corosync',
      problem: ISOLATED,
    },
    exp_annotations: {
      summary: `${cluster}: quorum lost`,
      description: `${impact} Cause: ${cause}. Next step, on ${step}`,
      cause: `${cause}.`,
      impact,
      next_step: `on ${step}`,
      runbook_url,
    },
  }));
  testRules([writeRules([LOST])], 15, [
    {
      ...simulateScrapes(series, 15, END_SECONDS),
      alert_rule_test: [
        { alertname: LOST, eval_time: `${FAULT_AT + 120}s`, exp_alerts },
      ],
    },
  ]);
});
