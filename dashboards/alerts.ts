import { createPanel, type Panel, selectInCluster, setLabel } from './panel.ts';
import { describeQuery, joinAlternatives } from './query-comments.ts';
import { readStep } from './step.ts';

/** Matches the series in ALERTS of our firing alerts about a cluster. */
export const FIRING_MATCHERS =
  'alertstate="firing", alertname=~"(Corosync|Pacemaker|Proxmox|Drbd).+", alertname!="CorosyncNoTargets"';

/** Returns 1 for each alert that fired in a step. The health checks exist without our rules too. */
function selectFired(matchers = ''): string {
  const alerts = selectInCluster('ALERTS', `,${FIRING_MATCHERS}${matchers}`);
  const checks = selectInCluster('corosync_health_check', `,state="firing"${matchers}`);
  return `group by (alertname) (${readStep('max', alerts)}\nor ${setLabel('alertname', '$1', readStep('max', checks), 'check')})`;
}

/** The timeline of the alerts of one cluster. */
export const alertTimeline: Panel = createPanel({
  id: 29,
  type: 'state-timeline',
  title: 'Alert history',
  description:
    'The alerts that fired, in Prometheus or in an exporter. Alerts about the whole cluster need the alert rules.',
  empty: 'no alert fired',
  queries: {
    '{{alertname}}': describeQuery(
      'the severity of each alert that fired in a step',
      joinAlternatives(
        [
          '2: critical, in Prometheus or in an exporter.',
          `2 * ${selectFired(',severity="critical"')}`,
        ],
        ['1: any other severity.', selectFired()],
      ),
    ),
  },
  width: 16,
  height: 7,
  mappings: { 1: ['warning', 'orange'], 2: ['critical', 'red'] },
});
