import { createHash } from 'node:crypto';
import { getLocalNodeName } from '../../collectors/corosync/config.ts';
import { getReadingValue } from '../../collectors/corosync/daemon.ts';
import { listNodePairLinks } from '../../collectors/corosync/links.ts';
import type { ProblemMessage } from '../../health/messages.ts';
import { describeResourceManagers } from '../../health/resource-managers.ts';
import type { ClusterState } from '../../health/state.ts';
import {
  findWorstIncident,
  groupIncidents,
  type Incident,
} from '../../history/incidents.ts';
import {
  type ResourceManager,
  type Service,
  sortByStatus,
} from '../../model/service.ts';
import { script, style } from './assets.ts';
import { Html, html } from './html.ts';
import { nodesOf } from './nodes.ts';
import { serviceList } from './services.ts';
import { type HealthSummary, summarizeHealth } from './summary.ts';
import { draw } from './topology.ts';

const MAX_INCIDENTS = 10;

const sha256 = (text: string) =>
  `'sha256-${createHash('sha256').update(text).digest('base64')}'`;

/**
 * The page contains all it needs. Nothing else runs in it, whatever a node is called.
 */
export const contentSecurityPolicy = [
  "default-src 'none'",
  `style-src ${sha256(style)}`,
  `script-src ${sha256(script)}`,
  "connect-src 'self'",
  "frame-ancestors 'none'",
].join('; ');

/** The page at `/`: the whole cluster as this node sees it. */
export function renderPage(state: ClusterState): string {
  const all = describeResourceManagers(state);
  const isBlind = state.quorum?.quorate === false && !all.ignoresQuorum;
  const services = sortByStatus(isBlind ? all.services.map(onlyHere) : all.services);
  const manager = { ...all, services };
  const verdict = summarizeHealth(state, manager);
  const cluster = state.configuration?.clusterName || 'Corosync';
  return html`<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width">
<title>${verdict.title} · ${cluster}</title>
<style>${new Html(style)}</style>
<noscript><meta http-equiv="refresh" content="5"></noscript>
</head>
<body>
<main>
${header(cluster, state)}
${verdictBox(verdict)}
${drawing(state, manager, verdict)}
${facts(state, manager)}
${changes(state, all)}
<footer><a href="metrics">Metrics</a> <a href="api/v1/state">JSON</a></footer>
</main>
<script>${new Html(script)}</script>
</body>
</html>
`.text;
}

/** A partition without quorum does not know what runs elsewhere. */
function onlyHere(service: Service): Service {
  if (service.status.level === 'off') return service;
  const runs = service.nodes.length > 0;
  const fate = runs ? { text: 'still runs here' } : { text: 'not running here' };
  return { ...service, status: { ...fate, level: runs ? 'unknown' : 'bad' } };
}

function header(cluster: string, state: ClusterState): Html {
  const { time, simulated } = state;
  return html`<header><b>${cluster}</b> <span>seen by ${getLocalNodeName(state)} at <time datetime="${new Date(time).toISOString()}">${clockOf(time)} UTC</time></span>${
    simulated && html` <em>Simulated</em>`
  }</header>`;
}

const verdictBox = ({ level, title, text, command, more }: HealthSummary): Html =>
  html`<div id="verdict" class="${level}" role="status"><h1>${title}</h1>
${text && html`<p>${text}</p>`}
${command && html`<p>Next step: <code>${command}</code></p>`}
<ul>${more.map(item)}</ul></div>`;

const item = ({ severity, text, command }: ProblemMessage): Html =>
  html`<li>${text} ${severity !== 'info' && html`<code>${command}</code>`}</li>`;

function drawing(
  state: ClusterState,
  manager: ResourceManager,
  { title }: HealthSummary,
): Html {
  const nodes = nodesOf(state, manager);
  const description = `${nodes.length} nodes. ${title}`;
  return html`<div id="drawing">${nodes.length > 0 && draw(nodes, listNodePairLinks(state), description)}
${manager.services.length > 0 && serviceList(manager.services)}</div>`;
}

function facts(
  { votes, links = [] }: ClusterState,
  { watchdog }: ResourceManager,
): Html {
  const working = links.filter(({ connected }) => connected).length;
  const slowest = 1000 * Math.max(...links.map(({ latency = 0 }) => latency));
  const rows = {
    Votes: votes
      ? `${votes.totalVotes} of ${votes.nodeExpectedVotes}, ${votes.quorum} needed`
      : 'Not known',
    'Links from here':
      links.length > 0 ? `${working} of ${links.length} work` : 'Not known',
    'Slowest round trip': slowest > 0 && `${slowest.toPrecision(2)} ms`,
    Watchdog: watchdog,
  };
  return html`<section id="facts"><dl>${Object.entries(rows).map(
    ([name, value]) => html`${value && html`<dt>${name}</dt><dd>${value}</dd>`}`,
  )}</dl></section>`;
}

function changes(state: ClusterState, manager: ResourceManager): Html {
  const { time, since, pacemaker } = state;
  const incidents = groupIncidents(state, manager).slice(0, MAX_INCIDENTS);
  const worst = findWorstIncident(incidents, time);
  return html`<section id="changes"><h2>What happened</h2>
${incidents.map((incident) => renderIncident(incident, incident === worst, time))}
<p><small>Watched since ${when(since, time)} UTC.${
    getReadingValue(pacemaker) &&
    ' What is older comes from Pacemaker, which forgets most of it.'
  }</small></p></section>`;
}

/** One incident. Only one is unfolded. */
function renderIncident(
  { title, time, level, cost, lines, more: left }: Incident,
  open: boolean,
  now: number,
): Html {
  const head = html`<time datetime="${new Date(time).toISOString()}">${when(time, now)}</time> <span class="${level}">${title}</span>`;
  const [first, second] = lines;
  if (!second) return html`<p>${head} <small>${cost || first?.detail}</small></p>`;
  return html`<details id="at-${first?.time}"${open && html` open`}><summary>${head} <small>${cost}</small></summary>
<ol>${lines.map(({ time: at, text, detail }) => html`<li><time>${clockOf(at)}</time> <span>${text} <small>${detail}</small></span></li>`)}${left > 0 && html`<li>and ${left} that matter less</li>`}</ol></details>`;
}

const clockOf = (time: number): string => new Date(time).toISOString().slice(11, 19);

/** "03:12" today, or "20 Dec, 03:12". */
function when(time: number, now: number): string {
  const [, day, month] = new Date(time).toUTCString().split(' ');
  const [date, today] = [time, now].map((at) =>
    new Date(at).toISOString().slice(0, 10),
  );
  return `${date === today ? '' : `${Number(day)} ${month}, `}${clockOf(time).slice(0, 5)}`;
}
