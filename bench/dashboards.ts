// Measures how long the queries of each dashboard take over seven days, beside those of a Git revision:
// npm run bench -- dashboards REVISION [DIRECTORY]
// The directory keeps the modelled scrapes for the next run, because they take minutes to store.
import { execFileSync } from 'node:child_process';
import { resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import {
  type Change,
  type ClusterModel,
  delayChanges,
  modelScrapes,
} from '../test/dashboards/cluster-model.ts';
import {
  loadGrafana,
  parsePanels,
  queryPanel,
  readDashboard,
  type View,
} from '../test/dashboards/grafana.ts';
import { INCIDENTS, SERVICES } from '../test/dashboards/incidents.ts';
import { type QueryServer, withQueryServer } from '../test/dashboards/query-server.ts';
import { readProcessCpuMs } from './cpu-time.ts';
import { describeOrigin, table } from './report.ts';

const WEEK_SECONDS = 7 * 86_400;
/** Prometheus refuses samples that are more than an hour older than its newest one. */
const BATCH_SECONDS = 3600;
/** Whole hours, with which all incidents fit into the week. */
const INCIDENT_INTERVAL_SECONDS =
  3600 * Math.floor(WEEK_SECONDS / 3600 / (INCIDENTS.length + 1));
const VIEW: View = { cluster: 'cluster0', fromSeconds: 0, toSeconds: WEEK_SECONDS };

const [revision, directory] = process.argv.slice(2);
if (revision === undefined)
  throw new Error('Usage: npm run bench -- dashboards REVISION [DIRECTORY]');
const grafana = loadGrafana('@grafana/data');

/** Constant values would be unrealistically cheap to decode. */
const LATENCY_NOISE: Change = {
  series: /latency/,
  fromSeconds: 0,
  toSeconds: WEEK_SECONDS,
  apply: (value) => value && value * (1 + Math.random()),
};

/** The first cluster has 16 nodes and every incident. The others have three nodes and one incident. */
function createModel(index: number): ClusterModel {
  const changes = INCIDENTS.flatMap((incident, i) =>
    index === 0 || index % INCIDENTS.length === i
      ? delayChanges(incident.changes, INCIDENT_INTERVAL_SECONDS * (i + 1) + 600)
      : [],
  );
  return {
    cluster: `cluster${index}`,
    nodes: index === 0 ? 16 : 3,
    manager: 'pacemaker',
    services: SERVICES,
    scrapeSeconds: 60,
    changes: [...changes, LATENCY_NOISE],
  };
}

/** Stores 100 clusters. Of all but the first, only the metrics of the overview are needed. */
async function storeWeek(server: QueryServer): Promise<void> {
  const models = Array.from({ length: 100 }, (_, index) => createModel(index));
  const overviewMetrics = new Set(readDashboard('clusters').match(/\w+/g));
  for (let start = 0; start < WEEK_SECONDS; start += BATCH_SECONDS)
    for (const model of models) {
      const names = model.cluster === VIEW.cluster ? undefined : overviewMetrics;
      await server.write(modelScrapes(model, start, start + BATCH_SECONDS, names));
    }
}

async function waitForCompaction({ pid }: QueryServer): Promise<void> {
  let beforeMs: number;
  do {
    beforeMs = readProcessCpuMs(pid);
    await sleep(3000);
  } while (readProcessCpuMs(pid) - beforeMs > 30);
}

/** Runs the queries of all panels one after the other. A failing query ends the benchmark. */
async function measure(
  server: QueryServer,
  json: string,
): Promise<{ elapsedMs: number; cpuMs: number }> {
  const [startMs, startCpuMs] = [performance.now(), readProcessCpuMs(server.pid)];
  for (const panel of parsePanels(json))
    await queryPanel(server, panel, VIEW, grafana.chooseSteps(panel, VIEW));
  return {
    elapsedMs: performance.now() - startMs,
    cpuMs: readProcessCpuMs(server.pid) - startCpuMs,
  };
}

const compare = (oldMs: number, newMs: number): string[] =>
  [oldMs / 1000, newMs / 1000, newMs / oldMs].map((value) => value.toFixed(2));

await withQueryServer(
  async (server) => {
    const lastStep = { start: WEEK_SECONDS, end: WEEK_SECONDS, step: 1 };
    if ((await server.query('up', lastStep)).length === 0) await storeWeek(server);
    await waitForCompaction(server);
    const rows: string[][] = [];
    for (const name of ['clusters', 'cluster', 'services']) {
      const path = `${revision}:dashboards/corosync-${name}.json`;
      const oldJson = execFileSync('git', ['show', path], { encoding: 'utf8' });
      // Otherwise, the first of the two would read the disk for both.
      await measure(server, oldJson);
      const old = await measure(server, oldJson);
      const now = await measure(server, readDashboard(name));
      rows.push([
        name,
        ...compare(old.elapsedMs, now.elapsedMs),
        ...compare(old.cpuMs, now.cpuMs),
      ]);
    }
    const header = ['elapsed', 'CPU'].flatMap((time) => [
      `${time}, ${revision} (s)`,
      `${time}, now (s)`,
      'ratio',
    ]);
    console.log(`${describeOrigin()}\n\n${table(['dashboard', ...header], rows)}`);
  },
  { dataDirectory: directory && resolve(directory) },
);
