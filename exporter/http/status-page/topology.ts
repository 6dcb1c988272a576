import type { NodePairLinks } from '../../collectors/corosync/links.ts';
import { type Html, html } from './html.ts';
import type { PageNode } from './nodes.ts';

const WIDTH = 720;
const RADIUS = 21;

type Point = readonly [x: number, y: number];

/** Draws the nodes, and the links between any two of them. */
export function draw(
  nodes: readonly PageNode[],
  paths: readonly NodePairLinks[],
  description: string,
): Html {
  // Names would cover each other.
  if (nodes.length > 8 || nodes.some(({ label }) => label.length > 18)) {
    return html`<ul class="nodes">${nodes.map(listNode)}</ul>`;
  }
  const at = onEllipse(nodes);
  const point = ({ id }: { readonly id: number }) => at.get(id) as Point;
  const lowest = Math.max(...[...at.values()].map(([, y]) => y));
  const text = nodes.some(({ note }) => note) ? 56 : 30;
  // Faults on top.
  const sorted = [...paths].sort(
    (a, b) => (a.down?.length ?? 0) - (b.down?.length ?? 0),
  );
  return html`<svg viewBox="0 0 ${WIDTH} ${lowest + RADIUS + text}" role="img" aria-label="${description}">
${sorted.map((path) => drawPath(path, point(path.from), point(path.to)))}
${nodes.map((node) => drawNode(node, point(node)))}</svg>`;
}

/**
 * The places of the nodes, by their ids. Two are beside each other, and more begin at
 * the top.
 */
function onEllipse(nodes: readonly PageNode[]): ReadonlyMap<number, Point> {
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

const listNode = (node: PageNode): Html =>
  html`<li class="${classOf(node)}"><svg viewBox="-24 -24 48 48" aria-hidden="true">${drawCircle(node, [0, 0])}</svg>
<div><b>${node.label}</b><small>${node.note}</small></div></li>`;

/** A cross marks one without any link that works. */
function drawPath(
  { links, down }: NodePairLinks,
  [x1, y1]: Point,
  [x2, y2]: Point,
): Html {
  const works = links - (down?.length ?? 0);
  const known = works === links ? 'up' : works === 0 ? 'down' : 'degraded';
  const state = down === undefined ? 'unknown' : known;
  const cross = `M${round((x1 + x2) / 2 - 6)} ${round((y1 + y2) / 2 - 6)}l12 12m0-12l-12 12`;
  return html`<line class="${state}" x1="${x1}" y1="${y1}" x2="${x2}" y2="${y2}"/>${
    state === 'down' && html`<path class="cross" d="${cross}"/>`
  }`;
}

function drawNode(node: PageNode, [x, y]: Point): Html {
  return html`<g class="${classOf(node)}">${drawCircle(node, [x, y])}
<text x="${x}" y="${y + RADIUS + 6}">${node.label}</text><text class="note" x="${x}" y="${y + RADIUS + 6}" dy="1.5em">${node.note}</text></g>`;
}

const classOf = ({ self, state, vital }: PageNode): string =>
  `node ${vital && state === 'good' ? 'vital' : state}${self ? ' self' : ''}`;

function drawCircle({ state, vital }: PageNode, [x, y]: Point): Html {
  const exclamation = `M${x} ${y - 9}v10m0 7v.1`;
  const mark = {
    good: vital ? exclamation : `M${x - 7} ${y}l5 6l10-11`,
    bad: exclamation,
    absent: `M${x - 6} ${y - 6}l12 12m0-12l-12 12`,
    unknown: `M${x - 5} ${y - 4}a5 5 0 1 1 7 4.5q-2 1-2 3.500m0 5v.1`,
  }[state];
  return html`<circle cx="${x}" cy="${y}" r="${RADIUS}"/><path d="${mark}"/>`;
}

const round = (value: number): number => Math.round(10 * value) / 10;
