import { findReportedAbsence, reportsAbsentNode } from '../../health/consequences.ts';
import type { GroupedProblemsMessage } from '../../health/messages.ts';
import type { ClusterState } from '../../health/state.ts';
import { explainAbsence } from '../../model/absence.ts';
import {
  createAlertProgressFinder,
  describeAlertProgress,
} from '../../status/alert-progress.ts';
import type { HealthSummary } from '../../status/summary.ts';
import type { CommandRenderer } from './command.ts';
import { type Html, html } from './html.ts';
import { formatShortTime } from './time.ts';

/**
 * The most problems that the status page lists below the worst one. Further ones are in a
 * collapsed list, so that the topology remains in view.
 */
const MAX_EXPANDED_PROBLEMS = 6;

/** Renders the box at the top of the status page, with every problem and its next step. */
export function renderHealthSummary(
  {
    level,
    title,
    titleSource,
    text,
    worst,
    otherProblems,
    consequences,
    pastProblems,
  }: HealthSummary,
  state: ClusterState,
  renderCommand: CommandRenderer,
): Html {
  const findProgress = createAlertProgressFinder(state);
  const renderAlert = ({ checkId, problems }: GroupedProblemsMessage): Html => {
    const progress = findProgress(problems);
    return html`${renderReferenceLink(checkId)}${progress && html` <span class="alert">${describeAlertProgress(progress, state.time)}</span>`}`;
  };
  const renderConsequences = ({ problems }: GroupedProblemsMessage): Html | false => {
    const nodes = problems.filter(reportsAbsentNode).map(({ labels }) => labels.node);
    const own = consequences.filter(({ problems: [first] }) =>
      nodes.includes(first?.causedBy?.labels.node),
    );
    return (
      own.length > 0 &&
      html`<div class="consequences">Consequences:${own.map(renderConsequence)}</div>`
    );
  };
  const renderProblem = (message: GroupedProblemsMessage): Html => {
    const { title, impact, cause, command } = message;
    return html`<li id="${getElementId(message)}"><b>${title}</b> ${renderAlert(message)}
<small>${impact} ${cause && `Cause: ${cause}.`} ${command && html`Next step: ${renderCommand(command)}`}</small>${renderConsequences(message)}</li>`;
  };
  // For an absent node, the text says whether the cluster has recovered, which matters most.
  const isAboutAbsence = worst?.problems.some(reportsAbsentNode) ?? false;
  const expanded = otherProblems.slice(0, MAX_EXPANDED_PROBLEMS);
  const collapsed = otherProblems.slice(MAX_EXPANDED_PROBLEMS);
  // The failure of a node that is still offline is the cause of a current problem.
  const past = pastProblems.filter(({ problems: [first] }) => !first?.causedBy);
  return html`<div id="summary" class="${level}" role="status"><h1>${title}</h1>
${isAboutAbsence && text && html`<p>${text}</p>`}
${
  worst &&
  html`<p>${titleSource !== 'worst' && html`<b>${worst.title}</b> `}${renderAlert(worst)}</p>
<p>${worst.impact}</p>
<p>${describeCauseBelowHeadline(worst, titleSource, state)}</p>
<p>${worst.command && html`Next step: ${renderCommand(worst.command)}`}</p>${renderConsequences(worst)}`
}
${!isAboutAbsence && text && html`<p>${text}</p>`}
<ul>${expanded.map(renderProblem)}</ul>
${collapsed.length > 0 && html`<details id="more-problems"><summary>${collapsed.length} more</summary><ul>${collapsed.map(renderProblem)}</ul></details>`}
${past.length > 0 && html`<h2>Recent failures</h2><ul id="past-problems">${past.map(renderProblem)}</ul>`}</div>`;
}

/** An ID lets a refresh keep the element of a problem when others come and go. */
const getElementId = ({ checkId, problems: [first] }: GroupedProblemsMessage): string =>
  ['problem', checkId, ...Object.values(first?.labels ?? {})].join('-');

/** If the headline already says how a node left, only the time and the evidence remain to be said. */
function describeCauseBelowHeadline(
  { cause, problems: [first] }: GroupedProblemsMessage,
  titleSource: HealthSummary['titleSource'],
  state: ClusterState,
): string {
  // A headline about several nodes does not say how this one left.
  const isInHeadline =
    titleSource === 'absence' && state.problems.filter(reportsAbsentNode).length === 1;
  const absence =
    isInHeadline && first?.isCauseOnlyAbsence && findReportedAbsence(first, state);
  if (absence) {
    const { detail } = explainAbsence(absence);
    return `Out of the cluster since ${formatShortTime(absence.time, state.time)}${detail ? ` (${detail})` : ''}.`;
  }
  return cause ? `Cause: ${cause}.` : '';
}

const renderConsequence = ({ checkId, title, cause }: GroupedProblemsMessage): Html =>
  html`<small>${title}${cause && `: ${cause}`}. ${renderReferenceLink(checkId)}</small>`;

const renderReferenceLink = (checkId: string): Html =>
  html`<a class="check-id" href="docs/alerts#${checkId.toLowerCase()}">${checkId}</a>`;
