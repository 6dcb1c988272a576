import {
  isChangingMembership,
  isUnableToFormCluster,
} from '../../../corosync/membership.ts';
import type { CheckDefinition } from '../../../model/check.ts';
import { CheckList } from '../../../model/check-finder.ts';
import { createProblem, type Problem } from '../../../model/problem.ts';
import type { FinderInputs } from '../../check-inputs.ts';
import type { CorosyncCheckInputs } from './inputs.ts';

/** The check of a Corosync that blocks its clients. */
export const blockedChecks = new CheckList<CorosyncCheckInputs>();

/** For how long Corosync may be blocked, in one membership change or within three minutes. */
export const MAX_BLOCKED_SECONDS = 90;

/**
 * The alert delay for a Corosync that is unable to form a cluster. It is short, because
 * Corosync has already been trying for longer than a membership change takes.
 */
const NO_CLUSTER_DELAY_SECONDS = 30;

type Advice = Pick<Problem, 'cause' | 'command'>;

const FIREWALL_ADVICE: Advice = {
  cause:
    'Corosync reports that it is unable to form a cluster (firewall_enabled_or_nic_failure). The members and the quorum that it shows can be outdated',
  command:
    "nft list ruleset; iptables-save   # look for a rule that blocks Corosync's UDP ports, by default 5405 to 5412",
};

const OVERDUE_TOKEN_ADVICE: Advice = {
  cause:
    'Corosync has had no token for over twice the sum of its token and consensus timeouts. The members and the quorum that it shows can be outdated',
  command:
    "journalctl -u corosync -n 20   # also look for a firewall rule that blocks Corosync's UDP ports",
};

const CHANGE_ADVICE: Advice = {
  cause:
    'a membership change is in progress. If it lasts or keeps recurring, check the network for packet loss, and then any quorum device',
  command:
    'journalctl -u corosync -n 20   # lost tokens, retransmits and links that go down point to the network',
};

const BLOCKED_TIME_ADVICE: Advice = {
  ...CHANGE_ADVICE,
  cause: `Corosync was blocked for at least ${MAX_BLOCKED_SECONDS} seconds of the last three minutes. Check the network for packet loss, the nodes for crashes, and then any quorum device`,
};

type Inputs = FinderInputs<
  'up' | 'syncing' | 'localNodeName',
  | 'votes'
  | 'quorum'
  | 'totem'
  | 'isTokenOverdue'
  | 'isGathering'
  | 'recentBlockedTime'
  | 'isBlockedTimeComplete'
>;

/** Two failing reads with one passing read between them are at most this far apart. */
const ONE_PASSING_READ_SECONDS = 33;

/** Fails when Corosync is forming a new membership. It fires if that lasts, or takes half of the time. */
export const CorosyncSyncStuck = blockedChecks.define({
  id: 'CorosyncSyncStuck',
  severity: 'critical',
  pendingSeverity: 'warning',
  forSeconds: MAX_BLOCKED_SECONDS,
  // Without the blocked time, as on Corosync 2, the failing reads must add up instead.
  pendingFlapWindowSeconds: ONE_PASSING_READ_SECONDS,
  isRecordedInHistory: true,
  labels: ['node'],
  summary: 'Corosync on {node} has no stable membership',
  impact:
    'Pacemaker, /etc/pve and all other clients of Corosync are blocked during each membership change.',
  inhibitedBy: ['CorosyncDown'],
  perInstance: true,
  isLikelyCause: true,
  rebootRefusal: { nodes: 'all', kind: 'harmful', permanent: false },
  needs: ['up', 'syncing', 'localNodeName'],
  uses: [
    'votes',
    'quorum',
    'totem',
    'isTokenOverdue',
    'isGathering',
    'recentBlockedTime',
    'isBlockedTimeComplete',
  ],
  find: findBlockedCorosync,
});

/** Reports a Corosync that is changing its membership, or has been blocked for half of the time. */
export function* findBlockedCorosync(
  state: Inputs,
  check: CheckDefinition<'node'>,
): Iterable<Problem> {
  const { up, syncing, votes, quorum, localNodeName: node } = state;
  if (isUnableToFormCluster(state)) {
    const advice =
      state.totem?.firewall_enabled_or_nic_failure === 1
        ? FIREWALL_ADVICE
        : OVERDUE_TOKEN_ADVICE;
    yield createProblem(
      check,
      { node },
      { ...advice, forSeconds: NO_CLUSTER_DELAY_SECONDS },
    );
    return;
  }
  if (!up) return;
  // Quorum is undefined while votequorum's answer contradicts the last quorum event.
  const isSyncing = syncing || (votes !== undefined && quorum === undefined);
  const isChanging = isSyncing || isChangingMembership(state);
  // Unless Corosync synchronizes, the other checks have their data, and can name the fault.
  const inhibitsNothing = !isSyncing;
  const recent = state.recentBlockedTime;
  if (recent && recent.seconds >= MAX_BLOCKED_SECONDS) {
    const pauseSeconds = isChanging ? 0 : recent.pauseSeconds;
    const measured = { seconds: recent.seconds, pauseSeconds };
    yield createProblem(
      check,
      { node },
      { ...BLOCKED_TIME_ADVICE, inhibitsNothing, measured },
    );
  } else if (isChanging && recent && state.isBlockedTimeComplete) {
    // The short changes of clean stops and starts must not add up.
    yield createProblem(
      { ...check, pendingFlapWindowSeconds: 0 },
      { node },
      {
        ...CHANGE_ADVICE,
        inhibitsNothing,
        measured: { seconds: recent.streakSeconds, pauseSeconds: 0 },
      },
    );
  } else if (isChanging) {
    yield createProblem(check, { node }, { ...CHANGE_ADVICE, inhibitsNothing });
  }
}
