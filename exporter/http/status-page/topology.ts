import type { NodePairLinkStatus } from '../../collectors/corosync/links/links.ts';
import { describeLinkQualityFault } from '../../collectors/corosync/links/quality/describe.ts';
import type {
  LinkQualityFault,
  LinkQualityFaultKind,
} from '../../collectors/corosync/links/quality/faults.ts';
import type { NodeOverview } from '../../status/node-overview.ts';
import type { ClusterView } from '../../status/view.ts';
import { pluralize } from '../../util/text.ts';
import { type Html, html } from './html.ts';
import { renderTopologyLegend } from './legend.ts';
import {
  drawLinkSymbol,
  drawNodeSymbol,
  NODE_CIRCLE_RADIUS,
  type SvgPoint,
  type TopologyLinkSymbol,
  type TopologyNodeSymbol,
} from './symbols.ts';

const WIDTH = 720;
/**
 * The most nodes that the topology diagram draws. With more nodes or longer names, the labels
 * would overlap, so a list is shown instead.
 */
const MAX_DRAWN_NODES = 8;
const MAX_LABEL_LENGTH = 18;
/** The most characters of service names below a node. A longer list is replaced by a count. */
const MAX_NOTE_LENGTH = 20;
/** With more faulty lines, their labels would overlap, and only the table of links has them. */
const MAX_LABELED_LINES = 4;

const FAULT_LABELS: Readonly<Record<LinkQualityFaultKind, string>> = {
  unstable: 'unstable',
  slow: 'slow',
  smallMtu: 'smaller MTU',
};

/** The line that stands for all links between two nodes. */
interface Line {
  readonly pair: NodePairLinkStatus;
  readonly symbol: TopologyLinkSymbol;
  /** The worst fault, such as "link 1 unstable". Undefined if the symbol says it all. */
  readonly label: string | undefined;
  /** All faults with their figures. */
  readonly tooltip: string;
}

/** Renders the nodes and the links between each pair as SVG, or as a list in a large cluster. */
export function renderTopology({
  summary,
  nodes,
  nodePairs,
  linkFaults,
}: ClusterView): Html {
  const nodeSymbols = nodes.map(chooseNodeSymbol);
  if (
    nodes.length > MAX_DRAWN_NODES ||
    nodes.some(({ label }) => label.length > MAX_LABEL_LENGTH)
  ) {
    return html`<ul class="nodes">${nodes.map(renderListItem)}</ul>${renderTopologyLegend(nodeSymbols, [])}`;
  }
  const positions = placeOnEllipse(nodes);
  const locate = ({ id }: { readonly id: number }) => positions.get(id) as SvgPoint;
  const maxY = Math.max(...[...positions.values()].map(([, y]) => y));
  const labelHeight = nodes.some(describeNode) ? 56 : 30;
  // Faulty links are drawn last, so that healthy ones do not cover them.
  const lines = (nodePairs.length > 0 ? nodePairs : listUnknownPairs(nodes))
    .map((pair) => describeLine(pair, linkFaults))
    .sort((a, b) => Number(a.symbol !== 'up') - Number(b.symbol !== 'up'));
  const labeled = lines.filter(({ label }) => label);
  return html`<svg viewBox="0 0 ${WIDTH} ${maxY + NODE_CIRCLE_RADIUS + labelHeight}" role="img" aria-label="${nodes.length} nodes. ${summary.title}">
${lines.map(({ pair, symbol, tooltip }) => html`<g><title>${tooltip}</title>${drawLinkSymbol(symbol, locate(pair.from), locate(pair.to))}</g>`)}
${labeled.length <= MAX_LABELED_LINES && labeled.map(({ pair, label }) => drawLineLabel(label, locate(pair.from), locate(pair.to)))}
${nodes.map((node) => drawNode(node, locate(node)))}</svg>
${renderTopologyLegend(
  nodeSymbols,
  lines.map(({ symbol }) => symbol),
)}`;
}

/** Without members, there are no links to report, but the diagram must not look as if none existed. */
const listUnknownPairs = (
  nodes: readonly NodeOverview[],
): readonly NodePairLinkStatus[] =>
  nodes.flatMap((from, i) =>
    nodes.slice(i + 1).map((to) => ({
      from,
      to,
      linkCount: 0,
      downLinks: undefined,
      isInLocalPartition: false,
    })),
  );

/** Returns each node's position by its ID. Two nodes are side by side, and more start at the top. */
function placeOnEllipse(nodes: readonly NodeOverview[]): ReadonlyMap<number, SvgPoint> {
  const count = nodes.length;
  const [rx, ry] = count <= 2 ? [190, 0] : count === 3 ? [190, 95] : [230, 130];
  const start = count === 2 ? Math.PI : -Math.PI / 2;
  const pointAt = (angle: number): SvgPoint => [
    Math.round(WIDTH / 2 + rx * Math.cos(angle)),
    Math.round(NODE_CIRCLE_RADIUS + 12 + ry + ry * Math.sin(angle)),
  ];
  return new Map(
    nodes.map(({ id }, i) => [id, pointAt(start + (2 * Math.PI * i) / count)]),
  );
}

function describeLine(
  pair: NodePairLinkStatus,
  faults: readonly LinkQualityFault[],
): Line {
  const { from, to, linkCount, downLinks } = pair;
  const createLine = (
    symbol: TopologyLinkSymbol,
    details: string,
    label?: string,
  ): Line => ({
    pair,
    symbol,
    label,
    tooltip: `${from.name} to ${to.name}: ${details}`,
  });
  if (downLinks === undefined) return createLine('unknown', 'unknown');
  if (downLinks.length >= linkCount) return createLine('down', 'down');
  const ids = [from.id, to.id];
  const down = downLinks.map((link) => `link ${link} down`);
  const impairments = faults.flatMap(({ kind, link, pairs }) =>
    pairs
      .filter((each) => ids.includes(each.from.id) && ids.includes(each.to.id))
      .map(({ quality }) => ({
        label: `link ${link} ${FAULT_LABELS[kind]}`,
        details: `link ${link} ${describeLinkQualityFault(kind, quality)}`,
      })),
  );
  const details = [...down, ...impairments.map((each) => each.details)].join(', ');
  if (down.length > 0) return createLine('degraded', details, down[0]);
  const [first] = impairments;
  return first ? createLine('impaired', details, first.label) : createLine('up', 'up');
}

/** The label is off-center, because the lines of opposite nodes cross at their centers. */
const drawLineLabel = (
  label: string | undefined,
  [x1, y1]: SvgPoint,
  [x2, y2]: SvgPoint,
): Html =>
  html`<text class="link-label" x="${Math.round(0.4 * x1 + 0.6 * x2)}" y="${Math.round(0.4 * y1 + 0.6 * y2)}">${label}</text>`;

const renderListItem = (node: NodeOverview): Html =>
  html`<li class="${getNodeClasses(node)}"><svg viewBox="-24 -24 48 48" aria-hidden="true">${drawNodeSymbol(chooseNodeSymbol(node), [0, 0])}</svg>
<div><b>${node.label}</b><small>${describeNode(node)}</small></div></li>`;

function drawNode(node: NodeOverview, [x, y]: SvgPoint): Html {
  const textY = y + NODE_CIRCLE_RADIUS + 6;
  return html`<g class="${getNodeClasses(node)}">${drawNodeSymbol(chooseNodeSymbol(node), [x, y])}
<text x="${x}" y="${textY}">${node.label}</text><text class="note" x="${x}" y="${textY}" dy="1.5em">${describeNode(node)}</text></g>`;
}

/** Returns the few words below a node's name: its state, or else its services. */
function describeNode({ state, stateText, note, services }: NodeOverview): string {
  if (state !== 'online') return stateText;
  const list = services.join(', ');
  const count = `${services.length} ${pluralize('service', services.length)}`;
  return note ?? (list.length > MAX_NOTE_LENGTH ? count : list);
}

function chooseNodeSymbol({
  state,
  isSinglePointOfFailure,
}: NodeOverview): TopologyNodeSymbol {
  if (state === 'online') return isSinglePointOfFailure ? 'at-risk' : 'good';
  return state === 'noQuorum' || state === 'corosyncDown' ? 'bad' : state;
}

const getNodeClasses = (node: NodeOverview): string =>
  `node ${chooseNodeSymbol(node)}${node.isLocal ? ' local' : ''}`;
