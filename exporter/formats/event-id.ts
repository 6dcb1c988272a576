// The IDs of events, which stored histories and peers rely on. Do not reword anything here.

import type { CorosyncUnreachableReason } from '../model/corosync-unreachable.ts';
import { type ClusterEvent, hasCleanShutdownMarker } from '../model/event.ts';

/**
 * Returns the ID by which events are deduplicated. It is the same on every exporter that
 * reports the event, and does not change when a clock is corrected.
 */
export function getEventId(event: ClusterEvent): string {
  const { id, from, time } = event;
  return id ?? `${getEventIdPrefix(event)} ${from?.time ?? time} ${from?.id ?? ''}`;
}

/**
 * Returns the IDs that a failed operation can have. The failures of a resource on a node within
 * one second have the same `plain` ID, so an exporter stores all but the first `withTask`.
 */
export function getFailureIds(
  failure: ClusterEvent,
  task: string,
): { readonly plain: string; readonly withTask: string } {
  const [id, suffix] = [getEventId(failure), ` ${task}`];
  const plain = id.endsWith(suffix) ? id.slice(0, -suffix.length) : id;
  return { plain, withTask: plain + suffix };
}

const OUTAGE_ID_TEXTS: Readonly<Record<CorosyncUnreachableReason, string>> = {
  stopped: 'Cannot connect to Corosync',
  refused: 'Corosync refuses the exporter',
  frozen: 'Corosync does not answer',
  isolated: 'The exporter cannot see Corosync',
  full: 'The exporter cannot connect to Corosync',
};

/**
 * The text with which the ID of an event begins. IDs are stored and sent to peers, so a different
 * text would duplicate events during an upgrade. These texts are never displayed.
 */
function getEventIdPrefix(event: ClusterEvent): string {
  const { from } = event;
  switch (event.kind) {
    case 'up':
      return 'Corosync answers';
    case 'down':
      return from
        ? `Corosync on ${from.name} did not answer`
        : OUTAGE_ID_TEXTS[event.problem];
    case 'quorum':
      if (event.quorate) return 'Quorum gained';
      return from ? `${from.name} lost quorum` : 'Quorum lost';
    case 'membership': {
      const verb = hasCleanShutdownMarker(event) ? 'was stopped' : 'left';
      const left = `${joinNames(event.left)} ${verb}`;
      const joined = `${joinNames(event.joined)} joined`;
      if (event.joined.length === 0) return left;
      return event.left.length === 0 ? joined : `${left}, ${joined}`;
    }
    case 'loss':
      if (event.node.boot === false) return `${event.node.name} was away`;
      return `${event.node.name} ${event.died ? 'died' : 'vanished'}`;
    case 'links': {
      const noun = event.numbers.length === 1 ? 'Link' : 'Links';
      const numbers = joinWords(event.numbers.map(String));
      const nodes = joinNames([event.node, ...event.others]);
      return `${noun} ${numbers} to ${nodes} ${event.connected ? 'up' : 'down'}`;
    }
    case 'device':
      return event.votes
        ? 'The quorum device votes'
        : 'The quorum device does not vote any more';
    case 'pause': {
      const subject = from ? `Corosync on ${from.name}` : 'Corosync';
      return `${subject} waited ${event.seconds.toFixed(1)} s for the CPU`;
    }
    case 'duplicate':
      return `${event.resource} ran on ${event.node} and ${event.other} at the same time`;
    case 'fenced':
      return `${event.by} fenced ${event.node}`;
    case 'fencingFailed':
      return `${event.by} could not fence ${event.node}`;
    case 'failed':
    case 'started':
    case 'promoted':
    case 'demoted':
    case 'stopped':
    case 'unavailable':
    case 'available':
      return `${event.resource} ${event.kind} on ${event.node}`;
    case 'note':
      return event.text;
    case 'operator':
      return `${event.action} ${event.node ?? ''}`;
    case 'alert':
      return `alert ${event.key}`;
    case 'evicted':
      return `evicted ${event.resourceId ?? ''}`;
  }
}

const joinNames = (nodes: readonly { readonly name: string }[]): string =>
  joinWords(nodes.map(({ name }) => name));

/** A frozen copy of `formatList`, so that changing how lists are displayed changes no ID. */
function joinWords(words: readonly string[]): string {
  const shown =
    words.length > 4 ? [...words.slice(0, 3), `${words.length - 3} others`] : words;
  return shown.length < 2
    ? shown.join()
    : `${shown.slice(0, -1).join(', ')} and ${shown.at(-1)}`;
}
