import type { PacemakerState, RebootRisk, RebootSimulation } from './state.ts';

/**
 * Returns the result of the simulated reboot of the local node, if it is current and covers
 * the node's shutdown, absence and return. Returns undefined otherwise, for example if the
 * shutdown would hang.
 */
export function getCompleteRebootSimulation({
  reboot,
  isSimulationPending,
}: PacemakerState): RebootSimulation | undefined {
  if (reboot?.state !== 'complete' || isSimulationPending) return undefined;
  const hasEndedEarly = reboot.risks.some(
    ({ kind }) => kind === 'hangs' || kind === 'fences',
  );
  return hasEndedEarly ? undefined : reboot;
}

/**
 * Whether a reboot request still gets its simulation. A problem that the simulation could
 * overrule must not block meanwhile, because the request would end before it has started one.
 */
export const isRebootSimulationAwaited = ({ reboot }: PacemakerState): boolean =>
  reboot?.state === 'deferred' ||
  reboot?.state === 'running' ||
  reboot?.state === 'busy';

/** Whether a risk is certain. The operator can accept the others with `--accept-unknown`. */
export const isKnownHarm = ({ kind }: RebootRisk): boolean => kind !== 'uncertain';
