import { type Html, html } from './html.ts';
import {
  drawLinkSymbol,
  drawNodeSymbol,
  type TopologyLinkSymbol,
  type TopologyNodeSymbol,
} from './symbols.ts';

const NODE_MEANINGS: Readonly<Record<TopologyNodeSymbol, string>> = {
  good: 'online',
  'at-risk': 'runs a service that may not fail over',
  bad: 'no quorum, or Corosync is down',
  offline: 'not a member',
  unknown: 'state unknown',
};

const LINK_MEANINGS: Readonly<Record<TopologyLinkSymbol, string>> = {
  up: 'all links up',
  impaired: 'a link is unstable, slow or has a smaller MTU',
  degraded: 'some links down',
  down: 'all links down',
  unknown: 'links unknown',
};

/** Renders the legend of the topology diagram, with only the symbols that the diagram uses. */
export function renderTopologyLegend(
  nodeSymbols: readonly TopologyNodeSymbol[],
  linkSymbols: readonly TopologyLinkSymbol[],
): Html {
  const nodeItems = selectUsed(NODE_MEANINGS, nodeSymbols).map(
    (symbol) =>
      html`<li class="${symbol}"><svg viewBox="-24 -24 48 48" aria-hidden="true">${drawNodeSymbol(symbol, [0, 0])}</svg>${NODE_MEANINGS[symbol]}</li>`,
  );
  const linkItems = selectUsed(LINK_MEANINGS, linkSymbols).map(
    (symbol) =>
      html`<li><svg viewBox="0 -10 40 20" aria-hidden="true">${drawLinkSymbol(symbol, [0, 0], [40, 0])}</svg>${LINK_MEANINGS[symbol]}</li>`,
  );
  return html`<ul id="legend" aria-label="Legend">${nodeItems}<li><b>bold</b> this node</li>${linkItems}</ul>`;
}

const selectUsed = <Name extends string>(
  meanings: Readonly<Record<Name, string>>,
  used: readonly Name[],
): Name[] => (Object.keys(meanings) as Name[]).filter((name) => used.includes(name));
