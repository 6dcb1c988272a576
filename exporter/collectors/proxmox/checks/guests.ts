import { createProblem, type Problem } from '../../../model/problem.ts';
import { memoizeFinder } from '../../component-checks.ts';
import * as checks from '../checks.ts';
import type { GuestFailoverPredictions } from '../failover.ts';
import { determineGuestStatus, type GuestStatus } from '../guest-status.ts';
import { isGuestRequestedToRun } from '../queries.ts';
import type { HaGuest } from '../state.ts';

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
      return createProblem(checks.ProxmoxFailoverNotReady, labels, {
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
      return createProblem(checks.ProxmoxFailoverUnknown, labels, {
        ...details,
        forSeconds:
          status.lacksPeerReport || status.isQuorumUnknown ? Infinity : undefined,
      });
    case 'unreported':
      // The operator can accept what is unknown, so it must not hide a known obstacle.
      return status.whileRunning.kind === 'notReady'
        ? reportGuest(guest, status.whileRunning)
        : createProblem(checks.ProxmoxFailoverUnknown, labels, details);
    case 'stopped':
    case 'error':
      return createProblem(checks.ProxmoxGuestDown[kind], labels, details);
    case 'starting':
    case 'relocating':
      // These block the reboot of every node, so every exporter reports them.
      return createProblem(checks.ProxmoxGuestDown[kind], labels, { cause, command });
  }
}
