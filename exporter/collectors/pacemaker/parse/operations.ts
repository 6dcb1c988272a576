import type { ResourceManagerEvent } from '../../../model/service.ts';
import { groupByKeys } from '../../../util/group-by.ts';
import { truncate } from '../../../util/text.ts';
import type { StrayInstance } from '../state.ts';
import type { Cib } from './cib.ts';
import { readFencingEvents } from './fence-history.ts';
import { stripCloneInstanceNumber } from './resources.ts';
import {
  isCrmMonTrue,
  isNonZeroDuration,
  parseExitReason,
  parseTime,
} from './values.ts';
import {
  findChild,
  listChildren,
  type XmlAttributeValue,
  type XmlElement,
} from './xml.ts';

/** A failure reason is cut off after this many characters. */
const MAX_REASON_LENGTH = 200;

/**
 * Translates the resource IDs and node names in crm_mon's history to those that the exporter
 * uses: a part of a bundle becomes the bundle, and a bundle container becomes its host node.
 * The result is undefined if the resource or node no longer exists.
 */
export interface ResourceAndNodeNameResolver {
  resolveResource(id: XmlAttributeValue): string | undefined;
  resolveNode(name: XmlAttributeValue): string | undefined;
}

/** The attributes of one `operation_history` element, such as `task`, `rc` and `interval`. */
export type OperationHistoryAttributes = XmlElement['attributes'];

/** The operations and the fail count that Pacemaker keeps for one resource on one node. */
export interface ResourceOperationHistory {
  readonly resource: string;
  readonly node: string;
  readonly failCount: number;
  readonly migrationThreshold: number;
  /** When the fail count last increased, in milliseconds since the epoch; 0 if it never has. */
  readonly lastFailureAt: number;
  /**
   * The operations that Pacemaker has recorded for the resource on the node, the oldest
   * first.
   */
  readonly operations: readonly OperationHistoryAttributes[];
  /** When a live migration last took the resource to another node; 0 if none is recorded. */
  readonly migratedAwayAt: number;
}

/** Returns a copy of the events, sorted from the newest to the oldest. */
export const sortNewestFirst = (
  events: readonly ResourceManagerEvent[],
): ResourceManagerEvent[] => events.toSorted((a, b) => b.time - a.time);

/** Reads the section `node_history` of crm_mon's root element. */
export function readResourceHistories(
  root: XmlElement | undefined,
  names: ResourceAndNodeNameResolver,
): ResourceOperationHistory[] {
  const histories = listChildren(findChild(root, 'node_history'), 'node').flatMap(
    (nodeElement) => {
      const node = names.resolveNode(nodeElement.attributes.name);
      return listChildren(nodeElement).flatMap((element) => {
        const { attributes } = element;
        const resource = names.resolveResource(attributes.id);
        if (!node || !resource) return [];
        return {
          resource,
          node,
          failCount: Number(attributes['fail-count'] ?? 0),
          migrationThreshold: Number(attributes['migration-threshold'] ?? 0),
          lastFailureAt: parseTime(attributes['last-failure']),
          operations: listChildren(element).map((operation) => operation.attributes),
        };
      });
    },
  );
  const byResource = groupByKeys(histories, ({ resource }) => [resource]);
  return histories.map((history) => ({
    ...history,
    migratedAwayAt: findLastMigrationAway(
      history.node,
      byResource.get(history.resource),
    ),
  }));
}

function findLastMigrationAway(
  source: string,
  histories: readonly Pick<ResourceOperationHistory, 'node' | 'operations'>[] = [],
): number {
  let time = 0;
  for (const { node, operations } of histories) {
    // Before 2.1.5, the stop on the source replaces its migrate_to.
    const task = node === source ? 'migrate_to' : 'migrate_from';
    for (const each of operations)
      if (each.task === task && each.rc === '0') time = Math.max(time, readTime(each));
  }
  return time;
}

/** Reads the starts, stops, failures and fencing actions that crm_mon lists, newest first. */
export function readResourceAndFencingEvents(
  root: XmlElement | undefined,
  names: ResourceAndNodeNameResolver,
  cib: Cib,
  histories: readonly ResourceOperationHistory[] = readResourceHistories(root, names),
): ResourceManagerEvent[] {
  const readSection = (name: string) => listChildren(findChild(root, name));
  const uncleanNodes = readSection('nodes')
    .filter(
      ({ attributes }) =>
        attributes.type === 'member' && isCrmMonTrue(attributes.unclean),
    )
    .map(({ attributes }) => attributes.name);
  const events = [
    ...histories.flatMap((history) =>
      history.operations.flatMap((operation) => readOperation(operation, history)),
    ),
    ...readSection('failures').flatMap((failure) =>
      readFailure(failure, names, cib, uncleanNodes),
    ),
    ...readFencingEvents(root),
  ];
  return sortNewestFirst(events.filter(({ time }) => time > 0));
}

/** Lists the instances that a probe has found running, and Pacemaker has then stopped or restarted. */
export const listStrayInstances = (
  histories: readonly ResourceOperationHistory[],
): StrayInstance[] =>
  histories.flatMap(
    ({ resource, node, migratedAwayAt, operations: [first, ...later] }) =>
      first?.task === 'probe' &&
      first.rc === '0' &&
      migratedAwayAt < readTime(first) &&
      later.some(({ task }) => task === 'stop' || task === 'start')
        ? { resource, node, foundAt: readTime(first) }
        : [],
  );

const EVENT_KIND_BY_TASK = new Map([
  ['start', 'started'],
  ['migrate_from', 'started'],
  ['promote', 'promoted'],
  ['demote', 'demoted'],
  ['stop', 'stopped'],
] as const);

function readOperation(
  operation: OperationHistoryAttributes,
  history: ResourceOperationHistory,
): ResourceManagerEvent[] {
  const { resource, node } = history;
  const kind = EVENT_KIND_BY_TASK.get(operation.task as 'start');
  if (kind === undefined || operation.rc !== '0') return [];
  if (kind === 'stopped' && hasLeftByMigration(history)) return [];
  // An outage lasts from the beginning of the stop to the end of the start.
  const beganAt = readTime(operation);
  const beginsOutage = kind === 'stopped' || kind === 'demoted';
  const time = beginsOutage
    ? beganAt
    : beganAt + parseDurationMs(operation['exec-time']);
  return [{ time, kind, resource, node, call: parseCall(operation) }];
}

/** Whether a resource has not run on the node since a live migration. Its stop only cleans up. */
const hasLeftByMigration = ({
  operations,
  migratedAwayAt,
}: ResourceOperationHistory): boolean =>
  migratedAwayAt > 0 &&
  operations.every((each) => each.task === 'stop' || readTime(each) <= migratedAwayAt);

function readFailure(
  { attributes }: XmlElement,
  names: ResourceAndNodeNameResolver,
  cib: Cib,
  uncleanNodes: readonly XmlAttributeValue[],
): ResourceManagerEvent[] {
  // The key has the form RESOURCE_TASK_INTERVAL.
  const key = `${attributes.op_key}`;
  const id = key.slice(0, key.lastIndexOf(`_${attributes.task}_`));
  const resource = names.resolveResource(id);
  const node = names.resolveNode(attributes.node);
  if (resource === undefined || node === undefined) return [];
  const time = readTime(attributes);
  const reason = formatReason(attributes);
  // Pacemaker dates a recurring operation at its result, and any other at its beginning.
  const durationMs = isNonZeroDuration(attributes.interval)
    ? undefined
    : parseDurationMs(attributes.exec);
  const task = `${attributes.task}`;
  const intervalMs = parseDurationMs(attributes.interval);
  // The setting alone is no proof: Pacemaker ignores it without fencing, for example.
  const causesFencing =
    uncleanNodes.includes(attributes.node) &&
    cib.findOnFail(stripCloneInstanceNumber(id), task, intervalMs) === 'fence';
  const details = {
    task,
    durationMs,
    call: parseCall(attributes),
    ...(causesFencing && { causesFencing }),
  };
  return [{ time, kind: 'failed', resource, node, reason, ...details }];
}

/**
 * Formats the reason of a failed operation as `TASK: RESULT`, followed by the agent's exit
 * reason if there is one. The text is a metric label and is stored in the event history, so
 * its format must not change.
 */
function formatReason({
  task,
  status,
  exitstatus,
  exitreason,
}: OperationHistoryAttributes): string {
  // Pacemaker 3 calls a completed operation "Done".
  const result = status === 'complete' || status === 'Done' ? exitstatus : status;
  const reason = exitreason
    ? `${task}: ${result}. ${parseExitReason(exitreason)}`
    : `${task}: ${result}`;
  return truncate(reason, MAX_REASON_LENGTH);
}

/** Returns when an operation began or, if it recurs, when its result last changed. */
export const readTime = (operation: OperationHistoryAttributes): number =>
  parseTime(operation['last-rc-change']);

/** Parses the number of an operation. One that the executor never ran has none. */
const parseCall = ({ call }: OperationHistoryAttributes): number | undefined =>
  Number(call) > 0 ? Number(call) : undefined;

/** Parses a duration such as `38ms`. */
const parseDurationMs = (text: XmlAttributeValue): number =>
  Number.parseInt(`${text}`, 10) || 0;
