import { describe, expect, test } from 'vitest';
import { type ClusterModel, delayChanges, modelScrapes } from './cluster-model.ts';
import { loadGrafana, parsePanels, queryPanel, readDashboard } from './grafana.ts';
import {
  BLOCKED_NODE,
  failScrapes,
  INCIDENTS,
  type Incident,
  SERVICES,
  stopManagers,
} from './incidents.ts';
import { type QueryServer, withQueryServer } from './query-server.ts';

const grafana = loadGrafana('@grafana/data');
const panels = ['clusters', 'cluster', 'services']
  .map(readDashboard)
  .flatMap(parsePanels)
  .filter(({ type }) => type === 'timeseries' || type === 'state-timeline');

const DAY_SECONDS = 86_400;
const RANGES_SECONDS = [3600, DAY_SECONDS, 7 * DAY_SECONDS, 30 * DAY_SECONDS];
const FIRST_SCRAPE_SECONDS = -900;
const NOW_SECONDS = 2400;
/** An incident begins within the unfinished step of the long ranges, or just before a step of all. */
const TIMINGS = [
  { cluster: 'cluster-15s', scrapeSeconds: 15, startSeconds: 1273 },
  { cluster: 'cluster-60s', scrapeSeconds: 60, startSeconds: -4 },
] as const;

/** The marks of a healthy cluster, in the form of `Incident`. */
const HEALTHY: readonly RegExp[] = [
  / \/ all: (?!incomplete)|: (no data| )$/,
  /: (has quorum|yes|up|online)$/,
  /^(Member history|Votes) \/ node.: 3$|needed: 2$/,
  /^(Latency|Partition|Daemons).*: 1$/,
  /^(Blocked share|Packet loss|Network trouble|Scheduling pauses).*: 0$/,
  /^MTU.*: 1397$|^Memory.*: 64$|^Token.*: (250|3|7)$/,
  /^Placement \/ (ping: 3 nodes|(?!ping)\w+: node1)$/,
];

/** A mark, and the period over which Grafana draws it. */
interface Mark {
  readonly text: string;
  readonly fromSeconds: number;
  readonly toSeconds: number;
}

async function listMarks(
  server: QueryServer,
  cluster: string,
  rangeSeconds: number,
): Promise<Mark[]> {
  const view = {
    cluster,
    fromSeconds: NOW_SECONDS - rangeSeconds,
    toSeconds: NOW_SECONDS,
  };
  const marks: Mark[] = [];
  for (const panel of panels) {
    const steps = grafana.chooseSteps(panel, view);
    const frames = await grafana.transform(
      panel,
      await queryPanel(server, panel, view, steps),
    );
    const names = frames.flatMap(({ fields }) =>
      fields.slice(1).map(({ name }) => name),
    );
    expect(names, `the rows of ${panel.title}`).toEqual([...new Set(names)]);
    for (const {
      fields: [time, ...rows],
    } of frames)
      for (const row of rows) {
        // The overview has the other clusters too.
        if (row.name.startsWith('cluster-') && row.name !== cluster) continue;
        const name = `${panel.title.replace(/ of .*/, '')} / ${row.name.replace(cluster, 'cluster')}`;
        for (const value of new Set(row.values)) {
          const text = `${name}: ${grafana.display(panel, row, value)}`;
          if (value === null || HEALTHY.some((pattern) => pattern.test(text))) continue;
          const toSeconds = (index: number) => Number(time?.values[index]) / 1000;
          for (const index of [
            row.values.indexOf(value),
            row.values.lastIndexOf(value),
          ])
            marks.push({
              text,
              fromSeconds: toSeconds(index),
              toSeconds: toSeconds(index) + steps.step,
            });
        }
      }
  }
  return marks;
}

/** Lists the marks that are missing, untrue, or not drawn over the incident and the scrape after it. */
function listMistakes(
  marks: readonly Mark[],
  { seconds, shows, mayShow = [] }: Incident,
  startSeconds: number,
  scrapeSeconds: number,
): string[] {
  // The blocked share is an average, which depends on the step.
  const texts = [
    ...new Set(
      marks.map(({ text }) => text.replace(/^(Blocked share.*: ).*/, '$1above 0')),
    ),
  ];
  const isTrue = (text: string) =>
    shows.includes(text) || mayShow.some((pattern) => pattern.test(text));
  const isMisplaced = ({ fromSeconds, toSeconds }: Mark) =>
    toSeconds < startSeconds || fromSeconds > startSeconds + seconds + scrapeSeconds;
  return [
    ...shows.filter((text) => !texts.includes(text)).map((text) => `misses ${text}`),
    ...texts.filter((text) => !isTrue(text)).map((text) => `invents ${text}`),
    ...marks.filter(isMisplaced).map(({ text }) => `misplaces ${text}`),
  ];
}

describe.each(['prometheus', 'victoria-metrics'] as const)('with %s', (program) => {
  test.each(INCIDENTS)('every time range shows $name, and nothing else', (incident) =>
    withQueryServer(
      async (server) => {
        const series = TIMINGS.flatMap(({ cluster, scrapeSeconds, startSeconds }) => {
          const model: ClusterModel = {
            cluster,
            nodes: 3,
            manager: incident.manager ?? 'pacemaker',
            services: SERVICES,
            scrapeSeconds,
            changes: delayChanges(incident.changes, startSeconds),
          };
          return modelScrapes(model, FIRST_SCRAPE_SECONDS, NOW_SECONDS);
        });
        // VictoriaMetrics caches the series of a selector, so all must exist before the first query.
        await server.write(series);
        const mistakes: string[] = [];
        for (const { cluster, scrapeSeconds, startSeconds } of TIMINGS) {
          for (const rangeSeconds of RANGES_SECONDS) {
            const marks = await listMarks(server, cluster, rangeSeconds);
            for (const mistake of listMistakes(
              marks,
              incident,
              startSeconds,
              scrapeSeconds,
            ))
              mistakes.push(`${cluster}, ${rangeSeconds / 3600} h: ${mistake}`);
          }
        }
        expect(mistakes).toEqual([]);
      },
      { program },
    ),
  );

  test('the blocked share of the last hour has its true height', () =>
    withQueryServer(
      async (server) => {
        const model: ClusterModel = {
          cluster: 'lab',
          nodes: 3,
          manager: 'pacemaker',
          services: SERVICES,
          scrapeSeconds: 60,
          changes: delayChanges(BLOCKED_NODE.changes, 600),
        };
        await server.write(modelScrapes(model, FIRST_SCRAPE_SECONDS, NOW_SECONDS));
        const marks = await listMarks(server, 'lab', 3600);
        const shares = marks.map(({ text }) => Number(text.split(': ')[1]));
        expect(Math.max(...shares)).toBe(60);
      },
      { program },
    ));
});

test.each(panels)(
  'an incident tests $title, whose steps are wide enough to see',
  (panel) => {
    const tested = INCIDENTS.flatMap(({ shows }) => shows).map(
      (text) => text.split(' / ')[0],
    );
    expect(tested).toContain(panel.title.replace(/ of .*/, ''));
    for (const toSeconds of RANGES_SECONDS) {
      const { step } = grafana.chooseSteps(panel, {
        cluster: '',
        fromSeconds: 0,
        toSeconds,
      });
      expect(toSeconds / step).toBeLessThan(200);
    }
  },
);

test.each([
  ['all nodes', 'pacemaker', failScrapes('node.', 300)],
  ['Pacemaker on all nodes', 'pacemaker', stopManagers(300)],
  ['/etc/pve on all nodes', 'proxmox', stopManagers(300)],
] as const)(
  'the placement is incomplete in a step that contains an outage of %s',
  (_, manager, outage) =>
    withQueryServer(async (server) => {
      const changes = delayChanges(outage, 600);
      const model: ClusterModel = {
        cluster: 'lab',
        nodes: 3,
        manager,
        services: SERVICES,
        scrapeSeconds: 60,
        changes,
      };
      await server.write(modelScrapes(model, FIRST_SCRAPE_SECONDS, NOW_SECONDS));
      expect(await listMarks(server, 'lab', 7 * DAY_SECONDS)).toContainEqual({
        text: 'Placement / all: incomplete data',
        fromSeconds: 0,
        toSeconds: 3600,
      });
    }),
);
