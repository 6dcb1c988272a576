import type { CheckDefinition } from '../../../model/check.ts';
import { CheckList } from '../../../model/check-finder.ts';
import { createProblem, type Problem } from '../../../model/problem.ts';
import { MINUTE_SECONDS } from '../../../util/time.ts';
import {
  CorosyncExporterHelperMissing,
  CorosyncExporterHelperOutdated,
} from '../../common-checks.ts';
import { findMissingStatusHelper } from '../../daemon.ts';
import { findIncompatibleHelper } from '../../helper-problems.ts';
import { NO_STABLE_QUORUM_INHIBITORS } from '../../inhibitors.ts';
import {
  DISARMED_HA_COMMAND,
  formatCrmStatusCommand,
  formatLrmStatusCommand,
} from '../commands.ts';
import { PMXCFS_DAEMON_IDENTIFIERS } from '../daemon.ts';
import type { QuorumAndPeerReportsByNode } from '../failover-context.ts';
import { isHaInUse } from '../queries.ts';
import type {
  CauseAndSuggestedCommand,
  CorosyncStateWithProxmox,
  ProxmoxState,
} from '../state.ts';
import { selectAlertingNode } from './alerting-node.ts';
import type { ProxmoxCheckInputs } from './inputs.ts';

/** The checks of the helper, pmxcfs and the HA daemons. */
export const daemonChecks = new CheckList<ProxmoxCheckInputs>();

/** Fails when Proxmox VE runs, but its helper publishes nothing. */
export const ProxmoxHelperMissing = daemonChecks.define({
  ...CorosyncExporterHelperMissing,
  needs: ['hasHelper', 'localNodeName'],
  uses: ['groups', 'configuration', 'localId'],
  find: (inputs, check) =>
    findMissingStatusHelper(PMXCFS_DAEMON_IDENTIFIERS, inputs, check),
});

/** Fails when the exporter does not understand the output of proxmox-status. */
export const ProxmoxHelperOutdated = daemonChecks.define({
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
export const ProxmoxClusterFilesystemStale = daemonChecks.define({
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
export const ProxmoxHaDown = daemonChecks.defineVariants(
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

/** Returns the cause and the next step for a local status that cannot be read. */
export function explainUnreadableStatus({
  isPveUnmounted,
  pveReadError,
}: Pick<
  CorosyncStateWithProxmox,
  'isPveUnmounted' | 'pveReadError'
>): CauseAndSuggestedCommand {
  const { service, helper } = PMXCFS_DAEMON_IDENTIFIERS;
  if (isPveUnmounted)
    return {
      cause: `/etc/pve is not mounted, so ${service} is not running`,
      command: `systemctl status ${service}`,
    };
  return {
    cause: pveReadError
      ? `${helper} cannot read ${pveReadError}`
      : `${service} or ${helper} is stopped, starting or frozen`,
    command: `systemctl status ${service} ${helper}`,
  };
}

/** Reports an HA manager that is disarmed, or has stopped updating its status. */
export function* checkManager(
  state: ProxmoxState,
  context: QuorumAndPeerReportsByNode,
  check: CheckDefinition<never>,
): Iterable<Problem> {
  if (state.isManagerActive && !state.disarmed) return;
  const details = {
    ...diagnoseInactiveManager(state),
    alertingNode: selectAlertingNode(state, context),
  };
  yield createProblem(check, {}, details);
}

function diagnoseInactiveManager({
  master,
  disarmed,
  nodes,
}: ProxmoxState): CauseAndSuggestedCommand {
  if (disarmed) return { cause: 'HA is disarmed', command: DISARMED_HA_COMMAND };
  if (nodes.some(({ name, online }) => name === master && online))
    return {
      cause: `pve-ha-crm on ${master} has not updated its status for more than 30 s`,
      command: formatCrmStatusCommand(master),
    };
  return {
    cause: 'pve-ha-crm has not become the master on any online node',
    command: 'systemctl status pve-ha-crm',
  };
}

/**
 * Reports each online node whose local resource manager (LRM) has stopped updating its
 * status. Proxmox VE does not notice a dead LRM on an idle node until a guest should start
 * there.
 */
export function* checkLrms(
  state: ProxmoxState,
  context: QuorumAndPeerReportsByNode,
  check: CheckDefinition<'node'>,
): Iterable<Problem> {
  for (const { name, online, isLrmActive } of state.nodes) {
    if (!online || isLrmActive) continue;
    yield createProblem(
      check,
      { node: name },
      {
        cause: 'the LRM has not updated its status for more than 30 s',
        command: formatLrmStatusCommand(name),
        alertingNode: selectAlertingNode(state, context, name),
      },
    );
  }
}
