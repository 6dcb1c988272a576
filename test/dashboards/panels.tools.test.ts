import { readFileSync } from 'node:fs';
import { beforeAll, describe, expect, test } from 'vitest';
import { createDemoCorosync } from '../../exporter/demo/scenario.ts';
import { ClusterMonitor } from '../../exporter/monitor/cluster-monitor.ts';
import { createRecordedReader } from '../collectors/pacemaker/situation.ts';
import { parseExposition } from '../e2e/alerts/promtool.ts';
import { createScraper } from '../support/expose-text.ts';
import {
  type Frame,
  loadGrafana,
  type PanelJson,
  parsePanels,
  queryPanel,
  readDashboard,
} from './grafana.ts';
import { type QueryServer, type Sample, withQueryServer } from './query-server.ts';

const files = ['clusters', 'cluster', 'services'].map(readDashboard);
const panels = files.flatMap(parsePanels);

/** The cluster is healthy, then all nodes are down, then Prometheus is, and then all is back. */
const SECONDS = { healthy: 150, outage: 300, gap: 450, recovered: 600 };
type Moment = 'empty' | keyof typeof SECONDS;

const PROBLEMS = `corosync_health_check{about="a",problem="p",check="A",severity="critical",state="pending"} 1
corosync_exporter_problem{about="a",problem="p",severity="critical"} 1
corosync_health_check{about="b",problem="p",check="B",severity="warning",state="firing"} 1
corosync_exporter_alert{about="b",problem="p",severity="warning"} 400
`;

async function writeHistory(server: QueryServer): Promise<void> {
  const readers = [createRecordedReader('healthy')];
  const text = await createScraper(
    new ClusterMonitor({ corosync: createDemoCorosync(), joinsGroups: false, readers }),
  )();
  const toSeries = (exposition: string, fromSeconds: number) =>
    Object.entries(parseExposition(exposition, 'node1')).map(([series, value]) => {
      const __name__ = series.replace(/\{.*/, '');
      const labels = Object.fromEntries(
        Array.from(series.matchAll(/(\w+)="([^"]*)"/g), ([, name, each]) => [
          name,
          each,
        ]),
      );
      const samples: Sample[] = [];
      for (let time = fromSeconds; time <= SECONDS.recovered; time += 15) {
        const isReachable = time <= SECONDS.healthy || time > SECONDS.gap;
        const whileDown = __name__ === 'up' && time <= SECONDS.outage ? 0 : 'stale';
        samples.push([1000 * time, isReachable ? Number(value) : whileDown]);
      }
      return { labels: { __name__, ...labels }, samples };
    });
  const problems = toSeries(PROBLEMS, SECONDS.recovered).filter(
    ({ labels }) => labels.about,
  );
  await server.write([...toSeries(text, 0), ...problems]);
}

/** The query results of each panel, by moment. */
const results = new Map<Moment, Map<PanelJson, readonly Frame[]>>();
beforeAll(() =>
  withQueryServer(async (server) => {
    const record = async (moment: Moment, seconds: number) => {
      const byPanel = new Map<PanelJson, readonly Frame[]>();
      const view = { cluster: 'lab', fromSeconds: 0, toSeconds: seconds };
      const steps = { start: 0, end: seconds, step: 15 };
      for (const panel of panels)
        byPanel.set(panel, await queryPanel(server, panel, view, steps));
      results.set(moment, byPanel);
    };
    await record('empty', SECONDS.recovered);
    await writeHistory(server);
    for (const [moment, seconds] of Object.entries(SECONDS))
      await record(moment as Moment, seconds);
  }),
);

describe.each(['grafana-data-oldest', '@grafana/data'])('with %s', (name) => {
  const grafana = loadGrafana(name);
  const show = (panel: PanelJson, moment: Moment) =>
    grafana.transform(panel, structuredClone(results.get(moment)?.get(panel) ?? []));
  const find = (title: string) =>
    panels.find((each) => each.title === title) as PanelJson;
  const listFields = async (panel: PanelJson, moment: Moment) =>
    (await show(panel, moment)).flatMap(({ fields }) => fields);

  /** Returns the text of each row of a timeline at one time. A state lasts until the next sample. */
  async function readTimeline(
    panel: PanelJson,
    moment: Moment,
    seconds: number,
  ): Promise<Record<string, string>> {
    const rows: Record<string, string> = {};
    for (const frame of await show(panel, moment)) {
      const [time, ...fields] = grafana.insertGaps(frame).fields;
      if (time === undefined) continue;
      expect(time.type).toBe('time');
      const times = time.values as readonly number[];
      expect(times).toEqual([...times].sort((a, b) => a - b));
      const index = times.filter((each) => each <= 1000 * seconds).length - 1;
      // Grafana ends the last state after one interval, if it knows the interval.
      if ('interval' in time.config && Number(times.at(-1)) < 1000 * seconds) continue;
      for (const field of fields) {
        const value = field.values[index];
        if (value !== null && value !== undefined)
          rows[field.name] = grafana.display(panel, field, value);
      }
    }
    return rows;
  }

  const timelines = panels.filter(({ type }) => type === 'state-timeline');
  test.each(timelines)(
    'the timeline $title always has a row, and shows no state without data',
    async (panel) => {
      expect(await readTimeline(panel, 'empty', 60)).toEqual({ all: 'no data' });
      const healthy = await readTimeline(panel, 'healthy', 60);
      expect(Object.values(healthy)).not.toEqual([]);
      for (const moment of ['gap', 'recovered'] as const) {
        expect(await readTimeline(panel, moment, 60)).toEqual(healthy);
        expect(await readTimeline(panel, moment, 405)).toEqual({ all: 'no data' });
      }
      expect(await readTimeline(panel, 'recovered', 540)).toEqual(healthy);
    },
  );

  test('no service is shown as running during a total outage', async () => {
    expect(await readTimeline(find('Placement'), 'outage', 60)).toMatchObject({
      db: 'node2',
    });
    for (const moment of ['outage', 'recovered'] as const)
      expect(await readTimeline(find('Placement'), moment, 240)).toEqual({
        all: 'no data',
      });
  });

  test('the overview says that all nodes had quorum, but not during an outage', async () => {
    const panel = find('Nodes with quorum');
    expect(await readTimeline(panel, 'outage', 60)).toEqual({
      all: 'All nodes had quorum',
    });
    expect(await readTimeline(panel, 'outage', 240)).toEqual({ lab: 'no quorum' });
  });

  test.each(panels.filter(({ type }) => type !== 'state-timeline'))(
    'the $type $title shows no value without data',
    async (panel) => {
      const moments =
        panel.type === 'timeseries'
          ? (['empty'] as const)
          : (['empty', 'gap'] as const);
      for (const moment of moments) {
        const names = (await listFields(panel, moment)).map((field) => field.name);
        expect(names).toEqual(panel.title === 'DC' ? ['Time', 'unknown'] : []);
      }
      if (panel.type === 'stat' && !['DC', 'Nodes'].includes(panel.title))
        expect(await listFields(panel, 'outage')).toEqual([]);
    },
  );

  test('the DC is named', async () => {
    expect((await listFields(find('DC'), 'healthy'))[1]?.name).toMatch(/^node\d$/);
  });

  test('the table of clusters has one row, which stays during an outage', async () => {
    const read = async (moment: Moment) => {
      expect(await show(find('Clusters'), moment)).toHaveLength(1);
      const fields = await listFields(find('Clusters'), moment);
      return Object.fromEntries(fields.map((field) => [field.name, field.values]));
    };
    expect(await read('healthy')).toMatchObject({
      cluster: ['lab'],
      'Value #C': [1],
      'Value #F': [0],
    });
    expect(await read('outage')).toEqual({
      cluster: ['lab'],
      'Value #A': [0],
      'Value #C': [0],
    });
  });

  test('without any alert, the table of clusters has a blank column to sort by', async () => {
    const panel = find('Clusters');
    const texts = (await listFields(panel, 'healthy'))
      .filter(({ name }) => name === 'Value #A')
      .map((field) => grafana.display(panel, field, field.values[0]).trim());
    expect(texts).toEqual(['']);
  });

  test.each(panels.filter(({ title }) => title === 'Problems'))(
    'a pending check has no severity, and follows the firing alerts',
    async (panel) => {
      const [severity] = await listFields(panel, 'recovered');
      expect(severity).toMatchObject({
        name: 'severity',
        values: ['warning', 'pending'],
      });
    },
  );
});

const spareVoteQueries = panels
  .filter(({ title }) => ['Votes to spare', 'Clusters'].includes(title))
  .flatMap(({ targets }) => targets.map(({ expr }) => expr))
  .filter((expr) => expr.includes('corosync_votequorum_quorum_votes'));

test('no vote is to spare if the quorum device votes for only one of two nodes', () =>
  withQueryServer(async (server) => {
    const toSeries = (instance: string, votes: number) =>
      Object.entries({
        corosync_quorum_quorate: 1,
        corosync_votequorum_total_votes: votes,
        corosync_votequorum_quorum_votes: 2,
      }).map(([__name__, value]) => ({
        labels: { __name__, cluster: 'pair', instance },
        samples: [[0, value] as const],
      }));
    await server.write([...toSeries('node1', 3), ...toSeries('node2', 2)]);
    const manual = readFileSync('docs/metrics.md', 'utf8');
    const [, commonQuery = ''] = /to spare\?.*?```promql(.*?)```/s.exec(manual) ?? [];
    for (const query of [commonQuery, ...spareVoteQueries]) {
      const results = await server.query(query.replaceAll('$cluster', 'pair'));
      expect(
        results.map(({ values }) => values.get(0)),
        query,
      ).toEqual([0]);
    }
  }));

test('panels keep their IDs, to which links refer', () => {
  expect(
    files.map((file) => parsePanels(file).map(({ id, title }) => `${id} ${title}`)),
  ).toMatchSnapshot();
});
