import { log } from '../util/log.ts';
import {
  type AbsenceReason,
  explainAbsence,
  listNodesThatLostContact,
} from './absence.ts';
import { COROSYNC_UNREACHABLE_DESCRIPTIONS } from './corosync-unreachable.ts';
import {
  type ClusterEvent,
  getAbsence,
  getEventImportance,
  type NodeDepartureEvent,
} from './event.ts';
import { describeEvent } from './event-text.ts';
import type { Node } from './node.ts';
import { describeOperatorEvent } from './operator-event.ts';

/** The age from which the log line of a local event says when the event happened. */
const MIN_AGE_OF_PAST_EVENT_MS = 5_000;

/** Writes one log line for an event: a constant message, with the data in fields. */
export function logEvent(event: ClusterEvent): void {
  const [message, fields] = toLogEntry(event);
  // Without quorum, or with a frozen Corosync, this node will soon be fenced or reset
  // itself. A critical line makes journald flush its buffers before that.
  const expectsReset =
    !event.from &&
    ((event.kind === 'quorum' && !event.quorate) ||
      (event.kind === 'down' && event.problem === 'frozen'));
  const isResolved = event.kind === 'alert' && event.durationMs !== undefined;
  const level = getEventImportance(event) >= 2 && !isResolved ? 'warn' : 'info';
  // A peer's event waits for a calm network, so its fault is often over when it arrives.
  const isPast =
    event.from !== undefined || Date.now() - event.time >= MIN_AGE_OF_PAST_EVENT_MS;
  log[expectsReset ? 'critical' : level](message, {
    ...fields,
    reason: describeEvent(event)[1],
    observer: event.from?.name,
    happened_at: isPast ? new Date(event.time).toISOString() : undefined,
  });
}

const DEPARTURE_LOG_MESSAGES: Readonly<Record<AbsenceReason, string>> = {
  approvedReboot: 'Node shut down',
  clusterStopped: 'Corosync stopped on a node',
  shutDown: 'Corosync stopped on a node',
  fencedAfterFailedStop: 'Node was fenced after a failed stop',
  stoppedAndFenced: 'Corosync stopped on a node, which was fenced',
  isolatedAndFenced: 'Node was isolated and fenced',
  fencedAfterFailure: 'Node was fenced after a resource failed',
  fencedOnRequest: 'Node was fenced on request',
  terminated: 'Node was fenced on request',
  fenced: 'Node was fenced, and the reason is not recorded',
  leftAndFenced: 'Node left, and was fenced later',
  watchdogReset: 'Node was probably reset by its watchdog',
  isolatedAndReset: 'Node was isolated and reset',
  crashed: 'Node crashed',
  isolated: 'Node was isolated',
  lostContact: 'Nodes lost contact with each other',
  paused: 'Corosync was paused on a node',
  corosyncExited: 'Node left because Corosync exited',
  leftUnexpectedly: 'Node left unexpectedly',
  left: 'Node left',
};

const getDepartureLogMessage = (departure: NodeDepartureEvent): string =>
  DEPARTURE_LOG_MESSAGES[explainAbsence(getAbsence(departure)).reason];

function toLogEntry(
  event: ClusterEvent,
): readonly [message: string, fields: Readonly<Record<string, string>>] {
  const joinNames = (nodes: readonly Node[]) => nodes.map(({ name }) => name).join();
  switch (event.kind) {
    case 'up':
    case 'device':
      return [describeEvent(event)[0], {}];
    case 'down': {
      if (event.from) return ['Corosync was not responding on a peer', {}];
      const { title, command } = COROSYNC_UNREACHABLE_DESCRIPTIONS[event.problem];
      return [title, { run: command }];
    }
    case 'quorum':
      if (event.quorate) return ['Quorum gained', {}];
      return [event.from ? 'Peer lost quorum' : 'Quorum lost', {}];
    case 'membership': {
      const [left, joined] = [joinNames(event.left), joinNames(event.joined)];
      if (event.joined.length === 0 && event.left.length > 0)
        return [getDepartureLogMessage(event), { node: left }];
      return event.left.length === 0
        ? ['Node joined', { node: joined }]
        : ['Membership changed', { left, joined }];
    }
    case 'loss': {
      const node =
        joinNames(listNodesThatLostContact(getAbsence(event))) || event.node.name;
      return [getDepartureLogMessage(event), { node }];
    }
    case 'links':
      return [
        event.connected ? 'Link up' : 'Link down',
        { node: joinNames([event.node, ...event.others]), link: event.numbers.join() },
      ];
    case 'pause':
      return ['Corosync was not scheduled', { seconds: event.seconds.toFixed(1) }];
    case 'duplicate':
      return [
        'Resource was active on two nodes',
        { resource: event.resource, node: event.node, other_node: event.other },
      ];
    case 'fenced':
      return ['Node fenced', { node: event.node, by: event.by }];
    case 'fencingFailed':
      return ['Fencing failed', { node: event.node, by: event.by }];
    case 'failed':
    case 'started':
    case 'promoted':
    case 'demoted':
    case 'stopped':
    case 'unavailable':
    case 'available':
      return [`Resource ${event.kind}`, { resource: event.resource, node: event.node }];
    case 'operator':
      return ['Operator action', { event: describeOperatorEvent(event) }];
    case 'note':
      return ['Cluster event', { node: event.node, event: event.text }];
    case 'alert':
      return [
        event.durationMs === undefined ? 'Alert is firing' : 'Alert resolved',
        { summary: event.summary },
      ];
    case 'evicted':
      return ['Old resource events were removed from the history', {}];
  }
}
