import type { KnetLinkStatus } from '../../../model/link.ts';
import type { MetricDefinition, Sample } from '../../../model/metric.ts';
import { getNodeMetricLabels, type Node } from '../../../model/node.ts';
import { memoizeByObjectIdentity } from '../../../util/memoize.ts';
import type { CorosyncState } from '../../state.ts';
import { findIsolatingFault } from '../checks/own-network.ts';

/** The labels of a node's links, by link number. The registry skips identical labels. */
const getLabelCache = memoizeByObjectIdentity((_: Node): Sample[0][] => []);

function getLinkLabels({ node, number }: KnetLinkStatus): Sample[0] {
  const labels = getLabelCache(node);
  labels[number] ??= { ...getNodeMetricLabels(node), link: number };
  return labels[number];
}

/** The metrics about knet links, the totem protocol and scheduling delays. */
export const networkMetrics: readonly MetricDefinition<CorosyncState>[] = [
  {
    name: 'corosync_link_connected',
    type: 'gauge',
    help: '1 if the link from this node to the other node is up, else 0.',
    labelNames: ['node_id', 'node', 'link'],
    read: ({ links }) => links?.map((link) => [getLinkLabels(link), link.connected]),
  },
  {
    name: 'corosync_link_latency_seconds',
    type: 'gauge',
    help: 'Average round-trip time of the last 2048 pings on the link, in seconds.',
    labelNames: ['node_id', 'node', 'link'],
    read: ({ links }) =>
      links?.map((link) => [getLinkLabels(link), link.latencySeconds]),
  },
  {
    name: 'corosync_link_recent_latency_seconds',
    type: 'gauge',
    help: 'Mean round-trip time of the pings on the link in the last 10 to 16 seconds, in seconds.',
    labelNames: ['node_id', 'node', 'link'],
    read: ({ links }) =>
      links?.map((link) => [getLinkLabels(link), link.quality?.recentLatencySeconds]),
  },
  {
    name: 'corosync_link_recent_loss_ratio',
    type: 'gauge',
    help: 'Share of the pings on the link that got no reply in the last ten minutes, except while the other node restarted, from 0 to 1. Omitted while the link is down.',
    labelNames: ['node_id', 'node', 'link'],
    read: ({ links }) =>
      links?.map((link) => [
        getLinkLabels(link),
        link.connected ? link.quality?.lossRatio : undefined,
      ]),
  },
  {
    name: 'corosync_link_mtu_bytes',
    type: 'gauge',
    help: 'Largest payload that knet can send on the link, which is the path MTU less all headers, in bytes.',
    labelNames: ['node_id', 'node', 'link'],
    read: ({ links }) =>
      links?.map((link) => [getLinkLabels(link), link.quality?.mtuBytes]),
  },
  {
    name: 'corosync_link_downs_total',
    type: 'counter',
    help: 'Number of times that the link went down since Corosync started.',
    labelNames: ['node_id', 'node', 'link'],
    read: ({ links }) => links?.map((link) => [getLinkLabels(link), link.downCount]),
  },
  {
    name: 'corosync_link_local_fault',
    type: 'gauge',
    help: '1 while no link reaches another node, and a network interface or address of this node is down or missing, else absent.',
    read: (state) => findIsolatingFault(state) && 1,
  },
  {
    name: 'corosync_ring_faulty',
    type: 'gauge',
    help: '1 if Corosync 2 has marked the ring as faulty, else 0.',
    labelNames: ['ring'],
    read: ({ faultyRings }) =>
      faultyRings?.map((isFaulty, ring) => [{ ring }, isFaulty]),
  },
  {
    name: 'corosync_totem_token_losses_total',
    type: 'counter',
    help: 'Number of times that the token was lost since Corosync started.',
    read: ({ totem }) => totem?.operational_token_lost,
  },
  {
    name: 'corosync_totem_retransmits_total',
    type: 'counter',
    help: 'Number of messages retransmitted since Corosync started.',
    read: ({ totem }) => totem?.mcast_retx,
  },
  {
    name: 'corosync_totem_consensus_timeouts_total',
    type: 'counter',
    help: 'Number of consensus timeouts in membership changes since Corosync started.',
    read: ({ totem }) => totem?.consensus_timeouts,
  },
  {
    name: 'corosync_totem_token_interval_seconds',
    type: 'gauge',
    help: 'Average time between two arrivals of the token, in seconds.',
    read: ({ totem }) => totem && totem.mtt_rx_token / 1000,
  },
  {
    name: 'corosync_totem_firewall_or_nic_failure',
    type: 'gauge',
    help: '1 if Corosync cannot send, which points to a firewall or a failed network interface, else 0.',
    read: ({ totem }) => totem?.firewall_enabled_or_nic_failure,
  },
  {
    name: 'corosync_scheduling_pauses_total',
    type: 'counter',
    help: 'Number of times that Corosync was not scheduled in time since the exporter started, counting several pauses between two reads as one.',
    read: (state) => state.schedulingDelayCount,
  },
  {
    name: 'corosync_scheduling_last_pause_seconds',
    type: 'gauge',
    help: 'Length of the last period in which Corosync was not scheduled, in seconds.',
    read: (state) => state.lastSchedulingDelaySeconds,
  },
];
