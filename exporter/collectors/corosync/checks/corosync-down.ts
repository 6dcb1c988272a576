import { findOpenAbsence, isFailedStart } from '../../../model/absence-lookup.ts';
import { describeAbsence, describeMoment } from '../../../model/absence-text.ts';
import type { CheckDefinition } from '../../../model/check.ts';
import { CheckList } from '../../../model/check-finder.ts';
import {
  COROSYNC_UNREACHABLE_DESCRIPTIONS,
  SHOW_COROSYNC_LOG,
} from '../../../model/corosync-unreachable.ts';
import { createProblem, type Problem } from '../../../model/problem.ts';
import { MINUTE_SECONDS } from '../../../util/time.ts';
import type { FinderInputs } from '../../check-inputs.ts';
import { COROSYNC_UNAVAILABLE_INHIBITORS } from '../../inhibitors.ts';
import { COROSYNC_CONF_PATH, SEE_START_RUNBOOK } from './commands.ts';
import type { CorosyncCheckInputs } from './inputs.ts';
import { findCrashLoop, findEndOfLastStop, isStopped } from './local-stops.ts';

/** The checks of whether the exporter can reach the local Corosync. */
export const availabilityChecks = new CheckList<CorosyncCheckInputs>();

type Inputs = FinderInputs<
  'up' | 'localNodeName' | 'manager' | 'events' | 'time',
  'outage' | 'localId' | 'offlineNode' | 'isExitHidden'
>;

/** Fails when the exporter cannot reach Corosync on the local node, or that Corosync keeps crashing. */
export const CorosyncDown = availabilityChecks.defineVariants(
  {
    id: 'CorosyncDown',
    severity: 'critical',
    forSeconds: 20,
    labels: ['node'],
    impact:
      'Services that need Corosync can be stopped, blocked or unmanaged there. Without fencing, they can keep running while another node starts them too.',
    inhibitedBy: ['ProxmoxStandalone'],
    perInstance: true,
    isLikelyCause: true,
    rebootRefusal: { nodes: 'all', kind: 'harmful', permanent: false },
    needs: ['up', 'localNodeName', 'manager', 'events', 'time'],
    uses: ['outage', 'localId', 'offlineNode', 'isExitHidden'],
    find: findCorosyncDown,
  },
  {
    unresponsive: {
      summary: 'Corosync on {node} is not responding',
    },
    looping: {
      forSeconds: 0,
      summary: 'Corosync on {node} keeps stopping',
    },
    inaccessible: {
      statusSeverity: 'unknown',
      summary: 'The exporter cannot access Corosync on {node}',
      impact: 'The node is not monitored. Corosync itself may be healthy.',
    },
  },
);

/** Reports a local Corosync that does not respond or keeps crashing, with what the node knows about the reason. */
export function* findCorosyncDown(
  state: Inputs,
  check: Readonly<
    Record<'inaccessible' | 'looping' | 'unresponsive', CheckDefinition<'node'>>
  >,
): Iterable<Problem> {
  const { up, outage = 'stopped', localNodeName: node, manager } = state;
  const general = COROSYNC_UNREACHABLE_DESCRIPTIONS[outage];
  const reset =
    !up && !general.corosyncMayBeHealthy && manager.watchdogSeconds && manager.watchdog;
  const addReset = (cause: string): string => (reset ? `${reset}; ${cause}` : cause);
  const loop = findCrashLoop(state);
  if (loop) {
    const cause = `Corosync has stopped ${loop.count} times, first ${describeMoment(loop.since, state.time)}, and nothing shows that this was planned`;
    yield createProblem(
      check.looping,
      { node },
      { cause: addReset(cause), command: SHOW_COROSYNC_LOG, inhibitsNothing: up },
    );
    return;
  }
  if (up) return;
  const { explanation, command, isOnlyAbsence }: StopExplanation =
    (outage === 'stopped' && explainStop(state)) || general;
  yield createProblem(
    general.corosyncMayBeHealthy ? check.inaccessible : check.unresponsive,
    { node },
    {
      cause: addReset(explanation),
      isCauseOnlyAbsence: isOnlyAbsence && !reset,
      command,
      lastStopEndedAt: isStopped(state) ? Infinity : findEndOfLastStop(state),
    },
  );
}

interface StopExplanation {
  readonly explanation: string;
  readonly command: string;
  readonly isOnlyAbsence?: boolean;
}

function explainStop({
  offlineNode,
  localId,
  localNodeName,
  events,
  time,
}: Inputs): StopExplanation | undefined {
  if (offlineNode?.lacksConfigFile && offlineNode.wasMember)
    return {
      explanation: `Corosync is stopped, and the exporter finds no ${COROSYNC_CONF_PATH}, although ${localNodeName} has been in a cluster`,
      command: 'systemctl status corosync',
    };
  const absence = findOpenAbsence(localId ?? offlineNode?.id, events);
  const ranAt =
    offlineNode?.ranUnobservedAt ??
    (absence && isFailedStart(absence, events) ? absence.time : undefined);
  if (ranAt !== undefined)
    return {
      explanation: `Corosync was running ${describeMoment(ranAt, time)}, and has exited`,
      command: `${SHOW_COROSYNC_LOG}   # shows why, such as an outdated config_version`,
    };
  const start = `systemctl start corosync   # services can move to this node. ${SEE_START_RUNBOOK}`;
  if (offlineNode?.hasRebooted)
    return {
      explanation: `${localNodeName} has booted, and Corosync is not running. It may have failed to start, or not be enabled at boot: systemctl status corosync shows which`,
      command: start,
    };
  return absence?.kind === 'shutDown'
    ? {
        explanation: describeAbsence(absence, time),
        command: start,
        isOnlyAbsence: true,
      }
    : undefined;
}

/** Fails when Corosync responds, but refuses some of the exporter's connections. */
export const CorosyncConnectionFailed = availabilityChecks.define({
  id: 'CorosyncConnectionFailed',
  severity: 'warning',
  forSeconds: 5 * MINUTE_SECONDS,
  labels: ['node'],
  summary: 'Corosync on {node} refuses some connections',
  impact: 'Some metrics are missing, and the checks that need them do not run.',
  inhibitedBy: COROSYNC_UNAVAILABLE_INHIBITORS,
  perInstance: true,
  rebootRefusal: {
    kind: 'none',
    because:
      'Each check that lacks its data because of this makes the reboot unknown by itself.',
  },
  needs: ['up', 'localNodeName'],
  uses: ['outage'],
  *find({ up, outage, localNodeName: node }, check) {
    if (!up || outage === undefined) return;
    const { explanation: cause, command } = COROSYNC_UNREACHABLE_DESCRIPTIONS[outage];
    yield createProblem(check, { node }, { cause, command });
  },
});
