import { loadavg } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import {
  type ClusterStack,
  type ClusterStackOptions,
  startClusterStack,
} from '../../lab/cluster-stack.ts';
import { EXPORTER_PATH } from '../../lab/exporter.ts';
import { Lab } from '../../lab/lab.ts';
import { collectOutput, pollUntil } from '../../lab/processes.ts';

/** The size, software and corosync.conf of the cluster for one scenario. */
export interface ObservedClusterOptions extends ClusterStackOptions {
  readonly nodes: number;
  readonly links: number;
  readonly configure?: (text: string) => string;
}

const SCRAPE_INTERVAL_MS = 15_000;
const NETWORK_CHECK = /^Corosync(Link|NetworkTrouble|NodeDroppingOut)/;

/** A real cluster whose exporters are scraped every 15 s, and the alerts that they raised. */
export class ObservedLabCluster {
  readonly stack: ClusterStack;
  /** Every alert seen so far, such as "firing CorosyncLinkSlow node link=0 node=node3". */
  readonly seenAlerts = new Set<string>();
  /** Every value of `corosync_link_recent_latency_seconds` seen so far. */
  readonly latenciesSeconds: number[] = [];
  /** The machine's load average at each round of scrapes. */
  readonly loadAverages: number[] = [];
  readonly #name: string;
  readonly #alertsByNodeId = new Map<number, readonly string[]>();
  #isStopped = false;

  private constructor(name: string, stack: ClusterStack) {
    this.#name = name;
    this.stack = stack;
  }

  static async start(
    name: string,
    options: ObservedClusterOptions,
  ): Promise<ObservedLabCluster> {
    const lab = await Lab.up(options);
    const stack = await startClusterStack(lab, options).catch(
      async (error: unknown) => {
        await lab.down();
        throw error;
      },
    );
    const cluster = new ObservedLabCluster(name, stack);
    void cluster.#scrapeUntilStopped();
    return cluster;
  }

  get lab(): Lab {
    return this.stack.lab;
  }

  /** The pending and firing alerts about the network in the last scrapes. */
  get networkAlerts(): readonly string[] {
    return selectNetworkAlerts([...this.#alertsByNodeId.values()].flat());
  }

  log(text: string): void {
    console.log(
      `${new Date().toISOString().slice(11, 19)} ${this.#name}: ${text.trim()}`,
    );
  }

  /** Waits until the network alerts are exactly these, and returns the seconds that it took. */
  async waitForNetworkAlerts(
    expected: readonly string[],
    timeoutSeconds: number,
  ): Promise<number> {
    const startedAt = performance.now();
    const isReached = (): boolean => this.networkAlerts.join() === expected.join();
    if (!(await pollUntil(isReached, 1000 * timeoutSeconds, 500)))
      throw new Error(`Expected [${expected}], but found [${this.networkAlerts}]`);
    return Math.round((performance.now() - startedAt) / 1000);
  }

  /** Runs a command of the exporter on a node, logs its output, and returns its exit status. */
  async runExporterCommand(nodeid: number, ...args: string[]): Promise<number | null> {
    const options = this.stack.createExporterOptions(this.lab, nodeid);
    const { code, stdout } = await collectOutput(
      this.lab.spawn(nodeid, EXPORTER_PATH, args, options),
    );
    this.log(`node${nodeid}$ corosync-exporter ${args.join(' ')}\n${stdout}`);
    return code;
  }

  /** Runs a diagnosis from the alert reference on a node, logs its output, and returns it. */
  async diagnose(nodeid: number, command: string): Promise<string> {
    const { stdout, stderr } = await this.lab.exec(nodeid, 'sh', ['-c', command]);
    this.log(`node${nodeid}$ ${command}\n${stdout}${stderr}`);
    return stdout + stderr;
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.lab.down();
  }

  async #scrapeUntilStopped(): Promise<void> {
    while (!this.#isStopped) {
      this.loadAverages.push(loadavg()[0] ?? 0);
      await Promise.all([
        sleep(SCRAPE_INTERVAL_MS),
        ...this.lab.nodes.map(({ nodeid }) => this.#scrape(nodeid)),
      ]);
    }
  }

  async #scrape(nodeid: number): Promise<void> {
    const scrape = await this.stack.exporters[nodeid - 1]
      ?.scrape()
      .catch(() => undefined);
    const body = scrape?.body ?? '';
    const alerts = listAlertsInMetrics(body);
    if (alerts.join() !== (this.#alertsByNodeId.get(nodeid) ?? []).join())
      this.log(`node${nodeid}: ${alerts.join(', ') || 'no alert'}`);
    this.#alertsByNodeId.set(nodeid, alerts);
    for (const alert of alerts) this.seenAlerts.add(alert);
    for (const [, value] of body.matchAll(
      /^corosync_link_recent_latency_seconds\S+ (.+)$/gm,
    ))
      this.latenciesSeconds.push(Number(value));
  }
}

/** Selects the alerts about links and packet loss, sorted and without duplicates. */
export const selectNetworkAlerts = (alerts: Iterable<string>): string[] =>
  [...new Set(alerts)]
    .filter((alert) => NETWORK_CHECK.test(alert.split(' ')[1] ?? ''))
    .sort();

/** Lists the pending and firing alerts in a response of /metrics, with the labels of their subject. */
export function listAlertsInMetrics(body: string): string[] {
  return Array.from(
    body.matchAll(/^corosync_health_check\{(.*)\} /gm),
    ([, text = '']) => {
      const labels: Partial<Record<string, string>> = Object.fromEntries(
        Array.from(text.matchAll(/(\w+)="([^"]*)"/g), ([, name, value]) => [
          name,
          value,
        ]),
      );
      const subject = ['link', 'peer', 'node'].map(
        (name) => labels[name] && `${name}=${labels[name]}`,
      );
      return [labels.state, labels.check, labels.variant, ...subject]
        .filter(Boolean)
        .join(' ');
    },
  );
}
