import { expect, test } from 'vitest';
import { readRules } from '../e2e/alerts/promtool.ts';
import { ruleFiles } from '../support/rule-files.ts';
import { type PanelJson, parsePanels, readDashboard } from './grafana.ts';

interface State {
  readonly text: string;
  readonly color: string;
}

/** A panel with the parts of its JSON that determine how it looks. */
type StyledPanel = PanelJson & {
  readonly gridPos: { readonly y: number; readonly h: number };
  readonly links?: readonly { readonly url: string }[];
  readonly options: { readonly legend?: { readonly showLegend: boolean } };
  readonly fieldConfig: {
    readonly defaults: {
      readonly color: { readonly fixedColor?: string };
      readonly mappings: readonly { readonly options: Record<string, State> }[];
    };
  };
};

const panels = ['clusters', 'cluster', 'services']
  .map(readDashboard)
  .flatMap(parsePanels) as StyledPanel[];
const queries = panels.flatMap(({ title, targets }) =>
  targets.map(({ expr }) => ({ title, expr })),
);

const findPanel = (title: string): StyledPanel =>
  panels.find((panel) => panel.title === title) as StyledPanel;
const listStates = ({ fieldConfig }: StyledPanel): State[] =>
  fieldConfig.defaults.mappings.flatMap(({ options }) => Object.values(options));

/** The default of VictoriaMetrics' -search.maxQueryLen. Comments count. */
const MAX_QUERY_BYTES = 16_384;

test('VictoriaMetrics accepts the length of every query, with names of 63 characters', () => {
  for (const { title, expr } of queries) {
    const query = expr
      .replaceAll(/\$(cluster|job)/g, 'x'.repeat(63))
      .replaceAll('$__interval_ms', '21600000')
      .replaceAll('$__interval', '21600s')
      .replaceAll('$__range', '31536000s');
    expect(Buffer.byteLength(query), title).toBeLessThan(MAX_QUERY_BYTES);
  }
});

// Where the right operand is missing, these return a value in VictoriaMetrics, but not in Prometheus.
test('no query or rule compares two vectors with bool or !=', () => {
  for (const { expr } of [...queries, ...ruleFiles.flatMap(readRules)])
    expect(expr.replaceAll(/"[^"\n]*"|#.*/g, '""')).not.toMatch(
      /(\bbool|!=(?!"|\s*bool))(?!\s*-?[\d.]+\s*($|\)|and|or|unless))/,
    );
});

test('a long query says what it returns, and a very long one names its operands', () => {
  for (const { title, expr } of queries) {
    if (expr.length > 500) expect(expr, title).toMatch(/^# Returns /);
    if (expr.length > 1000) expect(expr, title).toMatch(/^[^#].*\n *# /m);
  }
});

/** These show names or numbers, several of which share a color. */
const OPEN_TIMELINES = [
  'Partition of each node',
  'Daemons that use Corosync',
  'Placement',
];

test.each(
  panels.filter(
    ({ type, title }) => type === 'state-timeline' && !OPEN_TIMELINES.includes(title),
  ),
)('the timeline $title has a legend, and a color for each state', (panel) => {
  expect(panel.options.legend?.showLegend).toBe(true);
  const colors = listStates(panel).map(({ color }) => color);
  expect(colors).toEqual([...new Set(colors)]);
});

test.each([
  ['Nodes with quorum', 'not all nodes', 'one or more lost quorum'],
  ['Node history', 'Corosync is down', 'no quorum'],
])(
  'in %s, only a restart is orange, and a loss of quorum is red',
  (title, restart, loss) => {
    const panel = findPanel(title);
    const listTexts = (color: string): string[] =>
      listStates(panel).flatMap((state) => (state.color === color ? state.text : []));
    expect(listTexts('orange')).toEqual([restart]);
    expect(listTexts('red')).toEqual([loss]);
    expect(panel.fieldConfig.defaults.color.fixedColor).not.toMatch(/orange|red/);
  },
);

test('the timeline of the overview is on the first screen of a laptop', () => {
  const { y, h } = findPanel('Nodes with quorum').gridPos;
  const pixelsPerRow = 38;
  expect(pixelsPerRow * (y + h)).toBeLessThan(600);
});

test('the panel of dispatch errors links to the meaning of their codes', () => {
  expect(findPanel('Dispatch and call errors').links?.[0]?.url).toMatch(
    /\/docs\/metrics\.md#dispatch-error-codes$/,
  );
});
