import {
  isFailure,
  listDepartures,
  listHistoryLines,
} from '../../test/support/history-lines.ts';
import { type EnduranceCluster, NODE_IDS, type NodeFailure } from './cluster.ts';

/** How far the time of a reported failure may be from that of the injected one. */
const TIME_TOLERANCE_MS = 60_000;

/**
 * Compares the event history and the failure counters of a node with the injected failures.
 * Returns a description of the difference, or undefined if they agree.
 */
export async function findHistoryMismatch(
  cluster: EnduranceCluster,
  node: number,
): Promise<string | undefined> {
  const actual = await describeReported(cluster, node);
  const expected = describeExpected(cluster, node);
  return actual === expected
    ? undefined
    : `node${node} reports ${actual} instead of ${expected}`;
}

/** An isolated node has its own failure in its history, but does not count it. */
function describeExpected(cluster: EnduranceCluster, self: number): string {
  const counted = cluster.failures
    .slice(cluster.firstCountedFailure.get(self))
    .filter(({ node, crashed }) => crashed || node !== self);
  const counts = NODE_IDS.map((id) => counted.filter(({ node }) => node === id).length);
  return [...describeFailures(cluster, cluster.failures), counts].join();
}

async function describeReported(
  cluster: EnduranceCluster,
  self: number,
): Promise<string> {
  const exporter = cluster.getExporter(self);
  const { body } = await exporter.scrape('/api/v1/history');
  const names = NODE_IDS.map((id) => `node${id}`);
  const failures = listDepartures(listHistoryLines(body), names)
    .filter(isFailure)
    .map(({ node, kind, time }) => ({
      node: Number(node.replace('node', '')),
      crashed: kind === 'crashed',
      time,
    }));
  const { value } = await exporter.scrape();
  const counts = NODE_IDS.map((id) =>
    value(`corosync_membership_node_losses_total{node_id="${id}",node="node${id}"}`),
  );
  return [...describeFailures(cluster, failures), counts].join();
}

/** Includes the time of a failure only if it matches no injected failure of that node. */
function describeFailures(
  cluster: EnduranceCluster,
  failures: readonly NodeFailure[],
): string[] {
  return failures
    .map(({ node, crashed, time }) => {
      const isTimeCorrect = cluster.failures.some(
        (each) => each.node === node && Math.abs(each.time - time) < TIME_TOLERANCE_MS,
      );
      const when = isTimeCorrect ? '' : ` at ${new Date(time).toISOString()}`;
      return `node${node} ${crashed ? 'crashed' : 'left unexpectedly'}${when}`;
    })
    .sort();
}
