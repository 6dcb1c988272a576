import { once } from 'node:events';
import { rmSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import type { RebootDecision } from '../health/reboot-blockers.ts';
import { log } from '../util/log.ts';
import type { CheckOutput } from './check.ts';

/** Who answers which command, perhaps about one node. */
export interface ControlHandlers {
  check(node?: string): Promise<CheckOutput>;
  'check-now'(node?: string): Promise<CheckOutput>;
  'may-reboot'(node?: string): Promise<RebootDecision>;
}

/** Milliseconds. The exporter reads the cluster twice, and waits for the others. */
const PATIENCE = 12_000;

const socketIn = (folder: string) => join(folder, 'socket');

/** Lets commands on this node ask, without a password or a certificate. */
export function serveControlSocket(folder: string, answers: ControlHandlers): void {
  const server = createServer((socket) => {
    // The client has gone.
    socket.on('error', () => {});
    socket.once('data', async (question) => {
      const [command, node] = `${question}`.split('\n');
      const answer = answers[command as keyof ControlHandlers];
      try {
        socket.end(JSON.stringify(await answer?.(node)));
      } catch (error) {
        log.error('Cannot answer', { command, error: `${error}` });
        socket.destroy();
      }
    });
  });
  server.on('error', ({ message }) =>
    log.warn('Nobody can ask with corosync-exporter may-reboot', { error: message }),
  );
  rmSync(socketIn(folder), { force: true });
  server.listen(socketIn(folder));
}

/** Asks the exporter that runs on this node. */
export async function sendControlRequest<Command extends keyof ControlHandlers>(
  folder: string,
  command: Command,
  node?: string,
): Promise<Awaited<ReturnType<ControlHandlers[Command]>>> {
  const socket = connect(socketIn(folder));
  socket.setTimeout(PATIENCE, () => socket.destroy(new Error('timeout')));
  await once(socket, 'connect');
  socket.write(node === undefined ? command : `${command}\n${node}`);
  return JSON.parse(await text(socket));
}

/** The answer of `may-reboot` if nobody answers. */
export const noAnswer = ({ code }: NodeJS.ErrnoException): RebootDecision => ({
  yes: false,
  reason: code === 'EACCES' ? 'Ask as root.' : silence,
});

const silence =
  'No exporter answers on this node, so nobody would tell the other nodes that it reboots. Start it: systemctl restart corosync-exporter';
