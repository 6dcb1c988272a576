import { execFile } from 'node:child_process';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';

const RUNNER = fileURLToPath(new URL('run_pacemaker_helper_once.py', import.meta.url));

/** The CPU time of one step of pacemaker-status, and the memory of its largest process. */
export interface PacemakerHelperCost {
  readonly cpuSeconds: number;
  readonly peakMemoryMb: number;
}

/**
 * Runs the steps of a built pacemaker-status on a CIB file instead of a cluster, with the real
 * crm_mon and crm_simulate. It contacts no daemon.
 */
export class PacemakerHelperOnCibFile {
  readonly #helper: string;
  readonly #privateDirectory: string;

  /** `helper` is the path of the program, which writes its files to `outputDirectory`. */
  constructor(helper: string, outputDirectory: string, cib: string) {
    this.#helper = helper;
    this.#privateDirectory = join(outputDirectory, 'private');
    mkdirSync(this.#privateDirectory, { recursive: true });
    writeFileSync(join(this.#privateDirectory, 'cib.xml'), cib);
    const tools = {
      crm_node: 'echo "$LOCAL_NODE"',
      'corosync-cmapctl': 'exit 1',
      crm_simulate: 'echo "$*" >>simulations; PATH=$TOOL_PATH exec crm_simulate "$@"',
    };
    for (const [name, script] of Object.entries(tools))
      writeFileSync(join(this.#privateDirectory, name), `#!/bin/sh\n${script}\n`, {
        mode: 0o755,
      });
  }

  /** Writes status.xml and configuration.xml, and a current prediction without findings. */
  publishStatus(): Promise<PacemakerHelperCost> {
    return this.#run('status', '');
  }

  /** Writes reasons.xml and losses.xml as the helper on `node` would. It needs the status. */
  publishPrediction(node: string): Promise<PacemakerHelperCost> {
    writeFileSync(join(this.#privateDirectory, 'simulations'), '');
    return this.#run('prediction', node);
  }

  /** Simulates the reboot that the last prediction has deferred, as after a request. */
  publishRequestedProof(): Promise<PacemakerHelperCost> {
    return this.#run('request', '');
  }

  /** Lists the arguments of each run of crm_simulate in the last prediction. */
  listSimulations(): string[] {
    const log = readFileSync(join(this.#privateDirectory, 'simulations'), 'utf8');
    return log.split('\n').filter(Boolean);
  }

  async #run(step: string, node: string): Promise<PacemakerHelperCost> {
    const cwd = this.#privateDirectory;
    const env = {
      ...process.env,
      PATH: `${cwd}:${process.env.PATH}`,
      TOOL_PATH: process.env.PATH,
      CIB_file: join(cwd, 'cib.xml'),
      CIB_shadow_dir: cwd,
      LOCAL_NODE: node,
      LC_ALL: 'C',
      TZ: 'UTC',
    };
    const args = [RUNNER, this.#helper, step];
    const { stdout } = await promisify(execFile)('python3', args, { cwd, env });
    return JSON.parse(stdout);
  }
}
