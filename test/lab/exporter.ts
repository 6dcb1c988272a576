import type { ChildProcess, SpawnOptions } from 'node:child_process';
import { existsSync, readdirSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import type { Lab } from './lab.ts';

/** The built program. */
export const program = fileURLToPath(
  new URL('../../dist/exporter/main.js', import.meta.url),
);

export interface Scrape {
  /** Milliseconds. */
  readonly took: number;
  readonly body: string;
  /**
   * The value of a series, written as in the exposition; undefined if it is not there.
   */
  value(series: string): number | undefined;
}

/** How its service starts it: with a folder that outlives restarts. */
export const withStateDir = (lab: Lab, nodeid: number): SpawnOptions => ({
  env: { ...process.env, STATE_DIRECTORY: lab.node(nodeid).stateDir },
});

/** The settings of the exporter on a node, if it has any. */
export const configFilePath = (lab: Lab, nodeid: number): string =>
  join(dirname(lab.node(nodeid).configFile), 'exporter.yml');

const clock = new URL('clock.mjs', import.meta.url).href;

/** Also with the clock of its node, which can be wrong. */
export function withClock(lab: Lab, nodeid: number): SpawnOptions {
  const { env } = withStateDir(lab, nodeid);
  return { env: { ...env, NODE_OPTIONS: `--import ${clock}` } };
}

/** An exporter that runs on a node of a lab. */
export class Exporter {
  readonly nodeid: number;
  readonly process: ChildProcess;
  /** Its log. */
  readonly lines: string[] = [];
  readonly #lab: Lab;

  /** `prefix` is a command that starts it. */
  constructor(
    lab: Lab,
    nodeid: number,
    options: SpawnOptions = {},
    prefix: readonly string[] = [],
  ) {
    this.#lab = lab;
    this.nodeid = nodeid;
    const file = configFilePath(lab, nodeid);
    const flags = existsSync(file) ? [`--config.file=${file}`] : [];
    const [command = program, ...args] = [...prefix, program, ...flags];
    this.process = lab.spawn(nodeid, command, args, {
      stdio: ['ignore', 'ignore', 'pipe'],
      ...options,
    });
    let rest = '';
    this.process.stderr?.setEncoding('utf8').on('data', (text: string) => {
      const lines = (rest + text).split('\n');
      rest = lines.pop() ?? '';
      this.lines.push(...lines);
    });
  }

  /** Starts one on each node and waits until all of them have met. */
  static async onAll(
    lab: Lab,
    options: typeof withStateDir = () => ({}),
  ): Promise<Exporter[]> {
    const exporters = lab.nodes.map(
      ({ nodeid }) => new Exporter(lab, nodeid, options(lab, nodeid)),
    );
    for (const exporter of exporters) await exporter.until(hasMetAll(lab));
    return exporters;
  }

  async scrape(path = '/metrics'): Promise<Scrape> {
    const curl = [
      '-s',
      '--max-time',
      '30',
      '-w',
      '\n%{time_total}',
      `localhost:15405${path}`,
    ];
    const { stdout, code } = await this.#lab.exec(this.nodeid, 'curl', curl);
    if (code !== 0)
      throw new Error(`node ${this.nodeid} does not answer\n${this.lines.join('\n')}`);
    const end = stdout.lastIndexOf('\n');
    const body = stdout.slice(0, end);
    const value = (series: string) => {
      const line = body.split('\n').find((each) => each.startsWith(`${series} `));
      return line === undefined ? undefined : Number(line.slice(series.length + 1));
    };
    return { took: 1000 * Number(stdout.slice(end)), body, value };
  }

  /** Scrapes until the condition holds. */
  async until(
    condition: (scrape: Scrape) => boolean,
    timeout = 120_000,
  ): Promise<Scrape> {
    let last: Scrape | undefined;
    for (
      const deadline = Date.now() + timeout;
      Date.now() < deadline;
      await sleep(50)
    ) {
      last = await this.scrape().catch(() => undefined);
      if (last && condition(last)) return last;
    }
    const state = last?.body
      .split('\n')
      .filter((line) => /^corosync_(up|down|library_c|quorum|sync|member)/.test(line));
    throw new Error(
      `node ${this.nodeid}: not within ${timeout} ms\n${this.lines.join('\n')}\n${state?.join('\n')}`,
    );
  }

  get descriptors(): number {
    return readdirSync(`/proc/${this.process.pid}/fd`).length;
  }

  /** Returns the exit status. */
  async end(signal: NodeJS.Signals): Promise<number | null> {
    const ended = new Promise<number | null>((resolve) =>
      this.process.once('exit', resolve),
    );
    this.process.kill(signal);
    return ended;
  }
}

export const isUp = ({ value }: Scrape): boolean => value('corosync_up') === 1;

/** Whether the exporters of all nodes are in one group. */
export const hasMetAll =
  ({ nodes }: Lab) =>
  ({ value }: Scrape): boolean =>
    nodes.every(({ nodeid, name }) => {
      const labels = `group="corosync-exporter",node_id="${nodeid}",node="${name}"`;
      return value(`corosync_cpg_group_members{${labels}}`) === 1;
    });
