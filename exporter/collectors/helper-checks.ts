import { defineCheck } from '../model/check.ts';
import { MINUTE_SECONDS } from '../util/time.ts';

/**
 * Fails when Pacemaker, Proxmox VE or DRBD runs, but the privileged helper service that reads
 * its status for the exporter publishes nothing.
 */
export const CorosyncExporterHelperMissing = defineCheck({
  id: 'CorosyncExporterHelperMissing',
  severity: 'unknown',
  forSeconds: 5 * MINUTE_SECONDS,
  labels: ['software', 'node'],
  summary: '{software} is not monitored on {node}',
  impact:
    'Its metrics are missing and its checks do not run, so a fault can go unnoticed.',
  legacy: ['{software}', 'is not watched'],
});

/**
 * Fails when a helper program on the host, which reads the status of Pacemaker or DRBD for
 * the exporter, is from an older release than the exporter.
 */
export const CorosyncExporterHelperOutdated = defineCheck({
  id: 'CorosyncExporterHelperOutdated',
  severity: 'warning',
  forSeconds: 5 * MINUTE_SECONDS,
  labels: ['helper', 'node'],
  summary: '{helper} on {node} is older than the exporter',
  impact: 'Some checks cannot run, and reboots are refused.',
  blocksRebootOf: 'all',
  legacy: ['{helper}', 'is older than this exporter'],
});
