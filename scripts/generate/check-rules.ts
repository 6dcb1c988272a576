import type { ComponentHealthChecks } from '../../exporter/health/catalog.ts';
import { getPrometheusAlertSeverity } from '../../exporter/health/severity.ts';
import type { CheckDefinition } from '../../exporter/model/check.ts';
import { formatSubject } from '../../exporter/model/subject.ts';
import { fillTemplate } from '../../exporter/util/text.ts';
import { annotateFromCheck, CLUSTER_PREFIX } from './annotations.ts';
import {
  MAX_SCRAPE_AGE,
  NON_IDENTIFYING_LABELS,
  type Rule,
  selectHeld,
} from './rule.ts';

/** The definitions that share one check ID, and so one alert. */
export type CheckVariants = readonly [CheckDefinition, ...CheckDefinition[]];

/** Groups the checks of a component by their ID, in alphabetical order. */
export function groupVariants({
  checks,
}: ComponentHealthChecks): readonly CheckVariants[] {
  const groups = new Map<string, CheckVariants>();
  for (const check of checks) {
    const known = groups.get(check.id);
    groups.set(check.id, known ? [...known, check] : [check]);
  }
  return [...groups.values()].sort(([a], [b]) => a.id.localeCompare(b.id, 'en'));
}

/** Lists the subject labels of all variants of a check. */
export const listSubjectLabels = (variants: CheckVariants): readonly string[] => [
  ...new Set(variants.flatMap(({ labels }) => labels)),
];

/**
 * The alerts with the label `instance` whose fault several exporters can see, and the labels that
 * identify one fault. The exporters agree on who reports it, unless they cannot reach each other.
 */
const SHARED_FAULT_LABELS: Readonly<Record<string, string>> = {
  // The two ends of a link swap `node` and `peer`.
  CorosyncLinkDown: 'about',
  CorosyncNetworkTrouble: 'link, node, peer',
  ProxmoxHaDown: 'variant, node',
  ProxmoxMaintenance: 'node',
};

/**
 * Keeps the series of one exporter, if several report the same fault. The exporter that has the alert
 * keeps it, also when a peer reports the fault during its restart.
 */
function selectOneReporter(
  checkId: string,
  identity: readonly string[],
  series: string,
): string {
  const labels = SHARED_FAULT_LABELS[checkId];
  if (!labels) return series;
  const alerting = `${series} and on (${identity.join(', ')}) ALERTS{alertname="${checkId}"}`;
  return `topk by (cluster, ${labels}) (1, 2 * (${alerting})\nor ${series})`;
}

const MISSING_NODES = 'corosync_health_check{check="CorosyncNodeMissing"}';

/**
 * Nodes that are still missing when CorosyncSilent ends. Their alert then lasts until they return.
 * A longer range would include the planned reboots after that.
 */
const MISSING_AFTER_OUTAGE = `${MISSING_NODES} and on (cluster) last_over_time(ALERTS{alertname="CorosyncSilent", alertstate="firing"}[${MAX_SCRAPE_AGE}])
or ${selectHeld(MISSING_NODES)} and on (cluster, node) ALERTS{alertname="CorosyncNodeMissing"}`;

/** Creates the rule that turns a firing health check into the alert of the same name. */
export function createCheckRule(component: string, variants: CheckVariants): Rule {
  const [check] = variants;
  const selector = `corosync_health_check{check="${check.id}", state="firing"}`;
  const followsOutage = check.id === 'CorosyncNodeMissing';
  const series =
    selectHeld(selector) + (followsOutage ? `\nor ${MISSING_AFTER_OUTAGE}` : '');
  const subject = listSubjectLabels(variants);
  const kept = ['cluster', ...(check.variant ? ['variant'] : []), ...subject];
  const identity = ['cluster', ...(check.perInstance ? ['instance'] : []), ...subject];
  return {
    ...(followsOutage && {
      comment:
        'Exporters that have just booted cannot know that CorosyncSilent has fired. After it, this rule skips their delay.',
    }),
    alert: check.id,
    expr: check.perInstance
      ? `max without (${NON_IDENTIFYING_LABELS}) (${selectOneReporter(check.id, identity, series)})`
      : `max by (${kept.join(', ')}) (${series})`,
    labels: {
      severity: getPrometheusAlertSeverity(check),
      component,
      about: selectByVariant(variants, formatSubjectTemplate),
      problem: check.id,
    },
    annotations: annotateFromCheck(
      {
        alert: check.id,
        summary: `${CLUSTER_PREFIX}${selectByVariant(variants, ({ summary }) => summary)}`,
        impact: selectByVariant(variants, ({ impact }) => impact),
      },
      check.id,
      identity,
      followsOutage ? { states: 'pending|firing' } : {},
    ),
  };
}

/** Returns the subject of a check, with `{name}` for the value of each label. */
const formatSubjectTemplate = ({ labels, variant }: CheckDefinition): string =>
  formatSubject(Object.fromEntries(labels.map((name) => [name, `{${name}}`])), variant);

/** Returns a Go template that prints the text of the alert's variant. */
function selectByVariant(
  variants: CheckVariants,
  getText: (check: CheckDefinition) => string,
): string {
  const toTemplate = (check: CheckDefinition): string =>
    fillTemplate(getText(check), (name) => `{{ $labels.${name} }}`);
  const [first, ...others] = variants;
  const branches = others
    .filter((check) => getText(check) !== getText(first))
    .map(
      (check) =>
        `if eq $labels.variant "${check.variant}" }}${toTemplate(check)}{{ else`,
    );
  // The first variant is the default, which also serves variants of a later release.
  return branches.length === 0
    ? toTemplate(first)
    : `{{ ${branches.join(' ')} }}${toTemplate(first)}{{ end }}`;
}
