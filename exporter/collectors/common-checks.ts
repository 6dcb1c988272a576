import type { CheckDefinition } from '../model/check.ts';
import { HOUR_SECONDS, MINUTE_SECONDS } from '../util/time.ts';

// The texts of the exporter's checks that several collectors declare with their own finder.

/**
 * Fails when Pacemaker, Proxmox VE or DRBD runs, but the privileged helper service that reads
 * its status for the exporter publishes nothing.
 */
export const CorosyncExporterHelperMissing: CheckDefinition<'software' | 'node'> = {
  id: 'CorosyncExporterHelperMissing',
  severity: 'unknown',
  forSeconds: 5 * MINUTE_SECONDS,
  labels: ['software', 'node'],
  summary: '{software} is not monitored on {node}',
  impact:
    'Its metrics are missing and its checks do not run, so a fault can go unnoticed.',
  rebootRefusal: {
    nodes: { chosenByProblem: 'the nodes that run {software}, or every node for DRBD' },
    kind: 'unknown',
    permanent: true,
  },
};

/** Fails when a helper program writes a format that this exporter does not understand. */
export const CorosyncExporterHelperOutdated: CheckDefinition<'helper' | 'node'> = {
  id: 'CorosyncExporterHelperOutdated',
  severity: 'warning',
  forSeconds: 5 * MINUTE_SECONDS,
  labels: ['helper', 'node'],
  summary: '{helper} on {node} does not match the exporter',
  impact:
    'The metrics of its component are missing, their checks do not run, and reboots are refused.',
  rebootRefusal: { nodes: 'all', kind: 'unknown', permanent: true },
};

/**
 * Fails when the pattern in `collector.stats` or `pacemaker.attributes` matches no name. A
 * typical mistake is `true`, or a pattern in the syntax of another program.
 */
export const CorosyncExporterEmptySelection: CheckDefinition<'setting'> = {
  id: 'CorosyncExporterEmptySelection',
  severity: 'warning',
  pendingSeverity: 'info',
  forSeconds: HOUR_SECONDS,
  labels: ['setting'],
  summary: 'The setting {setting} selects nothing',
  impact: 'The metrics that it should add are missing.',
  inhibitedBy: ['CorosyncDown', 'CorosyncSyncStuck'],
  rebootRefusal: { kind: 'none', because: 'The decision does not use these metrics.' },
};
