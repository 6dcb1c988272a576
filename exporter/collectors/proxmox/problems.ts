import type { CheckDefinition } from '../../model/check.ts';
import {
  createProblem,
  type Problem,
  type ProblemCauseCommandAndOptions,
} from '../../model/problem.ts';
import { memoizeByIdentityAndDeepEquality } from '../../util/memoize.ts';
import { wrapCommandInSsh } from '../../util/shell.ts';
import { formatList, pluralize } from '../../util/text.ts';
import { MINUTE_SECONDS } from '../../util/time.ts';
import { memoizeFinder } from '../component-checks.ts';
import {
  DISARMED_HA_COMMAND,
  formatActiveTasksCommand,
  formatCrmStatusCommand,
  formatLrmStatusCommand,
  formatStorageStatusCommand,
  HA_STATUS_COMMAND,
  SEE_GUEST_RUNBOOK,
} from './commands.ts';
import { PMXCFS_DAEMON_IDENTIFIERS } from './daemon.ts';
import { type GuestFailoverPredictions, predictGuestFailovers } from './failover.ts';
import type { QuorumAndPeerReportsByNode } from './failover-context.ts';
import {
  countGuestsByNodeName,
  isGuestRequestedToRun,
  isHaInUse,
  isMaintenanceOrShutdownState,
} from './queries.ts';
import type {
  CauseAndSuggestedCommand,
  CorosyncStateWithProxmox,
  HaGuest,
  ProxmoxNode,
  ProxmoxState,
} from './state.ts';

/**
 * The alert delay for a node's maintenance or shutdown while it waits for a guest that cannot
 * move, and so cannot finish without the operator.
 */
const BLOCKED_EVACUATION_SECONDS = 15 * MINUTE_SECONDS;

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

/** Reports each online node whose pvestatd no longer reports its guests and storages. */
export function* findSilentPvestatds(
  state: ProxmoxState,
  check: CheckDefinition<'node'>,
): Iterable<Problem> {
  for (const { name, online, isPvestatdSilent } of state.nodes) {
    if (!online || !isPvestatdSilent) continue;
    yield createProblem(
      check,
      { node: name },
      {
        cause: 'pvestatd has sent no status for more than 60 s',
        command: wrapCommandInSsh(name, 'systemctl status pvestatd'),
        // HA could move guests to this node, whose storages are unknown.
        blocksRebootOf: isHaInUse(state) ? 'others' : [],
      },
    );
  }
}

/** Reports each storage that an online node cannot reach, although its guests run from it. */
export function* findLostStorages(
  { lostStorages = [], nodes }: ProxmoxState,
  check: CheckDefinition<'storage' | 'node'>,
): Iterable<Problem> {
  for (const { storage, node, guestIds } of lostStorages) {
    if (!nodes.some(({ name, online }) => online && name === node)) continue;
    const count = guestIds.length;
    yield createProblem(
      check,
      { storage, node },
      {
        cause: `pvestatd on ${node} no longer reports it as active, and it holds disks of ${count} running ${pluralize('guest', count)} (${formatList(guestIds)})`,
        command: formatStorageStatusCommand(node),
        owners: [node],
      },
    );
  }
}

/**
 * Reports a problem if the quorum server runs in a guest, and the failure of that guest's
 * node would lose quorum. Such a failure removes the qdevice's vote as well as the node's
 * own.
 */
export function* checkQdeviceServer(
  { qdeviceServer, keepsQuorumWithout }: QuorumAndPeerReportsByNode,
  check: CheckDefinition<'node'>,
): Iterable<Problem> {
  if (qdeviceServer === undefined) return;
  const { guest, node } = qdeviceServer;
  if (keepsQuorumWithout.get(node) !== false) return;
  yield createProblem(
    check,
    { node },
    {
      cause: `the guest ${guest} has the address of the quorum server`,
      command:
        'corosync-qdevice-tool -s   # the quorum server belongs on a machine outside the cluster',
      owners: [node],
    },
  );
}

/**
 * Selects the node whose exporter raises an alert that keeps the `instance` label: the
 * affected node, or else the one with the lowest ID. An exporter that cannot read the HA
 * status is skipped, because it does not see the problem.
 */
function selectAlertingNode(
  { nodes, guests }: ProxmoxState,
  { reportedNotReady }: QuorumAndPeerReportsByNode,
  affectedNode = '',
): string {
  // Without HA guests, a peer's report does not show whether it can read the HA status.
  if (guests.length === 0) return affectedNode;
  const readers = nodes.filter(({ name }) => reportedNotReady.get(name) !== undefined);
  if (readers.some(({ name }) => name === affectedNode)) return affectedNode;
  return readers.sort((a, b) => a.id - b.id)[0]?.name ?? affectedNode;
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

/** Reports a cluster that would lose quorum if any one of its nodes failed. */
export function* checkQuorumMargin(
  { nodes }: ProxmoxState,
  { keepsQuorumWithout }: QuorumAndPeerReportsByNode,
  check: CheckDefinition<never>,
): Iterable<Problem> {
  const names = nodes.filter(({ online }) => online).map(({ name }) => name);
  const isEveryNodeNeeded = names.every(
    (name) => keepsQuorumWithout.get(name) === false,
  );
  if (names.length < 2 || !isEveryNodeNeeded) return;
  yield createProblem(
    check,
    {},
    {
      cause: `quorum needs the votes of all online nodes (${formatList(names)})`,
      command: 'pvecm status',
    },
  );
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

/** Reports the running guests that are locked. */
export const findLockedGuests = memoizeFinder(
  (guests: readonly HaGuest[], check: CheckDefinition<'guest' | 'node'>) =>
    guests
      .filter(({ lock, running }) => lock && running)
      .map(({ id, node, lock }) =>
        createProblem(
          check,
          { guest: id, node },
          {
            cause: `a task holds a lock, or has left it behind (lock: ${lock})`,
            command: formatActiveTasksCommand(node),
            owners: [node],
          },
        ),
      ),
);

/** Reports the guests that the HA manager has not picked up yet. */
export function findQueuedGuests(
  state: ProxmoxState,
  variants: Record<'added' | 'stalled', CheckDefinition<'guest'>>,
): readonly Problem[] {
  const { queuedGuests = [], isManagerActive } = state;
  const check = variants[isManagerActive ? 'added' : 'stalled'];
  const details = {
    cause:
      'the guest is in ha/resources.cfg, but not yet in the status of the HA manager',
    command: HA_STATUS_COMMAND,
  };
  return queuedGuests.map((guest) => createProblem(check, { guest }, details));
}

const countManagedGuests = memoizeByIdentityAndDeepEquality<
  readonly HaGuest[],
  void,
  Readonly<Record<string, number>>
>((guests) => countGuestsByNodeName(guests.filter(isGuestRequestedToRun)));

/** Reports the online nodes that run guests outside HA. */
export function* findUnmanagedGuests(
  state: ProxmoxState,
  check: CheckDefinition<'node'>,
): Iterable<Problem> {
  for (const { name, online } of state.nodes) {
    const unmanaged = state.unmanagedGuestCounts?.[name];
    if (!online || !unmanaged) continue;
    const managed = countManagedGuests(state.guests)[name] ?? 0;
    const total = managed + unmanaged;
    yield createProblem(
      check,
      { node: name },
      {
        cause: `HA manages ${managed} of ${total} ${pluralize('guest', total)}`,
        command: HA_STATUS_COMMAND,
      },
    );
  }
}

/**
 * Reports the nodes that are in maintenance, or those that are shutting down or restarting.
 * They may reboot next.
 */
export function* findNodesOutOfService(
  state: ProxmoxState,
  context: QuorumAndPeerReportsByNode,
  kind: 'maintenance' | 'shutdown',
  check: CheckDefinition<'node'>,
): Iterable<Problem> {
  for (const node of state.nodes) {
    if (!isMaintenanceOrShutdownState(node.state)) continue;
    if ((node.state === 'maintenance') !== (kind === 'maintenance')) continue;
    yield createProblem(
      check,
      { node: node.name },
      {
        ...explainOutOfService(node, predictGuestFailovers(state, context)),
        ...(check.perInstance && {
          alertingNode: selectAlertingNode(state, context, node.name),
        }),
      },
    );
  }
}

/** Says why a node is out of service, and names any running guests that could not fail over. */
function explainOutOfService(
  { name, state }: ProxmoxNode,
  { input, blockers }: GuestFailoverPredictions,
): ProblemCauseCommandAndOptions {
  // An LRM that is stopped or restarted leaves its guests running, in the freeze state.
  const stuck = input.guests
    .filter((guest) => state !== 'restart' && guest.state !== 'freeze')
    .filter(({ id, node, running }) => running && node === name && blockers.get(id))
    .map(({ id }) => id);
  const cause = `the HA mode of the node is ${state}`;
  return stuck.length === 0
    ? {
        cause,
        command: state === 'restart' ? formatLrmStatusCommand(name) : HA_STATUS_COMMAND,
      }
    : {
        cause: `${cause}, but it still runs ${formatList(stuck)}`,
        command: `${HA_STATUS_COMMAND}${SEE_GUEST_RUNBOOK}`,
        forSeconds: BLOCKED_EVACUATION_SECONDS,
      };
}
