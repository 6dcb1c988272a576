import { findNodesOutsidePartition } from '../../collectors/corosync/membership.ts';
import { countSpareVotes } from '../../collectors/corosync/votequorum.ts';
import { listProblems } from '../../health/evaluate.ts';
import {
  groupProblemsIntoMessages,
  type ProblemMessage,
} from '../../health/messages.ts';
import type { ClusterState } from '../../health/state.ts';
import type { Severity } from '../../model/check.ts';
import type { ResourceManagerState } from '../../model/service.ts';
import { pluralize } from '../../util/text.ts';

/** The content of the box at the top of the status page. */
export interface HealthSummary {
  readonly level: 'good' | 'warning' | 'bad';
  /** The summary of the worst problem, or "Quorate" if none needs action. */
  readonly title: string;
  /** A few sentences on quorum and failover readiness. */
  readonly text: string;
  /** The most severe problem, which the title names. Omitted if no problem needs action. */
  readonly worst?: ProblemMessage;
  /** The remaining problems, the most severe first. */
  readonly otherProblems: readonly ProblemMessage[];
}

const LEVELS: Readonly<Record<Severity, HealthSummary['level']>> = {
  critical: 'bad',
  warning: 'warning',
  unknown: 'warning',
  info: 'good',
};

/** Summarizes the current problems and the quorum for the top of the status page. */
export function summarizeHealth(
  state: ClusterState,
  manager: ResourceManagerState,
): HealthSummary {
  const messages = groupProblemsIntoMessages(listProblems(state));
  const [worst, ...others] = messages;
  if (worst === undefined || worst.severity === 'info') {
    const sentences = [
      state.members &&
        findNodesOutsidePartition(state).length === 0 &&
        'All nodes are online.',
      describeQuorum(state),
      // An informational problem can qualify this, such as guests that are not in HA.
      messages.length === 0 && canAllFailOver(manager) && 'All services can fail over.',
    ];
    return {
      level: 'good',
      title: state.quorum ? 'Quorate' : 'Corosync is running',
      text: sentences.filter(Boolean).join(' '),
      otherProblems: messages,
    };
  }
  return {
    level: LEVELS[worst.severity],
    title: worst.title,
    text: describeQuorum(state),
    worst,
    otherProblems: others,
  };
}

function describeQuorum(state: ClusterState): string {
  if (state.up && state.votes === undefined) return 'No quorum provider is configured.';
  // During a membership change, it is not known whether the new members have quorum.
  if (!state.quorum?.quorate || state.syncing) return '';
  const votes = countSpareVotes(state);
  if (votes === undefined) return 'The cluster is quorate.';
  return votes === 0
    ? 'The cluster is quorate, but cannot lose another vote.'
    : `The cluster is quorate, and can lose ${votes} ${pluralize('vote', votes)}.`;
}

function canAllFailOver({ services }: ResourceManagerState): boolean {
  const enabled = services.filter(
    ({ nodes, status }) => nodes.length > 0 || status.level !== 'off',
  );
  return enabled.length > 0 && enabled.every(({ status }) => status.level === 'good');
}
