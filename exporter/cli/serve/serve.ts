import { rmSync } from 'node:fs';
import { resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { exitImmediately, returnLargeBlocks } from '../../../src/libc.ts';
import { type ExporterConfig, namesNodesOrResources } from '../../config/config.ts';
import { ReloadingWebConfig } from '../../config/reloading-web-config.ts';
import { AlertTimerStore } from '../../health/alert-store.ts';
import { AlertTracker } from '../../health/alert-tracker.ts';
import { bootId } from '../../history/clocks/clock.ts';
import { HistoryStore } from '../../history/storing/store.ts';
import { createExpressApp } from '../../http/app.ts';
import { createWebServer } from '../../http/server.ts';
import { logEvent } from '../../model/event-logging.ts';
import { RebootLockFileStore } from '../../reboot/lock/store.ts';
import { log } from '../../util/log.ts';
import { serveControlSocket } from '../control-socket.ts';
import { createClusterMonitor } from '../create-monitor.ts';
import { logUnmatchedCheckOverrides } from '../unused-overrides.ts';
import { createControlSocketHandlers } from './control-handlers.ts';
import { createDemoSocketDirectory } from './demo-directory.ts';
import { listenAndLog } from './listen.ts';
import { findUsableStateDirectory } from './state-directory.ts';
import { startWatchdogKeepAlives } from './systemd-watchdog.ts';

// A hanging disk or a frozen Corosync must not prevent the exporter from stopping.
const HISTORY_SAVE_TIMEOUT_MS = 10_000;
const EXIT_TIMEOUT_MS = 1_000;

type ExitTask = () => unknown;

/** Starts the web server, the control socket and the poll loop. They run until a signal. */
export async function startExporterDaemon(
  config: ExporterConfig,
  demo: boolean,
  configFile: string | undefined,
): Promise<void> {
  const settingsFile = configFile && resolve(configFile);
  const web = await ReloadingWebConfig.open(config['web.config.file']);
  returnLargeBlocks();
  const isMetricsOnly = config['metrics-only'];
  const stateDirectory =
    demo || isMetricsOnly ? undefined : await findUsableStateDirectory();
  const history = stateDirectory ? await HistoryStore.open(stateDirectory) : undefined;
  const exitTasks: ExitTask[] = [];
  exitOnSignal(exitTasks, history);
  // The timers and the lock are read synchronously, so only from a disk that has just responded.
  const alertStore =
    history?.hasDiskResponded && stateDirectory
      ? new AlertTimerStore(stateDirectory)
      : undefined;
  const lockStore =
    history?.hasDiskResponded && stateDirectory
      ? new RebootLockFileStore(stateDirectory, bootId)
      : undefined;
  const monitor = await createClusterMonitor(config, demo, {
    onEvent: logEvent,
    historyStore: history,
    lockStore,
    alertTracker: new AlertTracker(alertStore),
  });
  exitTasks.push(() => monitor.prepareExit());
  const app = createExpressApp(monitor, {
    web,
    port: config['web.listen-address'].port,
    metricsPath: config['web.telemetry-path'],
    allowsLocking: config['web.reboot-lock'],
    isMetricsOnly,
    servesHaClusterMetrics: config['ha-cluster-metrics'],
  });
  for (const address of config.listenAddresses) {
    const isListening = await listenAndLog(createWebServer(app, web), address, {
      web: web.current,
      settingsFile,
      isDemo: demo,
    });
    if (!isListening) exitImmediately(1);
  }
  web.watch();
  const socketDirectory =
    demo && !isMetricsOnly ? createDemoSocketDirectory(config) : stateDirectory;
  if (socketDirectory)
    void serveControlSocket(
      socketDirectory,
      createControlSocketHandlers(monitor, web, settingsFile),
    );
  if (socketDirectory && demo)
    exitTasks.push(() => rmSync(socketDirectory, { recursive: true, force: true }));
  // A failed background task, such as a reply to a peer, must not end the monitoring.
  process.on('unhandledRejection', (error) =>
    log.error('Background task failed', {
      error: (error as Error)?.stack ?? `${error}`,
    }),
  );
  startWatchdogKeepAlives();
  // Corosync is contacted last, because systemd repeats a failed start indefinitely.
  void monitor.watch();
  if (namesNodesOrResources(config)) logUnmatchedCheckOverrides(monitor);
}

function exitOnSignal(
  tasks: readonly ExitTask[],
  history: HistoryStore | undefined,
): void {
  for (const signal of ['SIGTERM', 'SIGINT'] as const) {
    process.once(signal, async () => {
      const saved = history?.recordExit().catch(() => {});
      const done = Promise.allSettled(tasks.map((task) => task()));
      await Promise.race([done, sleep(EXIT_TIMEOUT_MS)]);
      // Without this record, a reboot that no peer sees would be reported as a crash.
      await Promise.race([saved, sleep(HISTORY_SAVE_TIMEOUT_MS)]);
      // process.exit() would wait for a call that a frozen Corosync never answers.
      exitImmediately(0);
    });
  }
}
