import type { NodePairLinkStatus } from '../../collectors/corosync/links.ts';
import type { NodeOverview } from '../../health/node-overview.ts';
import { pluralize } from '../../util/text.ts';
import { type Html, html } from './html.ts';

const WIDTH = 720;
const RADIUS = 21;
/**
 * The most nodes that the topology diagram draws. With more nodes or longer names, the labels
 * would overlap, so a list is shown instead.
 */
const MAX_DRAWN_NODES = 8;
const MAX_LABEL_LENGTH = 18;
/** The most characters of service names below a node. A longer list is replaced by a count. */
const MAX_NOTE_LENGTH = 20;

/** The mark in a node's circle, which is also its CSS class. */
type NodeSymbol = 'good' | 'at-risk' | 'bad' | 'offline' | 'unknown';

type Point = readonly [x: number, y: number];

/** Renders the nodes and the links between each pair as SVG, or as a list in a large cluster. */
export function renderTopology(
  nodes: readonly NodeOverview[],
  pairs: readonly NodePairLinkStatus[],
  altText: string,
): Html {
  if (
    nodes.length > MAX_DRAWN_NODES ||
    nodes.some(({ label }) => label.length > MAX_LABEL_LENGTH)
  ) {
    return html`<ul class="nodes">${nodes.map(renderListItem)}</ul>`;
  }
  const positions = placeOnEllipse(nodes);
  const locate = ({ id }: { readonly id: number }) => positions.get(id) as Point;
  const maxY = Math.max(...[...positions.values()].map(([, y]) => y));
  const labelHeight = nodes.some(describeNode) ? 56 : 30;
  // Faulty links are drawn last, so that healthy ones do not cover them.
  const sorted = [...pairs].sort(
    (a, b) => (a.downLinks?.length ?? 0) - (b.downLinks?.length ?? 0),
  );
  return html`<svg viewBox="0 0 ${WIDTH} ${maxY + RADIUS + labelHeight}" role="img" aria-label="${altText}">
${sorted.map((pair) => drawLinks(pair, locate(pair.from), locate(pair.to)))}
${nodes.map((node) => drawNode(node, locate(node)))}</svg>`;
}

/** Returns each node's position by its ID. Two nodes are side by side, and more start at the top. */
function placeOnEllipse(nodes: readonly NodeOverview[]): ReadonlyMap<number, Point> {
  const count = nodes.length;
  const [rx, ry] = count <= 2 ? [190, 0] : count === 3 ? [190, 95] : [230, 130];
  const start = count === 2 ? Math.PI : -Math.PI / 2;
  const pointAt = (angle: number): Point => [
    round(WIDTH / 2 + rx * Math.cos(angle)),
    round(RADIUS + 12 + ry + ry * Math.sin(angle)),
  ];
  return new Map(
    nodes.map(({ id }, i) => [id, pointAt(start + (2 * Math.PI * i) / count)]),
  );
}

const renderListItem = (node: NodeOverview): Html =>
  html`<li class="${getNodeClasses(node)}"><svg viewBox="-24 -24 48 48" aria-hidden="true">${drawCircle(chooseNodeSymbol(node), [0, 0])}</svg>
<div><b>${node.label}</b><small>${describeNode(node)}</small></div></li>`;

/** Draws one line for all links of a node pair, with a cross if all of them are down. */
function drawLinks(
  { linkCount, downLinks }: NodePairLinkStatus,
  [x1, y1]: Point,
  [x2, y2]: Point,
): Html {
  const connectedCount = linkCount - (downLinks?.length ?? 0);
  const known =
    connectedCount === linkCount ? 'up' : connectedCount === 0 ? 'down' : 'degraded';
  const state = downLinks === undefined ? 'unknown' : known;
  const cross = `M${round((x1 + x2) / 2 - 6)} ${round((y1 + y2) / 2 - 6)}l12 12m0-12l-12 12`;
  return html`<line class="${state}" x1="${x1}" y1="${y1}" x2="${x2}" y2="${y2}"/>${
    state === 'down' && html`<path class="cross" d="${cross}"/>`
  }`;
}

function drawNode(node: NodeOverview, [x, y]: Point): Html {
  return html`<g class="${getNodeClasses(node)}">${drawCircle(chooseNodeSymbol(node), [x, y])}
<text x="${x}" y="${y + RADIUS + 6}">${node.label}</text><text class="note" x="${x}" y="${y + RADIUS + 6}" dy="1.5em">${describeNode(node)}</text></g>`;
}

/** Returns the few words below a node's name: its state, or else its services. */
function describeNode({ state, stateText, note, services }: NodeOverview): string {
  if (state !== 'online') return stateText;
  const list = services.join(', ');
  const count = `${services.length} ${pluralize('service', services.length)}`;
  return note ?? (list.length > MAX_NOTE_LENGTH ? count : list);
}

function chooseNodeSymbol({ state, isSinglePointOfFailure }: NodeOverview): NodeSymbol {
  if (state === 'online') return isSinglePointOfFailure ? 'at-risk' : 'good';
  return state === 'noQuorum' || state === 'corosyncDown' ? 'bad' : state;
}

const getNodeClasses = (node: NodeOverview): string =>
  `node ${chooseNodeSymbol(node)}${node.isLocal ? ' local' : ''}`;

function drawCircle(symbol: NodeSymbol, [x, y]: Point): Html {
  const exclamation = `M${x} ${y - 9}v10m0 7v.1`;
  const mark = {
    good: `M${x - 7} ${y}l5 6l10-11`,
    'at-risk': exclamation,
    bad: exclamation,
    offline: `M${x - 6} ${y - 6}l12 12m0-12l-12 12`,
    unknown: `M${x - 5} ${y - 4}a5 5 0 1 1 7 4.5q-2 1-2 3.500m0 5v.1`,
  }[symbol];
  return html`<circle cx="${x}" cy="${y}" r="${RADIUS}"/><path d="${mark}"/>`;
}

const round = (value: number): number => Math.round(10 * value) / 10;
