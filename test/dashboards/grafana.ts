import { createRequire } from 'node:module';
import type { QueryServer, Result } from './query-server.ts';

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
}

/** The parts of a panel's JSON that determine what it shows. */
export interface PanelJson {
  readonly type: string;
  readonly title: string;
  readonly targets: readonly Target[];
  readonly transformations?: readonly object[];
  readonly fieldConfig: {
    readonly defaults: object;
    readonly overrides: readonly { readonly matcher: { readonly options: string } }[];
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
}

const STEP_MS = 15_000;

/** Loads a release of `@grafana/data` by its package name. */
export function loadGrafana(name: string): Grafana {
  const require = createRequire(createRequire(import.meta.url).resolve(name));
  // Grafana needs a `window`. With one, this dependency would look for a document while it loads.
  Reflect.deleteProperty(globalThis, 'window');
  require('react-use');
  Object.assign(globalThis, {
    window: globalThis,
    localStorage: {},
    addEventListener() {},
  });
  if (!('navigator' in globalThis))
    Object.assign(globalThis, { navigator: { languages: ['en'] } });
  const data = createRequire(import.meta.url)(name);
  const transformers = new Set<{ id: string }>(
    Object.values(data.standardTransformers),
  );
  data.standardTransformersRegistry.setInit(() =>
    Array.from(transformers, (transformation) => ({
      id: transformation.id,
      transformation,
    })),
  );
  const theme = data.createTheme();
  return {
    transform: ({ transformations = [] }, frames) =>
      require('rxjs').lastValueFrom(data.transformDataFrame(transformations, frames)),
    insertGaps: (frame) => data.applyNullInsertThreshold({ frame }),
    display: ({ fieldConfig }, field, value) =>
      data.getDisplayProcessor({
        field: { ...field, config: fieldConfig.defaults },
        theme,
      })(value).text,
  };
}

/**
 * Runs a panel's queries for the cluster "lab", and converts the results as Grafana's Prometheus
 * data source does, which is in no npm package that runs without a browser.
 */
export async function queryPanel(
  server: QueryServer,
  { targets }: PanelJson,
  nowSeconds: number,
): Promise<readonly Frame[]> {
  const frames: Frame[] = [];
  for (const target of targets) {
    const query = target.expr
      .replaceAll('$cluster', 'lab')
      .replaceAll('$job', 'corosync')
      .replaceAll('$__range', '1d')
      .replaceAll('$__rate_interval', '4m');
    const isShown = ([time]: [number, number]) =>
      target.instant ? time === nowSeconds : time <= nowSeconds;
    const results = (await server.query(query))
      .map(({ labels, values }) => ({
        labels,
        values: new Map([...values].filter(isShown)),
      }))
      .filter(({ values }) => values.size > 0);
    const { refId } = target;
    if (results.length === 0) frames.push({ refId, length: 0, fields: [] });
    else if (target.format === 'table')
      frames.push({
        refId,
        ...toTable(results, targets.length > 1 ? `Value #${refId}` : 'Value'),
      });
    else
      frames.push(...results.map((each) => ({ refId, ...toTimeSeries(each, target) })));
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
  config: type === 'time' ? { interval: STEP_MS } : {},
});

const toTimeSeries = ({ labels, values }: Series, { legendFormat }: Target): Frame => ({
  length: values.size,
  fields: [
    createField(
      'Time',
      'time',
      [...values.keys()].map((time) => 1000 * time),
    ),
    createField(
      legendFormat.replace(/{{(\w+)}}/g, (_, name) => labels[name] ?? ''),
      'number',
      [...values.values()],
    ),
  ],
});

function toTable(results: readonly Series[], valueName: string): Frame {
  const rows = results.flatMap(({ labels, values }) =>
    Array.from(values, ([time, value]) => ({ labels, time, value })),
  );
  const names = [
    ...new Set(results.flatMap(({ labels }) => Object.keys(labels))),
  ].sort();
  return {
    length: rows.length,
    fields: [
      createField(
        'Time',
        'time',
        rows.map(({ time }) => 1000 * time),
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
