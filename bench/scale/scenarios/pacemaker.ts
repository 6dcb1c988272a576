import { readFileSync, statSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { PacemakerHelperOnCibFile } from '../../../test/helpers/pacemaker-status.ts';
import { currentBuild } from '../../../test/lab/releases.ts';
import {
  buildLargeCib,
  type LargeCibOptions,
} from '../../../test/support/large-cib.ts';
import { getQuantile } from '../../measure.ts';
import type { SimulatedExporterProcess } from '../exporter-process.ts';
import { listIntegers, replaceFile } from '../fixtures.ts';
import type { ScaleScenario, ScaleScenarioRun } from '../scenario.ts';

/** The files of pacemaker-status on node1 of a generated cluster with three nodes. */
export interface SimulatedPacemakerNode {
  /** The node directory, for `run.startExporter()`. */
  readonly directory: string;
  readonly helper: PacemakerHelperOnCibFile;
  /** Returns the content of one of the helper's files. */
  read(name: string): string;
}

/**
 * Publishes the status of a generated cluster with the real crm_mon and the helper of the
 * working tree, and keeps it current. The prediction is empty until the caller runs it.
 */
export async function simulatePacemakerNode(
  run: ScaleScenarioRun,
  options: LargeCibOptions,
): Promise<SimulatedPacemakerNode> {
  const directory = run.createNodeDirectory();
  const output = join(directory, 'run');
  const cib = buildLargeCib(options);
  const helper = new PacemakerHelperOnCibFile(
    currentBuild.pacemakerHelper,
    output,
    cib,
  );
  const { cpuSeconds, peakMemoryMb } = await helper.publishStatus();
  const statusMib = statSync(join(output, 'status.xml')).size / 2 ** 20;
  run.record('size of the status (MiB)', statusMib.toFixed(1));
  run.record('crm_mon and cibadmin (CPU s, peak MB)', `${cpuSeconds}, ${peakMemoryMb}`);
  const writeHeartbeat = (): void => replaceFile(join(output, 'alive'), '\n');
  writeHeartbeat();
  const timer = setInterval(writeHeartbeat, 10_000);
  const refreshServer = createServer((socket) =>
    socket.on('error', () => {}).end('done'),
  ).listen(join(output, 'questions'));
  run.onEnd(() => clearInterval(timer));
  run.onEnd(() => refreshServer.close());
  return {
    directory,
    helper,
    read: (name) => readFileSync(join(output, name), 'utf8'),
  };
}

async function measurePrediction(
  run: ScaleScenarioRun,
  { helper, read }: SimulatedPacemakerNode,
): Promise<void> {
  const { cpuSeconds, peakMemoryMb } = await helper.publishPrediction('node1');
  run.record('prediction (CPU s, peak MB)', `${cpuSeconds}, ${peakMemoryMb}`);
  run.record('runs of crm_simulate', helper.listSimulations().length);
  if (!read('reasons.xml').includes('state="deferred"')) return;
  const proof = await helper.publishRequestedProof();
  run.record(
    'simulated reboot, on request (CPU s, peak MB)',
    `${proof.cpuSeconds}, ${proof.peakMemoryMb}`,
  );
}

/** Records the start of the answer of `check` or `may-reboot`. */
async function recordAnswer(
  run: ScaleScenarioRun,
  exporter: SimulatedExporterProcess,
  ...command: string[]
): Promise<void> {
  const { code, stdout } = await exporter.runCommand(command);
  const [line = ''] = stdout.split(/\n| \|/);
  const text = line.length > 260 ? `${line.slice(0, 260)}…` : line;
  run.record(`\`${command.join(' ')}\``, `exit status ${code}: ${text}`);
}

const pinnedScenario: ScaleScenario = {
  id: 'pinned-500',
  title: '500 pinned Pacemaker resources',
  method:
    'All run on node1, and each has a constraint with the score -INFINITY for node2 and for node3, as the runbook advises.',
  async measure(run) {
    const options = { resourceCount: 500, host: 'node1', condition: 'pinned' } as const;
    const node = await simulatePacemakerNode(run, options);
    await measurePrediction(run, node);
    const explained = node.read('losses.xml').match(/kind="constraint"/g) ?? [];
    run.record('resources recognized as pinned', explained.length);
    const exporter = await run.startExporter({ ...node, nodeCount: 3 });
    await exporter.fetch('/metrics');
    const { body } = await exporter.fetch('/metrics');
    const notReady = body.match(/^pacemaker_failover_ready\{.*\} 0$/gm) ?? [];
    run.record('resources wrongly reported as not ready', notReady.length);
    await recordAnswer(run, exporter, 'may-reboot');
  },
};

const createResourcesScenario = (resourceCount: number): ScaleScenario => ({
  id: `resources-${resourceCount}`,
  title: `${resourceCount.toLocaleString('en')} Pacemaker resources`,
  method:
    'Healthy resources with a monitor, spread over three nodes. Each change replaces the status file.',
  async measure(run) {
    const node = await simulatePacemakerNode(run, { resourceCount });
    const exporter = await run.startExporter({ ...node, nodeCount: 3 });
    await exporter.fetch('/metrics');
    const { body } = await exporter.fetch('/metrics');
    const isUp = /^pacemaker_up 1$/m.test(body);
    run.record('`pacemaker_up`', Number(isUp));
    if (!isUp) return recordAnswer(run, exporter, 'may-reboot');
    const unchanged = await exporter.measureRequest();
    run.record('scrape, nothing has changed (CPU ms)', unchanged.cpuMs);
    const changesCpuMs: number[] = [];
    for (const _ of listIntegers(5)) {
      // The poll loop can get to the change before the scrape does.
      const { cpuMs } = await exporter.measure(() => {
        replaceFile(
          join(node.directory, 'run/status.xml'),
          ` ${node.read('status.xml')}`,
        );
        return exporter.fetch('/metrics');
      });
      changesCpuMs.push(cpuMs);
    }
    run.record(
      'scrape after a change, median of 5 (CPU ms)',
      getQuantile(changesCpuMs, 0.5),
    );
    run.record('page (CPU ms)', (await exporter.measureRequest('/')).cpuMs);
  },
});

const remoteNodesScenario: ScaleScenario = {
  id: 'remote-nodes-200',
  title: '200 Pacemaker remote nodes',
  method:
    'Each remote node runs one resource, and every resource has been probed on every node, which makes a CIB of about 20 MB.',
  async measure(run) {
    const options = { resourceCount: 200, remoteNodeCount: 200 };
    const node = await simulatePacemakerNode(run, options);
    await measurePrediction(run, node);
    const exporter = await run.startExporter({ ...node, nodeCount: 3 });
    await exporter.fetch('/metrics');
    await recordAnswer(run, exporter, 'may-reboot');
  },
};

/** The scenarios with large Pacemaker clusters. 7,000 resources exceed 4 MiB of status. */
export const pacemakerScenarios: readonly ScaleScenario[] = [
  pinnedScenario,
  ...[1_500, 3_000, 5_500, 7_000].map(createResourcesScenario),
  remoteNodesScenario,
];
