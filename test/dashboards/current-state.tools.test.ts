import { expect, test } from 'vitest';
import { allChecks } from '../../exporter/health/catalog.ts';
import { readRules } from '../e2e/alerts/promtool.ts';
import { ruleFiles } from '../support/rule-files.ts';
import { modelScrapes } from './cluster-model.ts';
import {
  type Field,
  loadGrafana,
  type PanelJson,
  parsePanels,
  queryPanel,
  readDashboard,
} from './grafana.ts';
import { type Labels, type QueryServer, withQueryServer } from './query-server.ts';

const grafana = loadGrafana('@grafana/data');
const NOW_SECONDS = 60;

const findPanel = (dashboard: string, title: string): PanelJson =>
  parsePanels(readDashboard(dashboard)).find(
    (panel) => panel.title === title,
  ) as PanelJson;

async function listFields(
  server: QueryServer,
  panel: PanelJson,
  cluster: string,
): Promise<readonly Field[]> {
  const view = { cluster, fromSeconds: 0, toSeconds: NOW_SECONDS };
  const frames = await queryPanel(
    server,
    panel,
    view,
    grafana.chooseSteps(panel, view),
  );
  return (await grafana.transform(panel, frames))
    .flatMap(({ fields }) => fields)
    .filter(({ type }) => type !== 'time');
}

/** Lists the rows of the table of problems as "severity: summary". */
async function listProblems(server: QueryServer, cluster: string): Promise<string[]> {
  const [severity, summary] = await listFields(
    server,
    findPanel('cluster', 'Problems'),
    cluster,
  );
  return severity?.values.map((value, i) => `${value}: ${summary?.values[i]}`) ?? [];
}

const write = (
  server: QueryServer,
  labels: Labels,
  values: Readonly<Record<string, number>>,
): Promise<void> =>
  server.write(
    Object.entries(values).map(([__name__, value]) => ({
      labels: { __name__, job: 'corosync', instance: 'node1', ...labels },
      samples: [[1000 * NOW_SECONDS, value]],
    })),
  );

async function fireAlert(server: QueryServer, labels: Labels): Promise<void> {
  await write(server, { ...labels, severity: 'warning' }, { ALERTS_FOR_STATE: 30 });
  await write(
    server,
    { ...labels, severity: 'warning', alertstate: 'firing' },
    { ALERTS: 1 },
  );
}

test('every shipped alert has one row in the table of problems', () =>
  withQueryServer(async (server) => {
    const names = new Set(
      ruleFiles.flatMap(readRules).flatMap(({ alert }) => alert ?? []),
    );
    for (const name of names) {
      await write(server, { cluster: name }, { corosync_up: 1 });
      await fireAlert(server, { cluster: name, alertname: name });
      // These alerts repeat what an exporter reports.
      if (name === 'CorosyncProblem' || allChecks.some(({ id }) => id === name)) {
        const problem = {
          cluster: name,
          about: 'a',
          problem: 'p',
          severity: 'warning',
        };
        await write(server, problem, { corosync_exporter_alert: 0 });
        await write(
          server,
          { ...problem, check: name, state: 'firing' },
          { corosync_health_check: 1 },
        );
      }
      expect(await listProblems(server, name), name).toEqual([
        expect.stringMatching(/^warning: ./),
      ]);
    }
  }));

test('an unreachable exporter is pending, until its alert names the node', () =>
  withQueryServer(async (server) => {
    const target = { cluster: 'lab', instance: '192.0.2.2:15405' };
    await write(server, { cluster: 'lab' }, { corosync_up: 1 });
    await write(server, target, { up: 0 });
    expect(await listProblems(server, 'lab')).toEqual([
      'pending: Cannot scrape 192.0.2.2:15405',
    ]);
    await fireAlert(server, {
      ...target,
      alertname: 'CorosyncExporterDown',
      node: 'node2',
    });
    expect(await listProblems(server, 'lab')).toEqual(['warning: Cannot scrape node2']);
  }));

test.each(['cluster', 'services'])(
  'the dashboard "%s" offers dead clusters, but not those of other exporters',
  (name) =>
    withQueryServer(async (server) => {
      const variables: { name: string; query: string }[] = JSON.parse(
        readDashboard(name),
      ).templating.list;
      const listOptions = async (variable: string, jobs: readonly string[] = []) => {
        const query = `${variables.find((each) => each.name === variable)?.query}`;
        const selector = query
          .replace(/^label_values\(|, \w+\)$/g, '')
          .replace('$job', `(${jobs.join('|')})`);
        return (await server.query(selector)).map(
          ({ labels }) => `${labels[variable]}`,
        );
      };
      await write(server, { cluster: 'alive', job: 'ha' }, { up: 1, corosync_up: 1 });
      for (const job of ['corosync', 'ha', 'own', 'other'])
        await write(server, { cluster: `dead-${job}`, job }, { up: 0 });
      await fireAlert(server, {
        cluster: 'dead-own',
        job: 'own',
        alertname: 'CorosyncExporterDown',
      });
      await fireAlert(server, {
        cluster: 'dead-other',
        job: 'other',
        alertname: 'TargetDown',
      });
      expect(new Set(await listOptions('cluster', await listOptions('job')))).toEqual(
        new Set(['alive', 'dead-corosync', 'dead-ha', 'dead-own']),
      );
    }),
);

test('the panels about Pacemaker say so on Proxmox VE, but not where Pacemaker is down', () =>
  withQueryServer(async (server) => {
    const model = {
      cluster: 'pve',
      nodes: 3,
      manager: 'proxmox',
      services: ['vm:100'],
      scrapeSeconds: 15,
      changes: [],
    } as const;
    await server.write(modelScrapes(model, 0, NOW_SECONDS));
    await write(server, { cluster: 'down' }, { corosync_up: 1, pacemaker_up: 0 });
    for (const title of [
      'Nodes out of service',
      'DC',
      'Nodes',
      'Pacemaker is responding',
    ]) {
      const panel = findPanel('services', title);
      const listTexts = async (cluster: string) =>
        (await listFields(server, panel, cluster)).map((field) =>
          title === 'DC'
            ? field.name
            : grafana.display(panel, field, field.values.at(-1)),
        );
      expect(await listTexts('pve'), title).toEqual(['only for Pacemaker']);
      expect(await listTexts('down'), title).not.toContain('only for Pacemaker');
    }
  }));
