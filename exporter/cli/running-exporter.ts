import type { ExporterConfig } from '../config/config.ts';
import { type ControlSocketHandlers, sendControlRequest } from './control-socket.ts';
import {
  type ControlSocketFailure,
  explainControlSocketFailure,
} from './control-socket-failure.ts';
import { findDemoSocketDirectory } from './serve/demo-directory.ts';
import {
  getStateDirectory,
  isControlSocketListening,
} from './serve/state-directory.ts';

/** A running exporter's reply to a request, or why it could not be asked. */
export type ExporterReplyOrFailure<Reply> =
  { readonly reply: Reply } | { readonly failure: ControlSocketFailure };

/**
 * Returns the directory with the control socket that a command should use: the state
 * directory, or with `--demo` that of the demo server. Undefined if no demo server runs.
 */
export async function findControlSocketDirectory(
  config: ExporterConfig,
  demo: boolean,
): Promise<string | undefined> {
  if (!demo) return getStateDirectory();
  const directory = findDemoSocketDirectory(config);
  return directory && (await isControlSocketListening(directory))
    ? directory
    : undefined;
}

/** Sends a request to the running exporter, and returns its reply or explains the failure. */
export async function askRunningExporter<Command extends keyof ControlSocketHandlers>(
  config: ExporterConfig,
  directory: string,
  command: Command,
  argument: string | undefined,
  timeoutMs?: number,
): Promise<
  ExporterReplyOrFailure<Awaited<ReturnType<ControlSocketHandlers[Command]>>>
> {
  try {
    return {
      reply: await sendControlRequest(directory, command, argument, { timeoutMs }),
    };
  } catch (error) {
    return {
      failure: explainControlSocketFailure(directory, error, config['metrics-only']),
    };
  }
}

/** Says on stderr that `--demo` is missing, if a demo server runs and the real exporter does not. */
export async function suggestDemoFlagIfOnlyDemoRuns(
  config: ExporterConfig,
): Promise<void> {
  const isDemoRunning = (await findControlSocketDirectory(config, true)) !== undefined;
  if (isDemoRunning && !(await isControlSocketListening(getStateDirectory())))
    console.error('corosync-exporter: a demo is running. To ask it, add --demo');
}
