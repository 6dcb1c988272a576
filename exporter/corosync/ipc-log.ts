// The debug lines about what Corosync has said. They never contain the payload of a message.

import {
  type CmapEvent,
  CorosyncError,
  type CpgAddress,
  type CpgEvent,
  CpgReason,
  csErrorName,
  type QuorumEvent,
} from '../../src/index.ts';
import { type LogFields, log } from '../util/log.ts';
import { TOKEN_AGE_KEY } from './progress/announcements.ts';

/** An event that a dispatch of any Corosync service can return. */
export type IpcEvent = QuorumEvent | CpgEvent | CmapEvent;

/** Logs the events that one dispatch has returned, except the token's age, which always changes. */
export function logDispatchedEvents(
  library: string,
  events: readonly IpcEvent[],
): void {
  if (!log.isEnabled('debug')) return;
  for (const event of events)
    if (event.kind !== 'cmap' || event.key !== TOKEN_AGE_KEY)
      log.debug('Event dispatched', { library, kind: event.kind, ...describe(event) });
}

/** Logs the function and the result code, if the exception is a failed call to Corosync. */
export function logFailedCall(library: string, error: unknown): void {
  if (error instanceof CorosyncError)
    log.debug('Call failed', {
      library,
      call: error.call,
      code: csErrorName(error.code),
    });
}

function describe(event: IpcEvent): LogFields {
  switch (event.kind) {
    case 'quorum':
      return { ...describeRing(event), quorate: event.quorate };
    case 'nodelist':
      return {
        ...describeRing(event),
        joined: formatList(event.joined),
        left: formatList(event.left),
      };
    case 'totem_confchg':
      return describeRing(event);
    case 'confchg':
      return {
        group: event.group,
        members: event.members.map(({ nodeid }) => nodeid).join(),
        joined: formatList(event.joined.map(formatGroupChange)),
        left: formatList(event.left.map(formatGroupChange)),
      };
    case 'deliver':
      return {
        group: event.group,
        sender: event.nodeid,
        bytes: event.message.byteLength,
      };
    case 'cmap': {
      const { key, change, value } = event;
      const isNumeric = typeof value === 'number' || typeof value === 'bigint';
      return { key, change, value: isNumeric ? String(value) : undefined };
    }
  }
}

/** Corosync's own log has the ring ID in the same hexadecimal form, such as `1.2f`. */
function describeRing({
  ringId: { nodeid, seq },
  members,
}: Pick<QuorumEvent, 'ringId' | 'members'>): LogFields {
  const parts = nodeid === undefined ? [seq] : [nodeid, seq];
  return {
    ring: parts.map((part) => part.toString(16)).join('.'),
    members: members.join(),
  };
}

function formatGroupChange({ nodeid, reason }: CpgAddress): string {
  const name = Object.entries(CpgReason).find(([, code]) => code === reason)?.[0];
  return `${nodeid}:${name ?? reason}`;
}

const formatList = (items: readonly (string | number)[]): string | undefined =>
  items.length > 0 ? items.join() : undefined;
