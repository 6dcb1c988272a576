import type { ExporterConfig } from '../../config/config.ts';
import type { StatusJsonV1 } from '../../http/api/status-v1.ts';
import type { CommandLine } from '../arguments.ts';
import { askRunningExporter, findControlSocketDirectory } from '../running-exporter.ts';
import {
  detectTerminalCapabilities,
  formatJsonLine,
  printAndExit,
  printErrorAndExit,
} from '../terminal.ts';
import { formatStatusText } from './text.ts';

/** How long `status` waits for the running exporter, before it reads the cluster itself. */
const STATUS_REQUEST_TIMEOUT_MS = 6_000;

/**
 * Runs the `status` command. It asks the running exporter, which has the reports of the other
 * nodes, and reads the cluster directly if that fails.
 */
export async function runStatusCommand(
  config: ExporterConfig,
  { demo, json, all }: CommandLine,
): Promise<void> {
  const print = (status: StatusJsonV1): void =>
    printAndExit(
      json
        ? formatJsonLine(status)
        : formatStatusText(status, { ...detectTerminalCapabilities(), listsAll: all }),
      0,
    );
  const directory = await findControlSocketDirectory(config, demo);
  const answer =
    directory === undefined
      ? undefined
      : await askRunningExporter(
          config,
          directory,
          'status',
          undefined,
          STATUS_REQUEST_TIMEOUT_MS,
        );
  if (answer && 'reply' in answer) return print(answer.reply);

  const { readClusterOnce } = await import('../create-monitor.ts');
  const state = await readClusterOnce(config, demo);
  // A refusal says something about this user, but nothing about the cluster.
  if (answer && state.outage === 'refused')
    return printErrorAndExit(
      `Cannot read the status: ${answer.failure.cause}. Corosync also refuses access to this user. Next step: ${answer.failure.command}`,
    );
  const { serializeStatusV1 } = await import('../../http/api/status-v1.ts');
  const { listCurrentProblems } = await import('../../status/problems.ts');
  print({
    ...serializeStatusV1(state, listCurrentProblems(state)),
    exporterUnreachable: answer && {
      cause: answer.failure.cause,
      command: answer.failure.command,
    },
  });
}
