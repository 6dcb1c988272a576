import type { ExporterConfig } from '../../config/config.ts';
import type { HistoryJsonV1 } from '../../http/api/history-v1.ts';
import type { CommandLine } from '../arguments.ts';
import { askRunningExporter, findControlSocketDirectory } from '../running-exporter.ts';
import {
  detectTerminalCapabilities,
  formatJsonLine,
  printAndExit,
  printErrorAndExit,
} from '../terminal.ts';
import { formatHistoryText } from './text.ts';

/**
 * Runs the `history` command. It needs the running exporter, which completes the local
 * history with the records of the other nodes.
 */
export async function runHistoryCommand(
  config: ExporterConfig,
  { demo, json, sinceMs }: CommandLine,
): Promise<void> {
  const print = (history: HistoryJsonV1): void =>
    printAndExit(
      json
        ? formatJsonLine(history)
        : formatHistoryText(history, detectTerminalCapabilities()),
      0,
    );
  const directory = await findControlSocketDirectory(config, demo);
  if (directory === undefined) {
    const { serializeHistoryV1 } = await import('../../http/api/history-v1.ts');
    const { readClusterOnce } = await import('../create-monitor.ts');
    return print(serializeHistoryV1(await readClusterOnce(config, demo), sinceMs));
  }
  const answer = await askRunningExporter(
    config,
    directory,
    'history',
    sinceMs?.toString(),
  );
  if ('reply' in answer) return print(answer.reply);
  const alternative = config['metrics-only']
    ? 'Only an exporter without that setting has a history'
    : 'The exporters on the other nodes also have a history';
  printErrorAndExit(
    `Cannot read the history: ${answer.failure.cause}. ${alternative}. Next step: ${answer.failure.command}`,
  );
}
