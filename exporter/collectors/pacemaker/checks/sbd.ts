import { getFailureDetectionSeconds } from '../../../corosync/config.ts';
import type { CheckDefinition } from '../../../model/check.ts';
import { CheckList } from '../../../model/check-finder.ts';
import { getNodeMetricLabels, wrapCommandInSshIfRemote } from '../../../model/node.ts';
import { createProblem, type Problem } from '../../../model/problem.ts';
import { MINUTE_SECONDS } from '../../../util/time.ts';
import {
  COROSYNC_UNAVAILABLE_INHIBITORS,
  NO_STABLE_QUORUM_INHIBITORS,
} from '../../inhibitors.ts';
import type { CorosyncState } from '../../state.ts';
import type {
  CorosyncStateWithPacemaker,
  PacemakerState,
  SbdDevice,
} from '../state.ts';
import type { PacemakerCheckInputs } from './inputs.ts';

/** The checks of sbd's daemon, devices and timeouts. */
export const sbdChecks = new CheckList<PacemakerCheckInputs>();

/** The CPG group that sbd joins on each node. */
const SBD_GROUP = 'sbd:cluster';

/** Fails when sbd has stopped on a node that still runs Pacemaker. */
export const PacemakerSbdDown = sbdChecks.define({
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
export const PacemakerSbdMissing = sbdChecks.define({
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

/**
 * Reports the nodes that run Pacemaker without sbd, although other nodes run sbd: either those
 * on which sbd has stopped, or those on which it has never been seen.
 */
export function* findNodesWithoutSbd(
  cluster: Pick<CorosyncState, 'groups' | 'members' | 'configuration' | 'localId'>,
  kind: 'stopped' | 'neverSeen',
  check: CheckDefinition<'node' | 'node_id' | 'group'>,
): Iterable<Problem> {
  const { groups = [], members = [], configuration, localId } = cluster;
  const countProcesses = (group: string) =>
    groups.find(({ name }) => name === group)?.members ?? {};
  const controllers = countProcesses('crmd');
  const sbdProcesses = countProcesses(SBD_GROUP);
  if (!members.some((id) => sbdProcesses[id])) return;
  for (const node of configuration?.nodes ?? []) {
    const { id, name } = node;
    if (!members.includes(id) || !controllers[id] || sbdProcesses[id]) continue;
    // Some clusters use sbd on certain nodes only, so it is less serious if it never ran.
    const hasStopped = sbdProcesses[id] === 0;
    if (hasStopped !== (kind === 'stopped')) continue;
    yield createProblem(
      check,
      { ...getNodeMetricLabels(node), group: SBD_GROUP },
      {
        cause: `${name} ${hasStopped ? 'has left' : 'is not in'} the CPG group ${SBD_GROUP}, but still runs Pacemaker`,
        command: `${wrapCommandInSshIfRemote(node, localId, 'systemctl status sbd')}   # the alert reference has the fix`,
      },
    );
  }
}

/** Fails when half of the local node's SBD devices or more are lost. */
export const PacemakerSbdCannotFence = sbdChecks.define({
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
export const PacemakerSbdDeviceDown = sbdChecks.define({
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

/** Whether a fencing message could reach more than half of the devices, as it must. */
export const canSbdFence = (devices: readonly SbdDevice[]): boolean =>
  2 * devices.filter(({ up }) => up).length > devices.length;

/** Reports the SBD devices that are lost or hang on the local node. */
export function findLostSbdDevices(
  devices: readonly SbdDevice[],
  node: string,
  check: CheckDefinition<'device' | 'node'>,
): Problem[] {
  const lost = devices.filter(({ up }) => !up);
  return lost.map(({ device }) =>
    createProblem(
      check,
      { device, node },
      {
        cause: `the sbd watcher has exited or hangs for ${lost.length} of ${devices.length} devices`,
        command: 'journalctl -u sbd -n 20',
      },
    ),
  );
}

const SHOW_SBD_SETTINGS_COMMAND = 'grep -s ^SBD_ /etc/sysconfig/sbd /etc/default/sbd';

/** Fails when a timeout in sbd's configuration file contradicts Pacemaker's or Corosync's. */
export const PacemakerSbdTimeoutConflict = sbdChecks.defineVariants(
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

/** Returns the most serious conflict between sbd's timeouts on the local node and other settings. */
export function findSbdTimeoutConflict(
  { fencingTimeouts }: PacemakerState,
  cluster: Pick<CorosyncStateWithPacemaker, 'sbdTimeouts' | 'configuration'>,
  node: string,
  check: Record<'watchdog' | 'qdevice' | 'startDelay', CheckDefinition<'node'>>,
): Problem[] {
  const {
    isDiskless,
    watchdogSeconds = Number.NaN,
    startDelaySeconds = Infinity,
  } = cluster.sbdTimeouts ?? {};
  const report = (variant: keyof typeof check, cause: string): Problem[] => [
    createProblem(
      check[variant],
      { node },
      { cause, command: SHOW_SBD_SETTINGS_COMMAND },
    ),
  ];
  const assumedSeconds = fencingTimeouts?.watchdogSeconds ?? Infinity;
  if (assumedSeconds <= watchdogSeconds)
    return report(
      'watchdog',
      `SBD_WATCHDOG_TIMEOUT is ${watchdogSeconds} s, but stonith-watchdog-timeout, which must be longer, is ${assumedSeconds} s`,
    );
  const syncSeconds = cluster.configuration?.qdeviceSyncTimeoutSeconds ?? 0;
  if (isDiskless && syncSeconds > watchdogSeconds)
    return report(
      'qdevice',
      `SBD_WATCHDOG_TIMEOUT is ${watchdogSeconds} s, but the quorum device's sync_timeout, which must be shorter, is ${syncSeconds} s`,
    );
  const detectionSeconds = getFailureDetectionSeconds(cluster) ?? 0;
  if (startDelaySeconds >= detectionSeconds) return [];
  return report(
    'startDelay',
    `SBD_DELAY_START is ${startDelaySeconds} s, but the token and consensus timeouts add up to ${detectionSeconds} s`,
  );
}
