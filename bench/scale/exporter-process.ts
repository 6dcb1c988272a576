import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { get, type IncomingMessage } from 'node:http';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { EXPORTER_PATH } from '../../test/lab/exporter.ts';
import {
  type CommandResult,
  collectOutput,
  PIPED_SPAWN_OPTIONS,
  readProcFile,
} from '../../test/lab/processes.ts';
import { findFreePort } from '../../test/support/free-port.ts';
import { readExitedChildrenCpuMs, readProcessCpuMs } from '../cpu-time.ts';
import { readMemoryMb, replaceFile } from './fixtures.ts';

const DAEMON = fileURLToPath(new URL('daemon.mjs', import.meta.url));
/** An exporter that has used no CPU time for this long has finished its background work. */
const IDLE_INTERVAL_MS = 600;

/** The simulated node on which an exporter is measured. */
export interface SimulatedNodeOptions {
  /**
   * The directory of the node. The exporter reads the helpers' files from `run`, keeps its
   * state in `state`, and takes DRBD for loaded if the file `proc-drbd` exists.
   */
  readonly directory: string;
  /** The size of the cluster. The nodes are named node1, node2 and so on. */
  readonly nodeCount: number;
  /** The Corosync ID of this node. The default is 1. */
  readonly localId?: number;
  /** The content of exporter.yml. */
  readonly settings?: string;
  /** The number of rings that Corosync has formed before, as a stored history may need. */
  readonly earlierRingCount?: number;
  /** The CPU time after which the exporter is killed. The default is 120. */
  readonly cpuLimitSeconds?: number;
}

/** A change of the simulated cluster. */
export interface SimulatedClusterChange {
  /** The IDs of the nodes in the new membership. */
  readonly members?: readonly number[];
  /** How long Corosync takes for each call from now on. */
  readonly corosyncDelayMs?: number;
  /** Keys of cmap to set, as a reload does. */
  readonly cmapKeys?: Readonly<Record<string, string | number>>;
}

/** The status and body of an HTTP response. */
export interface HttpResponse {
  readonly status: number | undefined;
  readonly body: string;
}

/** The result of a task, with its duration and the CPU time that the exporter used meanwhile. */
export type WithCost<Result> = Result & {
  readonly cpuMs: number;
  readonly elapsedMs: number;
};

/**
 * The real daemon, with the flags of its first line, on a simulated Corosync.
 * If the environment variable PROFILE names a directory, `stop()` writes a CPU profile there.
 */
export class SimulatedExporterProcess {
  readonly child: ChildProcess;
  /** Everything that the exporter has logged. */
  log = '';
  readonly port: number;
  readonly #environment: NodeJS.ProcessEnv;
  /** Rejects with the cause when the process has ended. */
  readonly #exited: Promise<never>;

  /** Starts the daemon, and resolves when it listens. */
  static async start(options: SimulatedNodeOptions): Promise<SimulatedExporterProcess> {
    const exporter = new SimulatedExporterProcess(options, await findFreePort());
    await exporter.#receiveMessage();
    return exporter;
  }

  private constructor(options: SimulatedNodeOptions, port: number) {
    const { directory, nodeCount, localId = 1, settings = '' } = options;
    const { earlierRingCount = 0, cpuLimitSeconds = 120 } = options;
    const settingsFile = join(directory, 'exporter.yml');
    replaceFile(settingsFile, settings);
    const args = [`--web.listen-address=127.0.0.1:${port}`];
    if (settings) args.push(`--config.file=${settingsFile}`);
    const [shebang = ''] = readFileSync(EXPORTER_PATH, 'utf8').split('\n', 1);
    const flags: string[] = shebang.match(/--\S+/g) ?? [];
    const { PROFILE } = process.env;
    if (PROFILE) flags.push('--cpu-prof', `--cpu-prof-dir=${PROFILE}`);
    this.port = port;
    this.#environment = {
      ...process.env,
      // With this variable, Node.js parses all root certificates at each start.
      NODE_EXTRA_CA_CERTS: undefined,
      UV_THREADPOOL_SIZE: '8',
      STATE_DIRECTORY: join(directory, 'state'),
    };
    const daemonOptions = JSON.stringify({
      directory,
      nodeCount,
      localId,
      earlierRingCount,
      args,
    });
    const command = [process.execPath, ...flags, DAEMON, EXPORTER_PATH, daemonOptions];
    this.child = spawn(
      'prlimit',
      [`--cpu=${cpuLimitSeconds}`, '--core=0', ...command],
      {
        env: this.#environment,
        stdio: ['ignore', 'ignore', 'pipe', 'ipc'],
      },
    );
    this.child.stderr?.on('data', (chunk) => {
      this.log += chunk;
    });
    this.#exited = once(this.child, 'close').then(([code, signal]) => {
      throw new Error(this.#describeExit(code, signal));
    });
    this.#exited.catch(() => {});
  }

  /** The highest resident memory of the process so far, in MB. */
  get peakMemoryMb(): number {
    return readMemoryMb(this.child.pid, 'VmHWM');
  }

  /** The CPU time that the process has used since its start. */
  get totalCpuMs(): number {
    return Math.round(readProcessCpuMs(this.child.pid as number));
  }

  /** Changes the cluster, and resolves when that is done. */
  async changeCluster(change: SimulatedClusterChange): Promise<void> {
    this.child.send(change, () => {});
    await this.#receiveMessage();
  }

  /** Requests a path on a new connection. */
  async fetch(path: string): Promise<HttpResponse> {
    const request = get({ host: '127.0.0.1', port: this.port, path, agent: false });
    const [response] = (await once(request, 'response')) as [IncomingMessage];
    request.on('error', () => {});
    return { status: response.statusCode, body: await text(response) };
  }

  /** Runs a task and measures its cost. If the exporter dies, it rejects with the cause. */
  async measure<Result extends object>(
    task: () => Promise<Result>,
  ): Promise<WithCost<Result>> {
    const readCpuMs = (): number => readProcessCpuMs(this.child.pid as number);
    try {
      const [cpuBeforeMs, startedAt] = [readCpuMs(), performance.now()];
      const result = await task();
      return {
        ...result,
        cpuMs: Math.round(readCpuMs() - cpuBeforeMs),
        elapsedMs: Math.round(performance.now() - startedAt),
      };
    } catch (error) {
      await Promise.race([this.#exited, sleep(5_000)]);
      throw error;
    }
  }

  /** Requests a path, by default /metrics, and measures the cost. */
  measureRequest(path = '/metrics'): Promise<WithCost<HttpResponse>> {
    return this.measure(() => this.fetch(path));
  }

  /** Makes a change, and waits until the exporter has done any work that this causes. */
  measureReaction(change: () => Promise<unknown>): Promise<WithCost<object>> {
    return this.measure(async () => {
      await change();
      for (let isBusy = true; isBusy;) {
        const { cpuMs } = await this.measure(() => sleep(IDLE_INTERVAL_MS, {}));
        isBusy =
          cpuMs > 2 || /\) R /.test(readProcFile(`/proc/${this.child.pid}/stat`));
      }
      return {};
    });
  }

  /** Runs a command, such as `check --now`, against this daemon. No other child may end meanwhile. */
  runCommand(
    args: readonly string[],
    program = EXPORTER_PATH,
  ): Promise<WithCost<CommandResult & { readonly commandCpuMs: number }>> {
    const options = { ...PIPED_SPAWN_OPTIONS, env: this.#environment };
    return this.measure(async () => {
      const beforeMs = readExitedChildrenCpuMs(process.pid);
      const result = await collectOutput(spawn(program, args, options));
      return {
        ...result,
        commandCpuMs: readExitedChildrenCpuMs(process.pid) - beforeMs,
      };
    });
  }

  /** Ends the process, and waits for that. */
  async stop(): Promise<void> {
    if (this.child.connected) this.child.send({ exit: true }, () => {});
    await this.#exited.catch(() => {});
  }

  async #receiveMessage(): Promise<readonly string[]> {
    const [message] = await Promise.race([once(this.child, 'message'), this.#exited]);
    return message;
  }

  #describeExit(code: number | null, signal: string | null): string {
    if (/heap out of memory|heap limit/.test(this.log)) return 'out of memory';
    if (signal === 'SIGKILL' || signal === 'SIGXCPU') return 'too much CPU time';
    return `exit with ${code ?? signal}: ${this.log.trim().split('\n').at(-1)}`;
  }
}
