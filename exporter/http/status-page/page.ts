import { createHash } from 'node:crypto';
import { DEFAULT_METRICS_PATH } from '../../config/settings.ts';
import { getLocalNodeName } from '../../corosync/config.ts';
import type { ClusterState } from '../../health/state.ts';
import {
  formatLinkMeasurements,
  type LinkOverview,
} from '../../status/link-overview.ts';
import { buildClusterView, type ClusterView } from '../../status/view.ts';
import { REFRESH_SCRIPT, STYLE_SHEET } from './assets.ts';
import { formatTimeOfDay, type HistoryExpansion, renderHistory } from './history.ts';
import { Html, html } from './html.ts';
import { renderHealthSummary } from './problems.ts';
import { renderServices } from './services.ts';
import { renderTopology } from './topology.ts';

const toHashSource = (text: string): string =>
  `'sha256-${createHash('sha256').update(text).digest('base64')}'`;

/**
 * The Content-Security-Policy header of the status page. It allows only the page's own
 * inline style and script, so a node or resource name cannot inject code.
 */
export const contentSecurityPolicy = [
  "default-src 'none'",
  `style-src ${toHashSource(STYLE_SHEET)}`,
  `script-src ${toHashSource(REFRESH_SCRIPT)}`,
  "connect-src 'self'",
  "frame-ancestors 'none'",
].join('; ');

/** Renders the status page at `/`, which shows the whole cluster as this node sees it. */
export function renderPage(
  state: ClusterState,
  metricsPath = DEFAULT_METRICS_PATH,
  historyExpansion: HistoryExpansion = {},
): string {
  const view = buildClusterView(state);
  const { summary, nodes, services } = view;
  const clusterName = state.configuration?.clusterName || 'Corosync';
  // The links are relative, so that they work behind a reverse proxy.
  return html`<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width">
<title>${summary.title} · ${clusterName}</title>
<style>${new Html(STYLE_SHEET)}</style>
<noscript><meta http-equiv="refresh" content="5"></noscript>
</head>
<body>
<main>
${renderHeader(clusterName, state)}
${renderHealthSummary(summary, state)}
<div id="cluster">${nodes.length > 0 && renderTopology(view)}</div>
${renderDetails(state, view)}
<div>${services.length > 0 && renderServices(services)}</div>
${renderHistory(state, historyExpansion)}
<footer><a href="${metricsPath.slice(1)}">Metrics</a> <a href="api/v1/status">Status as JSON</a> <a href="api/v1/history">History as JSON</a></footer>
</main>
<script>${new Html(REFRESH_SCRIPT)}</script>
</body>
</html>
`.text;
}

function renderHeader(clusterName: string, state: ClusterState): Html {
  const { time, simulated } = state;
  return html`<header><b>${clusterName}</b> <span>as seen by ${getLocalNodeName(state)} at <time datetime="${new Date(time).toISOString()}">${formatTimeOfDay(time)} UTC</time></span>${
    simulated && html` <em>Simulated</em>`
  }</header>`;
}

function renderDetails(
  { votes }: ClusterState,
  { links, linkHint, watchdog }: ClusterView,
): Html {
  return html`<section id="details"><dl><dt>Votes</dt><dd>${
    votes
      ? `${votes.totalVotes} of ${votes.nodeExpectedVotes}, ${votes.quorum} needed for quorum`
      : 'unknown'
  }</dd>
${links.map(renderLink)}
${linkHint && html`<dt>Hint</dt><dd>${linkHint}</dd>`}
${watchdog && html`<dt>Watchdog</dt><dd>${watchdog}</dd>`}</dl></section>`;
}

function renderLink(link: LinkOverview): Html {
  const measurements = formatLinkMeasurements(link);
  return html`<dt>Link ${link.number}</dt><dd><span class="${link.level}">${link.stateText}</span>${
    measurements && html` <small>Worst from this node: ${measurements}</small>`
  }</dd>`;
}
