import { fileURLToPath } from 'node:url';
import { sum } from '../../cpu-time.ts';
import { listIntegers } from '../fixtures.ts';
import { FULL_HISTORY, writeGeneratedHistory } from '../history-file.ts';
import type { ScaleScenario } from '../scenario.ts';
import { simulatePacemakerNode } from './pacemaker.ts';

const PACKAGED_SETTINGS = fileURLToPath(
  new URL('../../../config/exporter.yml', import.meta.url),
);
const COMMANDS = [['check'], ['status'], ['history'], ['may-reboot', '--dry-run']];
const RUN_COUNT = 15;

/** The kernel counts the time of a finished command in steps of 10 ms, which a median would keep. */
const getMean = (values: readonly number[]): number =>
  Math.round(sum(values) / values.length);

/** The scenario that measures the commands, which Nagios or a script runs again and again. */
export const commandsScenario: ScaleScenario = {
  id: 'commands',
  title: 'The commands',
  method: `Three nodes with ten resources and a full history. Each figure is the mean of ${RUN_COUNT} runs, which alternate between no settings file and the packaged exporter.yml. In brackets: the CPU time of the running exporter.`,
  async measure(run) {
    const resourceCount = 10;
    const node = await simulatePacemakerNode(run, { resourceCount });
    await node.helper.publishPrediction('node1');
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
    for (const command of COMMANDS) {
      const plain: number[] = [];
      const packaged: number[] = [];
      const served: number[] = [];
      for (const _ of listIntegers(RUN_COUNT)) {
        plain.push((await exporter.runCommand(...command)).commandCpuMs);
        const cost = await exporter.runCommand(
          ...command,
          `--config.file=${PACKAGED_SETTINGS}`,
        );
        packaged.push(cost.commandCpuMs);
        served.push(cost.cpuMs);
      }
      const [plainMs, packagedMs] = [getMean(plain), getMean(packaged)];
      run.record(
        `\`${command.join(' ')}\` (CPU ms)`,
        `${plainMs} and ${packagedMs}: ${(packagedMs / plainMs).toFixed(2)} times (+ ${getMean(served)})`,
      );
    }
  },
};
