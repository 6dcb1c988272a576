import { expect, test } from 'vitest';
import { type Change, delayChanges, modelScrapes } from './cluster-model.ts';
import { loadGrafana, parsePanels, queryPanel, readDashboard } from './grafana.ts';
import { loseQuorum, restartInTurn, restartWithoutQuorum } from './incidents.ts';
import { withQueryServer } from './query-server.ts';

const grafana = loadGrafana('@grafana/data');
const panels = ['clusters', 'cluster']
  .map(readDashboard)
  .flatMap(parsePanels)
  .filter(({ title }) => ['Nodes with quorum', 'Node history'].includes(title));

/** One step of a view of seven days. Its changes begin after ten minutes. */
interface Hour {
  readonly name: string;
  readonly changes: readonly Change[];
  readonly shows: readonly [overview: string, node3: string];
}

const PLANNED: Hour['shows'] = ['not all nodes', 'Corosync is down'];
const LOST: Hour['shows'] = ['one or more lost quorum', 'no quorum'];

const HOURS: readonly Hour[] = [
  { name: 'a rolling restart', changes: restartInTurn(60), shows: PLANNED },
  { name: 'a loss between two scrapes', changes: loseQuorum('node.', 1), shows: LOST },
  {
    name: 'a rolling restart in which scrapes see the nodes before they join',
    changes: restartInTurn(60, 15),
    shows: PLANNED,
  },
  {
    name: 'a rolling restart and a loss between two scrapes',
    changes: [...restartInTurn(60), ...delayChanges(loseQuorum('node.', 1), 900)],
    shows: LOST,
  },
  {
    name: 'a split that a restart ends',
    changes: [...loseQuorum('node.', 150), restartWithoutQuorum('node.', 150)],
    shows: LOST,
  },
  {
    name: 'an isolation that the second restart ends, and a rolling restart',
    changes: [
      ...loseQuorum('node3', 150),
      restartWithoutQuorum('node3', 90),
      restartWithoutQuorum('node3', 150),
      ...delayChanges(restartInTurn(60), 900),
    ],
    shows: LOST,
  },
  { name: 'an isolation begins', changes: loseQuorum('node3', 7200), shows: LOST },
  { name: 'the isolation lasts', changes: [], shows: ['66.7', 'no quorum'] },
  {
    name: 'a restart ends the isolation',
    changes: [restartWithoutQuorum('node3', 0)],
    shows: ['66.7', 'no quorum'],
  },
  { name: 'restarts between the scrapes', changes: restartInTurn(0), shows: PLANNED },
];

test.each(['prometheus', 'victoria-metrics'] as const)(
  'with %s, each step of seven days tells a loss of quorum from planned work',
  (program) =>
    withQueryServer(
      async (server) => {
        const toSeconds = 3600 * HOURS.length;
        const view = { cluster: 'lab', fromSeconds: toSeconds - 7 * 86_400, toSeconds };
        const model = {
          cluster: 'lab',
          nodes: 3,
          manager: 'pacemaker',
          services: [],
          scrapeSeconds: 15,
          changes: HOURS.flatMap(({ changes }, i) =>
            delayChanges(changes, 3600 * i + 600),
          ),
        } as const;
        const metricNames = new Set(
          JSON.stringify(panels).replaceAll('\\n', ' ').match(/\w+/g),
        );
        await server.write(modelScrapes(model, -900, toSeconds, metricNames));

        const shown = HOURS.map(({ name }) => [name]);
        for (const panel of panels) {
          const steps = grafana.chooseSteps(panel, view);
          for (const { fields } of await queryPanel(server, panel, view, steps)) {
            const [time, row] = fields;
            if (!time || !row || !['lab', 'node3'].includes(row.name)) continue;
            for (const [i, value] of row.values.entries())
              shown[Number(time.values[i]) / 3_600_000]?.push(
                grafana.display(panel, row, value),
              );
          }
        }
        expect(shown.map((texts) => texts.join(' / '))).toEqual(
          HOURS.map(({ name, shows }) => [name, ...shows].join(' / ')),
        );
      },
      { program },
    ),
);
