import { once } from 'node:events';
import { rm } from 'node:fs/promises';
import { connect, createServer } from 'node:net';
import { text } from 'node:stream/consumers';
import type { WebConfigStatus } from '../config/reloading-web-config.ts';
import {
  decodeCommandInput,
  encodeCommandInput,
} from '../formats/reboot-command-input.ts';
import type { HistoryJsonV1 } from '../http/api/history-v1.ts';
import type { StatusJsonV1 } from '../http/api/status-v1.ts';
import type {
  LockReleaseResult,
  RebootAnswer,
  RebootCommandInput,
} from '../model/reboot.ts';
import { log } from '../util/log.ts';
import type { NagiosCheckResult } from './check/check.ts';
import type { CheckJsonV1 } from './check/json-v1.ts';
import { EmptyReplyError, getControlSocketPath } from './control-socket-failure.ts';

/** The requests that the running exporter accepts on its control socket, by name. */
export interface ControlSocketHandlers {
  status(): Promise<StatusJsonV1>;
  history(maxAgeMs?: string): Promise<HistoryJsonV1>;
  check(node?: string): Promise<NagiosCheckResult>;
  'check-now'(node?: string): Promise<NagiosCheckResult>;
  'check-json'(node?: string): Promise<CheckJsonV1>;
  'check-now-json'(node?: string): Promise<CheckJsonV1>;
  'may-reboot'(node?: string, input?: RebootCommandInput): Promise<RebootAnswer>;
  'reboot-check'(node?: string, input?: RebootCommandInput): Promise<RebootAnswer>;
  'release-lock'(node?: string): Promise<LockReleaseResult>;
  'force-release-lock'(node?: string): Promise<LockReleaseResult>;
  'web-config'(): Promise<WebConfigStatus>;
  'settings-file'(): Promise<SettingsFileStatus>;
}

/** Which settings file the exporter has read at its start. */
export interface SettingsFileStatus {
  /** The absolute path, or undefined if it has read none. */
  readonly file: string | undefined;
}

/** How long a command waits for a reply on the control socket by default. */
const DEFAULT_TIMEOUT_MS = 12_000;
const LISTEN_RETRY_INTERVAL_MS = 10_000;

/**
 * Listens on the Unix socket for local commands, which need no password or certificate. A
 * request is a handler's name and optionally a second line with its argument, such as a node
 * name. The reply is JSON. A reboot request can append the command's own
 * findings to the handler's name, separated by tabs.
 */
export async function serveControlSocket(
  stateDirectory: string,
  handlers: ControlSocketHandlers,
): Promise<void> {
  const path = getControlSocketPath(stateDirectory);
  const server = createServer((socket) => {
    // An error only means that the client has disconnected.
    socket.on('error', () => {});
    socket.once('data', async (request) => {
      const [firstLine = '', argument] = `${request}`.split('\n');
      const [command = '', ...fields] = firstLine.split('\t');
      if (!Object.hasOwn(handlers, command)) return void socket.end();
      try {
        const reply = await handlers[command as keyof ControlSocketHandlers](
          argument,
          decodeCommandInput(fields),
        );
        socket.end(JSON.stringify(reply));
      } catch (error) {
        log.error('Control request failed', { command, error: `${error}` });
        socket.destroy();
      }
    });
  });
  server.once('error', ({ message }) =>
    log.warn(
      'Cannot open the control socket; history and may-reboot will not work on this node',
      {
        error: message,
      },
    ),
  );
  const listen = async (): Promise<void> => {
    // listen() blocks the event loop on a hanging disk, so it waits until the disk has responded.
    // If the old socket cannot be removed, listen() reports that.
    await rm(path, { force: true }).catch(() => {});
    server.listen(path);
  };
  server.on('error', () => {
    if (!server.listening) setTimeout(listen, LISTEN_RETRY_INTERVAL_MS).unref();
  });
  await listen();
}

/** Sends a request to the exporter that runs on this node, and resolves to its reply. */
export async function sendControlRequest<Command extends keyof ControlSocketHandlers>(
  stateDirectory: string,
  command: Command,
  argument?: string,
  {
    timeoutMs = DEFAULT_TIMEOUT_MS,
    input = {},
  }: { timeoutMs?: number | undefined; input?: RebootCommandInput } = {},
): Promise<Awaited<ReturnType<ControlSocketHandlers[Command]>>> {
  const socket = connect(getControlSocketPath(stateDirectory));
  socket.setTimeout(timeoutMs, () => socket.destroy(new Error('timeout')));
  await once(socket, 'connect');
  const firstLine = [command, ...encodeCommandInput(input)].join('\t');
  socket.write(argument === undefined ? firstLine : `${firstLine}\n${argument}`);
  const reply = await text(socket);
  if (reply === '') throw new EmptyReplyError();
  return JSON.parse(reply);
}
