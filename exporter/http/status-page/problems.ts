import type { GroupedProblemsMessage } from '../../health/messages.ts';
import type { HealthSummary } from '../../status/summary.ts';
import { type Html, html } from './html.ts';

/**
 * The most problems that the status page lists below the worst one. Further ones are in a
 * collapsed list, so that the topology remains in view.
 */
const MAX_EXPANDED_PROBLEMS = 6;

/** Renders the box at the top of the status page, with every problem and its next step. */
export function renderHealthSummary({
  level,
  title,
  text,
  worst,
  otherProblems,
  pastProblems,
}: HealthSummary): Html {
  const expanded = otherProblems.slice(0, MAX_EXPANDED_PROBLEMS);
  const collapsed = otherProblems.slice(MAX_EXPANDED_PROBLEMS);
  return html`<div id="summary" class="${level}" role="status"><h1>${title}</h1>
${worst && renderWorstProblem(worst)}
${text && html`<p>${text}</p>`}
<ul>${expanded.map(renderProblem)}</ul>
${collapsed.length > 0 && html`<details id="more-problems"><summary>${collapsed.length} more</summary><ul>${collapsed.map(renderProblem)}</ul></details>`}
${pastProblems.length > 0 && html`<h2>Within the last hour</h2><ul id="past-problems">${pastProblems.map(renderProblem)}</ul>`}</div>`;
}

const renderWorstProblem = ({
  checkId,
  impact,
  cause,
  command,
}: GroupedProblemsMessage): Html =>
  html`<p>${renderReferenceLink(checkId)}</p>
<p>${impact}</p>
${cause && html`<p>Cause: ${cause}.</p>`}
${command && html`<p>Next step: <code>${command}</code></p>`}`;

const renderProblem = ({
  checkId,
  title,
  impact,
  cause,
  command,
}: GroupedProblemsMessage): Html =>
  html`<li><b>${title}</b> ${renderReferenceLink(checkId)}
<small>${impact} ${cause && `Cause: ${cause}.`} ${command && html`Next step: <code>${command}</code>`}</small></li>`;

const renderReferenceLink = (checkId: string): Html =>
  html`<a class="check-id" href="docs/alerts#${checkId.toLowerCase()}">${checkId}</a>`;
