import type { ExporterConfig } from '../../config/config.ts';
import type { CommandLine } from '../arguments.ts';
import type { ControlSocketFailure } from '../control-socket-failure.ts';
import { askRunningExporter, findControlSocketDirectory } from '../running-exporter.ts';
import { escapeControlCharacters, formatJsonLine, printAndExit } from '../terminal.ts';
import type { NagiosCheckResult } from './check.ts';
import type { CheckJsonV1 } from './json-v1.ts';

/**
 * How long the `check` command waits for the running exporter to reply. It leaves time to
 * read the cluster directly instead, within the 10 s timeout of NRPE.
 */
const CHECK_REQUEST_TIMEOUT_MS = 4_000;
const UNKNOWN_EXIT_STATUS = 3;

/**
 * Runs the `check` command. It asks the running exporter, which has the alert timers, the
 * history and the reports of other nodes, and reads the cluster directly if that fails.
 */
export async function runCheckCommand(
  config: ExporterConfig,
  { demo, node, now, json }: CommandLine,
): Promise<void> {
  const directory = await findControlSocketDirectory(config, demo);
  let failure: ControlSocketFailure | undefined;
  if (directory !== undefined) {
    const name = now ? 'check-now' : 'check';
    const request = json ? (`${name}-json` as const) : name;
    const answer = await askRunningExporter(
      config,
      directory,
      request,
      node,
      CHECK_REQUEST_TIMEOUT_MS,
    );
    if ('reply' in answer) return printResultAndExit(answer.reply);
    failure = answer.failure;
  }
  const { buildCheckJsonV1, buildNagiosCheckResult } = await import('./check.ts');
  const { readClusterOnce } = await import('../create-monitor.ts');
  const build = json ? buildCheckJsonV1 : buildNagiosCheckResult;
  printResultAndExit(build(await readClusterOnce(config, demo), node, true, failure));
}

function printResultAndExit(result: NagiosCheckResult | CheckJsonV1): void {
  if ('output' in result)
    printAndExit(
      `${result.output.split('\n').map(escapeControlCharacters).join('\n')}\n`,
      result.status,
      UNKNOWN_EXIT_STATUS,
    );
  else printAndExit(formatJsonLine(result), result.exitStatus, UNKNOWN_EXIT_STATUS);
}
