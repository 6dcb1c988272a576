import { statSync } from 'node:fs';
import { join } from 'node:path';
import { listIntegers, replaceFile } from '../fixtures.ts';
import {
  FULL_HISTORY,
  type GeneratedHistoryOptions,
  writeGeneratedHistory,
} from '../history-file.ts';
import type { ScaleScenario, ScaleScenarioRun } from '../scenario.ts';
import { SimulatedProxmoxCluster } from '../simulated-proxmox.ts';
import { simulateDrbd } from './drbd.ts';
import { simulatePacemakerNode } from './pacemaker.ts';

const CHANGE_COUNT = 20;
const METHOD = `The history is full, and ha-cluster-metrics is on. Each of ${CHANGE_COUNT} changes is followed by a scrape, and every fifth by the page and the JSON routes too.`;

/** An input that is just below its limit in docs/limits.md. */
interface InputAtLimit {
  readonly directory: string;
  /** The files whose size is recorded, relative to the directory. */
  readonly files: readonly string[];
  /** The metric that is 1 if the exporter has accepted the input. */
  readonly upMetric: string;
  readonly history?: GeneratedHistoryOptions;
  /** More lines of exporter.yml. */
  readonly settings?: string;
  /** Changes the input. Returns the new members, if they change too. */
  change(index: number): Promise<readonly number[] | undefined>;
}

/** Throws if the exporter ends, or rejects the input. */
async function measureSurvival(
  run: ScaleScenarioRun,
  input: InputAtLimit,
): Promise<void> {
  const { directory, files, upMetric, history = FULL_HISTORY, settings = '' } = input;
  const earlierRingCount = writeGeneratedHistory(directory, history);
  for (const file of files)
    run.record(
      `${file} (MiB)`,
      (statSync(join(directory, file)).size / 2 ** 20).toFixed(2),
    );
  const exporter = await run.startExporter({
    directory,
    nodeCount: 3,
    earlierRingCount,
    settings: `ha-cluster-metrics: true\n${settings}`,
    cpuLimitSeconds: 600,
  });
  let [acceptedCount, alertCount] = [0, 0];
  for (const index of listIntegers(CHANGE_COUNT)) {
    const members = await input.change(index);
    if (members) await exporter.changeCluster({ members });
    const { body } = await exporter.measureRequest();
    if (body.includes(`\n${upMetric} 1\n`)) acceptedCount += 1;
    alertCount = Math.max(
      alertCount,
      body.split('\ncorosync_health_check{').length - 1,
    );
    if (index % 5 === 0)
      for (const path of ['/', '/api/v1/status', '/api/v1/history'])
        await exporter.measureRequest(path);
  }
  if (acceptedCount === 0) throw new Error(`${upMetric} was never 1`);
  run.record('changes survived', CHANGE_COUNT);
  run.record(`scrapes with \`${upMetric}\` 1`, acceptedCount);
  run.record('most alerts', alertCount);
}

const createPacemakerScenario = (
  id: string,
  resourceCount: number,
  condition?: 'failed',
): ScaleScenario => ({
  id,
  title: `At the limit: ${resourceCount.toLocaleString('en')} ${condition ?? 'healthy'} Pacemaker resources`,
  method: `They have the default operations of pcs. Each change replaces the status, and every other one the configuration too. ${METHOD}`,
  async measure(run) {
    const options = {
      resourceCount,
      hasPcsOperations: true,
      ...(condition && { condition }),
    };
    const { directory, read } = await simulatePacemakerNode(run, options);
    await measureSurvival(run, {
      directory,
      files: ['run/status.xml', 'run/configuration.xml'],
      upMetric: 'pacemaker_up',
      async change(index) {
        for (const name of index % 2
          ? ['status.xml', 'configuration.xml']
          : ['status.xml'])
          replaceFile(join(directory, 'run', name), ` ${read(name)}`);
        return undefined;
      },
    });
  },
});

const createDrbdScenario = (id: string, resourceCount: number): ScaleScenario => ({
  id,
  title: `At the limit: ${resourceCount.toLocaleString('en')} DRBD resources with three replicas`,
  method: `All of them lose a replica, lose quorum and recover, in turn. ${METHOD}`,
  async measure(run) {
    const directory = run.createNodeDirectory();
    const publish = simulateDrbd(run, directory, resourceCount);
    await publish('connected');
    await measureSurvival(run, {
      directory,
      files: ['run/drbd'],
      upMetric: 'drbd_up',
      async change(index) {
        await publish(['cut3', 'reconnecting', 'connected'][index % 3] ?? '');
        return undefined;
      },
    });
  },
});

const GUEST_COUNT = 14_000;

const proxmoxScenario: ScaleScenario = {
  id: 'limit-proxmox',
  title: `At the limit: ${GUEST_COUNT.toLocaleString('en')} guests`,
  method: `They have affinity rules and local disks, so none can fail over. In each change, a guest migrates. ${METHOD}`,
  async measure(run) {
    const directory = run.createNodeDirectory();
    const proxmox = new SimulatedProxmoxCluster(run, {
      directory,
      nodeCount: 3,
      guestCount: GUEST_COUNT,
      hasAffinityRules: true,
      hasLocalDisks: true,
    });
    await proxmox.publish();
    await measureSurvival(run, {
      directory,
      files: ['run/proxmox'],
      upMetric: 'proxmox_ha_up',
      async change(index) {
        proxmox.statusOverrides.set(100 + index, { state: 'migrate', target: 'node1' });
        await proxmox.publish();
        return undefined;
      },
    });
  },
};

const filesScenario: ScaleScenario = {
  id: 'limit-files',
  title: 'At the limit: the history file and exporter.yml',
  method: `The history file has nearly 3,000 membership records and 50,000 lines, and exporter.yml has 3,000 overrides. In each change, a node leaves or joins. ${METHOD}`,
  async measure(run) {
    const directory = run.createNodeDirectory();
    const overrides = listIntegers(3_000).map(
      (i) => `  PacemakerResourceDown service${i}: 20m\n`,
    );
    await measureSurvival(run, {
      directory,
      files: ['state/story'],
      upMetric: 'corosync_up',
      history: { ...FULL_HISTORY, fencingCount: 590, movedCount: 70 },
      settings: `checks:\n${overrides.join('')}`,
      change: async (index) => (index % 2 ? [1, 2, 3] : [1, 2]),
    });
  },
};

/** The scenarios that fail if an input within its limit ends the exporter. */
export const limitScenarios: readonly ScaleScenario[] = [
  createPacemakerScenario('limit-pacemaker-healthy', 5_900),
  createPacemakerScenario('limit-pacemaker-failed', 1_900, 'failed'),
  createDrbdScenario('limit-drbd', 10_000),
  // Each has up to two alerts, and all of them are kept.
  createDrbdScenario('limit-alerts', 2_990),
  proxmoxScenario,
  filesScenario,
];
