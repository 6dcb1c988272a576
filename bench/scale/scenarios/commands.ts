import { fileURLToPath } from 'node:url';
import { buildRelease } from '../../../test/lab/releases.ts';
import { LATEST_RELEASE } from '../../../test/support/releases.ts';
import { sum } from '../../cpu-time.ts';
import type { SimulatedExporterProcess } from '../exporter-process.ts';
import { listIntegers } from '../fixtures.ts';
import { FULL_HISTORY, writeGeneratedHistory } from '../history-file.ts';
import type { ScaleScenario, ScaleScenarioRun } from '../scenario.ts';
import { simulatePacemakerNode } from './pacemaker.ts';

const PACKAGED_SETTINGS = fileURLToPath(
  new URL('../../../config/exporter.yml', import.meta.url),
);
const COMMANDS = [['check'], ['status'], ['history'], ['may-reboot', '--dry-run']];
const ROUTES = ['/metrics', '/', '/api/v1/status', '/api/v1/history', '/http_sd'];
const RUN_COUNT = 15;

/** The kernel counts the time of a finished command in steps of 10 ms, which a median would keep. */
const getMean = (values: readonly number[]): number =>
  Math.round(sum(values) / values.length);

async function measureCommand(
  run: ScaleScenarioRun,
  exporter: SimulatedExporterProcess,
  command: readonly string[],
): Promise<void> {
  const args = [...command, `--config.file=${PACKAGED_SETTINGS}`];
  const releasedProgram = buildRelease(LATEST_RELEASE).exporter;
  const current: number[] = [];
  const released: number[] = [];
  const served: number[] = [];
  for (const _ of listIntegers(RUN_COUNT)) {
    const cost = await exporter.runCommand(args);
    current.push(cost.commandCpuMs);
    served.push(cost.cpuMs);
    released.push((await exporter.runCommand(args, releasedProgram)).commandCpuMs);
  }
  const [currentMs, releasedMs] = [getMean(current), getMean(released)];
  run.record(
    `\`${command.join(' ')}\` (CPU ms)`,
    `${currentMs} against ${releasedMs}: ${(currentMs / releasedMs).toFixed(2)} times (+ ${getMean(served)})`,
  );
}

const createScenario = (resourceCount: number): ScaleScenario => ({
  id: `commands-${resourceCount}`,
  title: `The commands and routes with ${resourceCount} Pacemaker resources`,
  method: `Three nodes with a full history and the packaged exporter.yml. Each figure is the mean of ${RUN_COUNT} runs. A command alternates with that of release ${LATEST_RELEASE}. In brackets: the CPU time of the running exporter.`,
  async measure(run) {
    const node = await simulatePacemakerNode(run, { resourceCount });
    await node.helper.publishPrediction('node1');
    if (node.read('reasons.xml').includes('state="deferred"'))
      await node.helper.publishRequestedProof();
    const earlierRingCount = writeGeneratedHistory(node.directory, {
      ...FULL_HISTORY,
      resourceCount,
    });
    const exporter = await run.startExporter({
      ...node,
      nodeCount: 3,
      earlierRingCount,
    });
    await exporter.fetch('/metrics');
    for (const command of COMMANDS) await measureCommand(run, exporter, command);
    for (const path of ROUTES) {
      const timesMs: number[] = [];
      for (const _ of listIntegers(RUN_COUNT))
        timesMs.push((await exporter.measureRequest(path)).cpuMs);
      run.record(`\`${path}\` (CPU ms)`, getMean(timesMs));
    }
  },
});

/** The scenarios that measure what Nagios, a script or a browser requests again and again. */
export const commandsScenarios: readonly ScaleScenario[] = [10, 500].map(
  createScenario,
);
