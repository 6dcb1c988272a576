import type { MetricDefinition } from '../../../model/metric.ts';
import { getNodeMetricLabels } from '../../../model/node.ts';
import type { CorosyncState } from '../../state.ts';

/** The metrics about quorum and the members of the local partition. */
export const quorumMetrics: readonly MetricDefinition<CorosyncState>[] = [
  {
    name: 'corosync_quorum_quorate',
    type: 'gauge',
    help: "1 if this node's partition has quorum, else 0.",
    read: ({ quorum }) => quorum?.quorate,
  },
  {
    name: 'corosync_quorum_lost_seconds',
    type: 'gauge',
    help: 'Seconds since this node lost quorum; 0 while it has quorum.',
    read: ({ quorum }) => quorum?.lostSeconds,
  },
  {
    name: 'corosync_quorum_losses_total',
    type: 'counter',
    help: 'Number of times that this node lost quorum while Corosync kept running.',
    read: ({ quorumLosses }) => quorumLosses,
  },
  {
    name: 'corosync_quorum_transitions_total',
    type: 'counter',
    help: 'Number of times that this node gained or lost quorum, also through a restart of Corosync.',
    labelNames: ['to'],
    labelValues: { to: ['quorate', 'inquorate'] },
    read: ({ quorumTransitions }) => [
      [{ to: 'quorate' }, quorumTransitions?.gained],
      [{ to: 'inquorate' }, quorumTransitions?.lost],
    ],
  },
  {
    name: 'corosync_quorum_last_transition_timestamp_seconds',
    type: 'gauge',
    help: 'Time at which quorum was last gained or lost, in seconds since the Unix epoch.',
    read: ({ quorum }) => quorum?.changedAt && quorum.changedAt / 1000,
  },
  {
    name: 'corosync_membership_members',
    type: 'gauge',
    help: "Number of nodes in this node's partition, including itself.",
    read: ({ members }) => members?.length,
  },
  {
    name: 'corosync_membership_member',
    type: 'gauge',
    help: "1 if the node is in this node's partition, else 0.",
    labelNames: ['node_id', 'node'],
    read: ({ configuration, members }) =>
      configuration?.nodes.map((node) => [
        getNodeMetricLabels(node),
        members?.includes(node.id),
      ]),
  },
  {
    name: 'corosync_membership_representative_node_id',
    type: 'gauge',
    help: 'Node ID that identifies the partition; two different values in one cluster mean a network partition.',
    read: ({ representative }) => representative,
  },
  {
    name: 'corosync_membership_node_joins_total',
    type: 'counter',
    help: "Number of times that the node joined this node's partition.",
    labelNames: ['node_id', 'node'],
    read: (state) =>
      listCurrentStats(state).map(({ node, joins }) => [
        getNodeMetricLabels(node),
        joins,
      ]),
  },
  {
    name: 'corosync_membership_node_leaves_total',
    type: 'counter',
    help: "Number of times that the node left this node's partition.",
    labelNames: ['node_id', 'node'],
    read: (state) =>
      listCurrentStats(state).map(({ node, leaves }) => [
        getNodeMetricLabels(node),
        leaves,
      ]),
  },
  {
    name: 'corosync_membership_node_losses_total',
    type: 'counter',
    help: 'Number of times that the node left without a clean shutdown of Corosync, not counting a crash of Corosync that cost the other nodes their quorum.',
    labelNames: ['node_id', 'node'],
    read: (state) =>
      listCurrentStats(state).map(({ node, failures }) => [
        getNodeMetricLabels(node),
        failures,
      ]),
  },
  {
    name: 'corosync_membership_node_last_loss_timestamp_seconds',
    type: 'gauge',
    help: 'Time at which the node last left unexpectedly, in seconds since the Unix epoch.',
    labelNames: ['node_id', 'node'],
    read: ({ membershipStats }) =>
      membershipStats.map(({ node, lastFailureAt }) => [
        getNodeMetricLabels(node),
        lastFailureAt && Math.floor(lastFailureAt / 1000),
      ]),
  },
  {
    name: 'corosync_membership_node_loss_age_seconds',
    type: 'gauge',
    help: 'Seconds since this exporter learned that the node had left unexpectedly.',
    labelNames: ['node_id', 'node'],
    read: ({ membershipStats }) =>
      membershipStats.map(({ node, failureAgeSeconds }) => [
        getNodeMetricLabels(node),
        failureAgeSeconds,
      ]),
  },
];

const listCurrentStats = ({
  membershipStats,
  failingDispatches,
}: CorosyncState): CorosyncState['membershipStats'] =>
  failingDispatches?.includes('quorum') ? [] : membershipStats;
