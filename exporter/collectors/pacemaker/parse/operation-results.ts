import { groupByKeys } from '../../../util/group-by.ts';
import { findLastStartOrFailure } from '../lookup.ts';
import { isResourceUnavailable, isUnmanaged } from '../resource-status.ts';
import type {
  FailCount,
  PacemakerResource,
  PacemakerState,
  ResourceInstance,
} from '../state.ts';
import {
  type OperationHistoryAttributes,
  type ResourceOperationHistory,
  readTime,
} from './operations.ts';
import { isNonZeroDuration } from './values.ts';

// Corrects crm_mon's summary of a resource with the results of its operations.

const OCF_SUCCESS = 0;
const OCF_ERR_UNIMPLEMENTED = 3;
const OCF_ERR_CONFIGURED = 6;
const OCF_NOT_RUNNING = 7;
const OCF_RUNNING_PROMOTED = 8;
/**
 * The OCF exit code for a degraded resource. This code and all higher ones mean that the
 * resource is degraded, or that the result is not yet known.
 */
const OCF_DEGRADED = 190;
/** The exit code that Pacemaker records for an operation that is still running. */
const OCF_PENDING = 193;
/**
 * The OCF exit codes after which Pacemaker does not retry a resource on that node: wrong
 * parameters, an unimplemented action, missing permissions or a missing program.
 */
const OCF_HARD_ERRORS = new Set([2, OCF_ERR_UNIMPLEMENTED, 4, 5]);

/** Returns the operations of a resource on a node, the oldest first. */
export type OperationsByResourceAndNode = (
  resource: string,
  node: string,
) => readonly OperationHistoryAttributes[];

/**
 * Returns a function that looks up the recorded operations of a resource on a node. It joins
 * several histories, because clone instances and the parts of a bundle can each have their
 * own.
 */
export function indexOperationsByResourceAndNode(
  histories: readonly ResourceOperationHistory[],
): OperationsByResourceAndNode {
  const index = groupByKeys(histories, ({ resource, node }) => [`${resource} ${node}`]);
  return (resource, node) =>
    index.get(`${resource} ${node}`)?.flatMap(({ operations }) => operations) ?? [];
}

/**
 * Removes failed instances from a resource that seems to run twice. crm_mon also lists a
 * resource as active on the nodes where its probe has failed.
 */
export function dropFailedDuplicateInstances(
  resource: PacemakerResource,
  history: Pick<PacemakerState, 'events'>,
): PacemakerResource {
  const { id, failed, active, duplicates = [] } = resource;
  if (!failed || duplicates.length === 0) return resource;
  const isRunning = (node: string): boolean =>
    findLastStartOrFailure(history, id, node)?.kind !== 'failed';
  const remaining = duplicates.filter(isRunning);
  return {
    ...resource,
    active: active.filter(({ node }) => isRunning(node)),
    duplicates: remaining.length > 1 ? remaining : [],
  };
}

/**
 * Removes the source of a live migration from a resource that seems to run twice. crm_mon
 * lists both nodes until the stop on the source has finished, and not always as "Migrating".
 */
export function dropMigrationSourceFromDuplicates(
  resource: PacemakerResource,
  getOperations: OperationsByResourceAndNode,
): PacemakerResource {
  const { id, duplicates = [] } = resource;
  if (duplicates.length === 0) return resource;
  const remaining = duplicates.filter(
    (node) =>
      getOperations(id, node).findLast(({ task }) => task !== 'stop')?.task !==
      'migrate_to',
  );
  return { ...resource, duplicates: remaining.length > 1 ? remaining : [] };
}

/**
 * Sets aside an instance whose results are all older than the start of a second one. Until a
 * node has finished joining, the CIB can show what it ran before it crashed.
 */
export function setAsideOutdatedInstance(
  resource: PacemakerResource,
  getOperations: OperationsByResourceAndNode,
): PacemakerResource {
  const { id, managed, duplicates = [] } = resource;
  // Pacemaker would not act on an unmanaged or blocked one, so nothing could confirm it.
  if (!managed || duplicates.length !== 2) return resource;
  const getNewestTime = (node: string): number =>
    Math.max(...getOperations(id, node).map(readTime));
  const [oldNode = '', newNode = ''] = [...duplicates].sort(
    (a, b) => getNewestTime(a) - getNewestTime(b),
  );
  const time = getNewestTime(oldNode);
  const hasTakenOver = getOperations(id, newNode).some(
    (each) => ['start', 'promote'].includes(`${each.task}`) && readTime(each) > time,
  );
  if (!hasTakenOver || time <= 0) return resource;
  const active = resource.active.filter(({ node }) => node !== oldNode);
  return { ...resource, active, duplicates: [], outdated: { oldNode, newNode, time } };
}

/**
 * Marks each instance of a resource as failed if one of its monitors is failing, but
 * `on-fail=ignore` applies. crm_mon shows such an instance as started.
 */
export function markFailuresIgnoredByOnFail(
  resource: PacemakerResource,
  getOperations: OperationsByResourceAndNode,
): PacemakerResource {
  const isFailing = ({ node, failureIgnored }: ResourceInstance): boolean => {
    if (!failureIgnored) return false;
    const operations = getOperations(resource.id, node);
    const lastOneOff = operations.map(({ interval }) => !interval).lastIndexOf(true);
    const monitors = operations.slice(lastOneOff + 1);
    const latestResults = new Map(monitors.map(({ call, rc }) => [call, Number(rc)]));
    return latestResults
      .values()
      .some(
        (rc) => rc !== OCF_SUCCESS && rc !== OCF_RUNNING_PROMOTED && rc < OCF_DEGRADED,
      );
  };
  if (!resource.active.some(isFailing)) return resource;
  const active = resource.active.map((each) => ({ ...each, failed: isFailing(each) }));
  return { ...resource, failed: true, active };
}

/** Returns the role that an operation has left or found, or undefined if its result does not tell. */
function readRole({
  task,
  rc,
}: OperationHistoryAttributes): 'promoted' | 'unpromoted' | undefined {
  if (Number(rc) === OCF_RUNNING_PROMOTED) return 'promoted';
  if (Number(rc) !== OCF_SUCCESS && task !== 'start') return undefined;
  return task === 'promote' ? 'promoted' : 'unpromoted';
}

/** Each role has its own monitor, so the newest result need not belong to the last call. */
const sortByResultTime = (
  operations: readonly OperationHistoryAttributes[],
): OperationHistoryAttributes[] =>
  operations.toSorted((a, b) => readTime(a) - readTime(b));

/**
 * Gives the instances of a promotable resource the roles that their monitors have found, where
 * crm_mon wrongly shows a failure. It does so after a takeover by hand, and after a demotion, which
 * overwrites the record of an earlier recovery. A start in progress can be a real recovery.
 */
export function adoptRolesFromMonitors(
  resource: PacemakerResource,
  getOperations: OperationsByResourceAndNode,
): PacemakerResource {
  const { id, promotable, blocked, starting } = resource;
  if (!promotable || blocked || starting.length > 0) return resource;
  if (!resource.active.some(({ failed }) => failed)) return resource;
  const active = resource.active.map((instance) => {
    const results = sortByResultTime(getOperations(id, instance.node));
    const [newest, previous] = results.reverse();
    const wasDemoted = previous?.task === 'demote' && newest?.rc === '0';
    const mayBeWrong = instance.failed && (isUnmanaged(resource) || wasDemoted);
    const role = mayBeWrong && newest?.task === 'monitor' && readRole(newest);
    return role
      ? { ...instance, failed: false, promoted: role === 'promoted' }
      : instance;
  });
  return { ...resource, active, failed: active.some(({ failed }) => failed) };
}

/**
 * Lists the nodes on which a resource really is promoted. crm_mon can show a failed start or
 * a lost role as "Promoted", so a failed instance counts only if its newest known role agrees.
 */
export function listPromotedNodes(
  { id, active }: PacemakerResource,
  getOperations: OperationsByResourceAndNode,
): string[] {
  const hasRole = (node: string): boolean =>
    sortByResultTime(getOperations(id, node))
      .flatMap((each) => readRole(each) ?? [])
      .at(-1) === 'promoted';
  return active
    .filter(({ node, promoted, failed }) => promoted && (!failed || hasRole(node)))
    .map(({ node }) => node);
}

/** Returns when the oldest start, stop or change of role that is in progress began. */
export function findOldestPendingTime(
  { id, active, starting }: PacemakerResource,
  getOperations: OperationsByResourceAndNode,
): number | undefined {
  const pending = [...starting, ...active.map(({ node }) => node)]
    .flatMap((node) => getOperations(id, node))
    .filter(({ interval, rc }) => !interval && Number(rc) === OCF_PENDING);
  return pending.length > 0 ? Math.min(...pending.map(readTime)) : undefined;
}

/** Whether Pacemaker has started a resource on a node, but runs no recurring monitor there. */
export function lacksRecurringMonitor(
  resource: PacemakerResource,
  getOperations: OperationsByResourceAndNode,
): boolean {
  const { id, managed, failed, active, starting } = resource;
  // Pacemaker cancels all monitors during maintenance.
  if (!managed) return false;
  // It also cancels one for a stop or a change of role, and the monitors of the replicas can
  // wait for the promotion.
  const isChanging = starting.length > 0 || active.some(({ stopping }) => stopping);
  if (isChanging || failed || isResourceUnavailable(resource)) return false;
  return active.some(({ node }) => {
    const operations = getOperations(id, node);
    return operations.length > 0 && !operations.some(({ interval }) => interval);
  });
}

/**
 * Lists Pacemaker's fail count for each resource and node that has failures. If several
 * instances of a resource on one node have a count, the highest is used.
 */
export function listFailCounts(
  histories: readonly ResourceOperationHistory[],
): FailCount[] {
  const failCounts = new Map<string, FailCount>();
  for (const history of histories) {
    const { resource, node, failCount: count, migrationThreshold: threshold } = history;
    const hardError = history.operations.find(isHardError)?.rc_text ?? undefined;
    const key = `${resource} ${node}`;
    if (hardError || count > (failCounts.get(key)?.count ?? 0))
      failCounts.set(key, {
        resource,
        node,
        count,
        threshold,
        hardError,
        isFatal:
          history.operations.some(({ rc }) => Number(rc) === OCF_ERR_CONFIGURED) ||
          undefined,
        wasStoppedBeforeDemotion:
          history.operations.some(
            ({ task, rc }) => task === 'demote' && Number(rc) === OCF_NOT_RUNNING,
          ) || undefined,
        lastFailureAt: history.lastFailureAt,
      });
  }
  return [...failCounts.values()];
}

/**
 * Whether an operation failed with an exit code after which Pacemaker does not retry the
 * resource on that node. An unimplemented recurring monitor is an exception: Pacemaker only
 * restarts the resource.
 */
const isHardError = ({ rc, interval }: OperationHistoryAttributes): boolean =>
  OCF_HARD_ERRORS.has(Number(rc)) &&
  !(Number(rc) === OCF_ERR_UNIMPLEMENTED && isNonZeroDuration(interval));
