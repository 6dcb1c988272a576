import type { Collector } from '../collector.ts';
import { listSubjectsOfComponent } from '../component-checks.ts';
import { detectDaemon } from '../daemon.ts';
import { attributeSelectionChecks } from './checks/attribute-selection.ts';
import { cloneChecks } from './checks/clones.ts';
import { fencingChecks } from './checks/fencing.ts';
import { fencingDisabledChecks } from './checks/fencing-disabled.ts';
import { pacemakerCheckInputs } from './checks/inputs.ts';
import { maintenanceChecks } from './checks/maintenance.ts';
import { monitoringChecks, PacemakerDown } from './checks/monitoring.ts';
import { nodeChecks } from './checks/nodes.ts';
import { rebootChecks } from './checks/reboot.ts';
import { resourceChecks } from './checks/resources.ts';
import { sbdChecks } from './checks/sbd.ts';
import { serviceChecks } from './checks/services.ts';
import { PACEMAKER_DAEMON_IDENTIFIERS } from './daemon.ts';
import { listResourceAndParentIds } from './lookup.ts';
import { pacemakerMetrics } from './metrics.ts';
import { describeQuorumLossEffect } from './quorum-loss.ts';
import {
  createSettingsReportReader,
  createStatusFileReader,
  requestPacemakerStatusRefresh,
} from './reading/helper-client.ts';
import { PacemakerStatusReader } from './reading/reader.ts';
import { pacemakerReboot } from './reboot/blocker.ts';
import { assessServices } from './services/assessment.ts';
import type { CorosyncStateWithPacemaker } from './state.ts';

/** Monitors Pacemaker and SBD through the files of the helper pacemaker-status. */
export const pacemakerCollector: Collector<CorosyncStateWithPacemaker> = {
  name: 'pacemaker',
  metrics: pacemakerMetrics,
  checks: [
    ...sbdChecks,
    ...monitoringChecks,
    ...nodeChecks,
    ...fencingChecks,
    ...resourceChecks,
    ...rebootChecks,
    ...cloneChecks,
    ...maintenanceChecks,
    ...fencingDisabledChecks,
    ...serviceChecks,
    ...attributeSelectionChecks,
  ],
  checkInputs: pacemakerCheckInputs,
  createReader: ({
    attributes,
    shownAttributes,
    showsExitReasons,
    failingBeforeRestart,
    onChange,
  }) =>
    new PacemakerStatusReader(
      createStatusFileReader(undefined, onChange, shownAttributes),
      attributes,
      requestPacemakerStatusRefresh,
      createSettingsReportReader(),
      showsExitReasons,
      failingBeforeRestart?.has(PacemakerDown.id),
    ),
  detectComponent: (corosync) => detectDaemon(PACEMAKER_DAEMON_IDENTIFIERS, corosync),
  describeServices: (cluster) => ({
    ...(cluster.pacemaker.status
      ? assessServices(cluster.pacemaker.status, cluster).manager
      : { services: [], nodes: [] }),
    quorumLossEffect: describeQuorumLossEffect(cluster),
    // With a device, sbd survives a loss of quorum.
    watchdogSeconds: cluster.sbdTimeouts?.isDiskless
      ? cluster.sbdTimeouts.watchdogSeconds
      : undefined,
  }),
  listSubjects,
  reboot: pacemakerReboot,
};

/**
 * Lists the names that can appear as label values of Pacemaker problems: resources, nodes,
 * SBD devices, Pacemaker itself and its helper program. Unlike `describeServices()`, it
 * includes fence devices and nodes removed from corosync.conf.
 */
function listSubjects({
  pacemaker,
  sbd = [],
}: CorosyncStateWithPacemaker): readonly string[] | undefined {
  const fixed = [
    PACEMAKER_DAEMON_IDENTIFIERS.name,
    'pacemaker-status',
    'Pacemaker status',
    'pacemaker.attributes',
  ];
  return listSubjectsOfComponent(pacemaker, fixed, ({ resources, nodes }) => [
    ...resources.flatMap(listResourceAndParentIds),
    ...nodes.map(({ name }) => name),
    ...sbd.map(({ device }) => device),
  ]);
}
