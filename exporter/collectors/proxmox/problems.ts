import { createProblem, type Problem } from '../../model/problem.ts';
import { memoizeByIdentityAndDeepEquality } from '../../util/memoize.ts';
import { formatList, pluralize } from '../../util/text.ts';
import { MINUTE_SECONDS } from '../../util/time.ts';
import * as checks from './checks.ts';
import {
  ARM_HA_COMMAND,
  formatCrmStatusCommand,
  formatLrmStatusCommand,
  formatStopGuestCommand,
  formatStorageStatusCommand,
  formatUnlockGuestCommand,
  HA_STATUS_COMMAND,
} from './commands.ts';
import { type GuestFailoverPredictions, predictGuestFailovers } from './failover.ts';
import type { QuorumAndPeerReportsByNode } from './failover-context.ts';
import { determineGuestStatus, type GuestStatus } from './guest-status.ts';
import {
  countGuestsByNodeName,
  isGuestRequestedToRun,
  isHaInUse,
  isMaintenanceOrShutdownState,
} from './queries.ts';
import type {
  CauseAndSuggestedCommand,
  HaGuest,
  ProxmoxNode,
  ProxmoxState,
} from './state.ts';

/**
 * The alert delay for a node's maintenance or shutdown while it waits for a guest that cannot
 * move, and so cannot finish without the operator.
 */
const BLOCKED_EVACUATION_SECONDS = 15 * MINUTE_SECONDS;

/** Runs the checks of the HA manager, its nodes and its guests on a current snapshot. */
export function* findHaProblems(
  state: ProxmoxState,
  context: QuorumAndPeerReportsByNode,
): Iterable<Problem> {
  const prediction = predictGuestFailovers(state, context);
  yield* findLostStorages(state);
  yield* checkQdeviceServer(state, context);
  if (isHaInUse(state)) {
    yield* checkManager(state, context);
    yield* checkQuorumMargin(state, context);
    yield* checkLrms(state, context);
    yield* findLockedGuests(state.guests);
    yield* findQueuedGuests(state);
    yield* findUnmanagedGuests(state);
  }
  for (const node of state.nodes)
    if (isMaintenanceOrShutdownState(node.state))
      yield reportOutOfService(
        node,
        prediction,
        selectAlertingNode(state, context, node.name),
      );
  yield* findGuestProblems(prediction);
}

/** Reports each storage that an online node cannot reach, although its guests run from it. */
function* findLostStorages({
  lostStorages = [],
  nodes,
}: ProxmoxState): Iterable<Problem> {
  for (const { storage, node, guestIds } of lostStorages) {
    if (!nodes.some(({ name, online }) => online && name === node)) continue;
    const count = guestIds.length;
    yield createProblem(
      checks.ProxmoxStorageLost,
      { storage, node },
      {
        cause: `pvestatd on ${node} no longer reports it as active, and it holds disks of ${count} running ${pluralize('guest', count)} (${formatList(guestIds)})`,
        command: formatStorageStatusCommand(node),
        blocksRebootOf: [node],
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
function* checkQdeviceServer(
  { qdeviceServer }: ProxmoxState,
  { keepsQuorumWithout }: QuorumAndPeerReportsByNode,
): Iterable<Problem> {
  if (qdeviceServer === undefined) return;
  const { guest, node } = qdeviceServer;
  if (keepsQuorumWithout.get(node) !== false) return;
  yield createProblem(
    checks.ProxmoxQdeviceInCluster,
    { node },
    {
      cause: `the guest ${guest} has the address of the quorum server`,
      command:
        'corosync-qdevice-tool -s   # the quorum server belongs on a machine outside the cluster',
      blocksRebootOf: [node],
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

function* checkManager(
  state: ProxmoxState,
  context: QuorumAndPeerReportsByNode,
): Iterable<Problem> {
  if (state.isManagerActive && !state.disarmed) return;
  const details = {
    ...diagnoseInactiveManager(state),
    alertingNode: selectAlertingNode(state, context),
  };
  yield createProblem(checks.ProxmoxHaDown.manager, {}, details);
}

function diagnoseInactiveManager({
  master,
  disarmed,
  nodes,
}: ProxmoxState): CauseAndSuggestedCommand {
  if (disarmed) return { cause: 'HA is disarmed', command: ARM_HA_COMMAND };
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

function* checkQuorumMargin(
  { nodes }: ProxmoxState,
  { keepsQuorumWithout }: QuorumAndPeerReportsByNode,
): Iterable<Problem> {
  const names = nodes.filter(({ online }) => online).map(({ name }) => name);
  const isEveryNodeNeeded = names.every(
    (name) => keepsQuorumWithout.get(name) === false,
  );
  if (names.length < 2 || !isEveryNodeNeeded) return;
  yield createProblem(
    checks.ProxmoxNoQuorumMargin,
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
function* checkLrms(
  state: ProxmoxState,
  context: QuorumAndPeerReportsByNode,
): Iterable<Problem> {
  for (const { name, online, isLrmActive } of state.nodes) {
    if (!online || isLrmActive) continue;
    yield createProblem(
      checks.ProxmoxHaDown.lrm,
      { node: name },
      {
        cause: 'the LRM has not updated its status for more than 30 s',
        command: formatLrmStatusCommand(name),
        alertingNode: selectAlertingNode(state, context, name),
      },
    );
  }
}

const findLockedGuests = memoizeByIdentityAndDeepEquality<
  readonly HaGuest[],
  void,
  readonly Problem[]
>((guests) =>
  guests
    .filter(({ lock, running }) => lock && running)
    .map(({ id, node, lock }) =>
      createProblem(
        checks.ProxmoxGuestLocked,
        { guest: id, node },
        {
          cause: `a task holds a lock, or has left it behind (lock: ${lock})`,
          command: formatUnlockGuestCommand(id, node),
          blocksRebootOf: [node],
          owners: [node],
        },
      ),
    ),
);

function findQueuedGuests(state: ProxmoxState): readonly Problem[] {
  const { queuedGuests = [], isManagerActive } = state;
  const check = checks.ProxmoxGuestQueued[isManagerActive ? 'added' : 'stalled'];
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

function* findUnmanagedGuests(state: ProxmoxState): Iterable<Problem> {
  for (const { name, online } of state.nodes) {
    const unmanaged = state.unmanagedGuestCounts?.[name];
    if (!online || !unmanaged) continue;
    const managed = countManagedGuests(state.guests)[name] ?? 0;
    const total = managed + unmanaged;
    const share = managed === 0 ? 'no guest' : `${managed} of ${total} guests`;
    yield createProblem(
      checks.ProxmoxGuestsOutsideHa,
      { node: name },
      {
        cause: `HA manages ${managed} of ${total} ${pluralize('guest', total)}`,
        command: HA_STATUS_COMMAND,
        legacyAbout: `${share} on ${name}`,
      },
    );
  }
}

/**
 * Returns the problem for a node that is in maintenance, shutting down or restarting, and so
 * may reboot next. It names any running guests that cannot move off the node.
 */
function reportOutOfService(
  { name, state }: ProxmoxNode,
  { input, blockers }: GuestFailoverPredictions,
  alertingNode: string,
): Problem {
  // An LRM that is stopped or restarted leaves its guests running, in the freeze state.
  const stuck = input.guests
    .filter((guest) => state !== 'restart' && guest.state !== 'freeze')
    .filter(({ id, node, running }) => running && node === name && blockers.get(id))
    .map(({ id }) => id);
  const details =
    stuck[0] === undefined
      ? {
          cause: `the HA mode of the node is ${state}`,
          command:
            state === 'restart' ? formatLrmStatusCommand(name) : HA_STATUS_COMMAND,
        }
      : {
          cause: `the node is waiting for ${formatList(stuck)}, which cannot move`,
          command: formatStopGuestCommand(stuck[0]),
          forSeconds: BLOCKED_EVACUATION_SECONDS,
        };
  const labels = { node: name };
  return state === 'maintenance'
    ? createProblem(checks.ProxmoxMaintenance, labels, {
        ...details,
        alertingNode,
      })
    : createProblem(checks.ProxmoxNodeShuttingDown, labels, details);
}

const findGuestProblems = memoizeByIdentityAndDeepEquality<
  GuestFailoverPredictions,
  void,
  readonly Problem[]
>((prediction) =>
  prediction.input.guests.flatMap(
    (guest) => reportGuest(guest, determineGuestStatus(guest, prediction)) ?? [],
  ),
);

function reportGuest(guest: HaGuest, status: GuestStatus): Problem | undefined {
  if (!('cause' in status)) return undefined;
  const { kind, cause, command } = status;
  const labels = { guest: guest.id, node: guest.node };
  const nodes = isGuestRequestedToRun(guest) ? [guest.node] : [];
  const details = { cause, command, blocksRebootOf: nodes, owners: nodes };
  switch (kind) {
    // A lost storage is reported once for all guests of a node.
    case 'storageLost':
    case 'pinned':
      return undefined;
    case 'notReady':
      return createProblem(checks.ProxmoxFailoverNotReady, labels, details);
    case 'unknown':
      // An exporter with `metrics-only` sends no report, and CorosyncExporterDown covers one
      // that has failed.
      return createProblem(checks.ProxmoxFailoverUnknown, labels, {
        ...details,
        forSeconds: status.lacksPeerReport ? Infinity : undefined,
      });
    case 'stopped':
    case 'error':
      return createProblem(checks.ProxmoxGuestDown[kind], labels, details);
    case 'starting':
    case 'relocating':
      // These block the reboot of every node, so every exporter reports them.
      return createProblem(checks.ProxmoxGuestDown[kind], labels, { cause, command });
  }
}
