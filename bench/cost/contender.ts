import type { ChildProcess } from 'node:child_process';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Lab } from '../../test/lab/lab.ts';
import { pollUntil, sendSignal } from '../../test/lab/processes.ts';
import { listProcessTree } from '../cpu-time.ts';
import { type PacedScrape, startScraping } from '../scraping.ts';

const START_TIMEOUT_MS = 300_000;

/** The processes of one kind of exporter on one node. */
export interface NodeProcesses {
  readonly exporter: ChildProcess;
  /** subreaper.py, whose descendants are the helper and its tools. */
  readonly subreaper?: ChildProcess | undefined;
}

/** How to run one kind of exporter. */
export interface ContenderDefinition {
  readonly name: string;
  readonly port: number;
  /** The beginning of a line of /metrics that shows that the exporter has started completely. */
  readonly readySample: string;
  /** The number of scrapes that precede a measurement. */
  readonly warmUpScrapes: number;
  start(nodeid: number): Promise<NodeProcesses>;
  /** Returns when the helper last published a prediction on a node. */
  readPredictionTime?(nodeid: number): number | undefined;
}

/** One kind of exporter, which runs on every node of a cluster. */
export class Contender {
  readonly definition: ContenderDefinition;
  /** All scrapes so far. */
  readonly scrapes: PacedScrape[] = [];
  readonly #lab: Lab;
  readonly #processes = new Map<number, NodeProcesses>();
  readonly #scraping = new AbortController();

  private constructor(lab: Lab, definition: ContenderDefinition) {
    this.#lab = lab;
    this.definition = definition;
  }

  /** Starts the exporters, warms them up, and then scrapes each of them once in every interval. */
  static async start(
    lab: Lab,
    definition: ContenderDefinition,
    intervalMs: number,
  ): Promise<Contender> {
    const contender = new Contender(lab, definition);
    for (const { nodeid } of lab.nodes) await contender.startOnNode(nodeid);
    for (const { nodeid } of lab.nodes) await contender.#warmUp(nodeid);
    await contender.#startScraping(intervalMs);
    return contender;
  }

  /** Starts the exporter and its helper on a node. */
  async startOnNode(nodeid: number): Promise<void> {
    this.#processes.set(nodeid, await this.definition.start(nodeid));
  }

  /** Kills the exporter and its helper on a node, as a crash does. */
  killOnNode(nodeid: number): void {
    for (const pid of [
      ...this.listExporterPids(nodeid),
      ...this.listHelperPids(nodeid),
    ])
      sendSignal(pid, 'SIGKILL');
    this.#processes.delete(nodeid);
  }

  /** Returns the PID of the exporter on a node, and then those of its running commands. */
  listExporterPids(nodeid: number): number[] {
    return listProcessTree(this.#processes.get(nodeid)?.exporter.pid);
  }

  /** Returns the PID of the subreaper on a node, and then those of the helper and its tools. */
  listHelperPids(nodeid: number): number[] {
    return listProcessTree(this.#processes.get(nodeid)?.subreaper?.pid);
  }

  /** Ends the scraping and the exporters. */
  stop(): void {
    this.#scraping.abort();
    for (const { nodeid } of this.#lab.nodes) this.killOnNode(nodeid);
  }

  async #warmUp(nodeid: number): Promise<void> {
    const { name, port, readySample, warmUpScrapes } = this.definition;
    const scrape = async (count: number): Promise<string> => {
      const urls = Array<string>(count).fill(`localhost:${port}/metrics`);
      const args = ['-s', '--compressed', '--max-time', '10', ...urls];
      return (await this.#lab.exec(nodeid, 'curl', args)).stdout;
    };
    const isReady = async (): Promise<boolean> =>
      (await scrape(1)).includes(`\n${readySample}`);
    if (!(await pollUntil(isReady, START_TIMEOUT_MS, 2_000)))
      throw new Error(`${name} on node${nodeid} does not serve ${readySample}`);
    await scrape(warmUpScrapes);
  }

  async #startScraping(intervalMs: number): Promise<void> {
    startScraping(this.#lab, {
      port: this.definition.port,
      intervalMs,
      signal: this.#scraping.signal,
      onScrape: (scrape) => this.scrapes.push(scrape),
    });
    if (!(await pollUntil(() => this.scrapes.length > 0)))
      throw new Error('The scraper did not start');
    // A phase then begins and ends between two scrapes.
    await sleep(intervalMs / this.#lab.nodes.length / 4);
  }
}
