import { type Html, html } from './html.ts';

/** The radius of a node's circle in the topology diagram, in SVG units. */
export const NODE_CIRCLE_RADIUS = 21;

/** A position in the topology diagram. */
export type SvgPoint = readonly [x: number, y: number];

/** The mark in a node's circle, which is also its CSS class. */
export type TopologyNodeSymbol = 'good' | 'at-risk' | 'bad' | 'offline' | 'unknown';

/** The style of the line for all links between two nodes, which is also its CSS class. */
export type TopologyLinkSymbol = 'up' | 'impaired' | 'degraded' | 'down' | 'unknown';

/** Draws a node as a circle with a mark, so that its state does not depend on color alone. */
export function drawNodeSymbol(symbol: TopologyNodeSymbol, [x, y]: SvgPoint): Html {
  const exclamation = `M${x} ${y - 9}v10m0 7v.1`;
  const mark = {
    good: `M${x - 7} ${y}l5 6l10-11`,
    'at-risk': exclamation,
    bad: exclamation,
    offline: traceCross([x, y]),
    unknown: `M${x - 5} ${y - 4}a5 5 0 1 1 7 4.5q-2 1-2 3.500m0 5v.1`,
  }[symbol];
  return html`<circle cx="${x}" cy="${y}" r="${NODE_CIRCLE_RADIUS}"/><path d="${mark}"/>`;
}

/** Draws the line between two nodes, with a cross if all their links are down. */
export const drawLinkSymbol = (
  symbol: TopologyLinkSymbol,
  [x1, y1]: SvgPoint,
  [x2, y2]: SvgPoint,
): Html =>
  html`<line class="${symbol}" x1="${x1}" y1="${y1}" x2="${x2}" y2="${y2}"/>${
    symbol === 'down' &&
    html`<path class="cross" d="${traceCross([(x1 + x2) / 2, (y1 + y2) / 2])}"/>`
  }`;

const traceCross = ([x, y]: SvgPoint): string =>
  `M${Math.round(x - 6)} ${Math.round(y - 6)}l12 12m0-12l-12 12`;
