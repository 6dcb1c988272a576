import { findAbsentNodes } from '../../collectors/corosync/membership.ts';
import { countSpareVotes } from '../../collectors/corosync/votequorum.ts';
import { listProblems } from '../../health/evaluate.ts';
import { groupIntoMessages, type ProblemMessage } from '../../health/messages.ts';
import type { ClusterState } from '../../health/state.ts';
import type { ResourceManager } from '../../model/service.ts';
import { pluralize } from '../../util/text.ts';

/** What is going on, in a title and a few sentences, and what to type next. */
export interface HealthSummary {
  readonly level: 'good' | 'warning' | 'bad';
  readonly title: string;
  readonly text: string;
  readonly command?: string;
  /** What matters less. */
  readonly more: readonly ProblemMessage[];
}

const levels = {
  critical: 'bad',
  warning: 'warning',
  unknown: 'warning',
  info: 'good',
} as const;

export function summarizeHealth(
  state: ClusterState,
  manager: ResourceManager,
): HealthSummary {
  const messages = groupIntoMessages(listProblems(state));
  const [first, ...others] = messages;
  // Nobody has to do anything.
  if (first === undefined || first.severity === 'info') {
    return {
      level: 'good',
      title: state.quorum ? 'Quorate' : 'Corosync is running',
      text: join(
        state.members && findAbsentNodes(state).length === 0 && 'All nodes are here.',
        spare(state),
        messages.length === 0 && readiness(manager),
      ),
      more: messages,
    };
  }
  return {
    level: levels[first.severity],
    title: titleOf(first, state),
    text: join(first.cause && `Why: ${first.cause}.`, spare(state)),
    command: first.command,
    more: others,
  };
}

const join = (...sentences: readonly (string | false | undefined)[]) =>
  sentences.filter(Boolean).join(' ');

/**
 * While Corosync agrees on its members, nobody knows whether the new ones have quorum.
 */
const titleOf = (
  { title }: ProblemMessage,
  { quorum, syncing }: ClusterState,
): string =>
  quorum?.quorate && !syncing
    ? `Quorate, but ${title.replace(/^Link(?=s? (\d|between))/, 'link')}`
    : title;

function spare(state: ClusterState): string | undefined {
  if (state.up && state.votes === undefined) return 'No quorum provider is configured.';
  const votes = countSpareVotes(state);
  return votes === undefined
    ? undefined
    : `The cluster can lose ${votes} ${pluralize('vote', votes)} and keep running.`;
}

/** Not if somebody has to know more, such as that not all guests are in HA. */
function readiness({ services }: ResourceManager): string | false {
  const running = services.filter(
    ({ nodes, status: fate }) => nodes.length > 0 || fate.level !== 'off',
  );
  const isReady =
    running.length > 0 && running.every(({ status: fate }) => fate.level === 'good');
  return isReady && 'All services would run again if a node failed.';
}
