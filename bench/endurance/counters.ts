import { readFileSync } from 'node:fs';
import { type EnduranceCluster, listOtherNodes } from './cluster.ts';

/** By kind of event: the count of the exporter, and the count in Corosync's log. */
type Counts = Record<string, readonly [exporter: number, corosync: number]>;

/** Adds up the exporters' event counters across restarts, beside those in Corosync's logs. */
export class CounterTotals {
  readonly totals: Counts = {};
  readonly #cluster: EnduranceCluster;
  readonly #lastCounts = new Map<number, Counts>();

  constructor(cluster: EnduranceCluster) {
    this.#cluster = cluster;
  }

  /** Starts counting on a node from its current values. Call it after its exporter starts. */
  async resetBaseline(node: number): Promise<void> {
    this.#lastCounts.set(node, await this.#read(node));
  }

  /** Adds the increase on a node to the totals. Call it before its exporter exits. */
  async accumulate(node: number): Promise<void> {
    const counts = await this.#read(node);
    for (const [name, [exported, logged]] of Object.entries(counts)) {
      const last = this.#lastCounts.get(node)?.[name] ?? [exported, logged];
      const total = this.totals[name] ?? [0, 0];
      this.totals[name] = [total[0] + exported - last[0], total[1] + logged - last[1]];
    }
    this.#lastCounts.set(node, counts);
  }

  async #read(node: number): Promise<Counts> {
    const { value } = await this.#cluster.getExporter(node).scrape();
    const log = readFileSync(this.#cluster.lab.node(node).logFile, 'utf8');
    const countLines = (pattern: RegExp) => log.match(pattern)?.length ?? 0;
    const sumOverPeers = (count: (id: number) => number) =>
      listOtherNodes(node).reduce((sum, id) => sum + count(id), 0);
    const countMembership = (metric: string, verb: string): [number, number] => [
      sumOverPeers((id) =>
        Number(
          value(
            `corosync_membership_node_${metric}_total{node_id="${id}",node="node${id}"}`,
          ),
        ),
      ),
      // "Sync left" and "Sync joined" would count too much: if a new ring interrupts the
      // synchronization, Corosync logs the changes of the interrupted ring again.
      sumOverPeers((id) =>
        countLines(new RegExp(`was formed\\..* ${verb}:[ \\d]* ${id}\\b`, 'g')),
      ),
    ];
    const countTransitions = (to: string) =>
      Number(value(`corosync_quorum_transitions_total{to="${to}"}`));
    return {
      'quorum gained': [
        countTransitions('quorate'),
        countLines(/will provide service/g),
      ],
      // Corosync starts without quorum, and does not log that.
      'quorum lost': [
        countTransitions('inquorate'),
        countLines(/will NOT provide any service/g) +
          (this.#cluster.corosyncRestarts.get(node) ?? 0),
      ],
      'nodes joined': countMembership('joins', 'joined'),
      'nodes left': countMembership('leaves', 'left'),
    };
  }
}
