import { getStatusIfAvailable } from '../../collectors/corosync/daemon.ts';
import type { ClusterState } from '../../health/state.ts';
import {
  findWorstIncident,
  groupEventsIntoIncidents,
  type Incident,
} from '../../history/incidents.ts';
import type { ResourceManagerState } from '../../model/service.ts';
import { type Html, html } from './html.ts';

const MAX_INCIDENTS = 10;

/** Renders the most recent incidents. Only the worst one is expanded. */
export function renderHistory(
  state: ClusterState,
  manager: ResourceManagerState,
): Html {
  const { time, historyStartedAt, pacemaker } = state;
  const incidents = groupEventsIntoIncidents(state, manager).slice(0, MAX_INCIDENTS);
  const worst = findWorstIncident(incidents, time);
  return html`<section id="history"><h2>History</h2>
${incidents.map((incident) => renderIncident(incident, incident === worst, time))}
<p><small>Recorded since ${formatShortTime(historyStartedAt, time)} UTC.${
    getStatusIfAvailable(pacemaker) &&
    ' Older events come from Pacemaker, which keeps only a few.'
  }</small></p></section>`;
}

function renderIncident(
  { title, time, level, impact, lines, omittedLineCount }: Incident,
  isExpanded: boolean,
  nowMs: number,
): Html {
  const heading = html`<time datetime="${new Date(time).toISOString()}">${formatShortTime(time, nowMs)}</time> <span class="${level}">${title}</span>`;
  const [first, second] = lines;
  if (!second) return html`<p>${heading} <small>${impact || first?.detail}</small></p>`;
  const items = lines.map(
    (line) =>
      html`<li><time>${formatTimeOfDay(line.time)}</time> <span>${line.text} <small>${line.detail}</small></span></li>`,
  );
  return html`<details id="incident-${first?.time}"${isExpanded && html` open`}><summary>${heading} <small>${impact}</small></summary>
<ol>${items}${omittedLineCount > 0 && html`<li><span></span> <span>and ${omittedLineCount} less important</span></li>`}</ol></details>`;
}

/** Formats a time as "03:12:40", in UTC. */
export const formatTimeOfDay = (timeMs: number): string =>
  new Date(timeMs).toISOString().slice(11, 19);

/** Formats a time as "03:12" if it is today, and as "20 Dec, 03:12" otherwise. */
function formatShortTime(timeMs: number, nowMs: number): string {
  const getDate = (ms: number) => new Date(ms).toISOString().slice(0, 10);
  const clock = formatTimeOfDay(timeMs).slice(0, 5);
  if (getDate(timeMs) === getDate(nowMs)) return clock;
  const [, day, month] = new Date(timeMs).toUTCString().split(' ');
  return `${Number(day)} ${month}, ${clock}`;
}
