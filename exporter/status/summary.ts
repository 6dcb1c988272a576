import { CorosyncNodeVanished } from '../collectors/corosync/checks/node-failures.ts';
import { findNodesInGroup } from '../corosync/cpg-groups.ts';
import {
  findNodesOutsidePartition,
  isChangingMembership,
  isUnableToFormCluster,
} from '../corosync/membership.ts';
import { countSpareVotes } from '../corosync/votequorum.ts';
import { reportsAbsentNode } from '../health/consequences.ts';
import {
  type GroupedProblemsMessage,
  groupProblemsIntoMessages,
} from '../health/messages.ts';
import type { ClusterState } from '../health/state.ts';
import type { Severity } from '../model/check.ts';
import { PEER_REPORT_CPG_GROUP } from '../model/peers.ts';
import { needsOperatorAction, type Problem } from '../model/problem.ts';
import type { ResourceManagerState } from '../model/service.ts';
import { formatList, formatListWithIsOrAre, pluralize } from '../util/text.ts';
import { describeAbsentNodes, describeRecovery } from './recovery.ts';

/** The headline and the problems at the top of the status page and of the `status` command. */
export interface HealthSummary {
  readonly level: 'good' | 'warning' | 'bad';
  /** The worst current problem, or what happened to an absent node, or "Quorate". */
  readonly title: string;
  /** Which of these the title is, or that it is the first of `pastProblems`. */
  readonly titleSource: 'worst' | 'absence' | 'quorum' | 'past';
  /** A few sentences on recovery, quorum and failover readiness. */
  readonly text: string;
  /** The most severe problem, which the title names. Omitted if no problem needs action. */
  readonly worst?: GroupedProblemsMessage;
  /** The remaining problems, the most severe first. */
  readonly otherProblems: readonly GroupedProblemsMessage[];
  /** The problems that follow from an offline node. They are not in `otherProblems`. */
  readonly consequences: readonly GroupedProblemsMessage[];
  /** The problems that report a recent event, such as a crash. */
  readonly pastProblems: readonly GroupedProblemsMessage[];
}

const LEVELS: Readonly<Record<Severity, HealthSummary['level']>> = {
  critical: 'bad',
  warning: 'warning',
  unknown: 'warning',
  info: 'good',
};

/** Summarizes the current problems and the quorum in a headline and a few sentences. */
export function summarizeHealth(
  state: ClusterState,
  problems: readonly Problem[],
): HealthSummary {
  const present = summarizePresent(state, problems);
  const text = [present.text, describeMissingReports(state)].filter(Boolean).join(' ');
  const summary = { ...present, text };
  const [past] = summary.pastProblems;
  if (past === undefined || past.severity === 'info') return summary;
  const level = LEVELS[past.severity];
  const isWorse = summary.level !== 'bad' && summary.level !== level;
  return isWorse
    ? { ...summary, level, title: past.title, titleSource: 'past' }
    : summary;
}

function summarizePresent(
  state: ClusterState,
  problems: readonly Problem[],
): HealthSummary {
  const messages = groupProblemsIntoMessages(
    problems.filter(({ check }) => !check.reportsPastEvent),
  );
  const pastProblems = groupProblemsIntoMessages(
    problems.filter(({ check }) => check.reportsPastEvent),
  );
  // A muted node must not hide the warnings that follow from it.
  const hasCause = problems.some(
    (each) => reportsAbsentNode(each) && needsOperatorAction(each),
  );
  const consequences = messages.filter(
    ({ problems: [first] }) => hasCause && first?.causedBy,
  );
  const [worst, ...others] = messages.filter((each) => !consequences.includes(each));
  if (worst === undefined || worst.severity === 'info') {
    const sentences = [
      state.members &&
        findNodesOutsidePartition(state).length === 0 &&
        'All nodes are online.',
      describeQuorum(state),
      // An informational problem can qualify this, such as guests that are not in HA.
      messages.length === 0 &&
        canAllFailOver(state.manager) &&
        'All services can fail over.',
    ];
    return {
      level: 'good',
      title: describeQuietState(state),
      titleSource: 'quorum',
      text: sentences.filter(Boolean).join(' '),
      otherProblems: messages,
      consequences,
      pastProblems,
    };
  }
  const absentNodes = describeAbsentNodes(state, problems);
  const isAboutAbsence = worst.problems.some(reportsAbsentNode);
  const sentences = [
    !isAboutAbsence && absentNodes && `${absentNodes}.`,
    problems.some(reportsAbsentNode) && describeRecovery(state),
    describeQuorum(state),
  ];
  return {
    level: LEVELS[worst.severity],
    title: (isAboutAbsence && absentNodes) || worst.title,
    titleSource: isAboutAbsence && absentNodes ? 'absence' : 'worst',
    text: sentences.filter(Boolean).join(' '),
    worst,
    otherProblems: others,
    consequences,
    pastProblems,
  };
}

/** Names the members whose exporter runs, but whose report has not arrived, as after a join. */
function describeMissingReports(state: ClusterState): string {
  const { peerGroupStats, peerReports, members = [] } = state;
  // An exporter outside the CPG group expects no reports.
  if (peerGroupStats === undefined) return '';
  const names = findNodesInGroup(state, PEER_REPORT_CPG_GROUP)
    .filter(({ id }) => members.includes(id) && !(id in peerReports))
    .map(({ name }) => name);
  return names.length === 0
    ? ''
    : `No report has arrived from the exporter on ${formatList(names)}, so problems there can be missing.`;
}

function describeQuietState({ quorum, up, isStandalone }: ClusterState): string {
  if (quorum) return quorum.quorate ? 'Quorate' : 'No quorum';
  if (isStandalone) return 'Not in a cluster';
  return up ? 'Corosync is running' : 'Corosync is not responding';
}

/** Says how many votes the cluster can lose. Empty without quorum, which is a problem of its own. */
export function describeQuorum(state: ClusterState): string {
  // During a membership change, it is not known whether the new members have quorum.
  if (
    !state.quorum?.quorate ||
    isChangingMembership(state) ||
    isUnableToFormCluster(state)
  )
    return '';
  // A quorum device can vote for some nodes only.
  const totals = [state.votes?.totalVotes, state.totalVotesAtPeer];
  const hasNoSpareVote = state.votes && totals.includes(state.votes.quorum);
  const votes = hasNoSpareVote ? 0 : countSpareVotes(state);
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

/** Replaces a headline about the failure of a node, once every failed node has rejoined. */
export function reportReturnInHeadline(
  summary: HealthSummary,
  { members = [] }: ClusterState,
): HealthSummary {
  const [past] = summary.pastProblems;
  if (past?.checkId !== CorosyncNodeVanished.id || summary.titleSource !== 'past')
    return summary;
  const nodes = summary.pastProblems
    .filter(({ checkId }) => checkId === past.checkId)
    .flatMap(({ problems }) => problems.map(({ labels }) => labels));
  if (!nodes.every(({ node_id }) => members.includes(Number(node_id)))) return summary;
  const names = nodes.map(({ node = '' }) => node);
  return { ...summary, title: `${formatListWithIsOrAre(names)} back after a failure` };
}
