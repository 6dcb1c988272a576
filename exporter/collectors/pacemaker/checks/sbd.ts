import { createCheckDefiners } from '../../../model/check-finder.ts';
import { MINUTE_SECONDS } from '../../../util/time.ts';
import {
  COROSYNC_UNAVAILABLE_INHIBITORS,
  NO_STABLE_QUORUM_INHIBITORS,
} from '../../inhibitors.ts';
import {
  canSbdFence,
  findLostSbdDevices,
  findNodesWithoutSbd,
} from '../problems/sbd.ts';
import { findSbdTimeoutConflict } from '../problems/settings.ts';
import type { PacemakerCheckInputs } from './inputs.ts';

const { defineCheck, defineCheckVariants } =
  createCheckDefiners<PacemakerCheckInputs>();

/** Fails when sbd has stopped on a node that still runs Pacemaker. */
export const PacemakerSbdDown = defineCheck({
  id: 'PacemakerSbdDown',
  severity: 'critical',
  forSeconds: 2 * MINUTE_SECONDS,
  labels: ['node', 'node_id', 'group'],
  summary: 'sbd has stopped on {node}',
  impact:
    'Fencing {node} through SBD can appear to succeed while it keeps running, so resources could run twice.',
  inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
  rebootRefusal: {
    nodes: 'node',
    kind: 'unknown',
    permanent: true,
    wayOut:
      'Pacemaker may not start on {node} without sbd, so correct the error in the log of sbd. If the reboot is to start sbd, repeat the command with --accept-unknown.',
  },
  needs: ['mayBeInstalled', 'groups', 'members', 'configuration'],
  uses: ['localId'],
  find: (inputs, check) => findNodesWithoutSbd(inputs, 'stopped', check),
});

/**
 * Health check that fails when other nodes run the sbd daemon, but a node that runs Pacemaker
 * has never been seen running sbd.
 */
export const PacemakerSbdMissing = defineCheck({
  id: 'PacemakerSbdMissing',
  severity: 'warning',
  forSeconds: 5 * MINUTE_SECONDS,
  labels: ['node', 'node_id', 'group'],
  summary: '{node} runs Pacemaker without sbd',
  impact: 'The node would ignore a fencing request through SBD.',
  inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
  rebootRefusal: {
    kind: 'none',
    because:
      'Some clusters use sbd on certain nodes only, and Pacemaker has started on this one without it.',
  },
  needs: ['mayBeInstalled', 'groups', 'members', 'configuration'],
  uses: ['localId'],
  find: (inputs, check) => findNodesWithoutSbd(inputs, 'neverSeen', check),
});

/** Fails when half of the local node's SBD devices or more are lost. */
export const PacemakerSbdCannotFence = defineCheck({
  id: 'PacemakerSbdCannotFence',
  severity: 'critical',
  forSeconds: 2 * MINUTE_SECONDS,
  labels: ['device', 'node'],
  summary: '{node} cannot fence through SBD: {device} is lost',
  impact:
    'A fencing message must reach more than half of the SBD devices, so {node} can fence no other node with them.',
  inhibitedBy: COROSYNC_UNAVAILABLE_INHIBITORS,
  perInstance: true,
  rebootRefusal: {
    nodes: 'all',
    kind: 'unknown',
    permanent: true,
    wayOut:
      'Without its devices, sbd does not start on {node}, and can reset it when another node leaves. Restore {device}. If only a reboot of {node} can do that, repeat the command there with --accept-unknown.',
  },
  needs: ['mayBeInstalled', 'sbd', 'localNodeName'],
  find: ({ sbd, localNodeName }, check) =>
    canSbdFence(sbd) ? [] : findLostSbdDevices(sbd, localNodeName, check),
});

/** Fails when an SBD device is lost on the local node, but more than half of them still work. */
export const PacemakerSbdDeviceDown = defineCheck({
  id: 'PacemakerSbdDeviceDown',
  severity: 'warning',
  forSeconds: 5 * MINUTE_SECONDS,
  isRecordedInHistory: true,
  labels: ['device', 'node'],
  summary: 'SBD device {device} is lost on {node}',
  impact: 'Fencing has lost redundancy, and may wait for the device.',
  inhibitedBy: COROSYNC_UNAVAILABLE_INHIBITORS,
  perInstance: true,
  rebootRefusal: {
    kind: 'none',
    because: 'sbd starts and fences with the remaining devices.',
  },
  needs: ['mayBeInstalled', 'sbd', 'localNodeName'],
  find: ({ sbd, localNodeName }, check) =>
    canSbdFence(sbd) ? findLostSbdDevices(sbd, localNodeName, check) : [],
});

/** Fails when a timeout in sbd's configuration file contradicts Pacemaker's or Corosync's. */
export const PacemakerSbdTimeoutConflict = defineCheckVariants(
  {
    id: 'PacemakerSbdTimeoutConflict',
    severity: 'warning',
    forSeconds: 15 * MINUTE_SECONDS,
    labels: ['node'],
    impact:
      'The other nodes could start its resources before {node} has reset itself. Pacemaker refuses to start there if its timeout is the shorter one.',
    inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
    rebootRefusal: {
      nodes: 'node',
      kind: 'harmful',
      permanent: true,
      wayOut:
        'Correct the timeouts, as PacemakerSbdTimeoutConflict in the alert reference describes. The refusal ends when the settings agree, before sbd has restarted.',
    },
    needs: ['status', 'sbdTimeouts', 'localNodeName'],
    needsToResolve: ['configuration'],
    find: (inputs, check) =>
      findSbdTimeoutConflict(inputs.status, inputs, inputs.localNodeName, check),
  },
  {
    watchdog: {
      summary: 'The SBD watchdog of {node} is too slow',
    },
    qdevice: {
      summary: 'The SBD watchdog of {node} is too fast',
      impact:
        'Without a device, sbd relies on quorum, which can take longer than its watchdog. It distrusts that quorum, and can reset {node}.',
    },
    // The time that the node needs to boot adds to the delay, so this never fires by default.
    startDelay: {
      pendingSeverity: 'info',
      forSeconds: Infinity,
      summary: 'The SBD start delay of {node} is too short',
      impact:
        'After a reset, {node} could rejoin before the other nodes have noticed its failure.',
      rebootRefusal: {
        kind: 'none',
        because: 'The other nodes notice a clean shutdown at once.',
      },
    },
  },
);
