import { allChecks } from '../../exporter/health/catalog.ts';
import { getAlertReferenceUrl } from '../../exporter/health/reference-url.ts';
import { DOCS_URL } from '../../exporter/util/version.ts';
import { CLUSTER_PREFIX, formatLabelArguments } from './annotations.ts';
import { dedent, type Rule, selectHeld } from './rule.ts';

// The alerts for exporters whose release differs from that of the rule file.

const BEFORE_0_6 = 'corosync_exporter_build_info{version=~"0[.][1-5][.].*"}';
const knownIds = [...new Set(allChecks.map(({ id }) => id))].sort().join('|');

/** Returns the annotations of CorosyncProblem. `metric` tells which nodes report it. */
const annotateProblem = (metric: string): Rule['annotations'] => ({
  summary: `${CLUSTER_PREFIX}{{ $labels.about }} {{ $labels.problem }}`,
  description: dedent(`
    For the cause and the next step, run "corosync-exporter check" on
    {{- range query (printf "${selectHeld(`${metric}{cluster=%q, about=%q, problem=%q}`)}" ${formatLabelArguments(['cluster', 'about', 'problem'])}) | sortByLabel "instance" }} {{ .Labels.instance }}
    {{- end }}`),
  runbook_url: `${DOCS_URL}/problems.md#{{ $labels.problem | toLower | reReplaceAll "[^a-z0-9_ -]" "" | reReplaceAll " " "-" }}`,
});

/** Reports the alerts of 0.6.0 exporters, and checks that are newer than the rule file. */
export const fallbackRule: Rule = {
  comment:
    'The fallback for exporters of 0.6.0, and for checks that this file does not know. It excludes what a named\nalert covers. That range is longer, because 0.6.0 reports a problem for 90 seconds after it has ended.\nA newer exporter can leave the named alert to a peer, so its problems are ignored in their first minute.',
  alert: 'CorosyncProblem',
  expr: dedent(`
    max by (cluster, about, problem, severity) (
      ${selectHeld('corosync_exporter_alert{problem!="has no quorum"}')}
      unless (
        ${selectHeld('corosync_exporter_alert')} == 0
        and on (cluster, instance) ${selectHeld('corosync_exporter_collector_success{collector="corosync"}')}
      )
    )
    unless on (cluster, about, problem) last_over_time(corosync_health_check{check=~"${knownIds}"}[6m])`),
  annotations: annotateProblem('corosync_exporter_alert'),
};

/** The alerts for exporters before 0.6.0, which do not track how long a problem has lasted. */
export const oldExporterRules: readonly Rule[] = [
  {
    comment:
      'The critical problems of exporters before 0.6.0, unless a newer node reports them too.',
    alert: 'CorosyncProblem',
    expr: dedent(`
      max by (cluster, about, problem) (
        corosync_exporter_problem{severity="critical", problem!="has no quorum"}
        and on (cluster, instance) ${BEFORE_0_6}
      )
      unless on (cluster, about, problem) (corosync_health_check or corosync_exporter_alert)`),
    for: '5m',
    labels: { severity: 'critical' },
    annotations: annotateProblem('corosync_exporter_problem'),
  },
  {
    comment: 'No rule can time the warnings of these exporters.',
    alert: 'CorosyncExporterOld',
    expr: BEFORE_0_6,
    for: '5m',
    labels: { severity: 'warning', component: 'exporter' },
    annotations: {
      summary: `${CLUSTER_PREFIX}the exporter on {{ $labels.instance }} is too old`,
      description:
        'With version {{ $labels.version }}, these rules report only quorum loss and critical problems of this node, and no warnings. Next step: upgrade the exporter.',
      runbook_url: getAlertReferenceUrl('CorosyncExporterOld'),
    },
  },
];
