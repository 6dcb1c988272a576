import type { ResourceManagerEvent } from '../../../model/service.ts';
import {
  findLastFailure,
  findNodeByName,
  findResourceById,
  listResourceEvents,
} from '../lookup.ts';
import { sortNewestFirst } from '../parse/operations.ts';
import {
  isFenceDevice,
  isResourceUnavailable,
  isWantedButNotServing,
} from '../resource-status.ts';
import type { PacemakerState, VanishedInstance } from '../state.ts';

/**
 * Returns the Pacemaker status with the events added that crm_mon does not list. These are
 * resources active on too many nodes, which Pacemaker never records, and failures that have
 * expired since the previous status. `uninterruptedNodes` have kept their resources.
 */
export const addEventsMissingFromCrmMon = (
  state: PacemakerState,
  previous: PacemakerState | undefined,
  uninterruptedNodes: readonly string[] = [],
): PacemakerState => ({
  ...state,
  vanishedInstances: previous ? listVanishedInstances(state, previous) : [],
  events: sortNewestFirst([
    ...state.events,
    ...listDuplicateEvents(state, previous),
    ...(previous ? listConfirmedDuplicates(state, previous, uninterruptedNodes) : []),
    ...(previous ? listCorrectedDuplicates(state, previous) : []),
    ...(previous ? listExpiredFailures(state, previous) : []),
  ]),
});

/**
 * Lists an event for each additional node on which a resource is active or promoted beyond
 * its limit. Each event keeps the time of the first status that showed the extra instance.
 */
function listDuplicateEvents(
  { resources }: PacemakerState,
  previous: PacemakerState | undefined,
): ResourceManagerEvent[] {
  const time = Date.now();
  return resources.flatMap(({ id: resource, duplicates = [] }) => {
    const [node = '', ...otherNodes] = [...new Set(duplicates)].sort();
    return otherNodes.map((other): ResourceManagerEvent => {
      const earlier = (previous ? listResourceEvents(previous, resource) : []).find(
        (event) => event.kind === 'duplicate' && event.other === other,
      );
      return earlier ?? { kind: 'duplicate', time, resource, node, other };
    });
  });
}

/**
 * Lists the outdated instances that have proved real, as after a network split: Pacemaker has
 * stopped them, or the other instance although their node has not booted.
 */
const listConfirmedDuplicates = (
  state: PacemakerState,
  previous: PacemakerState,
  uninterruptedNodes: readonly string[],
): ResourceManagerEvent[] =>
  previous.resources.flatMap(({ id: resource, outdated }) => {
    if (!outdated || findResourceById(state, resource)?.duplicates?.length) return [];
    const { oldNode, newNode, time } = outdated;
    const oldest = state.oldestResultTimes?.get(`${resource} ${oldNode}`) ?? Infinity;
    // A boot erases the old results, but a quick restart of the resource overwrites them too.
    const hasStayedUp = oldest <= time || uninterruptedNodes.includes(oldNode);
    const isReal = listResourceEvents(state, resource).some(
      ({ kind, node }) =>
        (kind === 'stopped' || kind === 'demoted') &&
        (node === oldNode || (node === newNode && hasStayedUp)),
    );
    const [node = '', other = ''] = [oldNode, newNode].sort();
    return isReal ? { kind: 'duplicate', time: Date.now(), resource, node, other } : [];
  });

/** A node that rejoins can bring the results of older probes. */
const MAX_PROBE_AGE_MS = 60_000;

/**
 * Lists the instances that have disappeared from an online node without a stop. While a node
 * joins, the DC replaces the operation history, and a status can fall into that moment.
 */
function listVanishedInstances(
  state: PacemakerState,
  previous: PacemakerState,
): VanishedInstance[] {
  const isInactive = (id: string): boolean =>
    findResourceById(state, id)?.active.length === 0;
  const vanishedAt = Date.now();
  return previous.resources
    .filter(({ id }) => isInactive(id))
    .flatMap((resource) =>
      resource.active.map(({ node }) => ({
        resource: resource.id,
        node,
        vanishedAt,
        wasAvailable: !isResourceUnavailable(resource),
      })),
    )
    .concat(previous.vanishedInstances ?? [])
    .filter(
      ({ resource, node }) =>
        isInactive(resource) &&
        findNodeByName(state, node)?.online &&
        listResourceEvents(state, resource).every((event) => event.node !== node),
    );
}

/**
 * Lists the second instances that Pacemaker has found and stopped between two statuses, such
 * as a service that systemd has started at boot.
 */
function listCorrectedDuplicates(
  { strayInstances = [] }: PacemakerState,
  previous: PacemakerState,
): ResourceManagerEvent[] {
  const time = Date.now();
  return strayInstances.flatMap(({ resource, node: strayNode, foundAt }) => {
    const before = findResourceById(previous, resource);
    if (!before?.managed || Math.abs(time - foundAt) > MAX_PROBE_AGE_MS) return [];
    if (before.failed || before.clone || before.bundle || isFenceDevice(before))
      return [];
    const vanished = (previous.vanishedInstances ?? []).filter(
      (each) =>
        each.resource === resource && time - each.vanishedAt <= MAX_PROBE_AGE_MS,
    );
    const activeNodes = [...before.active, ...vanished].map(({ node }) => node);
    const isKnown =
      activeNodes.includes(strayNode) ||
      previous.strayInstances?.some(
        (each) => each.resource === resource && each.node === strayNode,
      );
    const [node, other] = [...activeNodes, strayNode].sort();
    return node && other && !isKnown
      ? { kind: 'duplicate', time, resource, node, other }
      : [];
  });
}

/**
 * Lists the failure events of the previous status that Pacemaker has discarded, although the
 * resource is still unavailable. With a `failure-timeout`, Pacemaker discards a failure
 * before it retries, but the exporter keeps it until the resource runs.
 */
const listExpiredFailures = (
  state: PacemakerState,
  previous: PacemakerState,
): ResourceManagerEvent[] =>
  previous.events.filter((event) => {
    if (event.kind !== 'failed') return false;
    // After a cleanup, a resource that has recovered looks stopped until it has been probed.
    const before = findResourceById(previous, event.resource);
    if (!before || !isResourceUnavailable(before)) return false;
    const resource = findResourceById(state, event.resource);
    return (
      resource !== undefined &&
      isWantedButNotServing(resource) &&
      !findLastFailure(state, resource.id, [event.node])
    );
  });
