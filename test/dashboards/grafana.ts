import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { requireUiTool } from '../ui-tools/require.ts';
import type { QueryServer, Result, Steps } from './query-server.ts';

/** A column of a Grafana data frame. */
export interface Field {
  readonly name: string;
  readonly type: string;
  readonly values: readonly unknown[];
  readonly config: object;
}

/** A Grafana data frame. */
export interface Frame {
  readonly refId?: string;
  readonly length: number;
  readonly fields: readonly Field[];
}

interface Target {
  readonly refId: string;
  readonly expr: string;
  readonly legendFormat: string;
  readonly format?: string;
  readonly instant: boolean;
  /** The shortest step. */
  readonly interval?: string;
}

/** The parts of a panel's JSON that determine what it shows. */
export interface PanelJson {
  readonly id: number;
  readonly gridPos: { readonly w: number };
  readonly maxDataPoints?: number;
  readonly type: string;
  readonly title: string;
  readonly targets: readonly Target[];
  readonly transformations?: readonly object[];
  readonly fieldConfig: {
    readonly defaults: object;
    readonly overrides: readonly {
      readonly matcher: { readonly options: string };
      readonly properties: readonly { readonly id: string; readonly value: unknown }[];
    }[];
  };
  readonly panels?: readonly PanelJson[];
}

/** The functions of one release of `@grafana/data` that stand between a query and a panel. */
export interface Grafana {
  transform(panel: PanelJson, frames: readonly Frame[]): Promise<readonly Frame[]>;
  /** Inserts the gaps of a timeline. */
  insertGaps(frame: Frame): Frame;
  /** Returns the text of a value, after the panel's mappings. */
  display(panel: PanelJson, field: Field, value: unknown): string;
  /** Returns the steps that Grafana chooses for a time range, on a screen of 1,920 pixels. */
  chooseSteps(panel: PanelJson, view: View): Steps;
}

/** What a user has selected. The times are those of the query server. */
export interface View {
  readonly cluster: string;
  readonly fromSeconds: number;
  readonly toSeconds: number;
}

const PIXELS_PER_COLUMN = 78;

/** Lists the panels in the JSON of a dashboard, including those in collapsed rows. */
export const parsePanels = (json: string): readonly PanelJson[] =>
  JSON.parse(json).panels.flatMap((panel: PanelJson) => panel.panels ?? panel);

/** Reads the JSON of a dashboard, by the end of its UID. */
export const readDashboard = (name: string): string =>
  readFileSync(`dashboards/corosync-${name}.json`, 'utf8');

/** Loads a release of `@grafana/data` by its package name. */
export function loadGrafana(name: string): Grafana {
  const require = createRequire(requireUiTool.resolve(name));
  // Grafana needs a `window`. With one, this dependency would look for a document while it loads.
  Reflect.deleteProperty(globalThis, 'window');
  require('react-use');
  Object.assign(globalThis, {
    window: globalThis,
    localStorage: {},
    addEventListener() {},
  });
  const data = requireUiTool(name);
  const transformers = new Set<{ id: string }>(
    Object.values(data.standardTransformers),
  );
  data.standardTransformersRegistry.setInit(() =>
    Array.from(transformers, (transformation) => ({
      id: transformation.id,
      // Grafana 13 loads a transformation on demand.
      transformation:
        name === '@grafana/data' ? async () => transformation : transformation,
    })),
  );
  const theme = data.createTheme();
  return {
    transform: ({ transformations = [] }, frames) =>
      require('rxjs').lastValueFrom(data.transformDataFrame(transformations, frames)),
    insertGaps: (frame) => data.applyNullInsertThreshold({ frame }),
    display({ fieldConfig: { defaults, overrides } }, field, value) {
      const overridden = overrides
        .filter(({ matcher }) => matcher.options === field.name)
        .flatMap(({ properties }) => properties.map(({ id, value }) => [id, value]));
      const config = { ...defaults, ...Object.fromEntries(overridden) };
      return data.getDisplayProcessor({ field: { ...field, config }, theme })(value)
        .text;
    },
    chooseSteps({ maxDataPoints, gridPos, targets }, { fromSeconds, toSeconds }) {
      const { intervalMs } = data.rangeUtil.calculateInterval(
        { from: 1000 * fromSeconds, to: 1000 * toSeconds },
        maxDataPoints ?? PIXELS_PER_COLUMN * gridPos.w,
        targets[0]?.interval ?? '15s',
      );
      const step = intervalMs / 1000;
      const align = (seconds: number): number => step * Math.floor(seconds / step);
      return { start: align(fromSeconds), end: align(toSeconds), step };
    },
  };
}

/**
 * Runs a panel's queries, and converts the results as Grafana's Prometheus
 * data source does, which is in no npm package that runs without a browser.
 */
export async function queryPanel(
  server: QueryServer,
  { targets }: PanelJson,
  { cluster, fromSeconds, toSeconds }: View,
  steps: Steps,
): Promise<readonly Frame[]> {
  const frames: Frame[] = [];
  for (const target of targets) {
    const query = target.expr
      .replaceAll('$cluster', cluster)
      .replaceAll('$job', 'corosync')
      .replaceAll('$__range', `${toSeconds - fromSeconds}s`)
      .replaceAll('$__interval_ms', `${1000 * steps.step}`)
      .replaceAll('$__interval', `${steps.step}s`)
      .replaceAll('$__rate_interval', `${Math.max(240, steps.step + 60)}s`);
    const results = await server.query(
      query,
      target.instant ? { ...steps, start: toSeconds, end: toSeconds } : steps,
    );
    const { refId } = target;
    if (results.length === 0) frames.push({ refId, length: 0, fields: [] });
    else if (target.format === 'table')
      frames.push({
        refId,
        ...toTable(results, targets.length > 1 ? `Value #${refId}` : 'Value', steps),
      });
    else
      frames.push(
        ...results.map((each) => ({ refId, ...toTimeSeries(each, target, steps) })),
      );
  }
  return frames;
}

type Series = Pick<Result, 'labels' | 'values'>;

const createField = (
  name: string,
  type: string,
  values: readonly unknown[],
): Field => ({
  name,
  type,
  values,
  config: {},
});

const createTimeField = (seconds: readonly number[], { step }: Steps): Field => ({
  ...createField(
    'Time',
    'time',
    seconds.map((time) => 1000 * time),
  ),
  config: { interval: 1000 * step },
});

const toTimeSeries = (
  { labels, values }: Series,
  { legendFormat }: Target,
  steps: Steps,
): Frame => ({
  length: values.size,
  fields: [
    createTimeField([...values.keys()], steps),
    createField(
      legendFormat.replace(/{{(\w+)}}/g, (_, name) => labels[name] ?? ''),
      'number',
      [...values.values()],
    ),
  ],
});

function toTable(results: readonly Series[], valueName: string, steps: Steps): Frame {
  const rows = results.flatMap(({ labels, values }) =>
    Array.from(values, ([time, value]) => ({ labels, time, value })),
  );
  const names = [
    ...new Set(results.flatMap(({ labels }) => Object.keys(labels))),
  ].sort();
  return {
    length: rows.length,
    fields: [
      createTimeField(
        rows.map(({ time }) => time),
        steps,
      ),
      ...names.map((name) =>
        createField(
          name,
          'string',
          rows.map(({ labels }) => labels[name] ?? ''),
        ),
      ),
      createField(
        valueName,
        'number',
        rows.map(({ value }) => value),
      ),
    ],
  };
}
