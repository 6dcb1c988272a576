import { CheckList } from '../../../model/check-finder.ts';
import { createProblem, type Problem } from '../../../model/problem.ts';
import { HOUR_SECONDS, MINUTE_SECONDS } from '../../../util/time.ts';
import { memoizeFinder } from '../../component-checks.ts';
import { NO_STABLE_QUORUM_INHIBITORS } from '../../inhibitors.ts';
import type { GuestFailoverPredictions } from '../failover.ts';
import { determineGuestStatus, type GuestStatus } from '../guest-status.ts';
import { isGuestRequestedToRun } from '../queries.ts';
import type { HaGuest } from '../state.ts';
import type { ProxmoxCheckInputs } from './inputs.ts';

/** The checks of HA guests. The status of a guest decides which one it fails. */
export const guestChecks = new CheckList<ProxmoxCheckInputs>();

/** Fails when an HA guest that should be running is stopped, paused or in the error state. */
export const ProxmoxGuestDown = guestChecks.defineVariants(
  {
    id: 'ProxmoxGuestDown',
    severity: 'critical',
    forSeconds: 5 * MINUTE_SECONDS,
    labels: ['guest'],
    impact: 'Clients may be unable to use {guest}.',
    inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
    rebootRefusal: {
      nodes: { chosenByProblem: 'the node of {guest}' },
      kind: 'harmful',
      permanent: false,
    },
    needs: ['predictions'],
    find: ({ predictions }): readonly Problem[] => findGuestProblems(predictions),
  },
  {
    stopped: {
      // A guest on a node that has left the cluster can still be running there.
      summary: '{guest} is down or unreachable',
    },
    error: {
      summary: '{guest} is in the error state',
      impact:
        'Clients may be unable to use {guest}, and the HA manager no longer tries to start it.',
    },
    starting: {
      pendingSeverity: 'warning',
      forSeconds: 15 * MINUTE_SECONDS,
      summary: '{guest} is still starting',
      rebootRefusal: { nodes: 'all', kind: 'harmful', permanent: false },
    },
    relocating: {
      pendingSeverity: 'warning',
      forSeconds: 15 * MINUTE_SECONDS,
      summary: '{guest} is down while it relocates',
      rebootRefusal: { nodes: 'all', kind: 'harmful', permanent: false },
    },
  },
);

/** Fails when a running HA guest would not start elsewhere if its node failed. */
export const ProxmoxFailoverNotReady = guestChecks.define({
  id: 'ProxmoxFailoverNotReady',
  followsAbsenceOf: 'anyNode',
  severity: 'warning',
  forSeconds: 15 * MINUTE_SECONDS,
  forSecondsDuringPlannedWork: 72 * HOUR_SECONDS,
  labels: ['guest', 'node'],
  summary: '{guest} cannot fail over reliably',
  impact: 'If {node} failed, the guest could stay down, or start with old data.',
  inhibitedBy: [
    ...NO_STABLE_QUORUM_INHIBITORS,
    { id: 'ProxmoxFailoverUnknown', equal: 'guest' },
  ],
  rebootRefusal: {
    nodes: { chosenByProblem: 'the node of {guest}' },
    kind: 'harmful',
    permanent: false,
  },
  needs: ['predictions'],
  find: ({ predictions }): readonly Problem[] => findGuestProblems(predictions),
});

/** Fails when the exporter cannot determine whether an HA guest could fail over. */
export const ProxmoxFailoverUnknown = guestChecks.define({
  id: 'ProxmoxFailoverUnknown',
  severity: 'unknown',
  pendingSeverity: 'info',
  forSeconds: HOUR_SECONDS,
  labels: ['guest'],
  summary: 'Failover of {guest} is uncertain',
  impact:
    'The guest might stay down if its node failed, and a reboot of that node is refused.',
  inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
  rebootRefusal: {
    nodes: { chosenByProblem: 'the node of {guest}' },
    kind: 'unknown',
    permanent: false,
  },
  needs: ['predictions'],
  find: ({ predictions }): readonly Problem[] => findGuestProblems(predictions),
});

/** Reports the HA guests that are down or starting, or that could not fail over. */
export const findGuestProblems = memoizeFinder((prediction: GuestFailoverPredictions) =>
  prediction.input.guests.flatMap(
    (guest) => reportGuest(guest, determineGuestStatus(guest, prediction)) ?? [],
  ),
);

function reportGuest(guest: HaGuest, status: GuestStatus): Problem | undefined {
  if (!('cause' in status)) return undefined;
  const { kind, cause, command } = status;
  const labels = { guest: guest.id, node: guest.node };
  const nodes = isGuestRequestedToRun(guest) ? [guest.node] : [];
  const details = { cause, command, blocksRebootOf: nodes, owners: nodes };
  switch (kind) {
    // A lost storage is reported once for all guests of a node.
    case 'storageLost':
    case 'pinned':
      return undefined;
    case 'notReady':
      return createProblem(ProxmoxFailoverNotReady, labels, {
        ...details,
        followsFromQuorumLoss: status.followsFromQuorumLoss,
        rebootRefusal: status.isPermanent
          ? {
              permanent: true,
              nextStep: `Remove the cause, or stop ${guest.id} for the reboot. See the runbook "Proxmox VE guests".`,
            }
          : undefined,
      });
    case 'unknown':
      // An exporter with `metrics-only` sends no report, and CorosyncExporterDown covers one
      // that has failed. Unknown votes are no fault, as in CorosyncQuorumMarginUnknown.
      return createProblem(ProxmoxFailoverUnknown, labels, {
        ...details,
        forSeconds:
          status.lacksPeerReport || status.isQuorumUnknown ? Infinity : undefined,
      });
    case 'unreported':
      // The operator can accept what is unknown, so it must not hide a known obstacle.
      return status.whileRunning.kind === 'notReady'
        ? reportGuest(guest, status.whileRunning)
        : createProblem(ProxmoxFailoverUnknown, labels, details);
    case 'stopped':
    case 'error':
      return createProblem(ProxmoxGuestDown[kind], labels, details);
    case 'starting':
    case 'relocating':
      // These block the reboot of every node, so every exporter reports them.
      return createProblem(ProxmoxGuestDown[kind], labels, { cause, command });
  }
}
