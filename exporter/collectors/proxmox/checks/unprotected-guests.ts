import type { CheckDefinition } from '../../../model/check.ts';
import { CheckList } from '../../../model/check-finder.ts';
import { createProblem, type Problem } from '../../../model/problem.ts';
import { memoizeByIdentityAndDeepEquality } from '../../../util/memoize.ts';
import { pluralize } from '../../../util/text.ts';
import { MINUTE_SECONDS } from '../../../util/time.ts';
import { memoizeFinder } from '../../component-checks.ts';
import { NO_STABLE_QUORUM_INHIBITORS } from '../../inhibitors.ts';
import { formatActiveTasksCommand, HA_STATUS_COMMAND } from '../commands.ts';
import { countGuestsByNodeName, isGuestRequestedToRun, isHaInUse } from '../queries.ts';
import type { HaGuest, ProxmoxState } from '../state.ts';
import type { ProxmoxCheckInputs } from './inputs.ts';

/** The checks of guests that the HA manager cannot move, or does not manage. */
export const unprotectedGuestChecks = new CheckList<ProxmoxCheckInputs>();

/** Fails when a running HA guest is locked, for example by a backup. */
export const ProxmoxGuestLocked = unprotectedGuestChecks.define({
  id: 'ProxmoxGuestLocked',
  severity: 'info',
  labels: ['guest', 'node'],
  summary: '{guest} is locked',
  impact:
    'Proxmox VE does not migrate, stop or start it, so a reboot of {node} is refused.',
  inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
  rebootRefusal: { nodes: 'node', kind: 'harmful', permanent: false },
  needs: ['status'],
  find: ({ status }, check) => findLockedGuests(status.guests, check),
});

/** Reports the running guests that are locked. */
export const findLockedGuests = memoizeFinder(
  (guests: readonly HaGuest[], check: CheckDefinition<'guest' | 'node'>) =>
    guests
      .filter(({ lock, running }) => lock && running)
      .map(({ id, node, lock }) =>
        createProblem(
          check,
          { guest: id, node },
          {
            cause: `a task holds a lock, or has left it behind (lock: ${lock})`,
            command: formatActiveTasksCommand(node),
            owners: [node],
          },
        ),
      ),
);

/** Fails when the HA manager has not yet picked up a guest that was added to HA. */
export const ProxmoxGuestQueued = unprotectedGuestChecks.defineVariants(
  {
    id: 'ProxmoxGuestQueued',
    severity: 'warning',
    forSeconds: 5 * MINUTE_SECONDS,
    labels: ['guest'],
    impact: 'The guest is not yet protected by HA.',
    inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
    rebootRefusal: {
      kind: 'none',
      because:
        'An active HA manager picks up the guest within seconds, and ProxmoxHaDown refuses without one.',
    },
    needs: ['status'],
    find: ({ status }, check) => findQueuedGuests(status, check),
  },
  {
    stalled: {
      summary: '{guest} is waiting for the HA manager',
    },
    // An active HA manager picks up the guest within seconds, so this never fires by default.
    added: {
      pendingSeverity: 'info',
      forSeconds: Infinity,
      summary: '{guest} was added to HA',
    },
  },
);

/** Reports the guests that the HA manager has not picked up yet. */
export function findQueuedGuests(
  state: ProxmoxState,
  variants: Record<'added' | 'stalled', CheckDefinition<'guest'>>,
): readonly Problem[] {
  const { queuedGuests = [], isManagerActive } = state;
  const check = variants[isManagerActive ? 'added' : 'stalled'];
  const details = {
    cause:
      'the guest is in ha/resources.cfg, but not yet in the status of the HA manager',
    command: HA_STATUS_COMMAND,
  };
  return queuedGuests.map((guest) => createProblem(check, { guest }, details));
}

const countManagedGuests = memoizeByIdentityAndDeepEquality<
  readonly HaGuest[],
  void,
  Readonly<Record<string, number>>
>((guests) => countGuestsByNodeName(guests.filter(isGuestRequestedToRun)));

/** Fails when a node runs guests that the HA manager does not manage. */
export const ProxmoxGuestsOutsideHa = unprotectedGuestChecks.define({
  id: 'ProxmoxGuestsOutsideHa',
  severity: 'info',
  labels: ['node'],
  summary: '{node} runs guests outside HA',
  impact: 'These guests stay down if {node} fails.',
  inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
  rebootRefusal: {
    kind: 'none',
    because:
      'The operator has left these guests out of HA, and the approval says how many will stop.',
  },
  needs: ['status'],
  find: ({ status }, check) =>
    isHaInUse(status) ? findUnmanagedGuests(status, check) : [],
});

/** Reports the online nodes that run guests outside HA. */
export function* findUnmanagedGuests(
  state: ProxmoxState,
  check: CheckDefinition<'node'>,
): Iterable<Problem> {
  for (const { name, online } of state.nodes) {
    const unmanaged = state.unmanagedGuestCounts?.[name];
    if (!online || !unmanaged) continue;
    const managed = countManagedGuests(state.guests)[name] ?? 0;
    const total = managed + unmanaged;
    yield createProblem(
      check,
      { node: name },
      {
        cause: `HA manages ${managed} of ${total} ${pluralize('guest', total)}`,
        command: HA_STATUS_COMMAND,
      },
    );
  }
}
