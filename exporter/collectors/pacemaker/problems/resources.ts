import type { CheckDefinition } from '../../../model/check.ts';
import type { ClusterEvent } from '../../../model/event.ts';
import { createProblem, type Problem } from '../../../model/problem.ts';
import { sh, wrapCommandInSsh } from '../../../util/shell.ts';
import { formatList } from '../../../util/text.ts';
import { HOUR_SECONDS } from '../../../util/time.ts';
import { memoizeFinder } from '../../component-checks.ts';
import type { ServiceAssessment } from '../assessment.ts';
import { explainObstacleWithNextStep } from '../causes.ts';
import { findLastFailure, findResourceById, listResourceEvents } from '../lookup.ts';
import { sortNewestFirst } from '../parse/operations.ts';
import { SCORE_INFINITY } from '../parse/values.ts';
import { isFenceDevice, isRemoteNodeConnection } from '../resource-status.ts';
import { getServiceName } from '../service-groups.ts';
import type { PacemakerResource, PacemakerState } from '../state.ts';

/**
 * Reports the services that are active or promoted on too many nodes. That happens after a
 * takeover without fencing, and with `multiple-active=block` Pacemaker does not correct it.
 */
export const findMultipleActiveProblems = memoizeFinder(function* (
  { state, services }: ServiceAssessment,
  check: Record<'active' | 'promoted', CheckDefinition<'resource'>>,
): Iterable<Problem> {
  for (const { name, resources, status } of services) {
    if (status.kind !== 'duplicate') continue;
    const affected = resources.filter(({ duplicates = [] }) => duplicates.length > 0);
    const nodes = [
      ...new Set(affected.flatMap((each) => each.duplicates ?? [])),
    ].sort();
    // The node that started the service last has taken over, and keeps it.
    const newNode = findLastStartNode(affected, state);
    const oldNode = nodes.find((node) => node !== newNode);
    if (oldNode === undefined) continue;
    const [variant, action] = affected.some(({ promotable }) => promotable)
      ? (['promoted', 'demote'] as const)
      : (['active', 'stop'] as const);
    const commands = [
      ...affected
        .map(({ id }) => sh`crm_resource --resource ${id} --force-${action}`)
        .reverse(),
      sh`crm_resource --resource ${name} --refresh --node ${oldNode}`,
    ];
    yield createProblem(
      check[variant],
      { resource: name },
      {
        cause: `it is ${variant} on ${formatList(nodes)} at the same time`,
        command: `${wrapCommandInSsh(oldNode, sh`${commands.join(' && ')}`)}   # ${action}s it on ${oldNode}, and Pacemaker can then move it`,
      },
    );
  }
});

const findLastStartNode = (
  resources: readonly PacemakerResource[],
  state: PacemakerState,
): string | undefined =>
  sortNewestFirst(resources.flatMap(({ id }) => listResourceEvents(state, id))).find(
    ({ kind }) => kind === 'started' || kind === 'promoted',
  )?.node;

/** Long enough for the operator to find an incident of the night on the next day. */
const PAST_DUPLICATE_MS = 24 * HOUR_SECONDS * 1000;

/**
 * Reports the services that were recently active or promoted on too many nodes. Pacemaker
 * corrects that within seconds and keeps no record, so only the event history shows it.
 */
export function* findPastDuplicates(
  state: PacemakerState,
  events: readonly ClusterEvent[],
  nowMs: number,
  check: CheckDefinition<'resource'>,
): Iterable<Problem> {
  const reported = new Set<string>();
  for (const event of events) {
    if (event.kind !== 'duplicate' || Math.abs(nowMs - event.time) >= PAST_DUPLICATE_MS)
      continue;
    const resource = findResourceById(state, event.resource);
    const service = resource && getServiceName(resource);
    if (service === undefined || reported.has(service)) continue;
    reported.add(service);
    const time = new Date(event.time).toISOString().slice(11, 16);
    yield createProblem(
      check,
      { resource: service },
      {
        cause: `at ${time} UTC, Pacemaker found it on both ${event.node} and ${event.other}`,
        command: 'corosync-exporter history   # shows what led to it',
        owners: [event.node],
      },
    );
  }
}

/**
 * Reports the resources that have no recurring monitor operation. If such a resource crashes,
 * Pacemaker does not notice, and crm_mon still shows it as started.
 */
export const findResourcesWithoutMonitor = memoizeFinder(function* (
  state: PacemakerState,
  check: CheckDefinition<'resource'>,
): Iterable<Problem> {
  for (const resource of state.resources) {
    if (!resource.lacksMonitor || isFenceDevice(resource)) continue;
    const roles = resource.promotable ? ' for each role' : '';
    yield createProblem(
      check,
      { resource: resource.id },
      {
        cause: 'its operation history has no monitor with an interval',
        command: `${sh`crm_resource --query-xml --resource ${resource.id}`}   # needs <op name="monitor" interval="10s"/>${roles}`,
      },
    );
  }
});

/**
 * Reports the resources that have failed repeatedly on a node, most recently within the
 * hour before `nowMs`. They may be running again.
 */
export function* findRepeatedFailures(
  state: PacemakerState,
  nowMs: number,
  check: CheckDefinition<'resource' | 'node'>,
): Iterable<Problem> {
  for (const { resource: id, node, count } of state.failures) {
    // A single failed start or stop sets the fail count to INFINITY.
    if (count < 2 || count >= SCORE_INFINITY) continue;
    const failure = findLastFailure(state, id, [node]);
    if (!failure || nowMs - failure.time > 1000 * HOUR_SECONDS) continue;
    const resource = findResourceById(state, id);
    const { text, command } = explainObstacleWithNextStep({
      kind: 'failed',
      name: id,
      nodes: [node],
      detail: failure.reason,
      isRemoteConnection: resource !== undefined && isRemoteNodeConnection(resource),
    });
    yield createProblem(
      check,
      { resource: id, node },
      { cause: `most recently, ${text}`, command },
    );
  }
}
