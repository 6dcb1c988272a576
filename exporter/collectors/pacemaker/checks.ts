import type { CheckDefinition } from '../../model/check.ts';
import * as fencing from './checks/fencing.ts';
import * as monitoring from './checks/monitoring.ts';
import * as nodes from './checks/nodes.ts';
import * as reboot from './checks/reboot.ts';
import * as resources from './checks/resources.ts';
import * as sbd from './checks/sbd.ts';
import * as services from './checks/services.ts';

/** All Pacemaker checks. Problems of equal severity are listed in this order. */
export const pacemakerChecks: readonly CheckDefinition[] = [
  sbd.PacemakerSbdDown,
  sbd.PacemakerSbdMissing,
  sbd.PacemakerSbdCannotFence,
  sbd.PacemakerSbdDeviceDown,
  monitoring.PacemakerNotRunning,
  monitoring.PacemakerDown,
  monitoring.PacemakerHelperMissing,
  monitoring.PacemakerHelperOutdated,
  ...Object.values(nodes.PacemakerNodeUnclean),
  fencing.PacemakerFenceRace,
  resources.PacemakerResourceFailing,
  resources.PacemakerConfigInvalid,
  ...Object.values(fencing.PacemakerFencingTimeoutTooShort),
  ...Object.values(sbd.PacemakerSbdTimeoutConflict),
  nodes.PacemakerStaleNode,
  nodes.PacemakerNoDc,
  ...Object.values(resources.PacemakerResourceDuplicate),
  resources.PacemakerResourceRanTwice,
  fencing.PacemakerFenceDeviceUnavailable,
  reboot.PacemakerRebootWouldDuplicateResource,
  reboot.PacemakerRebootWouldStopResource,
  resources.PacemakerCloneNotInterleaved,
  ...Object.values(resources.PacemakerCloneDegraded),
  resources.PacemakerMonitorMissing,
  ...Object.values(nodes.PacemakerUnattended),
  fencing.PacemakerFencingDisabled,
  nodes.PacemakerNodeShuttingDown,
  ...Object.values(services.PacemakerResourceDown),
  ...Object.values(services.PacemakerResourceStarting),
  services.PacemakerFailoverNotReady,
  services.PacemakerFailoverUnknown,
  ...Object.values(reboot.PacemakerRebootUnsafe),
  monitoring.PacemakerAttributeSelectionEmpty,
];
