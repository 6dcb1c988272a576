import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Exporter, Scrape } from '../../test/lab/exporter.ts';
import { readLoggedRings } from '../../test/lab/traffic.ts';
import { type EnduranceCluster, NODE_IDS } from './cluster.ts';

const PAUSE_MS = 2_000;
const SLOW_SCRAPE_MS = 1_500;
const SENT_MESSAGES = /^corosync_exporter_sent_messages_total\{.*\} (\d+)$/gm;
const EVIDENCE_LOG_LINES = 30;
/** A read that took longer than its scrape had begun before it, for another caller. */
const EVIDENCE_SERIES =
  /^corosync_(?:membership_members|quorum_quorate|exporter_collector_duration_seconds)\b.*/gm;

/** How many messages an exporter had sent at a time. */
interface MessageSample {
  readonly time: number;
  readonly count: number;
}

/** Scrapes every node throughout the test, also the one that a fault affects. */
export class ClusterObserver {
  /** The duration of each scrape, until its response or its failure. */
  readonly durationsMs: number[] = [];
  /** A description of each scrape that contradicted Corosync. */
  readonly staleValues: string[] = [];
  /** The scrapes during which Corosync did not change, so that they could be verified. */
  comparisonCount = 0;
  /** The most messages that one exporter has sent within a minute. */
  maxMessagesPerMinute = 0;
  readonly #cluster: EnduranceCluster;
  readonly #samplesByExporter = new Map<Exporter, MessageSample[]>();

  constructor(cluster: EnduranceCluster) {
    this.#cluster = cluster;
  }

  /** The number of messages that all exporters have sent. */
  get messageCount(): number {
    return [...this.#samplesByExporter.values()].reduce(
      (sum, samples) => sum + (samples.at(-1)?.count ?? 0),
      0,
    );
  }

  async run(signal: AbortSignal): Promise<void> {
    const observeRepeatedly = async (id: number) => {
      for (; !signal.aborted; await sleep(PAUSE_MS)) await this.#observe(id);
    };
    await Promise.all(NODE_IDS.map(observeRepeatedly));
  }

  /** Compares one scrape with what Corosync says just before and after it. */
  async #observe(id: number): Promise<void> {
    const { lab } = this.#cluster;
    const exporter = this.#cluster.getExporter(id);
    try {
      const ringCount = readLoggedRings(lab, id).count;
      const before = await lab.readMembership(id);
      const startedAt = performance.now();
      const scrape = await exporter.scrape().catch(() => undefined);
      // An exporter that a fault has ended fails at once, and one that hangs does not.
      const durationMs = scrape?.durationMs ?? performance.now() - startedAt;
      this.durationsMs.push(durationMs);
      if (durationMs > SLOW_SCRAPE_MS)
        console.log(
          `At ${new Date().toISOString()}, a scrape of node${id} took ${durationMs} ms:`,
          scrape?.body.match(EVIDENCE_SERIES),
          exporter.logLines.slice(-EVIDENCE_LOG_LINES),
        );
      if (scrape === undefined) return;
      this.#countMessages(exporter, scrape);
      const after = await lab.readMembership(id);
      const hasChanged =
        JSON.stringify(before) !== JSON.stringify(after) ||
        readLoggedRings(lab, id).count !== ringCount;
      if (hasChanged) return;
      // A Corosync that runs, but does not answer the tool, may still answer the exporter.
      if (!before && lab.node(id).pid !== undefined) return;
      this.comparisonCount += 1;
      const expected = {
        corosync_membership_members: before?.members.length,
        corosync_quorum_quorate: before && Number(before.quorate),
      };
      for (const [series, value] of Object.entries(expected)) {
        const actual = scrape.value(series);
        if (actual === undefined || actual === value) continue;
        const description = `At ${new Date().toISOString()}, node${id} reported ${series} ${actual} instead of ${value ?? 'nothing'}.`;
        this.staleValues.push(description);
        console.log(description);
        await this.#printEvidence(id, scrape);
      }
    } catch {
      // The fault has ended the node.
    }
  }

  /** Prints what is needed to explain a stale value, because the lab's logs end with it. */
  async #printEvidence(id: number, stale: Scrape): Promise<void> {
    const log = readFileSync(this.#cluster.lab.node(id).logFile, 'utf8');
    console.log(log.split('\n').slice(-EVIDENCE_LOG_LINES).join('\n'));
    const print = (name: string, { durationMs, body }: Scrape): void =>
      console.log(`${name} took ${durationMs} ms:`, body.match(EVIDENCE_SERIES));
    print('The stale scrape', stale);
    print('The next scrape', await this.#cluster.getExporter(id).scrape());
  }

  #countMessages(exporter: Exporter, { body }: Scrape): void {
    const count = [...body.matchAll(SENT_MESSAGES)].reduce(
      (sum, [, value]) => sum + Number(value),
      0,
    );
    const time = performance.now();
    const samples = this.#samplesByExporter.get(exporter) ?? [{ time, count: 0 }];
    samples.push({ time, count });
    this.#samplesByExporter.set(exporter, samples);
    const first = samples.find((sample) => time - sample.time <= 60_000);
    this.maxMessagesPerMinute = Math.max(
      this.maxMessagesPerMinute,
      count - (first?.count ?? 0),
    );
  }
}
