import { VotequorumFlag } from '../../../../src/index.ts';
import type { CorosyncState } from '../../../corosync/state.ts';
import { hasVotequorumFlag } from '../../../corosync/votequorum.ts';
import type { CheckDefinition } from '../../../model/check.ts';
import { createProblem, type Problem } from '../../../model/problem.ts';
import { sh } from '../../../util/shell.ts';
import { memoizeFinder } from '../../component-checks.ts';
import { explainObstacleWithNextStep } from '../causes.ts';
import { findWhyResourceIsDown, isResourceConfirmedDown } from '../resource-status.ts';
import type { ServiceAssessment } from '../services/assessment.ts';
import { listFenceDevices } from '../services/fencing.ts';
import type { PacemakerState } from '../state.ts';

/**
 * Reports the fence devices that have failed or are disabled. A device that only lacks a node
 * to run on is skipped if a failover check names it, because that check waits for planned work.
 */
export const findUnavailableFenceDevices = memoizeFinder(function* (
  { state, services }: ServiceAssessment,
  check: CheckDefinition<'resource'>,
): Iterable<Problem> {
  if (!state.fencingEnabled || state.maintenance) return;
  const alreadyReported = new Set(services.map(({ status }) => status.device));
  for (const device of listFenceDevices(state)) {
    const cause = device.disabledBy ?? findWhyResourceIsDown(device, state);
    const hasOwnFault =
      device.disabled || cause.kind === 'failed' || cause.kind === 'retrying';
    if (!hasOwnFault && alreadyReported.has(device.id)) continue;
    if (
      !device.disabled &&
      !isResourceConfirmedDown(device, state) &&
      cause.kind !== 'retrying'
    )
      continue;
    const { text, command } = explainObstacleWithNextStep(cause);
    yield createProblem(check, { resource: device.id }, { cause: text, command });
  }
});

/** Reports a two-node cluster whose nodes would fence each other after a network failure. */
export function* findFenceRace(
  state: PacemakerState,
  { configuration, votes }: Pick<CorosyncState, 'configuration' | 'votes'>,
  check: CheckDefinition<never>,
): Iterable<Problem> {
  const [device] = listFenceDevices(state);
  if (!state.fencingEnabled || state.hasFencingDelay || !device) return;
  if (configuration?.nodes.length !== 2 || configuration.qdevice) return;
  // With auto_tie_breaker only one node keeps quorum, and the other one does not fence
  // unless Pacemaker ignores quorum.
  const hasTieBreaker =
    votes && hasVotequorumFlag(votes, VotequorumFlag.VOTEQUORUM_INFO_AUTO_TIE_BREAKER);
  if (hasTieBreaker && state.noQuorumPolicy !== 'ignore') return;
  yield createProblem(
    check,
    {},
    {
      cause:
        'the cluster has two nodes, no quorum device and no fencing delay (pcmk_delay_max, pcmk_delay_base, delay or priority-fencing-delay)',
      command: sh`crm_resource --resource ${device.id} --set-parameter pcmk_delay_max --parameter-value 15s   # restarts this device, and all resources if it unfences nodes`,
    },
  );
}
