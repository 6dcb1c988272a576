import { once } from 'node:events';
import type { Server } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';
import { exitImmediately, returnLargeBlocks } from '../../src/libc.ts';
import type { Config } from '../config/config.ts';
import { describeAccess, readWebConfig, type WebConfig } from '../config/web-config.ts';
import { AlertStore } from '../health/alert-store.ts';
import { AlertTracker } from '../health/alert-tracker.ts';
import { HistoryStore } from '../history/store.ts';
import { createApp } from '../http/app.ts';
import { createWebServer } from '../http/server.ts';
import { logEvent } from '../model/event.ts';
import { log } from '../util/log.ts';
import { version } from '../util/version.ts';
import { runCheck } from './check.ts';
import { serveControlSocket } from './control-socket.ts';
import { createMonitor } from './create-monitor.ts';

/** A disk can hang. */
const DISK_LIMIT = 2_000;

/** Runs the exporter until somebody stops it. */
export async function serve(config: Config, demo: boolean): Promise<void> {
  const web = await readWebConfig(config['web.config.file']);
  returnLargeBlocks();
  const folder = demo ? '' : (process.env.STATE_DIRECTORY ?? '');
  const memory =
    (folder && (await Promise.race([HistoryStore.open(folder), sleep(DISK_LIMIT)]))) ||
    undefined;
  exitOnSignal(memory);
  const judge = new AlertTracker(memory && new AlertStore(folder));
  const cluster = await createMonitor(config, demo, {
    onChange: logEvent,
    memory,
    judge,
  });
  const { port } = config['web.listen-address'];
  const server = createWebServer(await createApp(cluster, port, web), web.tls);
  await listen(server, config['web.listen-address'], web);
  if (folder)
    serveControlSocket(folder, {
      check: async (node) => runCheck(await cluster.read(), node),
      'check-now': async (node) => runCheck(await cluster.read(), node, true),
      'may-reboot': (node) => cluster.acquireRebootLock(node),
    });
  // Not earlier: a start that fails, and is tried every second, must not reach
  // corosync.
  void cluster.watch();
}

function exitOnSignal(memory: HistoryStore | undefined): void {
  for (const signal of ['SIGTERM', 'SIGINT'] as const) {
    process.once(signal, async () => {
      await Promise.race([memory?.end(), sleep(DISK_LIMIT / 2)]);
      // A call that corosync does not answer would keep process.exit() waiting.
      exitImmediately(0);
    });
  }
}

async function listen(
  server: Server,
  address: Config['web.listen-address'],
  web: WebConfig,
): Promise<void> {
  const host = address.host?.replace(/.*:.*/, '[$&]') ?? 'localhost';
  const url = `${web.tls ? 'https' : 'http'}://${host}:${address.port}/`;
  try {
    await once(server.listen(address), 'listening');
    log.info('Listening', { url, access: describeAccess(web), version });
  } catch (error) {
    const text =
      'Cannot listen. End the program that uses the port, or choose another web.listen-address';
    log.error(text, { url, error: (error as NodeJS.ErrnoException).code });
    exitImmediately(1);
  }
}
