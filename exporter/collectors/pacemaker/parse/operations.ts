import type { ServiceEvent } from '../../../model/service.ts';
import type { PacemakerState } from '../state.ts';
import { type Attribute, type Element, elements, find } from './xml.ts';

/** Texts of agents end here. */
const MAX_REASON = 200;

/**
 * Translates the names that crm_mon(8) uses inside of bundles. Undefined if there is no
 * such resource or node any more.
 */
export interface Names {
  readonly resourceOf: (id: Attribute) => string | undefined;
  readonly nodeOf: (name: Attribute) => string | undefined;
}

/** What Pacemaker remembers of a resource on a node. */
export interface History {
  readonly resource: string;
  readonly node: string;
  /** The counts of its failures. */
  readonly counts: Element['attributes'];
  readonly operations: readonly Element[];
}

type Failure = Extract<ServiceEvent, { kind: 'failed' }>;

/** The last start or failure of the resource on any node, or on one of these. */
export const lastEventOf = (
  resource: string,
  { events }: Pick<PacemakerState, 'events'>,
  nodes?: readonly string[],
) =>
  events.find(
    (event) =>
      /^(started|promoted|failed)$/.test(event.kind) &&
      'resource' in event &&
      event.resource === resource &&
      (nodes?.includes(event.node) ?? true),
  );

/** The last failure of the resource on these nodes, in the words of its agent. */
export const failureOn = (
  nodes: readonly string[],
  resource: string | undefined,
  { events }: PacemakerState,
) =>
  events.find(
    (event): event is Failure =>
      event.kind === 'failed' &&
      event.resource === resource &&
      nodes.includes(event.node),
  );

export const newestFirst = (events: readonly ServiceEvent[]): ServiceEvent[] =>
  [...events].sort((a, b) => b.time - a.time);

/** The failures, fencings, starts and stops that crm_mon(8) lists. */
export function readEvents(
  result: Element | undefined,
  names: Names,
  histories: readonly History[] = historiesIn(result, names),
): ServiceEvent[] {
  const section = (name: string) => elements(find(result, name)[0]?.children);
  const events = [
    ...histories.flatMap((history) =>
      history.operations.flatMap((each) => readOperation(each, history)),
    ),
    ...section('failures').flatMap((failure) => readFailure(failure, names)),
    ...section('fence_history').flatMap(readFencing),
  ];
  return newestFirst(events.filter(({ time }) => time > 0));
}

export const historiesIn = (
  result: Element | undefined,
  { nodeOf, resourceOf }: Names,
): History[] =>
  find(find(result, 'node_history')[0], 'node').flatMap((host) => {
    const node = nodeOf(host.attributes.name);
    return elements(host.children).flatMap(({ attributes: counts, children }) => {
      const resource = resourceOf(counts.id);
      const operations = elements(children);
      return node && resource ? [{ resource, node, counts, operations }] : [];
    });
  });

const kinds = {
  start: 'started',
  promote: 'promoted',
  demote: 'demoted',
  stop: 'stopped',
} as const;

function readOperation(
  { attributes: at }: Element,
  { resource, node }: History,
): ServiceEvent[] {
  const kind = kinds[at.task as keyof typeof kinds];
  if (kind === undefined || at.rc !== '0') return [];
  // Nobody can use the service from the beginning of its stop to the end of its start.
  const isEnd = kind === 'stopped' || kind === 'demoted';
  const time = timeOf(at['last-rc-change']) + (isEnd ? 0 : durationOf(at['exec-time']));
  return [{ time, kind, resource, node }];
}

function readFailure(
  { attributes: at }: Element,
  { nodeOf, resourceOf }: Names,
): ServiceEvent[] {
  const operation = `${at.op_key}`;
  const resource = resourceOf(
    operation.slice(0, operation.lastIndexOf(`_${at.task}_`)),
  );
  const node = nodeOf(at.node);
  if (resource === undefined || node === undefined) return [];
  const time = timeOf(at['last-rc-change']);
  return [{ time, kind: 'failed', resource, node, reason: reasonOf(at) }];
}

function reasonOf(at: Element['attributes']): string {
  // Pacemaker 3 calls a complete operation done.
  const result = /^(complete|Done)$/.test(`${at.status}`) ? at.exitstatus : at.status;
  const reason = [`${at.task}: ${result}`, at.exitreason ?? ''];
  return reason
    .filter((text) => text !== '')
    .join('. ')
    .slice(0, MAX_REASON);
}

function readFencing({ attributes: at }: Element): ServiceEvent[] {
  if (at.status === 'pending' || at.action === 'on') return [];
  const kind = at.status === 'success' ? 'fenced' : 'fencingFailed';
  const by = String(at.delegate || at.origin);
  return [{ time: timeOf(at.completed), kind, node: String(at.target), by }];
}

/**
 * Reads `Mon Dec 21 18:36:07 2026` and `2026-12-21 18:35:39Z`; 0 if it is neither.
 * pacemaker-status makes both UTC.
 */
const timeOf = (text: Attribute): number =>
  Date.parse(/Z$|[+-]\d\d:?\d\d$/.test(`${text}`) ? `${text}` : `${text} UTC`) || 0;

/** Milliseconds in `38ms`. */
const durationOf = (text: Attribute): number => Number.parseInt(`${text}`, 10) || 0;
