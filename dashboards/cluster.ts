import * as checks from '../exporter/collectors/links/checks.ts';
import { selectAmbiguousClusters } from '../scripts/generate/target-rules.ts';
import { createDashboard } from './dashboard.ts';
import { countLinksDown } from './links.ts';
import {
  colorFrom,
  createPanel,
  JOB_MATCHER,
  NEUTRAL_COLOR,
  selectInCluster,
  spareVoteThresholds,
  yesNoMappings,
} from './panel.ts';
import { createProblemTable } from './problems.ts';

/** A Corosync that cannot form a membership keeps reporting its last quorum and votes. */
const outdatedQuorum = `(${selectInCluster('corosync_totem_firewall_or_nic_failure')} == 1 and ${selectInCluster('corosync_quorum_quorate')} == 1)`;

const nodes = {
  queries: {
    '{{instance}}': `max by (instance) (${[
      selectInCluster('corosync_quorum_quorate'),
      `2 + (${selectInCluster('corosync_up')} == 0)`,
      `3 + (${selectInCluster('up', `,${JOB_MATCHER}`)} == 0)`,
      `4 * ${selectInCluster('corosync_up')}`,
    ].join(' or on (instance) ')})`,
  },
  mappings: {
    0: ['no quorum', 'red'],
    1: ['has quorum', NEUTRAL_COLOR],
    2: ['Corosync is down', 'red'],
    3: ['unreachable', 'red'],
    4: ['quorum unknown', NEUTRAL_COLOR],
  },
  height: 6,
} as const;

const largestPartition = `max(${selectInCluster('corosync_membership_members')})`;

const LINK_QUALITY_CHECKS = [
  checks.CorosyncNetworkTrouble.node,
  checks.CorosyncLinkSlow.node,
  checks.CorosyncLinkMtuMismatch.node,
  checks.CorosyncNodeDroppingOut,
]
  .map(({ id }) => id)
  .join('|');
const LINK_LEGEND = '{{instance}} to {{node}}, link {{link}}';

/** Selects the six links with the worst value in the time range. Large clusters have thousands. */
function selectWorstLinks(metric: string, worst: 'max' | 'min'): string {
  const series = selectInCluster(metric);
  const select = worst === 'max' ? 'topk' : 'bottomk';
  const values = `${worst}_over_time(${series}[$__range] @ end())`;
  const working = `${selectInCluster('corosync_link_connected')} @ end() == 1`;
  // The links that are down have their own six places, or they would displace all that still work.
  return `${series} and (${select}(6, ${values} and ${working}) or ${select}(6, ${values} unless ${working}))`;
}

/** The dashboard of one cluster: quorum, problems, nodes and links. */
export const clusterDashboard = createDashboard(
  'corosync-cluster',
  'Corosync cluster',
  'One cluster: its quorum, problems, nodes and links.',
  [
    createPanel({
      type: 'stat',
      title: 'Quorum',
      description:
        'Whether any reachable node has quorum. That is unknown if several clusters share the label cluster.',
      queries: {
        quorate: `2 * group(${selectAmbiguousClusters('cluster="$cluster",')}) or max(${selectInCluster('corosync_quorum_quorate')})`,
      },
      width: 4,
      height: 3,
      mappings: {
        1: ['quorate', NEUTRAL_COLOR],
        0: ['LOST', 'red'],
        2: ['several clusters', 'red'],
      },
    }),
    createPanel({
      type: 'stat',
      title: 'Members',
      description: 'Nodes in the largest partition.',
      queries: { members: largestPartition },
      width: 3,
      height: 3,
    }),
    createPanel({
      type: 'stat',
      title: 'Nodes offline',
      description: 'Configured nodes that are not in the largest partition.',
      queries: {
        offline: `max(count by (instance) (${selectInCluster('corosync_node_info')})) - ${largestPartition}`,
      },
      width: 3,
      height: 3,
      thresholds: colorFrom(1),
    }),
    createPanel({
      type: 'stat',
      title: 'Votes to spare',
      description:
        'Votes that the cluster can lose and keep quorum. A negative value is the number of votes that are missing.',
      queries: {
        spare: `max(${selectInCluster('corosync_votequorum_total_votes')} - ${selectInCluster('corosync_votequorum_quorum_votes')} unless ${outdatedQuorum})`,
      },
      width: 4,
      height: 3,
      thresholds: spareVoteThresholds,
    }),
    createPanel({
      type: 'stat',
      title: 'Partitions',
      description:
        'Groups of reachable nodes that see each other. More than one is a network split.',
      queries: {
        partitions: `count(count_values("side", ${selectInCluster('corosync_membership_representative_node_id')}))`,
      },
      width: 3,
      height: 3,
      thresholds: colorFrom(2),
    }),
    createPanel({
      type: 'stat',
      title: 'Links down',
      description:
        'Links that are down, including those to offline nodes. Each pair of nodes counts once.',
      queries: {
        links: `sum(${countLinksDown('cluster="$cluster",')})`,
      },
      width: 3,
      height: 3,
      thresholds: colorFrom(1, 'orange'),
    }),
    createPanel({
      type: 'stat',
      title: 'Link quality',
      description:
        'Whether a link is unstable, slow, or has a smaller MTU than between other nodes.',
      queries: {
        faults: `group(${selectInCluster('corosync_health_check', `,check=~"${LINK_QUALITY_CHECKS}"`)}) or 0 * group(${selectInCluster('corosync_link_recent_latency_seconds')})`,
      },
      width: 4,
      height: 3,
      mappings: { 0: ['good', NEUTRAL_COLOR], 1: ['poor', 'orange'] },
    }),
    createPanel({
      ...nodes,
      type: 'stat',
      title: 'Nodes',
      description:
        'Whether each node has quorum, and otherwise whether Corosync and the exporter respond.',
      width: 8,
      text: 'value_and_name',
    }),
    createPanel({
      ...nodes,
      type: 'state-timeline',
      title: 'Node history',
      description: 'The state of each node over time.',
      width: 16,
    }),
    createProblemTable('cluster="$cluster",'),
    createPanel({
      type: 'timeseries',
      title: 'Latency of the 6 worst working links, and 6 failed ones',
      description:
        'The recent round trip. Exporters before 0.7.0 report only a long-term average.',
      queries: {
        [LINK_LEGEND]: `${selectWorstLinks('corosync_link_recent_latency_seconds', 'max')} or on (instance) ${selectWorstLinks('corosync_link_latency_seconds', 'max')} unless on (instance) ${selectInCluster('corosync_exporter_collector_success')}`,
      },
      width: 12,
      height: 8,
      unit: 's',
    }),
    createPanel({
      type: 'timeseries',
      title: 'Packet loss of the 6 worst working links, and 6 failed ones',
      description: 'The share of unanswered pings within ten minutes.',
      queries: {
        [LINK_LEGEND]: selectWorstLinks('corosync_link_recent_loss_ratio', 'max'),
      },
      width: 12,
      height: 8,
      unit: 'percentunit',
    }),
  ],
  {
    Network: [
      createPanel({
        type: 'state-timeline',
        title: 'Partition of each node',
        description:
          'The node ID of the ring representative. Nodes with the same value are in the same partition.',
        queries: {
          '{{instance}}': selectInCluster('corosync_membership_representative_node_id'),
        },
        width: 24,
        height: 7,
      }),
      createPanel({
        type: 'state-timeline',
        title: 'Links that were down',
        description: 'As seen from both ends.',
        empty: 'no link was down',
        queries: {
          [LINK_LEGEND]: `${selectInCluster('corosync_link_connected')} and min_over_time(${selectInCluster('corosync_link_connected')}[$__range] @ end()) == 0`,
        },
        width: 12,
        height: 10,
        mappings: { 1: ['up', NEUTRAL_COLOR], 0: ['down', 'red'] },
      }),
      createPanel({
        type: 'timeseries',
        title: 'MTU of the 6 worst working links, and 6 failed ones',
        description:
          'The largest payload that knet can send. It is the path MTU less all headers.',
        queries: { [LINK_LEGEND]: selectWorstLinks('corosync_link_mtu_bytes', 'min') },
        width: 12,
        height: 10,
        unit: 'none',
      }),
      createPanel({
        type: 'timeseries',
        title: 'Token interval and timeouts',
        description:
          'Corosync declares the token lost when the interval reaches the token timeout. It removes a failed node after a further consensus timeout. With Proxmox VE HA, their sum must not exceed 45 s.',
        queries: {
          '{{instance}}': selectInCluster('corosync_totem_token_interval_seconds'),
          'token timeout': `max(${selectInCluster('corosync_config_token_timeout_seconds')})`,
          'token + consensus timeout': `max(${selectInCluster('corosync_config_token_timeout_seconds')} + ${selectInCluster('corosync_config_consensus_timeout_seconds')})`,
        },
        width: 12,
        height: 8,
        unit: 's',
      }),
      createPanel({
        type: 'timeseries',
        title: 'Network trouble',
        description: 'Token losses, retransmitted messages and consensus timeouts.',
        queries: {
          '{{instance}}: token losses': `increase(${selectInCluster('corosync_totem_token_losses_total')}[$__rate_interval])`,
          '{{instance}}: retransmits': `increase(${selectInCluster('corosync_totem_retransmits_total')}[$__rate_interval])`,
          '{{instance}}: consensus timeouts': `increase(${selectInCluster('corosync_totem_consensus_timeouts_total')}[$__rate_interval])`,
        },
        width: 12,
        height: 8,
      }),
    ],
    'Votes and daemons': [
      createPanel({
        type: 'timeseries',
        title: 'Votes',
        description: 'Votes in the partition of each node, and how many quorum needs.',
        queries: {
          '{{instance}}': selectInCluster('corosync_votequorum_total_votes'),
          needed: `max(${selectInCluster('corosync_votequorum_quorum_votes')})`,
        },
        width: 12,
        height: 8,
      }),
      createPanel({
        type: 'state-timeline',
        title: 'Vote of the quorum device',
        description: 'Whether the quorum device votes for each node.',
        empty: 'no quorum device',
        queries: { '{{instance}}': selectInCluster('corosync_qdevice_cast_vote') },
        width: 12,
        height: 8,
        mappings: yesNoMappings,
      }),
      createPanel({
        type: 'state-timeline',
        title: 'Daemons that use Corosync',
        description:
          'Processes in each process group, such as those of Pacemaker and Proxmox.',
        queries: {
          '{{group}} on {{node}}': `max by (group, node) (${selectInCluster('corosync_cpg_group_members')})`,
        },
        width: 24,
        height: 10,
        mappings: { 0: ['0', 'red'] },
      }),
    ],
    'Corosync and the exporter': [
      createPanel({
        type: 'state-timeline',
        title: 'Corosync is responding',
        description: 'As the exporter on the same node sees it.',
        queries: { '{{instance}}': selectInCluster('corosync_up') },
        width: 12,
        height: 8,
        mappings: yesNoMappings,
      }),
      createPanel({
        type: 'timeseries',
        title: 'Scheduling pauses',
        description:
          'Times that Corosync was not scheduled for most of the token timeout.',
        queries: {
          '{{instance}}': `increase(${selectInCluster('corosync_scheduling_pauses_total')}[$__rate_interval])`,
        },
        width: 12,
        height: 8,
      }),
      createPanel({
        type: 'timeseries',
        title: 'Dispatch and call errors',
        description: 'Calls and dispatches that did not return CS_OK.',
        queries: {
          '{{instance}} {{call}} {{code}}': `increase(${selectInCluster('corosync_call_errors_total')}[$__rate_interval]) > 0`,
          '{{instance}} {{library}}_dispatch {{code}}': `increase(${selectInCluster('corosync_dispatch_errors_total')}[$__rate_interval]) > 0`,
        },
        width: 12,
        height: 8,
      }),
      createPanel({
        type: 'timeseries',
        title: 'Memory of the exporter',
        description: 'Resident memory.',
        queries: {
          '{{instance}}': selectInCluster(
            'process_resident_memory_bytes',
            `,${JOB_MATCHER}`,
          ),
        },
        width: 12,
        height: 8,
        unit: 'bytes',
      }),
    ],
  },
);
