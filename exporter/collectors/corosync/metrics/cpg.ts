import { CpgReason } from '../../../../src/index.ts';
import { findMemberNodes } from '../../../corosync/membership.ts';
import type { MetricDefinition, Sample } from '../../../model/metric.ts';
import { getNodeMetricLabels } from '../../../model/node.ts';
import {
  type ExporterCpgGroupStats,
  PEER_MESSAGE_KINDS,
  type PeerTraffic,
} from '../../../model/peers.ts';
import type { CorosyncState } from '../../state.ts';

const CODES_BY_REASON: Readonly<Record<string, number>> = {
  join: CpgReason.CPG_REASON_JOIN,
  leave: CpgReason.CPG_REASON_LEAVE,
  nodedown: CpgReason.CPG_REASON_NODEDOWN,
  nodeup: CpgReason.CPG_REASON_NODEUP,
  procdown: CpgReason.CPG_REASON_PROCDOWN,
};

/** The metrics about CPG groups: those of the cluster's daemons, and the exporters' own. */
export const cpgMetrics: readonly MetricDefinition<CorosyncState>[] = [
  {
    name: 'corosync_cpg_group_members',
    type: 'gauge',
    help: 'Number of processes that the node has in the CPG group.',
    labelNames: ['group', 'node_id', 'node'],
    read: listGroupMembers,
  },
  {
    name: 'corosync_cpg_confchg_total',
    type: 'counter',
    help: "Number of times that an exporter joined or left the exporters' own CPG group.",
    labelNames: ['reason'],
    labelValues: { reason: Object.keys(CODES_BY_REASON) },
    read: (state) => {
      const stats = getCurrentStats(state);
      return Object.entries(CODES_BY_REASON).map(([reason, code]) => [
        { reason },
        stats && (stats.confchg[code] ?? 0),
      ]);
    },
  },
  {
    name: 'corosync_cpg_deliveries_total',
    type: 'counter',
    help: "Number of messages delivered in the exporters' own CPG group.",
    read: (state) => getCurrentStats(state)?.deliveries,
  },
  {
    name: 'corosync_exporter_sent_messages_total',
    type: 'counter',
    help: "Number of CPG messages that this exporter has sent on Corosync's network.",
    labelNames: ['kind'],
    labelValues: { kind: PEER_MESSAGE_KINDS },
    read: (state) => listTraffic(state, 'messages'),
  },
  {
    name: 'corosync_exporter_sent_bytes_total',
    type: 'counter',
    help: 'Payload of the CPG messages that this exporter has sent, in bytes.',
    labelNames: ['kind'],
    labelValues: { kind: PEER_MESSAGE_KINDS },
    read: (state) => listTraffic(state, 'bytes'),
  },
  {
    name: 'corosync_exporter_send_deferrals_total',
    type: 'counter',
    help: 'Number of times that a CPG message was due, but had to wait for the budget or for a calm network.',
    labelNames: ['kind'],
    labelValues: { kind: PEER_MESSAGE_KINDS },
    read: (state) => listTraffic(state, 'deferrals'),
  },
];

const getCurrentStats = (state: CorosyncState): ExporterCpgGroupStats | undefined =>
  state.failingDispatches?.includes('cpg') ? undefined : state.peerGroupStats;

const listTraffic = (
  { peerTraffic }: CorosyncState,
  counter: keyof PeerTraffic,
): readonly Sample[] =>
  Object.entries(peerTraffic ?? {}).map(([kind, counts]) => [
    { kind },
    counts[counter],
  ]);

function listGroupMembers(state: CorosyncState): readonly Sample[] {
  const nodes = findMemberNodes(state);
  return (state.groups ?? []).flatMap(({ name: group, members }) =>
    nodes.map(
      (node): Sample => [{ group, ...getNodeMetricLabels(node) }, members[node.id]],
    ),
  );
}
