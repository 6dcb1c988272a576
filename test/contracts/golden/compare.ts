import { HISTORY_FILE, type Json, type JsonObject, type Output } from './recordings.ts';

/** A way in which an output breaks with a release. */
export interface Difference {
  /** Such as `api.status.services[0].failover`. */
  readonly path: string;
  readonly message: string;
}

/** Strings for people. They may be reworded, but not become empty or non-empty. */
const PROSE_PATH =
  /\.(why|cause|command|reason|nextStep|detail|impact|summary|text|\w+Text)$/;
/** The labels of `corosync_health_check_info` that hold such strings. */
const PROSE_LABELS = /\b(cause|command|summary)="(?:[^"\\]|\\.)+"/g;
/** Values that depend on the release, or on how often it polls, sends and saves. Their type is fixed. */
const VARIABLE_PATHS = [
  /^metrics\.corosync_(cpg_deliveries|dispatches|call_errors)_total\b/,
  /^(history|sentHistory)\b.*\.lasted$/,
  /^report\.clock$/,
  /^api\.\w+\.version$/,
];

/** Lists everything that `actual` has lost or changed, compared with a release. */
export function findDifferences(released: Output, actual: Output): Difference[] {
  const [before, now] = [hideProse(released), hideProse(actual)];
  return [
    ...compare('types', released.types, actual.types),
    ...compare('metrics', before.metrics, now.metrics),
    ...findAddedSeries(before, now),
    ...compare('api', released.api, actual.api),
    ...compare('history', indexHistory(released), indexHistory(actual)),
    ...compare('report', parse(released.report), parse(actual.report)),
    ...compare('sentHistory', indexSentHistory(released), indexSentHistory(actual)),
    ...compare(
      'lock',
      released.lockMessages.map(parse),
      actual.lockMessages.map(parse),
    ),
    ...compare('responses', released.responses, actual.responses),
  ];
}

/** The metrics with the labels `about` and `problem`, which 1.5.0 words differently. */
const PROBLEM_METRIC = /^corosync_(health_check|exporter_problem|exporter_alert)\{/;

/** Hides the wording in labels. Series that only their wording tells apart get a list of values. */
function hideProse(output: Output): Output {
  const valuesBySeries = new Map<string, string[]>();
  for (const [series, value] of Object.entries(output.metrics)) {
    let key = series;
    if (series.startsWith('corosync_health_check_info{'))
      key = series.replace(PROSE_LABELS, '$1="…"');
    if (PROBLEM_METRIC.test(series))
      key = series.replace(/\b(about|problem)="[^"]+"/g, '$1="…"');
    valuesBySeries.set(key, [...(valuesBySeries.get(key) ?? []), value]);
  }
  const metrics = Array.from(valuesBySeries, ([key, values]) => [
    key,
    values.sort().join(),
  ]);
  return { ...output, metrics: Object.fromEntries(metrics) };
}

/** An object may have new keys. */
function* compare(
  path: string,
  released: Json | undefined,
  actual: Json | undefined,
): Generator<Difference> {
  if (released === undefined && actual === undefined) return;
  if (getType(released) !== getType(actual)) {
    yield { path, message: `was ${show(released)}, is ${show(actual)}` };
  } else if (Array.isArray(released) && Array.isArray(actual)) {
    for (let i = 0; i < Math.max(released.length, actual.length); i += 1)
      yield* compare(`${path}[${i}]`, released[i], actual[i]);
  } else if (isObject(released) && isObject(actual)) {
    for (const key of Object.keys(released)) {
      const child = key.startsWith('[') ? `${path}${key}` : `${path}.${key}`;
      yield* compare(child, released[key], actual[key]);
    }
  } else if (released !== actual && !VARIABLE_PATHS.some((each) => each.test(path))) {
    const isText = typeof actual === 'string' && released !== '' && actual !== '';
    if (!(isText && PROSE_PATH.test(path)))
      yield { path, message: `was ${show(released)}, is ${show(actual)}` };
  }
}

/** A new series of a released metric would change the result of a query. */
function* findAddedSeries(released: Output, actual: Output): Generator<Difference> {
  for (const series of Object.keys(actual.metrics)) {
    const [name = ''] = series.split('{');
    if (name in released.types && !(series in released.metrics))
      yield {
        path: `metrics.${series}`,
        message: 'is a new series of a released metric',
      };
  }
}

/** The records of the history file. A later line replaces one with the same identity. */
function indexHistory({ files }: Output): JsonObject {
  const lines = (files[HISTORY_FILE] ?? '')
    .split('\n')
    .filter((line) => line && line !== '{}');
  return indexBy(lines.map(parse), ({ format, stay, id, kind, time }) => {
    if (format !== undefined) return '[header]';
    if (isObject(stay)) return `[ring ${stay.ring} by ${stay.by} in ${stay.boot}]`;
    return `[${id ?? `${kind} ${time}`}]`;
  });
}

/** The membership records and events of all history messages, by identity. */
function indexSentHistory({ historyMessages }: Output): JsonObject {
  const list = (key: string): Json[] =>
    historyMessages.flatMap((text) => Object(parse(text)).history[key] ?? []);
  return {
    stays: indexBy(
      list('stays'),
      ({ ring, by, boot, lasted }) =>
        `[ring ${ring} by ${by} in ${boot}${lasted ? ', closed' : ''}]`,
    ),
    news: indexBy(
      list('news'),
      ({ id, kind, time, resource, node }) =>
        `[${id ?? `${kind} ${time} ${resource} ${node}`}]`,
    ),
  };
}

const indexBy = (list: Json[], getName: (item: JsonObject) => string): JsonObject =>
  Object.fromEntries(list.map((item) => [getName(Object(item)), item]));

const parse = (text: string | null): Json => JSON.parse(text ?? 'null');

const isObject = (value: Json | undefined): value is JsonObject =>
  getType(value) === 'object';

function getType(value: Json | undefined): string {
  if (value === null) return 'null';
  return Array.isArray(value) ? 'array' : typeof value;
}

const show = (value: Json | undefined): string =>
  JSON.stringify(value)?.slice(0, 200) ?? 'missing';
