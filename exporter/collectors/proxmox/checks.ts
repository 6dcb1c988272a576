import { createCheckDefiners } from '../../model/check-finder.ts';
import { createProblem } from '../../model/problem.ts';
import { HOUR_SECONDS, MINUTE_SECONDS } from '../../util/time.ts';
import {
  CorosyncExporterHelperMissing,
  CorosyncExporterHelperOutdated,
} from '../common-checks.ts';
import { findMissingStatusHelper } from '../daemon.ts';
import { findIncompatibleHelper } from '../helper-problems.ts';
import { NO_STABLE_QUORUM_INHIBITORS } from '../inhibitors.ts';
import {
  findGuestsNotRestartedAfterNodeFailure,
  findUnmanagedGuestsOnFailedNodes,
} from './checks/failed-node-guests.ts';
import type { ProxmoxCheckInputs } from './checks/inputs.ts';
import {
  checkFailureDetectionTime,
  checkLacpRate,
} from './checks/watchdog-conflicts.ts';
import { PMXCFS_DAEMON_IDENTIFIERS } from './daemon.ts';
import {
  checkLrms,
  checkManager,
  checkQdeviceServer,
  checkQuorumMargin,
  explainUnreadableStatus,
  findLockedGuests,
  findLostStorages,
  findNodesOutOfService,
  findQueuedGuests,
  findSilentPvestatds,
  findUnmanagedGuests,
} from './problems.ts';
import { isHaArmed, isHaInUse } from './queries.ts';

const { defineCheck, defineCheckVariants } = createCheckDefiners<ProxmoxCheckInputs>();

/** Fails when a node cannot reach a storage that holds disks of its running guests. */
export const ProxmoxStorageLost = defineCheck({
  id: 'ProxmoxStorageLost',
  severity: 'critical',
  // The helper has already waited two minutes for a new report of the storage.
  forSeconds: 30,
  isRecordedInHistory: true,
  labels: ['storage', 'node'],
  summary: 'The storage {storage} is inactive on {node}',
  impact:
    'Its guests on {storage} can hang or get I/O errors. They still count as running, so HA does not recover them.',
  inhibitedBy: [
    ...NO_STABLE_QUORUM_INHIBITORS,
    { id: 'ProxmoxPvestatdDown', equal: 'node' },
  ],
  isLikelyCause: true,
  rebootRefusal: { nodes: 'node', kind: 'harmful', permanent: false },
  needs: ['status'],
  find: ({ status }, check) => findLostStorages(status, check),
});

/** Fails when pvestatd on an online node no longer reports its guests and storages. */
export const ProxmoxPvestatdDown = defineCheck({
  id: 'ProxmoxPvestatdDown',
  severity: 'warning',
  forSeconds: 5 * MINUTE_SECONDS,
  labels: ['node'],
  summary: 'pvestatd on {node} is not reporting',
  impact: 'A crashed guest or a lost storage on {node} is not detected.',
  inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
  rebootRefusal: {
    nodes: { chosenByProblem: 'every node except {node}, if HA is in use' },
    kind: 'unknown',
    permanent: false,
  },
  needs: ['status'],
  find: ({ status }, check) => findSilentPvestatds(status, check),
});

/** Fails when the quorum server is a guest of the cluster, and its node's failure would lose quorum. */
export const ProxmoxQdeviceInCluster = defineCheck({
  id: 'ProxmoxQdeviceInCluster',
  severity: 'warning',
  forSeconds: 5 * MINUTE_SECONDS,
  labels: ['node'],
  summary: 'The quorum server is a guest on {node}',
  impact: 'If {node} fails, the cluster loses its quorum.',
  inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
  rebootRefusal: { nodes: 'node', kind: 'harmful', permanent: true },
  needs: ['context'],
  needsToResolve: ['quorumMargins'],
  find: ({ context }, check) => checkQdeviceServer(context, check),
});

/** Fails when Proxmox VE runs, but its helper publishes nothing. */
export const ProxmoxHelperMissing = defineCheck({
  ...CorosyncExporterHelperMissing,
  needs: ['hasHelper', 'localNodeName'],
  uses: ['groups', 'configuration', 'localId'],
  find: (inputs, check) =>
    findMissingStatusHelper(PMXCFS_DAEMON_IDENTIFIERS, inputs, check),
});

/** Fails when the exporter does not understand the output of proxmox-status. */
export const ProxmoxHelperOutdated = defineCheck({
  ...CorosyncExporterHelperOutdated,
  needs: ['isHelperCompatible', 'localNodeName'],
  find: (inputs, check) =>
    findIncompatibleHelper(
      { program: 'proxmox-status', unit: PMXCFS_DAEMON_IDENTIFIERS.helper },
      inputs,
      check,
    ),
});

/** Fails when pmxcfs on the local node no longer synchronizes with the other nodes. */
export const ProxmoxClusterFilesystemStale = defineCheck({
  id: 'ProxmoxClusterFilesystemStale',
  followsAbsenceOf: 'node',
  severity: 'warning',
  forSeconds: 5 * MINUTE_SECONDS,
  isRecordedInHistory: true,
  labels: ['node'],
  summary: '/etc/pve on {node} is out of date',
  impact:
    'The node cannot change or start guests, and may reset itself if it runs HA guests.',
  inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
  rebootRefusal: { nodes: 'all', kind: 'harmful', permanent: true },
  needs: ['hasHelper', 'isFilesystemStale', 'localNodeName'],
  find: function* ({ isFilesystemStale, localNodeName }, check) {
    if (!isFilesystemStale) return;
    yield createProblem(
      check,
      { node: localNodeName },
      {
        cause:
          "pve-cluster has left its Corosync process group, as it does when the node's disk is full",
        command:
          'df -h /var/lib/pve-cluster   # if it is full, free some space. The alert reference has the rest of the fix',
      },
    );
  },
});

/** Fails when the HA manager or a node's local resource manager (LRM) is not working. */
export const ProxmoxHaDown = defineCheckVariants(
  {
    id: 'ProxmoxHaDown',
    followsAbsenceOf: 'node',
    severity: 'warning',
    forSeconds: 5 * MINUTE_SECONDS,
    labels: ['node'],
    impact: 'Guests are not recovered after a failure.',
    inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
    perInstance: true,
    rebootRefusal: { nodes: 'all', kind: 'harmful', permanent: false },
    needs: ['isResponding', 'localNodeName'],
    needsToResolve: ['status', 'context'],
    uses: ['isFilesystemStale', 'isPveUnmounted', 'pveReadError'],
    find: function* (inputs, check) {
      const { status, context, localNodeName } = inputs;
      if (!inputs.isResponding && !inputs.isFilesystemStale)
        yield createProblem(
          check.unresponsive,
          { node: localNodeName },
          explainUnreadableStatus(inputs),
        );
      if (!status || !context || !isHaInUse(status)) return;
      yield* checkManager(status, context, check.manager);
      yield* checkLrms(status, context, check.lrm);
    },
  },
  {
    unresponsive: {
      summary: 'The status of Proxmox VE on {node} is unknown',
      impact:
        'The state of the HA guests is unknown, and they may not be recovered after a failure.',
      rebootRefusal: { nodes: 'all', kind: 'unknown', permanent: false },
    },
    manager: {
      labels: [],
      summary: 'The HA manager is not active',
    },
    lrm: {
      summary: 'pve-ha-lrm on {node} is not responding',
      impact: 'The HA manager cannot start guests on {node}.',
      rebootRefusal: {
        kind: 'none',
        because:
          'ProxmoxFailoverNotReady refuses the nodes whose guests could be sent there.',
      },
    },
  },
);

/** Fails when HA is in use, and the failure of any node would lose quorum. */
export const ProxmoxNoQuorumMargin = defineCheck({
  id: 'ProxmoxNoQuorumMargin',
  followsAbsenceOf: 'anyNode',
  severity: 'warning',
  forSeconds: 5 * MINUTE_SECONDS,
  labels: [],
  summary: 'HA cannot survive the next node failure',
  impact: 'Quorum would be lost, and every node with HA guests could reset itself.',
  inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
  rebootRefusal: {
    kind: 'none',
    because:
      'CorosyncOneVoteFromQuorumLoss and ProxmoxQdeviceInCluster refuse each node that quorum needs.',
  },
  needs: ['status', 'context', 'quorumMargins'],
  find: ({ status, context }, check) =>
    isHaInUse(status) ? checkQuorumMargin(status, context, check) : [],
});

/** Fails when a running HA guest is locked, for example by a backup. */
export const ProxmoxGuestLocked = defineCheck({
  id: 'ProxmoxGuestLocked',
  severity: 'info',
  labels: ['guest', 'node'],
  summary: '{guest} is locked',
  impact:
    'Proxmox VE does not migrate, stop or start it, so a reboot of {node} is refused.',
  inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
  rebootRefusal: { nodes: 'node', kind: 'harmful', permanent: false },
  needs: ['status'],
  find: ({ status }, check) => findLockedGuests(status.guests, check),
});

/** Fails when the HA manager has not yet picked up a guest that was added to HA. */
export const ProxmoxGuestQueued = defineCheckVariants(
  {
    id: 'ProxmoxGuestQueued',
    severity: 'warning',
    forSeconds: 5 * MINUTE_SECONDS,
    labels: ['guest'],
    impact: 'The guest is not yet protected by HA.',
    inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
    rebootRefusal: {
      kind: 'none',
      because:
        'An active HA manager picks up the guest within seconds, and ProxmoxHaDown refuses without one.',
    },
    needs: ['status'],
    find: ({ status }, check) => findQueuedGuests(status, check),
  },
  {
    stalled: {
      summary: '{guest} is waiting for the HA manager',
    },
    // An active HA manager picks up the guest within seconds, so this never fires by default.
    added: {
      pendingSeverity: 'info',
      forSeconds: Infinity,
      summary: '{guest} was added to HA',
    },
  },
);

/** Fails when a node runs guests that the HA manager does not manage. */
export const ProxmoxGuestsOutsideHa = defineCheck({
  id: 'ProxmoxGuestsOutsideHa',
  severity: 'info',
  labels: ['node'],
  summary: '{node} runs guests outside HA',
  impact: 'These guests stay down if {node} fails.',
  inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
  rebootRefusal: {
    kind: 'none',
    because:
      'The operator has left these guests out of HA, and the approval says how many will stop.',
  },
  needs: ['status'],
  find: ({ status }, check) =>
    isHaInUse(status) ? findUnmanagedGuests(status, check) : [],
});

/** Fails when a node is in HA maintenance mode. */
export const ProxmoxMaintenance = defineCheck({
  id: 'ProxmoxMaintenance',
  severity: 'warning',
  pendingSeverity: 'info',
  forSeconds: 4 * HOUR_SECONDS,
  isPlannedWork: true,
  labels: ['node'],
  summary: '{node} is in maintenance',
  impact: 'The node cannot take over HA guests.',
  inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
  perInstance: true,
  rebootRefusal: { nodes: 'others', kind: 'harmful', permanent: false },
  needs: ['status', 'context'],
  find: ({ status, context }, check) =>
    findNodesOutOfService(status, context, 'maintenance', check),
});

/**
 * Health check that fails while a node's local resource manager (LRM) is shutting down or
 * restarting. Its alert fires only if that does not finish within the alert delay.
 */
export const ProxmoxNodeShuttingDown = defineCheck({
  id: 'ProxmoxNodeShuttingDown',
  severity: 'warning',
  pendingSeverity: 'info',
  forSeconds: 4 * HOUR_SECONDS,
  labels: ['node'],
  summary: 'pve-ha-lrm on {node} is stopping or stopped',
  impact: 'The node cannot take over guests.',
  inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
  rebootRefusal: { nodes: 'others', kind: 'harmful', permanent: false },
  needs: ['status', 'context'],
  find: ({ status, context }, check) =>
    findNodesOutOfService(status, context, 'shutdown', check),
});

/** Fails when an HA guest that should be running is stopped, paused or in the error state. */
export const ProxmoxGuestDown = defineCheckVariants(
  {
    id: 'ProxmoxGuestDown',
    severity: 'critical',
    forSeconds: 5 * MINUTE_SECONDS,
    labels: ['guest'],
    impact: 'Clients may be unable to use {guest}.',
    inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
    rebootRefusal: {
      nodes: { chosenByProblem: 'the node of {guest}' },
      kind: 'harmful',
      permanent: false,
    },
    needs: ['guestProblems'],
    find: ({ guestProblems }) => guestProblems,
  },
  {
    stopped: {
      // A guest on a node that has left the cluster can still be running there.
      summary: '{guest} is down or unreachable',
    },
    error: {
      summary: '{guest} is in the error state',
      impact:
        'Clients may be unable to use {guest}, and the HA manager no longer tries to start it.',
    },
    starting: {
      pendingSeverity: 'warning',
      forSeconds: 15 * MINUTE_SECONDS,
      summary: '{guest} is still starting',
      rebootRefusal: { nodes: 'all', kind: 'harmful', permanent: false },
    },
    relocating: {
      pendingSeverity: 'warning',
      forSeconds: 15 * MINUTE_SECONDS,
      summary: '{guest} is down while it relocates',
      rebootRefusal: { nodes: 'all', kind: 'harmful', permanent: false },
    },
  },
);

/** Fails when a running HA guest would not start elsewhere if its node failed. */
export const ProxmoxFailoverNotReady = defineCheck({
  id: 'ProxmoxFailoverNotReady',
  followsAbsenceOf: 'anyNode',
  severity: 'warning',
  forSeconds: 15 * MINUTE_SECONDS,
  forSecondsDuringPlannedWork: 72 * HOUR_SECONDS,
  labels: ['guest', 'node'],
  summary: '{guest} cannot fail over reliably',
  impact: 'If {node} failed, the guest could stay down, or start with old data.',
  inhibitedBy: [
    ...NO_STABLE_QUORUM_INHIBITORS,
    { id: 'ProxmoxFailoverUnknown', equal: 'guest' },
  ],
  rebootRefusal: {
    nodes: { chosenByProblem: 'the node of {guest}' },
    kind: 'harmful',
    permanent: false,
  },
  needs: ['guestProblems'],
  find: ({ guestProblems }) => guestProblems,
});

/** Fails when the exporter cannot determine whether an HA guest could fail over. */
export const ProxmoxFailoverUnknown = defineCheck({
  id: 'ProxmoxFailoverUnknown',
  severity: 'unknown',
  pendingSeverity: 'info',
  forSeconds: HOUR_SECONDS,
  labels: ['guest'],
  summary: 'Failover of {guest} is uncertain',
  impact:
    'The guest might stay down if its node failed, and a reboot of that node is refused.',
  inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
  rebootRefusal: {
    nodes: { chosenByProblem: 'the node of {guest}' },
    kind: 'unknown',
    permanent: false,
  },
  needs: ['guestProblems'],
  find: ({ guestProblems }) => guestProblems,
});

/** Fails when a node has left the cluster unexpectedly while it ran guests outside HA. */
export const ProxmoxGuestsOutsideHaDown = defineCheckVariants(
  {
    id: 'ProxmoxGuestsOutsideHaDown',
    severity: 'warning',
    forSeconds: 5 * MINUTE_SECONDS,
    isRecordedInHistory: true,
    labels: ['node'],
    impact: 'No other node starts them. They may still be running on {node}.',
    inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
    rebootRefusal: {
      kind: 'none',
      because:
        'No reboot affects a stopped guest, and CorosyncNodeMissing refuses while the node is offline.',
    },
    needs: ['status', 'events'],
    uses: ['interruptedGuests'],
    find: ({ status, events, interruptedGuests }, check) => [
      ...findUnmanagedGuestsOnFailedNodes(status, { events }, check.offline),
      ...findGuestsNotRestartedAfterNodeFailure(
        status,
        interruptedGuests,
        check.notRestarted,
      ),
    ],
  },
  {
    offline: {
      summary: '{node} left the cluster with guests outside HA',
    },
    notRestarted: {
      summary: 'Guests outside HA are stopped on {node}',
      impact: 'HA does not start them.',
    },
  },
);

/** Fails when Corosync needs so long to remove a failed node that the HA watchdog can expire. */
export const ProxmoxTokenTimeoutTooLong = defineCheck({
  id: 'ProxmoxTokenTimeoutTooLong',
  severity: 'warning',
  forSeconds: 15 * MINUTE_SECONDS,
  labels: [],
  summary: "Corosync's timeouts are too long for HA",
  impact:
    'If one node fails, the 60 s watchdog can reset the healthy nodes before Corosync has formed a new membership.',
  inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
  rebootRefusal: {
    kind: 'none',
    because:
      'A node that shuts down cleanly tells the others, which then do not wait for the token timeout.',
  },
  needs: ['status', 'confirmedConfig'],
  find: ({ status, confirmedConfig }, check) =>
    isHaArmed(status) ? checkFailureDetectionTime(confirmedConfig, check) : [],
});

/** Fails when HA is armed, and all Corosync links of the local node use one slow LACP bond. */
export const ProxmoxSlowLacpBond = defineCheck({
  id: 'ProxmoxSlowLacpBond',
  severity: 'warning',
  forSeconds: 15 * MINUTE_SECONDS,
  labels: ['node', 'device'],
  summary: 'Corosync on {node} depends on slow LACP',
  impact:
    'If a port of {device} fails without losing its carrier, LACP needs 90 s to notice. The HA watchdog resets nodes after 60 s.',
  inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
  rebootRefusal: {
    kind: 'none',
    because: 'The delay follows the failure of a port, and not a reboot.',
  },
  needs: ['status', 'linkInterfaces', 'localNodeName'],
  find: ({ status, linkInterfaces, localNodeName }, check) =>
    isHaArmed(status) ? checkLacpRate(linkInterfaces, localNodeName, check) : [],
});

/** Fails on a Proxmox VE node that has never been in a cluster, where Corosync is not meant to run. */
export const ProxmoxStandalone = defineCheck({
  id: 'ProxmoxStandalone',
  severity: 'info',
  labels: ['node'],
  summary: '{node} is not in a cluster',
  impact: 'Nothing is monitored until it creates or joins a cluster.',
  rebootRefusal: {
    nodes: 'all',
    kind: 'harmful',
    permanent: true,
    wayOut: 'Reboot {node} without may-reboot. Its guests stop with it.',
  },
  needs: ['localNodeName'],
  uses: ['isStandalone'],
  *find({ isStandalone, localNodeName: node }, check) {
    if (!isStandalone) return;
    const cause =
      'Proxmox VE runs without a corosync.conf, a cluster key or a recorded membership';
    yield createProblem(check, { node }, { cause, command: 'pvecm status' });
  },
});
