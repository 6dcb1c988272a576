import type { ClusterEvent } from './event.ts';

type FencingReason =
  | { readonly causesFencing: true }
  | { readonly wasTerminateSet: true }
  | { readonly requestedOn: string };

interface LibraryRequest {
  readonly wasRequestedByLibrary: true;
}

/** Returns the keys of an event that say why a node was fenced, if it has any. */
function getFencingReason(event: ClusterEvent): FencingReason | undefined {
  if (event.kind === 'failed' && event.causesFencing) return { causesFencing: true };
  if (event.kind !== 'fenced') return undefined;
  if (event.wasTerminateSet) return { wasTerminateSet: true };
  return event.requestedOn === undefined
    ? undefined
    : { requestedOn: event.requestedOn };
}

/** A library's request is kept apart from the reason, because it is never shown as one. */
function getLibraryRequest(event: ClusterEvent): LibraryRequest | undefined {
  return event.kind === 'fenced' && event.wasRequestedByLibrary
    ? { wasRequestedByLibrary: true }
    : undefined;
}

/** Returns the keys about a fencing that not every report of the same event has. */
export function getFencingEvidence(
  event: ClusterEvent,
): Partial<FencingReason & LibraryRequest> {
  return { ...getFencingReason(event), ...getLibraryRequest(event) };
}

/** Completes an event from another report of it. Returns the same object if that adds nothing. */
export function addFencingEvidence(
  event: ClusterEvent,
  report: ClusterEvent,
): ClusterEvent {
  const reason = getFencingReason(event) ? undefined : getFencingReason(report);
  const request = getLibraryRequest(event) ? undefined : getLibraryRequest(report);
  return reason || request ? { ...event, ...reason, ...request } : event;
}
