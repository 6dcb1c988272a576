import { hasLeftUnexpectedly } from '../../../model/absence-lookup.ts';
import type { CheckDefinition } from '../../../model/check.ts';
import { CheckList } from '../../../model/check-finder.ts';
import { createProblem, type Problem } from '../../../model/problem.ts';
import { sh } from '../../../util/shell.ts';
import { formatList, pluralize } from '../../../util/text.ts';
import { MINUTE_SECONDS } from '../../../util/time.ts';
import { NO_STABLE_QUORUM_INHIBITORS } from '../../inhibitors.ts';
import type { CorosyncState } from '../../state.ts';
import type { InterruptedGuestsByNodeId, ProxmoxState } from '../state.ts';
import type { ProxmoxCheckInputs } from './inputs.ts';

/** The check of guests outside HA on a node that has failed. */
export const failedNodeGuestChecks = new CheckList<ProxmoxCheckInputs>();

/** Fails when a node has left the cluster unexpectedly while it ran guests outside HA. */
export const ProxmoxGuestsOutsideHaDown = failedNodeGuestChecks.defineVariants(
  {
    id: 'ProxmoxGuestsOutsideHaDown',
    severity: 'warning',
    forSeconds: 5 * MINUTE_SECONDS,
    isRecordedInHistory: true,
    labels: ['node'],
    impact: 'No other node starts them. They may still be running on {node}.',
    inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
    rebootRefusal: {
      kind: 'none',
      because:
        'No reboot affects a stopped guest, and CorosyncNodeMissing refuses while the node is offline.',
    },
    needs: ['status', 'events'],
    uses: ['interruptedGuests'],
    find: ({ status, events, interruptedGuests }, check) => [
      ...findUnmanagedGuestsOnFailedNodes(status, { events }, check.offline),
      ...findGuestsNotRestartedAfterNodeFailure(
        status,
        interruptedGuests,
        check.notRestarted,
      ),
    ],
  },
  {
    offline: {
      summary: '{node} left the cluster with guests outside HA',
    },
    notRestarted: {
      summary: 'Guests outside HA are stopped on {node}',
      impact: 'HA does not start them.',
    },
  },
);

/**
 * Reports how many guests outside HA were running on each node that has failed. A node that
 * was shut down cleanly has stopped its guests on purpose.
 */
export function* findUnmanagedGuestsOnFailedNodes(
  { nodes, unmanagedGuests = [] }: ProxmoxState,
  { events }: Pick<CorosyncState, 'events'>,
  check: CheckDefinition<'node'>,
): Iterable<Problem> {
  for (const { id, name, online } of nodes) {
    if (online || !hasLeftUnexpectedly(id, events)) continue;
    const guests = unmanagedGuests.filter(
      ({ node, condition = 'running' }) => node === name && condition === 'running',
    );
    if (guests.length === 0) continue;
    const count = `${guests.length} ${pluralize('guest', guests.length)}`;
    const ids = formatList(guests.map((guest) => guest.id));
    // The run states are unknown if the exporter has started after the failure.
    const cause = guests.every(({ condition }) => condition)
      ? `${name} was running ${count} outside HA when it left (${ids})`
      : `${name} has ${count} outside HA (${ids}). It is unknown what was running when the node left`;
    yield createProblem(
      check,
      { node: name },
      { cause, command: sh`ping -c 3 ${name}` },
    );
  }
}

/** Reports the guests outside HA that are still stopped, although their failed node is back. */
export function* findGuestsNotRestartedAfterNodeFailure(
  { nodes, unmanagedGuests = [] }: ProxmoxState,
  interruptedGuests: InterruptedGuestsByNodeId | undefined,
  check: CheckDefinition<'node'>,
): Iterable<Problem> {
  for (const { id, name, online } of nodes) {
    const interrupted = interruptedGuests?.get(id);
    if (!online || interrupted === undefined) continue;
    const ids = unmanagedGuests
      .filter(({ node, condition }) => node === name && condition === 'stopped')
      .map((guest) => guest.id)
      .filter((each) => interrupted === 'unknown' || interrupted.includes(each));
    if (ids.length === 0) continue;
    const guests = `${pluralize('guest', ids.length)} (${formatList(ids)})`;
    const finding =
      interrupted === 'unknown'
        ? `with ${ids.length} stopped ${guests}. The exporter has restarted, so it is unknown what was running before the failure`
        : `and no longer runs ${ids.length} ${guests}`;
    yield createProblem(
      check,
      { node: name },
      {
        cause: `${name} is back after it left unexpectedly, ${finding}`,
        command: { host: name, command: 'journalctl -b -u pve-guests' },
      },
    );
  }
}
