import { formatHeader, getExpression, type Query } from './query-comments.ts';

/** Returns a selector for a metric of the selected cluster. `labels` starts with a comma. */
export const selectInCluster = (name: string, labels = ''): string =>
  `${name}{cluster="$cluster"${labels}}`;

/**
 * Matches the series of the exporter's scrape jobs, whatever their names are. The default name
 * remains for a time range in which no exporter has responded.
 */
export const JOB_MATCHER = 'job=~"corosync|$job"';

/** Adds a label to an expression. In `text`, $1 stands for the value of the label `from`. */
export const setLabel = (
  name: string,
  text: string,
  expression: string,
  from = '',
): string => `label_replace(${expression}, "${name}", "${text}", "${from}", "(.*)")`;

/** The data source of all panels, which a dashboard variable selects. */
export const datasource = { type: 'prometheus', uid: '${datasource}' };

/** Returns the URL of a dashboard for one cluster, with the current time range and data source. */
export const linkToCluster = (uid: string, cluster: string): string =>
  `/d/${uid}?var-cluster=${cluster}&\${datasource:queryparam}&\${__url_time_range}`;

/** The neutral color of Grafana's theme. Only faults get another color. */
export const NEUTRAL_COLOR = 'text';

/** Further neutral colors, which show a change in a timeline where its text does not fit. */
export const GREY = '#868b9a';
export const DARK_GREY = '#5f6473';

interface Threshold {
  readonly color: string;
  readonly value: number | null;
}

/** The text and color to show for a value, or for a /regular expression/. */
export type ValueMappings = Readonly<
  Record<string, readonly [text: string | undefined, color: string]>
>;

/** The description of a panel, from which `createPanel()` builds Grafana's JSON. */
export interface PanelOptions {
  /** Links refer to the ID, so a panel that is added later needs its own. The others are numbered. */
  readonly id?: number;
  readonly type: 'stat' | 'timeseries' | 'state-timeline' | 'table';
  readonly title: string;
  readonly description: string;
  /** A link to the manual in the panel's header. */
  readonly link?: { readonly title: string; readonly url: string };
  /** PromQL expressions by their legend, in which {{label}} stands for a label value. */
  readonly queries: Readonly<Record<string, Query>>;
  readonly width: number;
  readonly height: number;
  readonly unit?: string;
  /** What a stat shows: its value, the name of the series, or both. */
  readonly text?: 'value' | 'name' | 'value_and_name';
  /** The text to show if there is no series. A state-timeline shows it only while Corosync responds. */
  readonly empty?: string;
  /** What a state-timeline needs instead of a responding Corosync to show that text. */
  readonly emptyIf?: string;
  /** The color of the values in a state-timeline that have no mapping. */
  readonly color?: string;
  /** Whether a state-timeline has a legend. One that shows names or numbers has no color for each. */
  readonly hasLegend?: boolean;
  /** Whether a graph omits its zeros. It then needs points, because a single value draws no line. */
  readonly isSparse?: boolean;
  readonly thresholds?: readonly Threshold[];
  readonly mappings?: ValueMappings;
  /**
   * A state-timeline has a row for each value of the first label, and shows the second
   * label in it. Its query needs a series in every step: before 12.3, Grafana extends the
   * states of a pivoted table across a step without any.
   */
  readonly states?: readonly [row: string, state: string];
  readonly transformations?: readonly object[];
  readonly columns?: readonly object[];
  /** The initial sort order of a table. */
  readonly sortBy?: readonly { readonly displayName: string; readonly desc: boolean }[];
}

/** Returns thresholds that color the values from this one upwards. */
export const colorFrom = (from: number, color = 'red'): Threshold[] => [
  { color: NEUTRAL_COLOR, value: null },
  { color, value: from },
];

/** Returns thresholds that color the values below this one. */
export const colorBelow = (value: number, color = 'red'): Threshold[] => [
  { color, value: null },
  { color: NEUTRAL_COLOR, value },
];

/** Colors the votes that a cluster can lose: red if votes are missing, and orange for none. */
export const spareVoteThresholds: readonly Threshold[] = [
  { color: 'red', value: null },
  { color: 'orange', value: 0 },
  { color: NEUTRAL_COLOR, value: 1 },
];

const panelOptions = {
  stat: {
    colorMode: 'value',
    graphMode: 'none',
    orientation: 'horizontal',
    reduceOptions: { calcs: ['lastNotNull'], values: false },
  },
  timeseries: {
    legend: { showLegend: true, displayMode: 'list', placement: 'bottom', calcs: [] },
    tooltip: { mode: 'multi', sort: 'desc' },
  },
  'state-timeline': {
    showValue: 'auto',
    rowHeight: 0.8,
    tooltip: { mode: 'single' },
  },
  table: { showHeader: true, cellHeight: 'sm' },
};
const fieldOptions = {
  stat: {},
  timeseries: {
    lineWidth: 1,
    fillOpacity: 0,
    lineInterpolation: 'stepAfter',
    showPoints: 'auto',
    pointSize: 5,
    spanNulls: false,
  },
  'state-timeline': { lineWidth: 0, fillOpacity: 70 },
  table: { align: 'auto' },
};

/** Makes a step several pixels wide. By default, Grafana asks for one step per pixel. */
const MAX_DATA_POINTS = 120;

/** The JSON of a Grafana panel. The dashboard assigns its position, and any missing ID. */
export interface Panel {
  readonly id?: number;
  readonly gridPos: {
    readonly x: number;
    readonly y: number;
    readonly w: number;
    readonly h: number;
  };
  readonly [key: string]: unknown;
}

/** Builds the JSON of a Grafana panel. */
export function createPanel({
  id,
  type,
  title,
  description,
  link,
  queries,
  width,
  height,
  unit,
  text = 'value',
  empty = type === 'stat' ? 'unknown' : undefined,
  emptyIf,
  hasLegend = true,
  isSparse,
  color = NEUTRAL_COLOR,
  thresholds = [{ color: NEUTRAL_COLOR, value: null }],
  mappings = {},
  states,
  transformations = states && pivotStates(...states),
  columns,
  sortBy,
}: PanelOptions): Panel {
  const table = type === 'table';
  const isTimeline = type === 'state-timeline';
  const hasEmptyRow = isTimeline && !states;
  const isOverTime = isTimeline || type === 'timeseries';
  // The timelines without a legend use the greys for their values.
  const noDataColor = hasLegend ? DARK_GREY : EMPTY_COLOR;
  const targets = Object.entries(
    hasEmptyRow ? fillEmptySteps(queries, emptyIf) : queries,
  ).map(([legendFormat, query], i) => ({
    refId: String.fromCharCode(65 + i),
    datasource,
    expr: formatHeader(query) + getExpression(query),
    legendFormat,
    ...((table || states) && { format: 'table' }),
    instant: !isOverTime,
    range: isOverTime,
  }));
  return {
    ...(id !== undefined && { id }),
    type,
    title,
    description,
    ...(link && { links: [{ ...link, targetBlank: true }] }),
    datasource,
    targets,
    ...(isOverTime && { maxDataPoints: MAX_DATA_POINTS }),
    gridPos: { x: 0, y: 0, w: width, h: height },
    options: {
      ...panelOptions[type],
      ...(type === 'stat' && { textMode: text }),
      ...(isTimeline && {
        legend: { showLegend: hasLegend, displayMode: 'list', placement: 'bottom' },
      }),
      ...(sortBy && { sortBy }),
    },
    fieldConfig: {
      defaults: {
        ...(unit && { unit }),
        ...(type === 'timeseries' && { min: 0 }),
        ...((type === 'stat' || type === 'table') && {
          color: { mode: 'thresholds' },
          thresholds: { mode: 'absolute', steps: thresholds },
        }),
        // With thresholds, Grafana ignores the mappings of a state-timeline.
        ...(isTimeline && {
          color: { mode: 'fixed', fixedColor: color },
        }),
        ...(empty && !isTimeline && { noValue: empty }),
        mappings: toValueMappings({
          ...mappings,
          // Older releases of VictoriaMetrics put the values of the empty row into the gaps of the others.
          ...(hasEmptyRow && mapEmptySteps(' ', noDataColor)),
        }),
        custom: {
          ...fieldOptions[type],
          ...(isSparse && { showPoints: 'always' }),
          // If all values are 0, Grafana scales the axis to 100, which is 10,000 %.
          ...(type === 'timeseries' && unit === 'percentunit' && { axisSoftMax: 0.01 }),
        },
      },
      overrides: hasEmptyRow
        ? [
            createColumn(EMPTY_ROW, EMPTY_ROW, {
              mappings: toValueMappings(mapEmptySteps(empty ?? NO_DATA, noDataColor)),
            }),
          ]
        : (columns ?? []),
    },
    ...(transformations && { transformations }),
  };
}

export const NO_DATA = 'no data';
/** The row of a timeline that is about the whole panel. */
export const EMPTY_ROW = 'all';
const EMPTY_COLOR = 'transparent';

/** Names the steps without any series: -1 with evidence that there is nothing to show, and -2 without. */
const mapEmptySteps = (text: string, noDataColor: string): ValueMappings => ({
  '-1': [text, text === NO_DATA ? noDataColor : EMPTY_COLOR],
  '-2': [NO_DATA, noDataColor],
});

/**
 * Adds a row to a timeline for the steps without any series. Grafana shows an error instead of
 * an empty timeline.
 */
function fillEmptySteps(
  queries: PanelOptions['queries'],
  emptyIf: string | undefined,
): PanelOptions['queries'] {
  const [entry, ...others] = Object.entries(queries);
  if (!entry || others.length > 0)
    throw new Error('A timeline needs exactly one query');
  const [legend, query] = entry;
  const expression = getExpression(query);
  const up = expression.includes('$cluster')
    ? selectInCluster('corosync_up')
    : 'corosync_up';
  const evidence = emptyIf ?? `${up} == 1`;
  // A query of its own for this row would have to repeat the expression, and double the cost.
  const { label, rows } = nameRows(legend, expression);
  const filler = setLabel(label, EMPTY_ROW, `-group(${evidence}) or vector(-2)`);
  const comment =
    '# A step without any row: -1 if there is nothing to show, or -2 without data.';
  // `or` has the lowest precedence and is left-associative, so the rows need no parentheses.
  return {
    [`{{${label}}}`]: `${formatHeader(query)}${rows}\n${comment}\nor on () ${filler}`,
  };
}

/** Returns the series of an expression with their whole legend in one label. */
function nameRows(legend: string, expression: string): { label: string; rows: string } {
  const placeholders = /{{(\w+)}}/g;
  const labels = Array.from(legend.matchAll(placeholders), ([, label]) => label);
  if (legend === `{{${labels[0]}}}`) return { label: `${labels[0]}`, rows: expression };
  const joined = `label_join(${expression}, "row", ";", "${labels.join('", "')}")`;
  const text = legend.replace(
    placeholders,
    (_, label) => `$${labels.indexOf(label) + 1}`,
  );
  const pattern = labels.map(() => '(.*)').join(';');
  return {
    label: 'row',
    rows: `label_replace(${joined}, "row", "${text}", "row", "${pattern}")`,
  };
}

/** Converts mappings into Grafana's value mappings. */
export const toValueMappings = (mappings: ValueMappings): object[] =>
  Object.entries(mappings).map(([value, [text, color]], index) => {
    const result = { text, color, index };
    return value.startsWith('/')
      ? { type: 'regex', options: { pattern: value, result } }
      : { type: 'value', options: { [value]: result } };
  });

/** Returns the transformations that turn two labels into the rows and states of a timeline. */
function pivotStates(row: string, state: string): object[] {
  return [
    // The rows arrive series by series, and the matrix keeps the order of their times.
    { id: 'sortBy', options: { fields: {}, sort: [{ field: 'Time' }] } },
    {
      id: 'groupingToMatrix',
      options: {
        columnField: row,
        rowField: 'Time',
        valueField: state,
        emptyValue: 'null',
      },
    },
    // Grafana 10 treats the times as text.
    {
      id: 'convertFieldType',
      options: {
        fields: {},
        conversions: [{ targetField: `Time\\${row}`, destinationType: 'time' }],
      },
    },
  ];
}

/** Returns the field override that names and styles one column of a table, or one row of a timeline. */
export function createColumn(
  name: string,
  displayName: string,
  properties: Readonly<Record<string, unknown>> = {},
): object {
  const colored = properties.thresholds !== undefined && {
    'custom.cellOptions': { type: 'color-text' },
  };
  return {
    matcher: { id: 'byName', options: name },
    properties: Object.entries({ displayName, ...properties, ...colored }).map(
      ([id, value]) => ({ id, value }),
    ),
  };
}

/** Shows 1 as "yes", and 0 as a red "no". */
export const yesNoMappings = { 1: ['yes', NEUTRAL_COLOR], 0: ['no', 'red'] } as const;
