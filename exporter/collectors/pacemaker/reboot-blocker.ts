import { getStatusIfAvailable } from '../../model/component.ts';
import { type RebootVerdict, SAFE } from '../../model/reboot.ts';
import type { RebootContribution } from '../collector.ts';
import type { CorosyncStateWithPacemaker } from './state.ts';

/** Pacemaker's part in the decision on a reboot. */
export const pacemakerReboot: RebootContribution<CorosyncStateWithPacemaker> = {
  productName: 'Pacemaker',
  blockers: [{ subject: "Pacemaker's simulation", judge: judgeSimulation }],
  judgedInputs: ['simulation', 'localPrediction'],
  isProvenByTarget: true,
};

/**
 * Refuses a reboot while the failover simulation after a Pacemaker change is still running. A
 * resource may be moving, and it is not yet known whether it starts on its target.
 */
function judgeSimulation({ pacemaker }: CorosyncStateWithPacemaker): RebootVerdict {
  const { isSimulationPending, exceededSimulationLimit: limit } =
    getStatusIfAvailable(pacemaker) ?? {};
  const unproven = ['whether the services can run without the node'];
  if (limit)
    return {
      kind: 'unknown',
      code: 'PacemakerSimulationLimit',
      reason: `The effects of a reboot are unknown, because ${limit}.`,
      permanent: true,
      nextStep: 'Put the node in standby, and wait until its resources have moved.',
      unproven,
    };
  if (!isSimulationPending) return SAFE;
  return {
    kind: 'unknown',
    code: 'PacemakerSimulationRunning',
    reason:
      'Do not reboot yet. The cluster state has changed, and the failover simulation is still running.',
    nextStep: 'Try again in 10 s.',
    unproven,
    permanent: false,
  };
}
