import { VotequorumFlag } from '../../../../src/index.ts';
import { hasVotequorumFlag } from '../../../corosync/votequorum.ts';
import type { CheckDefinition } from '../../../model/check.ts';
import { CheckList } from '../../../model/check-finder.ts';
import { createProblem, type Problem } from '../../../model/problem.ts';
import { sh } from '../../../util/shell.ts';
import { HOUR_SECONDS, MINUTE_SECONDS } from '../../../util/time.ts';
import { memoizeFinder } from '../../component-checks.ts';
import { NO_STABLE_QUORUM_INHIBITORS } from '../../inhibitors.ts';
import type { CorosyncState } from '../../state.ts';
import { explainObstacleWithNextStep } from '../causes.ts';
import { findWhyResourceIsDown, isResourceConfirmedDown } from '../resource-status.ts';
import type { ServiceAssessment } from '../services/assessment.ts';
import { listFenceDevices } from '../services/fencing.ts';
import type { PacemakerState } from '../state.ts';
import type { PacemakerCheckInputs } from './inputs.ts';

/** The checks of whether Pacemaker could fence a failed node. */
export const fencingChecks = new CheckList<PacemakerCheckInputs>();

/** Pacemaker's fencer waits this much longer than `stonith-timeout` for the whole operation. */
const FENCER_TIMEOUT_FACTOR = 1.2;
/** The Pacemaker releases that do not extend `stonith-timeout` for watchdog fencing. */
const BEFORE_2_1_8 = /^(1\.|2\.0\.|2\.1\.[0-7]$)/;

/** Fails when a two-node cluster has neither a fencing delay nor a tie-breaker. */
export const PacemakerFenceRace = fencingChecks.define({
  id: 'PacemakerFenceRace',
  severity: 'warning',
  pendingSeverity: 'info',
  forSeconds: HOUR_SECONDS,
  labels: [],
  summary: 'Both nodes could fence each other',
  impact: 'A network failure can power off both nodes at the same time.',
  inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
  rebootRefusal: {
    kind: 'none',
    because:
      'The race needs a network failure, and a node that shuts down cleanly is not fenced.',
  },
  needs: ['status', 'configuration'],
  needsToResolve: ['votes'],
  find: (inputs, check) => findFenceRace(inputs.status, inputs, check),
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

/** Fails when Pacemaker gives up on a fencing operation before that can succeed. */
export const PacemakerFencingTimeoutTooShort = fencingChecks.defineVariants(
  {
    id: 'PacemakerFencingTimeoutTooShort',
    severity: 'warning',
    forSeconds: 15 * MINUTE_SECONDS,
    labels: ['resource'],
    impact:
      'If a node fails and is not fenced in another way, its resources are not recovered.',
    inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
    rebootRefusal: {
      kind: 'none',
      because: 'A node that shuts down cleanly is not fenced.',
    },
    // A helper without `sbdTimeouts` is older. It also omits `stonith-timeout`, which would
    // then seem to have its default.
    needs: ['status', 'sbdTimeouts'],
    find: ({ status }, check) => findShortFencingTimeouts(status, check),
  },
  {
    delay: {
      summary: 'Fencing with {resource} would time out',
    },
    watchdog: {
      labels: [],
      summary: 'Watchdog fencing would time out',
    },
  },
);

/** Reports the fencing operations that Pacemaker ends before they can succeed. */
export function* findShortFencingTimeouts(
  state: PacemakerState,
  check: {
    readonly delay: CheckDefinition<'resource'>;
    readonly watchdog: CheckDefinition<never>;
  },
): Iterable<Problem> {
  if (!state.fencingEnabled || state.fencingTimeouts === undefined) return;
  const {
    actionSeconds = Infinity,
    watchdogSeconds = 0,
    controllerVersion,
    delayedDevices,
  } = state.fencingTimeouts;
  for (const { id, delaySeconds, timeoutSeconds } of delayedDevices) {
    if (delaySeconds < timeoutSeconds) continue;
    yield createProblem(
      check.delay,
      { resource: id },
      {
        cause: `the agent waits for ${delaySeconds} s (delay), but Pacemaker ends it after ${timeoutSeconds} s (pcmk_reboot_timeout or stonith-timeout)`,
        command: sh`crm_resource --resource ${id} --get-parameter delay`,
      },
    );
  }
  const timesOut = watchdogSeconds >= FENCER_TIMEOUT_FACTOR * actionSeconds;
  // The timeouts of fence devices add to the time that the fencer waits.
  if (
    timesOut &&
    BEFORE_2_1_8.test(controllerVersion) &&
    listFenceDevices(state).length === 0
  )
    yield createProblem(
      check.watchdog,
      {},
      {
        cause: `stonith-watchdog-timeout is ${watchdogSeconds} s, but stonith-timeout is only ${actionSeconds} s, and Pacemaker ${controllerVersion} does not extend it`,
        command: 'cibadmin --query --scope crm_config',
      },
    );
}

/** Fails when a fence device has failed or is disabled. */
export const PacemakerFenceDeviceUnavailable = fencingChecks.define({
  id: 'PacemakerFenceDeviceUnavailable',
  severity: 'warning',
  forSeconds: 5 * MINUTE_SECONDS,
  labels: ['resource'],
  summary: 'Fence device {resource} is unavailable',
  impact: 'If a node cannot be fenced, Pacemaker does not recover its resources.',
  inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
  rebootRefusal: {
    kind: 'none',
    because: 'PacemakerRebootUnsafe refuses a node that no other device can fence.',
  },
  needs: ['assessment'],
  needsToResolve: ['simulation'],
  find: ({ assessment }, check) => findUnavailableFenceDevices(assessment, check),
});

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
