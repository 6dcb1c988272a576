import {
  COROSYNC_UNAVAILABLE_INHIBITORS,
  NO_STABLE_QUORUM_INHIBITORS,
} from '../../corosync/inhibitors.ts';
import { createCheckDefiners } from '../../model/check-finder.ts';
import { createProblem } from '../../model/problem.ts';
import { HOUR_SECONDS, MINUTE_SECONDS } from '../../util/time.ts';
import {
  CorosyncExporterEmptySelection,
  CorosyncExporterHelperMissing,
  CorosyncExporterHelperOutdated,
} from '../common-checks.ts';
import { findMissingStatusHelper } from '../daemon.ts';
import { createOutdatedStatusHelperProblem } from '../helper-problems.ts';
import type { PacemakerCheckInputs } from './check-inputs.ts';
import { PACEMAKER_DAEMON_IDENTIFIERS } from './daemon.ts';
import { findFenceRace, findUnavailableFenceDevices } from './problems/fencing.ts';
import { findMaintenanceProblems } from './problems/maintenance.ts';
import {
  findJoiningNodeProblems,
  findMissingDc,
  findNodeShutdownProblems,
  findRemovedNodes,
  findUncleanNodes,
} from './problems/nodes.ts';
import {
  findMultipleActiveProblems,
  findRepeatedFailures,
  findResourcesWithoutMonitor,
} from './problems/resources.ts';
import {
  canSbdFence,
  findLostSbdDevices,
  findNodesWithoutSbd,
} from './problems/sbd.ts';
import {
  findCrmVerifyErrors,
  findSbdTimeoutConflict,
  findShortFencingTimeouts,
} from './problems/settings.ts';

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
    'Fencing {node} would appear to succeed while it keeps running, so resources could run twice.',
  inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
  legacy: ['{node}', 'ignores fencing'],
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
  legacy: ['{node}', 'ignores fencing'],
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
  summary: '{node} cannot fence: SBD device {device} is lost',
  impact:
    'A fencing message must reach more than half of the SBD devices, so {node} can fence no other node.',
  inhibitedBy: COROSYNC_UNAVAILABLE_INHIBITORS,
  perInstance: true,
  legacy: ['{device}', 'does not answer sbd'],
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
  legacy: ['{device}', 'does not answer sbd'],
  needs: ['mayBeInstalled', 'sbd', 'localNodeName'],
  find: ({ sbd, localNodeName }, check) =>
    canSbdFence(sbd) ? findLostSbdDevices(sbd, localNodeName, check) : [],
});

/** Fails when Corosync runs on the local node, but Pacemaker does not respond there. */
export const PacemakerDown = defineCheck({
  id: 'PacemakerDown',
  followsAbsenceOf: 'node',
  severity: 'warning',
  forSeconds: 5 * MINUTE_SECONDS,
  labels: ['node'],
  summary: 'Pacemaker on {node} is not responding',
  impact: 'The node cannot run or take over resources.',
  inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
  perInstance: true,
  blocksRebootOf: 'all',
  rebootRefusal: { kind: 'unknown', permanent: false },
  legacy: ['Pacemaker on {node}', 'does not answer'],
  needs: ['isResponding', 'localNodeName'],
  find: function* ({ isResponding, localNodeName }, check) {
    if (isResponding) return;
    const { service, helper } = PACEMAKER_DAEMON_IDENTIFIERS;
    yield createProblem(
      check,
      { node: localNodeName },
      {
        cause:
          'there is no current status, so Pacemaker or its helper is stopped, starting or frozen',
        command: `systemctl status ${service} ${helper}`,
      },
    );
  },
});

/** Fails when Pacemaker runs, but its helper publishes nothing. */
export const PacemakerHelperMissing = defineCheck({
  ...CorosyncExporterHelperMissing,
  needs: ['hasHelper', 'localNodeName'],
  uses: ['groups', 'configuration', 'localId'],
  find: (inputs, check) =>
    findMissingStatusHelper(PACEMAKER_DAEMON_IDENTIFIERS, inputs, check),
});

/** Fails when pacemaker-status is from an older release than the exporter. */
export const PacemakerHelperOutdated = defineCheck({
  ...CorosyncExporterHelperOutdated,
  needs: ['status', 'localNodeName'],
  find: ({ status, localNodeName }, check) =>
    status.isHelperOutdated
      ? [
          createOutdatedStatusHelperProblem(
            'pacemaker-status',
            PACEMAKER_DAEMON_IDENTIFIERS.helper,
            localNodeName,
            check,
          ),
        ]
      : [],
});

/** Fails when Pacemaker is waiting for a node to be fenced, or to finish joining. */
export const PacemakerNodeUnclean = defineCheckVariants(
  {
    id: 'PacemakerNodeUnclean',
    severity: 'critical',
    forSeconds: 2 * MINUTE_SECONDS,
    labels: ['node'],
    impact: 'Pacemaker does not recover the resources that might still run on {node}.',
    inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
    blocksRebootOf: 'all',
    rebootRefusal: { kind: 'harmful', permanent: false },
    needs: ['status', 'removedNodes'],
    needsToResolve: ['groups'],
    find: ({ status, removedNodes, groups }, check) => [
      ...findJoiningNodeProblems(status, { groups }, check.joining),
      ...findUncleanNodes(status, removedNodes, check),
    ],
  },
  {
    unfenced: {
      summary: '{node} is unclean and has not been fenced',
      legacy: ['{node}', 'is not fenced'],
    },
    unconfirmed: {
      summary: '{node} is unclean, and fencing is disabled',
      legacy: ['{node}', 'has not finished joining'],
    },
    joining: {
      pendingSeverity: 'info',
      summary: '{node} has not finished joining',
      impact: 'Pacemaker starts nothing on {node}, and recovers nothing from it.',
      blocksRebootOf: 'others',
      legacy: ['{node}', 'has not finished joining'],
    },
  },
);

/** Fails when a two-node cluster has neither a fencing delay nor a tie-breaker. */
export const PacemakerFenceRace = defineCheck({
  id: 'PacemakerFenceRace',
  severity: 'warning',
  pendingSeverity: 'info',
  forSeconds: HOUR_SECONDS,
  labels: [],
  summary: 'Both nodes could fence each other',
  impact: 'A network failure can power off both nodes at the same time.',
  inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
  legacy: ['Pacemaker', 'could switch off both nodes'],
  needs: ['status', 'configuration'],
  needsToResolve: ['votes'],
  find: (inputs, check) => findFenceRace(inputs.status, inputs, check),
});

/** Fails when a resource has failed at least twice on a node, most recently within the last hour. */
export const PacemakerResourceFailing = defineCheck({
  id: 'PacemakerResourceFailing',
  severity: 'warning',
  forSeconds: 0,
  labels: ['resource', 'node'],
  summary: '{resource} keeps failing on {node}',
  impact:
    'Each failure interrupts {resource}. If it has a migration-threshold, Pacemaker then moves it off {node}.',
  inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
  legacy: ['{resource} on {node}', 'keeps failing'],
  needs: ['status', 'time'],
  find: ({ status, time }, check) => findRepeatedFailures(status, time, check),
});

/** Fails when crm_verify, Pacemaker's own check of the configuration, reports errors. */
export const PacemakerConfigInvalid = defineCheck({
  id: 'PacemakerConfigInvalid',
  severity: 'warning',
  forSeconds: 15 * MINUTE_SECONDS,
  labels: [],
  summary: "Pacemaker's configuration has errors",
  impact:
    'Pacemaker ignores the invalid parts or uses defaults, so it may not act as intended after a failure.',
  inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
  // crm_verify runs after the simulation, so its errors may be those of an earlier CIB.
  needs: ['simulation', 'crmVerifyErrors'],
  find: ({ crmVerifyErrors }, check) => findCrmVerifyErrors(crmVerifyErrors, check),
});

/** Fails when Pacemaker gives up on a fencing operation before that can succeed. */
export const PacemakerFencingTimeoutTooShort = defineCheckVariants(
  {
    id: 'PacemakerFencingTimeoutTooShort',
    severity: 'warning',
    forSeconds: 15 * MINUTE_SECONDS,
    labels: ['resource'],
    impact:
      'If a node fails and is not fenced in another way, its resources are not recovered.',
    inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
    // A helper without `sbdTimeouts` is older. It also omits `stonith-timeout`, which would
    // then seem to have its default.
    needs: ['status', 'sbdTimeouts'],
    find: ({ status }, check) => findShortFencingTimeouts(status, check),
  },
  {
    delay: {
      summary: 'Fencing with {resource} would time out',
    },
    watchdog: {
      labels: [],
      summary: 'Watchdog fencing would time out',
    },
  },
);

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
        'Without a device, sbd relies on quorum, which can take longer than its watchdog. It distrusts that quorum, and resets {node}.',
    },
    // The time that the node needs to boot adds to the delay, so this never fires by default.
    startDelay: {
      pendingSeverity: 'info',
      forSeconds: Infinity,
      summary: 'The SBD start delay of {node} is too short',
      impact:
        'After a reset, {node} could rejoin before the other nodes have noticed its failure.',
    },
  },
);

/** Fails when Pacemaker still lists a node that was removed from corosync.conf. */
export const PacemakerStaleNode = defineCheck({
  id: 'PacemakerStaleNode',
  severity: 'warning',
  forSeconds: 5 * MINUTE_SECONDS,
  labels: ['node'],
  summary: 'Pacemaker still lists the removed node {node}',
  impact: 'Pacemaker may try to fence it before it starts resources.',
  isLikelyCause: true,
  inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
  legacy: ['{node}', 'is still listed by Pacemaker'],
  needs: ['status', 'removedNodes', 'configuration'],
  find: ({ status, removedNodes }, check) =>
    findRemovedNodes(status, removedNodes, check),
});

/** Fails when the partition has no Designated Controller. */
export const PacemakerNoDc = defineCheck({
  id: 'PacemakerNoDc',
  severity: 'warning',
  forSeconds: 5 * MINUTE_SECONDS,
  isRecordedInHistory: true,
  labels: [],
  summary: 'Pacemaker has no Designated Controller',
  impact: 'Running resources continue, but none is started or recovered.',
  inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
  // Equal to 'all' without a `node` label, but /api/v1/state has published this value.
  blocksRebootOf: 'others',
  rebootRefusal: { kind: 'harmful', permanent: false },
  legacy: ['Pacemaker', 'recovers nothing'],
  needs: ['status'],
  find: ({ status }, check) => findMissingDc(status, check),
});

/** Fails when a resource is active or promoted on more nodes than allowed. */
export const PacemakerResourceDuplicate = defineCheckVariants(
  {
    id: 'PacemakerResourceDuplicate',
    severity: 'critical',
    forSeconds: 2 * MINUTE_SECONDS,
    labels: ['resource'],
    concernsService: true,
    impact: 'The instances can write to the same data and corrupt it.',
    inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
    // Equal to 'all' without a `node` label, but /api/v1/state has published this value.
    blocksRebootOf: 'others',
    rebootRefusal: { kind: 'harmful', permanent: false },
    needs: ['assessment'],
    find: ({ assessment }, check) => findMultipleActiveProblems(assessment, check),
  },
  {
    active: {
      summary: '{resource} is running on several nodes',
      legacy: ['{resource}', 'runs twice'],
    },
    promoted: {
      summary: '{resource} is promoted on several nodes',
      legacy: ['{resource}', 'is promoted twice'],
    },
  },
);

/** Fails when a fence device has failed or is disabled. */
export const PacemakerFenceDeviceUnavailable = defineCheck({
  id: 'PacemakerFenceDeviceUnavailable',
  severity: 'warning',
  forSeconds: 5 * MINUTE_SECONDS,
  labels: ['resource'],
  summary: 'Fence device {resource} is unavailable',
  impact: 'If a node cannot be fenced, Pacemaker does not recover its resources.',
  inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
  legacy: ['{resource}', 'is not ready to fence'],
  needs: ['assessment'],
  needsToResolve: ['simulation'],
  find: ({ assessment }, check) => findUnavailableFenceDevices(assessment, check),
});

/** Fails when a reboot of a node in maintenance would start one of its resources a second time. */
export const PacemakerRebootWouldDuplicateResource = defineCheck({
  id: 'PacemakerRebootWouldDuplicateResource',
  severity: 'info',
  labels: ['resource', 'node'],
  summary: 'Rebooting {node} would run {resource} twice',
  impact: 'Both instances could write to the same data, so the reboot is refused.',
  inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
  rebootRefusal: { kind: 'harmful', permanent: true },
  legacy: ['{resource}', 'would run twice'],
  needs: ['riskProblems', 'rebootProblems'],
  needsToResolve: ['simulation'],
  find: ({ riskProblems, rebootProblems }) => riskProblems.concat(rebootProblems),
});

/** Fails when a clean shutdown of a node would stop a resource in the whole cluster. */
export const PacemakerRebootWouldStopResource = defineCheck({
  id: 'PacemakerRebootWouldStopResource',
  followsAbsenceOf: 'anyNode',
  severity: 'info',
  labels: ['resource', 'node'],
  summary: 'Rebooting {node} would stop {resource}',
  impact:
    'The resource would be down until the node returns, so the reboot is refused.',
  inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
  rebootRefusal: {
    kind: 'harmful',
    permanent: true,
    wayOut:
      'Let {resource} run on another node, pin it to its node with a constraint, or stop it for the reboot.',
  },
  legacy: ['{resource}', 'would stop'],
  needs: ['riskProblems', 'rebootProblems'],
  needsToResolve: ['simulation'],
  find: ({ riskProblems, rebootProblems }) => riskProblems.concat(rebootProblems),
});

/** Fails when a clone that depends on another clone is not interleaved. */
export const PacemakerCloneNotInterleaved = defineCheck({
  id: 'PacemakerCloneNotInterleaved',
  severity: 'info',
  labels: ['resource'],
  summary: 'The clone of {resource} is not interleaved',
  impact: 'It restarts on all nodes whenever one node rejoins.',
  inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
  legacy: ['{resource}', 'restarts on all nodes when a node comes back'],
  needs: ['riskProblems'],
  needsToResolve: ['simulation'],
  find: ({ riskProblems }) => riskProblems,
});

/** Fails when one instance of a clone is stopped or cannot be promoted, while the others work. */
export const PacemakerCloneDegraded = defineCheckVariants(
  {
    id: 'PacemakerCloneDegraded',
    followsAbsenceOf: 'node',
    severity: 'warning',
    forSeconds: 5 * MINUTE_SECONDS,
    labels: ['resource', 'node'],
    impact: 'The other instances continue, with less redundancy.',
    inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
    needs: ['riskProblems'],
    needsToResolve: ['simulation'],
    find: ({ riskProblems }) => riskProblems,
  },
  {
    stopped: {
      summary: '{resource} is not running on {node}',
      legacy: ['{resource}', 'is missing on a node'],
    },
    unpromoted: {
      summary: '{resource} is not promoted on {node}',
      legacy: ['{resource}', 'is not promoted on a node'],
    },
  },
);

/** Fails when a resource has no recurring monitor operation. */
export const PacemakerMonitorMissing = defineCheck({
  id: 'PacemakerMonitorMissing',
  severity: 'info',
  labels: ['resource'],
  summary: '{resource} has no recurring monitor',
  impact: 'Pacemaker does not notice if it crashes.',
  inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
  legacy: ['{resource}', 'has no recurring monitor'],
  // The first monitor runs a moment after the start.
  needs: ['status', 'simulation'],
  find: ({ status }, check) => findResourcesWithoutMonitor(status, check),
});

/** Fails when a node, a resource or the cluster is in standby, in maintenance or unmanaged. */
export const PacemakerUnattended = defineCheckVariants(
  {
    id: 'PacemakerUnattended',
    severity: 'warning',
    pendingSeverity: 'info',
    forSeconds: 4 * HOUR_SECONDS,
    labels: ['node'],
    impact: 'Pacemaker does not recover the affected resources after a failure.',
    inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
    rebootRefusal: { kind: 'harmful', permanent: false },
    needs: ['status'],
    find: ({ status }, check) => findMaintenanceProblems(status, check),
  },
  {
    standby: {
      isPlannedWork: true,
      summary: '{node} is in standby',
      impact: 'The node runs no resources, and cannot take over any.',
      blocksRebootOf: 'others',
      legacy: ['{node}', 'is in standby'],
    },
    maintenance: {
      isPlannedWork: true,
      summary: '{node} is in maintenance',
      impact: 'Pacemaker does not monitor or recover the resources on {node}.',
      blocksRebootOf: 'others',
      legacy: ['{node}', 'is in maintenance'],
    },
    cluster: {
      isPlannedWork: true,
      labels: [],
      summary: 'The cluster is in maintenance mode',
      impact: 'Pacemaker does not monitor or recover any resource.',
      legacy: ['Pacemaker', 'is in maintenance mode'],
    },
    unmanaged: {
      labels: ['resource'],
      summary: '{resource} is unmanaged',
      impact: 'Pacemaker does not recover {resource} after a failure.',
    },
  },
);

/** Fails when fencing is disabled in the cluster options. */
export const PacemakerFencingDisabled = defineCheck({
  id: 'PacemakerFencingDisabled',
  severity: 'warning',
  pendingSeverity: 'info',
  forSeconds: HOUR_SECONDS,
  labels: [],
  summary: 'Fencing is disabled',
  impact: 'After a failure, two nodes can run the same resource and corrupt its data.',
  inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
  legacy: ['Pacemaker', 'does not fence'],
  needs: ['status'],
  find: function* ({ status }, check) {
    if (status.fencingEnabled) return;
    yield createProblem(
      check,
      {},
      {
        cause: 'the cluster option stonith-enabled or fencing-enabled is false',
        command: 'stonith_admin --list-registered',
      },
    );
  },
});

/**
 * Health check that fails while Pacemaker is shutting down on a node. Its alert fires only if
 * the shutdown does not finish within the alert delay.
 */
export const PacemakerNodeShuttingDown = defineCheck({
  id: 'PacemakerNodeShuttingDown',
  severity: 'warning',
  pendingSeverity: 'info',
  forSeconds: 15 * MINUTE_SECONDS,
  labels: ['node'],
  summary: 'Pacemaker on {node} is still shutting down',
  impact: 'The node cannot reboot until its resources have stopped.',
  inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
  blocksRebootOf: 'others',
  rebootRefusal: { kind: 'harmful', permanent: false },
  legacy: ['{node}', 'is shutting down'],
  needs: ['status'],
  find: ({ status }, check) => findNodeShutdownProblems(status, check),
});

/** Fails when a resource that should be running is stopped, blocked or failed. */
export const PacemakerResourceDown = defineCheckVariants(
  {
    id: 'PacemakerResourceDown',
    severity: 'critical',
    forSeconds: 2 * MINUTE_SECONDS,
    labels: ['resource'],
    concernsService: true,
    impact: 'Clients cannot use {resource}.',
    inhibitedBy: [
      ...NO_STABLE_QUORUM_INHIBITORS,
      { id: 'PacemakerResourceStarting', equal: 'resource' },
    ],
    rebootRefusal: { kind: 'harmful', permanent: false },
    needs: ['serviceProblems'],
    // An old helper cannot tell a resource that is down from one that was disabled. The
    // simulation is not needed: a running resource passes, and a stopped one is reported as
    // moving meanwhile, which suppresses this check for that resource alone.
    needsToResolve: ['currentHelper'],
    find: ({ serviceProblems }) => serviceProblems,
  },
  {
    stopped: {
      summary: '{resource} is down',
      legacy: ['{resource}', 'is down'],
    },
    blocked: {
      summary: '{resource} is blocked',
      impact: 'Pacemaker cannot stop {resource}, so it does not recover it.',
      legacy: ['{resource}', 'is blocked'],
    },
    failed: {
      summary: '{resource} has failed',
      legacy: ['{resource}', 'is failing'],
    },
    partial: {
      summary: '{resource} is only partly running',
      impact: 'Clients cannot use the members of {resource} that are stopped.',
      legacy: ['{resource}', 'is incomplete'],
    },
    unpromoted: {
      summary: '{resource} has no promoted instance',
      impact: 'Clients that need the primary of {resource} cannot use it.',
      legacy: ['{resource}', 'is not promoted'],
    },
  },
);

/**
 * Health check that fails while a resource is starting or moving. Its alert fires only if
 * that does not finish within the alert delay.
 */
export const PacemakerResourceStarting = defineCheckVariants(
  {
    id: 'PacemakerResourceStarting',
    severity: 'critical',
    pendingSeverity: 'warning',
    forSeconds: 15 * MINUTE_SECONDS,
    labels: ['resource'],
    concernsService: true,
    impact: 'Clients cannot use {resource} until it has started.',
    inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
    blocksRebootOf: 'all',
    rebootRefusal: { kind: 'harmful', permanent: false },
    needs: ['serviceProblems'],
    find: ({ serviceProblems }) => serviceProblems,
  },
  {
    starting: {
      summary: '{resource} is still starting',
      legacy: ['{resource}', 'is starting'],
    },
    moving: {
      summary: '{resource} is still moving',
      legacy: ['{resource}', 'is moving'],
    },
  },
);

/** Fails when a running resource would not start elsewhere if its node failed. */
export const PacemakerFailoverNotReady = defineCheck({
  id: 'PacemakerFailoverNotReady',
  followsAbsenceOf: 'anyNode',
  severity: 'warning',
  forSeconds: 15 * MINUTE_SECONDS,
  forSecondsDuringPlannedWork: 72 * HOUR_SECONDS,
  labels: ['resource', 'node'],
  concernsService: true,
  summary: '{resource} cannot fail over',
  impact: 'The resource would stay down if {node} failed.',
  inhibitedBy: [
    ...NO_STABLE_QUORUM_INHIBITORS,
    { id: 'PacemakerFailoverUnknown', equal: 'resource' },
  ],
  rebootRefusal: { kind: 'harmful', permanent: true },
  legacy: ['{resource}', 'cannot fail over'],
  needs: ['serviceProblems'],
  needsToResolve: ['simulation', 'localPrediction'],
  find: ({ serviceProblems }) => serviceProblems,
});

/** Fails when the exporter cannot determine whether a resource could fail over. */
export const PacemakerFailoverUnknown = defineCheck({
  id: 'PacemakerFailoverUnknown',
  severity: 'unknown',
  pendingSeverity: 'info',
  forSeconds: HOUR_SECONDS,
  labels: ['resource'],
  concernsService: true,
  summary: 'Failover of {resource} is uncertain',
  impact:
    'The resource might stay down if its node failed, and a reboot of that node is refused.',
  inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
  rebootRefusal: { kind: 'unknown', permanent: false },
  legacy: ['{resource}', 'might not fail over'],
  needs: ['serviceProblems'],
  find: ({ serviceProblems }) => serviceProblems,
});

/**
 * Health check that fails when a node's shutdown would hang or the node cannot be fenced, or
 * when its reboot would leave a resource down afterwards, have an unknown effect on one, or
 * stop another instance of a degraded clone. PacemakerRebootWouldStopResource covers an
 * outage that ends when the node returns.
 */
export const PacemakerRebootUnsafe = defineCheckVariants(
  {
    id: 'PacemakerRebootUnsafe',
    severity: 'info',
    labels: ['resource', 'node'],
    impact: 'The reboot of {node} is refused.',
    inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
    rebootRefusal: { kind: 'harmful', permanent: true },
    needs: ['rebootProblems'],
    needsToResolve: ['simulation'],
    find: ({ rebootProblems }) => rebootProblems,
  },
  {
    hangs: {
      labels: ['node'],
      summary: 'The shutdown of {node} would hang',
    },
    fences: {
      labels: ['node'],
      summary: 'Rebooting {node} would cause a fencing',
    },
    remainsDown: { summary: '{resource} would not start again' },
    uncertain: {
      summary: 'Rebooting {node} might stop {resource}',
      rebootRefusal: { kind: 'unknown', permanent: true },
    },
    degraded: {
      summary: '{resource} would lose a second instance',
      impact:
        'The application could lose its own quorum, which Pacemaker cannot see, so the reboot is refused.',
    },
    unfenceable: {
      labels: ['node'],
      summary: '{node} cannot be fenced',
      impact:
        'A failed stop during its shutdown could not be recovered, so the reboot is refused.',
    },
  },
);

/** Fails when `pacemaker.attributes` selects no node attribute and no cluster option. */
export const PacemakerAttributeSelectionEmpty = defineCheck({
  ...CorosyncExporterEmptySelection,
  needs: ['attributeSelection', 'status'],
  *find({ status }, check) {
    if (status.attributes.length > 0 || status.clusterAttributes?.length) return;
    yield createProblem(
      check,
      { setting: 'pacemaker.attributes' },
      {
        cause: 'the regular expression matches no name',
        command: 'crm_mon --one-shot --show-node-attributes',
      },
    );
  },
});
