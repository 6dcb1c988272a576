import { HISTORY_FILE, type Json, type JsonObject, type Output } from './recordings.ts';

/** A way in which an output breaks with a release. */
export interface Difference {
  /** Such as `state.drbd.resources[0].copies[1].complete`. */
  readonly path: string;
  readonly message: string;
}

/** Strings for people. They may be reworded, but not become empty or non-empty. */
const PROSE_PATH = /\.(why|command|reason|blocked|detail|effects|reason\[[01]\])$/;
/** The labels of `corosync_health_check_info` that hold such strings. */
const PROSE_LABELS = /\b(cause|command|summary)="(?:[^"\\]|\\.)+"/g;
/** Values that depend on how often the exporter polls, sends and saves. Their type is fixed. */
const VARIABLE_PATHS = [
  /^state\.peers\.deliveries$/,
  /^state\.services\.\w+\.(dispatches|callErrors\..*)$/,
  /^metrics\.corosync_(cpg_deliveries|dispatches|call_errors)_total\b/,
  /^problems\[.*\]\.ageSeconds$/,
  /^(history|report)\b.*\.lasted$/,
  /^report\.clock$/,
];
/** Metrics to which a later version may add series. */
const PROBLEM_METRIC = /^corosync_exporter_(problem|alert)/;
const DELAY_KEY = 'patience';
/** The keys that an entry of `alerts` can have in /api/v1/state. */
const ALERT_KEYS = [
  'severity',
  'about',
  'what',
  'why',
  'command',
  DELAY_KEY,
  'lasted',
  'later',
  'needed',
];

/** Lists everything that `actual` has lost or changed, compared with a release. */
export function findDifferences(released: Output, actual: Output): Difference[] {
  const [before, now] = [hideProse(released), hideProse(actual)];
  return [
    ...compare('types', released.types, actual.types, true),
    ...compare('metrics', before.metrics, now.metrics, true),
    ...findAddedSeries(before, now),
    ...compareState(released.state, actual.state),
    ...compare('history', indexHistory(released), indexHistory(actual), true),
    ...compare('problems', indexProblems(released), indexProblems(actual), true),
    ...compare('report', indexReport(released), indexReport(actual), true),
    ...compare('lock', indexLockMessages(released), indexLockMessages(actual), true),
    ...compare('responses', released.responses, actual.responses, true),
  ];
}

const hideProse = (output: Output): Output => ({
  ...output,
  metrics: Object.fromEntries(
    Object.entries(output.metrics).map(([series, value]) => [
      series.startsWith('corosync_health_check_info{')
        ? series.replace(PROSE_LABELS, '$1="…"')
        : series,
      value,
    ]),
  ),
});

function* compare(
  path: string,
  released: Json | undefined,
  actual: Json | undefined,
  allowsNewKeys: boolean,
): Generator<Difference> {
  if (released === undefined && actual === undefined) return;
  if (getType(released) !== getType(actual)) {
    yield { path, message: `was ${show(released)}, is ${show(actual)}` };
  } else if (Array.isArray(released) && Array.isArray(actual)) {
    for (let i = 0; i < Math.max(released.length, actual.length); i += 1)
      yield* compare(`${path}[${i}]`, released[i], actual[i], allowsNewKeys);
  } else if (isObject(released) && isObject(actual)) {
    for (const key of Object.keys(
      allowsNewKeys ? released : { ...released, ...actual },
    )) {
      const child = key.startsWith('[') ? `${path}${key}` : `${path}.${key}`;
      yield* compare(child, released[key], actual[key], allowsNewKeys);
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
    if (
      name in released.types &&
      !(series in released.metrics) &&
      !PROBLEM_METRIC.test(name)
    )
      yield {
        path: `metrics.${series}`,
        message: 'is a new series of a released metric',
      };
  }
}

/** The state is frozen, except that there may be additional alerts. */
function* compareState(
  released: JsonObject,
  actual: JsonObject,
): Generator<Difference> {
  yield* compare(
    'state',
    { ...released, alerts: [] },
    { ...actual, alerts: [] },
    false,
  );
  if (!Array.isArray(released.alerts)) return;
  if (!Array.isArray(actual.alerts)) {
    yield { path: 'state.alerts', message: `is ${show(actual.alerts)}` };
    return;
  }
  const before = indexBy(released.alerts.map(fillInDefaultDelay), nameProblem);
  const now = indexBy(actual.alerts.map(fillInDefaultDelay), nameProblem);
  for (const name of Object.keys({ ...before, ...now })) {
    const path = `state.alerts${name}`;
    if (name in before) yield* compare(path, before[name], now[name], false);
    else
      for (const key of Object.keys(Object(now[name])))
        if (!ALERT_KEYS.includes(key))
          yield { path: `${path}.${key}`, message: 'is a new key' };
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

/** A report, with its membership records and events by identity. */
function indexReport({ report }: Output): Json {
  if (report === null) return null;
  const { stays = [], news = [], ...rest } = Object(parse(report));
  return {
    ...rest,
    stays: indexBy(
      stays,
      ({ ring, by, boot, lasted }) =>
        `[ring ${ring} by ${by} in ${boot}${lasted ? ', closed' : ''}]`,
    ),
    news: indexBy(
      news,
      ({ id, kind, time, resource, node }) =>
        `[${id ?? `${kind} ${time} ${resource} ${node}`}]`,
    ),
  };
}

/** The file `problems` is a list of pairs: a problem and its age. */
function indexProblems({ files }: Output): JsonObject {
  const pairs = parse(files.problems ?? '[]');
  const entries = (Array.isArray(pairs) ? pairs : []).map((pair) =>
    Array.isArray(pair) ? { ...Object(pair[0]), ageSeconds: pair[1] } : pair,
  );
  // The age of a problem that never becomes an alert has no effect.
  const canFire = entries.filter((each) => each.severity !== 'info' || each.later);
  return indexBy(canFire.map(fillInDefaultDelay), nameProblem);
}

/** An omitted delay means the default of the severity, so both forms are equal. */
function fillInDefaultDelay(problem: Json): JsonObject {
  const { severity } = Object(problem);
  return { [DELAY_KEY]: severity === 'critical' ? 120 : 300, ...Object(problem) };
}

/** Release 0.6.0 ignores a message that does not start with this key. */
function indexLockMessages({ lockMessages }: Output): JsonObject {
  const understood = lockMessages.filter((text) => text.startsWith('{"question":'));
  return indexBy(understood.map(parse), (message) => {
    const kind = ['reboot', 'reason', 'over'].find((key) => key in message);
    return `[${message.question} ${kind}]`;
  });
}

const nameProblem = ({ about, what }: JsonObject): string => `[${about} ${what}]`;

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
