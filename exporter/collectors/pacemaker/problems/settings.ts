import { getFailureDetectionSeconds } from '../../../corosync/config.ts';
import type { CheckDefinition } from '../../../model/check.ts';
import { createProblem, type Problem } from '../../../model/problem.ts';
import { sh } from '../../../util/shell.ts';
import { listFenceDevices } from '../services/fencing.ts';
import type { CorosyncStateWithPacemaker, PacemakerState } from '../state.ts';

/** How many errors of crm_verify a cause quotes. */
const MAX_QUOTED_ERRORS = 3;
/** Pacemaker's fencer waits this much longer than `stonith-timeout` for the whole operation. */
const FENCER_TIMEOUT_FACTOR = 1.2;
/** The Pacemaker releases that do not extend `stonith-timeout` for watchdog fencing. */
const BEFORE_2_1_8 = /^(1\.|2\.0\.|2\.1\.[0-7]$)/;
const SHOW_SBD_SETTINGS_COMMAND = 'grep -s ^SBD_ /etc/sysconfig/sbd /etc/default/sbd';

/** Reports the errors that crm_verify has found in the CIB. */
export function* findCrmVerifyErrors(
  crmVerifyErrors: readonly string[],
  check: CheckDefinition<never>,
): Iterable<Problem> {
  if (crmVerifyErrors.length === 0) return;
  const quoted = crmVerifyErrors
    .slice(0, MAX_QUOTED_ERRORS)
    .map((error) => `"${error}"`);
  const more = crmVerifyErrors.length > quoted.length ? ', and more' : '';
  yield createProblem(
    check,
    {},
    {
      cause: `crm_verify reports ${quoted.join(', ')}${more}`,
      command: 'crm_verify --live-check --verbose',
    },
  );
}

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

/** Returns the most serious conflict between sbd's timeouts on the local node and other settings. */
export function findSbdTimeoutConflict(
  { fencingTimeouts }: PacemakerState,
  cluster: Pick<CorosyncStateWithPacemaker, 'sbdTimeouts' | 'configuration'>,
  node: string,
  check: Record<'watchdog' | 'qdevice' | 'startDelay', CheckDefinition<'node'>>,
): Problem[] {
  const {
    isDiskless,
    watchdogSeconds = Number.NaN,
    startDelaySeconds = Infinity,
  } = cluster.sbdTimeouts ?? {};
  const report = (variant: keyof typeof check, cause: string): Problem[] => [
    createProblem(
      check[variant],
      { node },
      { cause, command: SHOW_SBD_SETTINGS_COMMAND },
    ),
  ];
  const assumedSeconds = fencingTimeouts?.watchdogSeconds ?? Infinity;
  if (assumedSeconds <= watchdogSeconds)
    return report(
      'watchdog',
      `SBD_WATCHDOG_TIMEOUT is ${watchdogSeconds} s, but stonith-watchdog-timeout, which must be longer, is ${assumedSeconds} s`,
    );
  const syncSeconds = cluster.configuration?.qdeviceSyncTimeoutSeconds ?? 0;
  if (isDiskless && syncSeconds > watchdogSeconds)
    return report(
      'qdevice',
      `SBD_WATCHDOG_TIMEOUT is ${watchdogSeconds} s, but the quorum device's sync_timeout, which must be shorter, is ${syncSeconds} s`,
    );
  const detectionSeconds = getFailureDetectionSeconds(cluster) ?? 0;
  if (startDelaySeconds >= detectionSeconds) return [];
  return report(
    'startDelay',
    `SBD_DELAY_START is ${startDelaySeconds} s, but the token and consensus timeouts add up to ${detectionSeconds} s`,
  );
}
