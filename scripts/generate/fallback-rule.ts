import { allChecks } from '../../exporter/health/catalog.ts';
import { DOCS_URL } from '../../exporter/util/version.ts';
import { CLUSTER_PREFIX, formatLabelArguments } from './annotations.ts';
import { dedent, type Rule, selectHeld } from './rule.ts';

const knownIds = [...new Set(allChecks.map(({ id }) => id))].sort().join('|');

/** Reports the checks of an exporter that is newer than the rule file. */
export const fallbackRule: Rule = {
  comment: 'The fallback for checks that are newer than this file.',
  alert: 'CorosyncProblem',
  expr: `max by (cluster, about, problem, severity) (${selectHeld(`corosync_health_check{check!~"${knownIds}", state="firing"}`)})`,
  annotations: {
    summary: `${CLUSTER_PREFIX}{{ $labels.problem }} for {{ $labels.about }}`,
    description: dedent(`
      For the cause and the next step, run "corosync-exporter check" on
      {{- range query (printf "${selectHeld('corosync_exporter_alert{cluster=%q, about=%q, problem=%q}')}" ${formatLabelArguments(['cluster', 'about', 'problem'])}) | sortByLabel "instance" }} {{ .Labels.instance }}
      {{- end }}`),
    runbook_url: `${DOCS_URL}/alerts.md#{{ $labels.problem | toLower }}`,
  },
};
