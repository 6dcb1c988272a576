import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test as testWithoutPromtool } from 'vitest';
import { stringify } from 'yaml';
import { proxmoxMetrics } from '../../../exporter/collectors/proxmox/metrics.ts';
import { createReading } from '../../../exporter/model/component.ts';
import { IDLE_LRM, readState, started, status } from '../../collectors/proxmox/pve.ts';
import { findProblems } from '../../corosync/find-problems.ts';
import { buildCluster } from '../../support/states.ts';
import { tempDir } from '../../support/temp-dir.ts';
import {
  readRules,
  type Series,
  simulateScrapes,
  test,
  testRules,
} from './promtool.ts';

// Tests the cause of the alerts about a whole cluster. cluster-rules.test.ts tests when they fire.

const IDLE = 'This node will not reset itself, because it runs no HA guests';

const ARMED =
  'reported an armed watchdog, which resets a node after 60 s without quorum or /etc/pve.';
const NODE1_IDLE = `node1 reports: ${IDLE}.`;
const END_SECONDS = 120;

/** Returns the series of a node. */
type Node = (cluster: string, node: string) => Series;

/** The node reports a cause between two times, in seconds. Release 2.0.0 has neither gauge. */
const reports =
  (
    cause: string,
    {
      check = 'CorosyncNodeWithoutQuorum',
      command = 'ping',
      from = 0,
      until = Infinity,
      isArmed = undefined as boolean | undefined,
      hasLocalFault = false,
    } = {},
  ): Node =>
  (cluster, node) => {
    const target = `cluster="${cluster}",instance="${node}:15405"`;
    const during = (value: number) => (second: number) =>
      second >= from && second < until ? value : 'stale';
    return {
      [`corosync_health_check_info{${target},node="${node}",check="${check}",state="firing",cause="${cause}",command="${command}"}`]:
        during(1),
      ...(isArmed !== undefined && {
        [`proxmox_ha_watchdog_armed{${target},node="${node}"}`]: during(
          Number(isArmed),
        ),
      }),
      ...(hasLocalFault && { [`corosync_link_local_fault{${target}}`]: during(1) }),
    };
  };
const idle = reports(IDLE, { isArmed: false });
const armed = reports('No votes', { isArmed: true });
const reset = reports('No votes', { isArmed: true, until: 60 });
const disarmed: Node = (cluster, node) => ({
  ...reports(IDLE)(cluster, node),
  [`proxmox_ha_watchdog_armed{cluster="${cluster}",instance="${node}:15405",node="${node}"}`]:
    (second: number) => Number(second < 60),
});
const stopped = reports('Corosync was shut down', { check: 'CorosyncDown' });
const crashed = reports('Corosync has exited', {
  check: 'CorosyncDown',
  isArmed: true,
});

interface Case {
  readonly nodes: readonly Node[];
  readonly cause: string;
  /** The annotation `cause`, if it differs from the cause in the description. */
  readonly short?: string;
  readonly nextStep?: string;
}

/** Lets an alert fire for each case, as a cluster of that name, and compares its texts. */
function expectCauses(
  alert: string,
  defaultStep: string,
  cases: Readonly<Record<string, Case>>,
): void {
  const { description, cause, impact } =
    readRules('config/alerts.yml').find((rule) => rule.alert === alert)?.annotations ??
    {};
  const rules = [{ alert, expr: 'outage', annotations: { description, cause } }];
  const file = join(tempDir, 'cluster-cause.yml');
  writeFileSync(file, stringify({ groups: [{ name: 'cause', rules }] }));
  const series = Object.entries(cases).flatMap(([cluster, { nodes }]) => [
    { [`outage{cluster="${cluster}"}`]: 1 },
    ...nodes.map((node, index) => node(cluster, `node${index + 1}`)),
  ]);
  const exp_alerts = Object.entries(cases).map(
    ([cluster, { cause, short = cause, nextStep = defaultStep }]) => ({
      exp_labels: { cluster },
      exp_annotations: {
        description: `${impact}${cause && ` Cause: ${cause}`} Next step, on ${nextStep}`,
        cause: short,
      },
    }),
  );
  testRules([file], END_SECONDS, [
    {
      ...simulateScrapes(Object.assign({}, ...series), 15, END_SECONDS),
      alert_rule_test: [{ alertname: alert, eval_time: `${END_SECONDS}s`, exp_alerts }],
    },
  ]);
}

test('CorosyncQuorumLost names every node with an armed watchdog, and the node that it quotes', () => {
  const long = 'x'.repeat(200);
  // biome-ignore format: a table
  expectCauses('CorosyncQuorumLost', 'node1:15405: ping', {
    'HA guests on the first node': { nodes: [armed, idle, idle], cause: `node1 ${ARMED} node1 reports: No votes.` },
    'HA guests on the others': { nodes: [idle, armed, armed], cause: `node2, node3 ${ARMED} ${NODE1_IDLE}` },
    'HA guests on none': { nodes: [idle, idle, idle], cause: NODE1_IDLE },
    'the others have been reset': { nodes: [idle, reset, reset], cause: `node2, node3 ${ARMED} ${NODE1_IDLE}` },
    'all have been reset': { nodes: [reset, reset, reset], cause: `node1, node2, node3 ${ARMED} node1 reports: No votes.` },
    'a node is no longer armed': { nodes: [idle, disarmed, armed], cause: `node3 ${ARMED} ${NODE1_IDLE}` },
    'Corosync has crashed on an armed node': { nodes: [idle, crashed, stopped], cause: `node2 ${ARMED} ${NODE1_IDLE}` },
    'exporters of 2.0.0': { nodes: [reports('No votes'), reports('No carrier', { command: 'ip link' })], cause: 'node1 reports: No votes.' },
    'an idle node has no carrier': { nodes: [armed, reports('No carrier', { command: 'ip link', hasLocalFault: true })], cause: `node1 ${ARMED} node2 reports: No carrier.`, nextStep: 'node2:15405: ip link' },
    'a long cause': { nodes: [reports(`${long}. ${long}`), armed], cause: `node2 ${ARMED} node1 reports: ${long}. ${long}.`, short: `node2 ${ARMED} node1 reports: ${long}.` },
    'many nodes': { nodes: Array(9).fill(armed), cause: `node1, node2, node3, node4, node5, node6, node7, node8, node9 ${ARMED} node1 reports: No votes.`, short: `9 nodes ${ARMED} node1 reports: No votes.` },
  });
});

test('CorosyncSilent names every node with an armed watchdog, and the node that it quotes', () => {
  // biome-ignore format: a table
  expectCauses('CorosyncSilent', 'any node: corosync-exporter status', {
    'the first node was stopped': { nodes: [stopped, crashed], cause: `node2 ${ARMED} node1 reports: Corosync was shut down.` },
    'the first node has crashed': { nodes: [crashed, stopped], cause: `node1 ${ARMED} node1 reports: Corosync has exited.` },
    'all have been reset': { nodes: [reset, reset], cause: `node1, node2 ${ARMED}` },
    'no node has reported': { nodes: [], cause: '' },
  });
});

/** A Proxmox VE node whose /etc/pve hangs, and which runs one HA guest. */
const buildHangingNode = (lrm: object, cluster = buildCluster({ absent: [2, 3] })) => ({
  ...cluster,
  proxmox: createReading('outdated'),
  lastProxmox: readState(status({ 'vm:100': started('node1') }, {}, { node1: lrm })),
});

testWithoutPromtool(
  'the gauge of the watchdog exists only while the node can be reset for lack of quorum',
  () => {
    const gauge = proxmoxMetrics.find(
      ({ name }) => name === 'proxmox_ha_watchdog_armed',
    );
    const down = { ...buildCluster(), up: false, quorum: undefined };
    expect(gauge.read(buildHangingNode({}))).toEqual([[{ node: 'node1' }, true]]);
    expect(gauge.read(buildHangingNode(IDLE_LRM))).toEqual([
      [{ node: 'node1' }, false],
    ]);
    expect(gauge.read(buildHangingNode({}, down))).toEqual([[{ node: 'node1' }, true]]);
    expect(gauge.read(buildHangingNode({}, { ...down, outage: 'refused' }))).toEqual(
      [],
    );
    expect(gauge.read(buildHangingNode({}, buildCluster()))).toEqual([]);
    expect(gauge.read(buildCluster({ absent: [2, 3] }))).toEqual([]);
  },
);

testWithoutPromtool(
  'the exporter describes its watchdog in the words that the rules of 2.0.0 recognize',
  () => {
    const [problem] = findProblems(buildHangingNode({}), 'CorosyncNodeWithoutQuorum');
    expect(problem?.cause?.split('. ')[0]).toBe(
      'node1 runs 1 HA guest, and its watchdog resets it after 60 s without quorum or /etc/pve',
    );
  },
);
