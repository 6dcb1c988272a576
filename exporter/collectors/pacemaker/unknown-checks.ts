import {
  type CheckDefinition,
  listCheckDefinitionsInModule,
} from '../../model/check.ts';
import {
  CorosyncExporterHelperMissing,
  CorosyncExporterHelperOutdated,
} from '../helper-checks.ts';
import * as checks from './checks.ts';
import type { CorosyncStateWithPacemaker } from './state.ts';

const {
  PacemakerDown,
  PacemakerSbdDown,
  PacemakerSbdMissing,
  PacemakerSbdCannotFence,
  PacemakerSbdDeviceDown,
  ...statusChecks
} = checks;

/** The checks that need a current status from crm_mon. */
const NEED_STATUS = listCheckDefinitionsInModule({
  ...statusChecks,
  CorosyncExporterHelperOutdated,
});

/**
 * The health checks that cannot be evaluated until pacemaker-status has simulated the current
 * status. PacemakerResourceDown needs no entry: a running resource passes it, and a stopped
 * one is reported as moving meanwhile, which suppresses that check for this resource alone.
 */
const NEED_SIMULATION = listCheckDefinitionsInModule({
  notReady: checks.PacemakerFailoverNotReady,
  degraded: checks.PacemakerCloneDegraded,
  notInterleaved: checks.PacemakerCloneNotInterleaved,
  device: checks.PacemakerFenceDeviceUnavailable,
  monitor: checks.PacemakerMonitorMissing,
  wouldDuplicate: checks.PacemakerRebootWouldDuplicateResource,
  rebootUnsafe: checks.PacemakerRebootUnsafe,
  wouldStop: checks.PacemakerRebootWouldStopResource,
});

/**
 * Lists the Pacemaker health checks that cannot be evaluated now, because their input is
 * stale or missing.
 */
export function listPacemakerChecksLackingData(
  cluster: CorosyncStateWithPacemaker,
): CheckDefinition[] {
  const { status: pacemaker, isInstalled, noStatusReason } = cluster.pacemaker;
  const { groups, sbd, votes, peerReports, localId = 0 } = cluster;
  if (isInstalled === false) return [];
  const unknown: CheckDefinition[] = [];
  if (!groups) unknown.push(PacemakerSbdDown, PacemakerSbdMissing);
  if (!sbd) unknown.push(PacemakerSbdCannotFence, PacemakerSbdDeviceDown);
  if (!pacemaker) {
    if (noStatusReason !== 'silent') unknown.push(PacemakerDown);
    if (noStatusReason === 'outdated') unknown.push(CorosyncExporterHelperMissing);
    return [...unknown, ...NEED_STATUS];
  }
  if (pacemaker.isSimulationPending || !cluster.crmVerifyErrors)
    unknown.push(checks.PacemakerConfigInvalid);
  if (!votes) unknown.push(checks.PacemakerFenceRace);
  if (pacemaker.isSimulationPending) unknown.push(...NEED_SIMULATION);
  // The helper publishes the failover prediction a moment after its other results.
  else if (!peerReports[localId]?.blockedResources)
    unknown.push(checks.PacemakerFailoverNotReady);
  // An old helper cannot tell a resource that is down from one that was disabled.
  if (pacemaker.isHelperOutdated) unknown.push(checks.PacemakerResourceDown.stopped);
  return unknown;
}
