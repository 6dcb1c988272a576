import type { ClusterState } from '../../health/state.ts';
import {
  formatDowntime,
  MAX_NAMED_SERVICES,
  type ServiceDowntime,
} from '../../history/incidents/downtime.ts';
import {
  findCompleteSince,
  findWorstIncident,
  groupEventsIntoIncidents,
  type Incident,
  type IncidentTimelineEntry,
} from '../../history/incidents/incidents.ts';
import { summarizeQuorumLosses } from '../../history/incidents/quorum-losses.ts';
import { getStatusIfAvailable } from '../../model/component.ts';
import { type Html, html } from './html.ts';

const MAX_INCIDENTS = 10;
const SHOW_YEAR_AFTER_MS = 300 * 86_400_000;

/**
 * The parts of the history that the visitor has asked to see in full. They are parameters of
 * the page's address, because the page reloads every two seconds and must stay small.
 */
export interface HistoryExpansion {
  /** List all incidents, instead of the most recent ones. */
  readonly showsAllIncidents?: boolean;
  /** A time within the incident whose events are all listed, in milliseconds since the epoch. */
  readonly completeIncidentAt?: number;
}

/** Reads the parameters `history=all` and `incident=TIME`. Other values are ignored. */
export const parseHistoryExpansion = ({
  history,
  incident,
}: Readonly<Record<string, unknown>>): HistoryExpansion => ({
  showsAllIncidents: history === 'all',
  ...(typeof incident === 'string' && { completeIncidentAt: Number(incident) }),
});

/** Renders the most recent incidents. Only the requested one, or else the worst one, is open. */
export function renderHistory(
  state: ClusterState,
  { showsAllIncidents, completeIncidentAt = NaN }: HistoryExpansion,
): Html {
  const { time, historyStartedAt, pacemaker } = state;
  const all = groupEventsIntoIncidents(state, state.manager);
  const completeSince = findCompleteSince(state.events, historyStartedAt);
  const complete = findIncidentAt(all, completeIncidentAt);
  const shown = all.filter(
    (incident, i) => showsAllIncidents || i < MAX_INCIDENTS || incident === complete,
  );
  const open = complete ?? findWorstIncident(shown, time);
  const render = (incident: Incident): Html =>
    renderIncident(
      incident,
      { isOpen: incident === open, isComplete: incident === complete },
      time,
    );
  return html`<section id="history"><h2>History</h2>
${shown.map(render)}
${shown.length < all.length && html`<p><a href="?history=all#history">Show all ${all.length} incidents</a></p>`}
<p><small>Recorded since ${formatShortTime(historyStartedAt, time)} UTC.${
    completeSince > historyStartedAt &&
    ` Complete since ${formatShortTime(completeSince, time)} UTC.`
  }${
    getStatusIfAvailable(pacemaker) &&
    ' Older events come from Pacemaker, which keeps only a few.'
  }</small></p></section>`;
}

/** Incidents can overlap, and their times can shift when another node's history arrives. */
const findIncidentAt = (
  incidents: readonly Incident[],
  timeMs: number,
): Incident | undefined =>
  incidents.find(({ time }) => time === timeMs) ??
  incidents.find(
    ({ firstEventAt, lastEventAt }) => firstEventAt <= timeMs && timeMs <= lastEventAt,
  );

function renderIncident(
  incident: Incident,
  { isOpen, isComplete }: { readonly isOpen: boolean; readonly isComplete: boolean },
  nowMs: number,
): Html {
  const { title, time, level, impact, keyEntries, entries, downtimes } = incident;
  const quorum = summarizeQuorumLosses(incident.quorumLosses);
  const heading = html`<time datetime="${new Date(time).toISOString()}">${formatShortTime(time, nowMs)}</time> <span class="${level}">${title}</span>${quorum && html` <small class="quorum">${quorum}${impact && ';'}</small>`}`;
  if (entries.length === 1 && downtimes.length === 0)
    return html`<p>${heading} <small>${impact || entries[0]?.detail}</small></p>`;
  const id = `incident-${incident.firstEventAt}`;
  const isShortened =
    keyEntries.length < entries.length || downtimes.length > MAX_NAMED_SERVICES;
  const items = isComplete
    ? [...entries.map(renderEvent), ...downtimes.map(renderDowntime)]
    : keyEntries.map(renderEvent);
  return html`<details id="${id}"${isOpen && html` open`}><summary>${heading} <small>${impact}</small></summary>
<ol>${items}${isShortened && !isComplete && html`<li><span></span> <a href="?incident=${time}#${id}">Show the complete incident</a></li>`}</ol></details>`;
}

const renderEvent = ({ time, text, detail }: IncidentTimelineEntry): Html =>
  html`<li><time>${formatTimeOfDay(time)}</time> <span>${text} <small>${detail}</small></span></li>`;

const renderDowntime = (downtime: ServiceDowntime): Html =>
  html`<li><small>Downtime</small> <span>${downtime.serviceName}: ${formatDowntime(downtime)}${downtime.isStillDown && ' so far'}</span></li>`;

/** Formats a time as "03:12:40", in UTC. */
export const formatTimeOfDay = (timeMs: number): string =>
  new Date(timeMs).toISOString().slice(11, 19);

/** Formats a time as "03:12" if it is today, and as "20 Dec, 03:12" otherwise. */
function formatShortTime(timeMs: number, nowMs: number): string {
  const getDate = (ms: number) => new Date(ms).toISOString().slice(0, 10);
  const clock = formatTimeOfDay(timeMs).slice(0, 5);
  if (getDate(timeMs) === getDate(nowMs)) return clock;
  const [, day, month, year] = new Date(timeMs).toUTCString().split(' ');
  return `${Number(day)} ${month}${nowMs - timeMs > SHOW_YEAR_AFTER_MS ? ` ${year}` : ''}, ${clock}`;
}
