import { defineCheck } from '../model/check.ts';
import { HOUR_SECONDS, MINUTE_SECONDS } from '../util/time.ts';

/** Fails when a collector throws an error, which is a bug in the exporter. */
export const CorosyncExporterCollectorFailed = defineCheck({
  id: 'CorosyncExporterCollectorFailed',
  severity: 'critical',
  forSeconds: 0,
  labels: ['collector', 'node'],
  summary: 'The {collector} collector failed on {node}',
  impact:
    'Its metrics are missing and its checks do not run, so a fault can go unnoticed.',
  perInstance: true,
  blocksRebootOf: 'all',
  legacy: ['The exporter', 'cannot judge'],
});

/** Fails when the exporter cannot process an input completely, because it is too large. */
export const CorosyncExporterLimitExceeded = defineCheck({
  id: 'CorosyncExporterLimitExceeded',
  severity: 'warning',
  forSeconds: 5 * MINUTE_SECONDS,
  labels: ['input', 'node'],
  summary: 'The {input} on {node} exceeds a limit',
  impact: 'The results of the exporter are incomplete, so a fault can go unnoticed.',
  perInstance: true,
});

/** Fails when the pattern in `collector.stats` or `pacemaker.attributes` matches no name. */
export const CorosyncExporterEmptySelection = defineCheck({
  id: 'CorosyncExporterEmptySelection',
  severity: 'warning',
  pendingSeverity: 'info',
  forSeconds: HOUR_SECONDS,
  labels: ['setting'],
  summary: 'The setting {setting} selects nothing',
  impact: 'The metrics that it should add are missing.',
  inhibitedBy: ['CorosyncDown', 'CorosyncSyncStuck'],
  legacy: ['{setting}', 'selects nothing'],
});

/**
 * Fails when an entry under `checks` in exporter.yml, which changes an alert delay, names a
 * node or resource that does not exist.
 */
export const CorosyncExporterUnusedOverride = defineCheck({
  id: 'CorosyncExporterUnusedOverride',
  severity: 'info',
  labels: ['setting'],
  summary: 'The override "{setting}" matches nothing',
  impact: 'The check keeps its default delay.',
  inhibitedBy: ['CorosyncDown', 'CorosyncSyncStuck', 'CorosyncNodeWithoutQuorum'],
});
