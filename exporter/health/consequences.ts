import { CorosyncDown } from '../collectors/corosync/checks/corosync-down.ts';
import { findLastExitTime } from '../collectors/corosync/checks/local-stops.ts';
import { CorosyncNodeMissing } from '../collectors/corosync/checks/nodes.ts';
import type { OfflineNode } from '../corosync/offline-node.ts';
import { type Absence, explainAbsence } from '../model/absence.ts';
import { findOpenAbsence, isFailedStart, isStopLoop } from '../model/absence-lookup.ts';
import { showsVotes } from '../model/next-step.ts';
import type { Problem } from '../model/problem.ts';
import type { ResourceManagerState } from '../model/service.ts';
import type { ClusterSnapshot } from './state.ts';

/** How long the alerts wait after a clean stop of Corosync without an approved reboot. */
const CLEAN_STOP_WAIT_MS = 300_000;
/** The longest wait for a node that holds the reboot lock. */
const APPROVED_STOP_WAIT_MS = 600_000;

/** Whether a problem says that a node is not in the cluster. */
export const reportsAbsentNode = ({ check }: Problem): boolean =>
  check.id === CorosyncNodeMissing.id ||
  (check.id === CorosyncDown.unresponsive.id && check.variant === 'unresponsive');

const getNodeId = (
  { labels }: Problem,
  { localId, offlineNode }: ClusterSnapshot,
): number | undefined =>
  labels.node_id === undefined ? (localId ?? offlineNode?.id) : Number(labels.node_id);

/** Finds the absence that a problem reports, unless a failed start or a boot has followed it. */
export function findReportedAbsence(
  problem: Problem,
  state: ClusterSnapshot,
): Absence | undefined {
  const { offlineNode, events } = state;
  if (
    !reportsAbsentNode(problem) ||
    offlineNode?.hasRebooted ||
    offlineNode?.ranUnobservedAt
  )
    return undefined;
  const absence = findOpenAbsence(getNodeId(problem, state), events);
  return absence && !isFailedStart(absence, events) ? absence : undefined;
}

/**
 * Links the problems that follow from an absent node to the problem that reports it. While the
 * absence is planned, it defers the alerts of both.
 */
export function attributeToAbsentNodes(
  problems: readonly Problem[],
  state: ClusterSnapshot,
  manager: ResourceManagerState,
): readonly Problem[] {
  const causes = new Map<Problem, Problem>();
  const causesByNodeName = new Map<string | undefined, Problem>();
  for (const problem of problems.filter(reportsAbsentNode)) {
    const cause = {
      ...problem,
      deferredUntil: findEndOfPlannedAbsence(problem, state),
    };
    const managed = manager.nodes.find(({ id }) => id === getNodeId(problem, state));
    causes.set(problem, cause);
    causesByNodeName.set(problem.labels.node, cause);
    if (managed) causesByNodeName.set(managed.name, cause);
  }
  if (causes.size === 0) return problems;
  // What all absent nodes cause together waits only as long as each of them does.
  const mostUrgent = findMostUrgentAbsence([...causes.values()], state);
  return problems.map((problem) => {
    const { check, labels, nextStep } = problem;
    const scope = check.followsAbsenceOf;
    const cause =
      scope === 'anyNode' ? mostUrgent : scope && causesByNodeName.get(labels.node);
    if (cause === undefined) return causes.get(problem) ?? problem;
    return {
      ...problem,
      causedBy: cause,
      deferredUntil: check.reportsPastEvent ? undefined : cause.deferredUntil,
      ...(showsVotes(nextStep) && { nextStep: cause.nextStep, command: cause.command }),
    };
  });
}

/** Finds the absent node to attend to first. One that is off on purpose comes last. */
export function findMostUrgentAbsence(
  problems: readonly Problem[],
  state: ClusterSnapshot,
): Problem | undefined {
  const isUsuallyOff = ({ labels }: Problem): boolean =>
    state.settings.usuallyOff?.includes(labels.node ?? '') === true;
  const wasShutDown = (problem: Problem): boolean =>
    findReportedAbsence(problem, state)?.kind === 'shutDown';
  return problems
    .filter(reportsAbsentNode)
    .sort(
      (a, b) =>
        Number(isUsuallyOff(a)) - Number(isUsuallyOff(b)) ||
        (a.deferredUntil ?? 0) - (b.deferredUntil ?? 0) ||
        Number(wasShutDown(a)) - Number(wasShutDown(b)),
    )[0];
}

/** A stop of the whole cluster is planned too, but is a loss of all services, which never waits. */
function findEndOfPlannedAbsence(
  problem: Problem,
  state: ClusterSnapshot,
): number | undefined {
  if (state.outage === 'frozen') return undefined;
  if (state.offlineNode?.hasRebooted)
    return findEndOfOwnReboot(state.offlineNode, state.time);
  if (problem.check.id === CorosyncDown.unresponsive.id && state.isExitHidden)
    return findEndOfHiddenStop(state);
  const absence = findReportedAbsence(problem, state);
  if (!absence || !explainAbsence(absence).isPlanned || absence.wasClusterStopped)
    return undefined;
  // The peers report a loop as a warning, so the node's critical CorosyncDown still waits.
  if (problem.check.id === CorosyncNodeMissing.id && isStopLoop(absence, state.events))
    return undefined;
  if (state.rebootLockHolder?.id === absence.node.id)
    return findEndOfApprovedWait(absence.time, state.rebootLockExpiresAt, state.time);
  return absence.approvedUntil === undefined
    ? findEndOfWait(absence.time, CLEAN_STOP_WAIT_MS, state.time)
    : undefined;
}

/** After a clean shutdown and a boot, the operator may still have to start the cluster. */
function findEndOfOwnReboot(node: OfflineNode, now: number): number | undefined {
  const { shutDownAt, approvedUntil = 0, ranUnobservedAt, lacksConfigFile } = node;
  if (shutDownAt === undefined || ranUnobservedAt || lacksConfigFile) return undefined;
  return shutDownAt <= now && now < approvedUntil
    ? findEndOfApprovedWait(shutDownAt, approvedUntil, now)
    : findEndOfWait(shutDownAt, CLEAN_STOP_WAIT_MS, now);
}

/** A stop whose exit cannot be seen waits like a clean one. */
function findEndOfHiddenStop(state: ClusterSnapshot): number | undefined {
  const stoppedAt = findLastExitTime(state.events);
  if (stoppedAt === undefined) return undefined;
  return state.rebootLockHolder && state.rebootLockHolder.id === state.localId
    ? findEndOfApprovedWait(stoppedAt, state.rebootLockExpiresAt, state.time)
    : findEndOfWait(stoppedAt, CLEAN_STOP_WAIT_MS, state.time);
}

/** The lock can be renewed while its node is away, so the wait also counts from the stop. */
function findEndOfApprovedWait(
  stoppedAt: number,
  lockExpiresAt: number | undefined,
  now: number,
): number | undefined {
  const latest = findEndOfWait(stoppedAt, APPROVED_STOP_WAIT_MS, now);
  return latest && lockExpiresAt && Math.min(latest, lockExpiresAt);
}

/** A stop in the future comes from a wrong clock, and must not prolong the wait. */
const findEndOfWait = (
  stoppedAt: number,
  waitMs: number,
  now: number,
): number | undefined =>
  Math.abs(now - stoppedAt) < waitMs ? stoppedAt + waitMs : undefined;
