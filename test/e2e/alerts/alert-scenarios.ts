import { allChecks } from '../../../exporter/health/catalog.ts';
import { createSample, expose, keep, NODE1_ISOLATED } from './check-series.ts';
import type { Series, SeriesValue } from './promtool.ts';

/** The series of the cluster "lab" that make an alert fire. */
export interface AlertScenario {
  readonly alert: string;
  readonly variant: string;
  readonly series: Series;
}

const onNode = (
  node: string,
  metric: string,
  labels = '',
  value: SeriesValue = 1,
): Series => ({
  [`${metric}{job="corosync",cluster="lab",instance="${node}"${labels && `,${labels}`}}`]:
    value,
});
const onNode1 = (metric: string, labels?: string, value?: SeriesValue): Series =>
  onNode('node1', metric, labels, value);

const RESPONDING: Series = { ...onNode1('up'), ...onNode1('corosync_up') };
const QUORATE: Series = { ...RESPONDING, ...onNode1('corosync_quorum_quorate') };
const INQUORATE: Series = {
  ...RESPONDING,
  ...onNode1('corosync_quorum_quorate', '', 0),
  ...onNode1('corosync_quorum_lost_seconds', '', 100),
};
const FLAPPING: Series = {
  ...QUORATE,
  ...onNode1('corosync_quorum_losses_total', '', (second) => second),
  ...onNode1('corosync_quorum_transitions_total', 'to="inquorate"', (second) => second),
};
const PROBLEM = 'about="web",problem="Later",severity="critical"';

const reportArmedWatchdog = (check: string): Series =>
  onNode1(
    'corosync_health_check_info',
    `check="${check}",state="firing",node="node1",command="true",cause="node1 runs 1 HA guest, and its watchdog resets it after 60 s without quorum or /etc/pve. This node is alone"`,
  );

/** The inputs of the rules that are written by hand, by alert and variant. */
// biome-ignore format: a table
const HANDWRITTEN: Readonly<Record<string, Readonly<Record<string, Series>>>> = {
  CorosyncQuorumLost: { bare: INQUORATE, explained: { ...INQUORATE, ...reportArmedWatchdog('CorosyncNodeWithoutQuorum') } },
  CorosyncNodeWithoutQuorum: { bare: { ...INQUORATE, ...NODE1_ISOLATED } },
  CorosyncQuorumFlapping: { default: FLAPPING },
  CorosyncQuorumInterrupted: { default: FLAPPING },
  CorosyncSilent: { bare: onNode1('up', '', 0), explained: { ...onNode1('up'), ...reportArmedWatchdog('CorosyncDown') } },
  CorosyncSplitBrain: { default: { ...NODE1_ISOLATED, ...QUORATE } },
  CorosyncNoTargets: { default: {} },
  CorosyncClusterLabelAmbiguous: { default: { ...onNode1('corosync_cluster_info', 'cluster_name="a"'), ...onNode('node2', 'corosync_cluster_info', 'cluster_name="b"') } },
  CorosyncExporterDown: { default: onNode1('up', '', 0) },
  CorosyncProblem: { default: { ...onNode1('corosync_exporter_alert', PROBLEM), ...onNode1('corosync_health_check', `check="Later",state="firing",${PROBLEM}`) } },
  CorosyncTargetLabelConflict: { reserved: onNode1('corosync_up', 'state="x"'), renamed: { ...RESPONDING, ...onNode1('corosync_node_info', 'exported_node="node1"') } },
  Test: { default: QUORATE },
};

/** Lists a scenario for each variant of each alert. Those of a check have the exporter's own series. */
export async function listAlertScenarios(): Promise<AlertScenario[]> {
  const scenarios: AlertScenario[] = Object.entries(HANDWRITTEN).flatMap(
    ([alert, variants]) =>
      Object.entries(variants).map(([variant, series]) => ({ alert, variant, series })),
  );
  for (const check of allChecks) {
    const series = {
      ...keep(await expose([createSample(check)], 'node1'), /^corosync_health_check/),
      ...(check.id === 'CorosyncNodeWithoutQuorum' && NODE1_ISOLATED),
    };
    scenarios.push({ alert: check.id, variant: check.variant ?? 'default', series });
  }
  return scenarios;
}
