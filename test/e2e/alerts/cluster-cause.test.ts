import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test as testWithoutPromtool } from 'vitest';
import { stringify } from 'yaml';
import { createReading } from '../../../exporter/model/component.ts';
import { IDLE_LRM, readState, started, status } from '../../collectors/proxmox/pve.ts';
import { findProblems } from '../../corosync/find-problems.ts';
import {
  buildCluster,
  buildPacemaker,
  buildPacemakerNode,
} from '../../support/states.ts';
import { tempDir } from '../../support/temp-dir.ts';
import {
  readRules,
  type Series,
  simulateScrapes,
  test,
  testRules,
} from './promtool.ts';

// Tests the cause of the alerts about a whole cluster. cluster-rules.test.ts tests when they fire.

// The sentences of the exporter that the rules recognize, as in release 2.0.0.
const describeArmed = (node: string): string =>
  `${node} runs 1 HA guest, and its watchdog resets it after 60 s without quorum or /etc/pve`;
const IDLE = 'This node will not reset itself, because it runs no HA guests';
const MANAGER =
  'This node runs the HA manager, and its watchdog resets it if Corosync hangs for 60 s';
const KEEPS_GUESTS = 'Guests cannot be started, but they keep running';

const ARMED =
  'reported an armed watchdog, which resets a node after 60 s without quorum or /etc/pve.';
const NODE1_IDLE = 'node1 will not reset itself, because it runs no HA guests.';
const FENCES_NODE1 = 'A partition with quorum may fence node1.';
const END_SECONDS = 120;

/** Returns the series of `corosync_health_check_info` of a node. */
type Node = (cluster: string, node: string) => Series;

/** The node reports a cause between two times, in seconds. */
const reports =
  (
    cause: string,
    {
      check = 'CorosyncNodeWithoutQuorum',
      command = 'ping',
      from = 0,
      until = Infinity,
      isArmed = false,
    } = {},
  ): Node =>
  (cluster, node) => {
    const text = isArmed
      ? `${describeArmed(node)}${check === 'CorosyncDown' ? ';' : '.'} ${cause}`
      : cause;
    return {
      [`corosync_health_check_info{cluster="${cluster}",instance="${node}:15405",node="${node}",check="${check}",state="firing",cause="${text}",command="${command}"}`]:
        (second: number) => (second >= from && second < until ? 1 : 'stale'),
    };
  };
const idle = reports(IDLE);
const armed = reports('No votes', { isArmed: true });
const reset = reports('No votes', { isArmed: true, until: 60 });
const disarmed: Node = (...target) => ({
  ...reset(...target),
  ...reports(IDLE, { from: 60 })(...target),
});
const stopped = reports('Corosync was shut down', { check: 'CorosyncDown' });
const crashed = reports('Corosync has exited', {
  check: 'CorosyncDown',
  isArmed: true,
});

/** The node reports what the exporter says about Pacemaker without quorum. */
function runsPacemaker(node: { readonly maintenance?: boolean }): Node {
  const { manager } = buildCluster({
    absent: [2, 3],
    groups: [{ name: 'crmd', members: { 1: 1 }, pid: 100 }],
    pacemaker: buildPacemaker([], {
      fencingEnabled: true,
      nodes: [buildPacemakerNode(1, node)],
    }),
  });
  return reports(String(manager.quorumLossEffect));
}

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
    'HA guests on the first node': { nodes: [armed, idle, idle], cause: `node1 ${ARMED} No votes.` },
    'HA guests on the others': { nodes: [idle, armed, armed], cause: `node2 and node3 ${ARMED} ${NODE1_IDLE}` },
    'HA guests on none': { nodes: [idle, idle, idle], cause: NODE1_IDLE },
    'the others have been reset': { nodes: [idle, reset, reset], cause: `node2 and node3 ${ARMED} ${NODE1_IDLE}` },
    'all have been reset': { nodes: [reset, reset, reset], cause: `node1, node2 and node3 ${ARMED} No votes.` },
    'a node is no longer armed': { nodes: [idle, disarmed, armed], cause: `node3 ${ARMED} ${NODE1_IDLE}` },
    'Corosync has crashed on an armed node': { nodes: [idle, crashed, stopped], cause: `node2 ${ARMED} ${NODE1_IDLE}` },
    'the others do not respond': { nodes: [reports(KEEPS_GUESTS)], cause: 'Guests cannot be started, but those on node1 keep running.' },
    'an idle HA manager': { nodes: [reports(MANAGER)], cause: `${MANAGER.replace('This node', 'node1')}.` },
    'Pacemaker': { nodes: [runsPacemaker({})], cause: `Pacemaker applies its no-quorum-policy, which by default stops all services in the partition. ${FENCES_NODE1}` },
    'a node in maintenance': { nodes: [runsPacemaker({ maintenance: true })], cause: `Pacemaker leaves the services on node1 alone, because it is in maintenance. ${FENCES_NODE1}` },
    'an idle node has no carrier': { nodes: [armed, reports('No carrier', { command: 'ip link' })], cause: `node1 ${ARMED} No carrier.`, nextStep: 'node2:15405: ip link' },
    'a long cause': { nodes: [reports(`${long}. ${long}`), armed], cause: `node2 ${ARMED} ${long}. ${long}.`, short: `node2 ${ARMED} ${long}.` },
    'many nodes': { nodes: Array(9).fill(armed), cause: `node1, node2, node3, node4, node5, node6, node7, node8 and node9 ${ARMED} No votes.`, short: `9 nodes ${ARMED} No votes.` },
  });
});

test('CorosyncSilent names every node with an armed watchdog, and the node that it quotes', () => {
  // biome-ignore format: a table
  expectCauses('CorosyncSilent', 'any node: corosync-exporter status', {
    'the first node was stopped': { nodes: [stopped, crashed], cause: `node2 ${ARMED} node1 reports: Corosync was shut down.` },
    'the first node has crashed': { nodes: [crashed, stopped], cause: `node1 ${ARMED} node1 reports: Corosync has exited.` },
    'all have been reset': { nodes: [reset, reset], cause: `node1 and node2 ${ARMED}` },
    'no node has reported': { nodes: [], cause: '' },
  });
});

testWithoutPromtool(
  'the exporter describes its watchdog in the words that the rules recognize',
  () => {
    const findCause = (lrm: object, master_node = 'node2'): string | undefined =>
      findProblems(
        {
          ...buildCluster({ absent: [2, 3] }),
          proxmox: createReading('outdated'),
          lastProxmox: readState(
            status({ 'vm:100': started('node1') }, { master_node }, { node1: lrm }),
          ),
        },
        'CorosyncNodeWithoutQuorum',
      )[0]?.cause;
    expect(findCause({})?.split('. ')[0]).toBe(describeArmed('node1'));
    expect(findCause(IDLE_LRM)).toContain(`but those on node1 keep running. ${IDLE}`);
    expect(findCause(IDLE_LRM, 'node1')).toContain(MANAGER);
  },
);
