import { selectProblemsReportedByThisNode } from '../health/ownership.ts';
import type { ClusterState } from '../health/state.ts';
import type { MetricDefinition, Sample } from '../model/metric.ts';
import { type Alert, needsOperatorAction } from '../model/problem.ts';
import {
  dedupeByLegacyLabels,
  getAlertSecondsFlooredToMinute,
  getLegacyLabels,
} from './phrases.ts';

const labelNames = ['about', 'problem', 'severity'];
const labelValues = { severity: ['critical', 'warning', 'unknown'] };

/** The metrics that the rules and dashboards of releases 0.5.0 and 0.6.0 read. */
export const legacyProblemMetrics: readonly MetricDefinition<ClusterState>[] = [
  {
    name: 'corosync_exporter_problem',
    type: 'gauge',
    help: 'A current problem, identified by its legacy phrase. Always 1. Superseded by corosync_health_check.',
    labelNames,
    labelValues,
    read: (state) =>
      selectAlerts(state, (alert) => !alert.isHeld && needsOperatorAction(alert)).map(
        (alert) => toSample(alert, 1),
      ),
  },
  {
    name: 'corosync_exporter_alert',
    type: 'gauge',
    help: 'Duration of a firing alert, in seconds, rounded down to whole minutes.',
    labelNames,
    labelValues,
    read: (state) =>
      selectAlerts(state, (alert) => alert.state === 'firing').map((alert) =>
        toSample(alert, getAlertSecondsFlooredToMinute(alert)),
      ),
  },
];

const selectAlerts = (
  state: ClusterState,
  isWanted: (alert: Alert) => boolean,
): Alert[] =>
  dedupeByLegacyLabels(
    selectProblemsReportedByThisNode(state, state.alerts.filter(isWanted)),
  );

const toSample = (alert: Alert, value: number): Sample => [
  { ...getLegacyLabels(alert), severity: alert.severity },
  value,
];
