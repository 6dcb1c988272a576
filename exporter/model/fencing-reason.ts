import type { ClusterEvent } from './event.ts';

type FencingReason =
  | { readonly causesFencing: true }
  | { readonly wasTerminateSet: true }
  | { readonly requestedOn: string };

/** Returns the keys of an event that say why a node was fenced, if it has any. */
export function getFencingReason(event: ClusterEvent): FencingReason | undefined {
  if (event.kind === 'failed' && event.causesFencing) return { causesFencing: true };
  if (event.kind !== 'fenced') return undefined;
  if (event.wasTerminateSet) return { wasTerminateSet: true };
  return event.requestedOn === undefined
    ? undefined
    : { requestedOn: event.requestedOn };
}
