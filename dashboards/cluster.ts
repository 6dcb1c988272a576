import { CorosyncNodeDroppingOut } from '../exporter/collectors/corosync/checks/drop-outs.ts';
import {
  CorosyncLinkMtuMismatch,
  CorosyncLinkSlow,
  CorosyncNetworkTrouble,
} from '../exporter/collectors/corosync/checks/link-quality.ts';
import { CorosyncNodeWithoutQuorum } from '../exporter/collectors/corosync/checks/quorum-loss.ts';
import { DOCS_URL } from '../exporter/util/version.ts';
import { nest } from '../scripts/generate/rule.ts';
import { selectAmbiguousClusters } from '../scripts/generate/target-rules.ts';
import { alertTimeline } from './alerts.ts';
import { createDashboard } from './dashboard.ts';
import { countLinksDown } from './links.ts';
import {
  colorFrom,
  createPanel,
  DARK_GREY,
  GREY,
  JOB_MATCHER,
  NEUTRAL_COLOR,
  selectInCluster,
  spareVoteThresholds,
  type ValueMappings,
  yesNoMappings,
} from './panel.ts';
import { createProblemTable } from './problems.ts';
import {
  describeQuery,
  joinAlternatives,
  type NamedOperand,
  type Query,
} from './query-comments.ts';
import {
  aggregateStep,
  countEvents,
  countFirstEvents,
  readGrowth,
  readRange,
  readShareOfTime,
  readStep,
  selectRisen,
  selectRisenInRange,
} from './step.ts';

/** The nodes of one partition differ if a quorum device votes for only some of them. */
const spareVotes = `${selectInCluster('corosync_votequorum_total_votes')} - ${selectInCluster('corosync_votequorum_quorum_votes')}`;

const readLowest = (metric: string, labels = ''): string =>
  readStep('min', selectInCluster(metric, labels));
const readHighest = (metric: string, labels = ''): string =>
  readStep('max', selectInCluster(metric, labels));

/** Returns the value of the first expression that has one for a node. */
const selectNodeState = (...states: readonly NamedOperand[]): string =>
  joinAlternatives(
    ...states.map(
      ([comment, state]): NamedOperand => [comment, `max by (instance) (${state})`],
    ),
  );

const currentNodeState = selectNodeState(
  ['1 with quorum, 0 without.', selectInCluster('corosync_quorum_quorate')],
  ['2: Corosync is down.', `2 + (${selectInCluster('corosync_up')} == 0)`],
  [
    '3: the exporter is unreachable.',
    `3 + (${selectInCluster('up', `,${JOB_MATCHER}`)} == 0)`,
  ],
  ['4: quorum is unknown.', `4 * ${selectInCluster('corosync_up')}`],
);

/** The exporters that have reconnected in a step, as they do after a restart of Corosync. */
const restartedNodes = `max without (library) ${readGrowth(selectInCluster('corosync_library_connects_total', ',library="quorum"'))}`;

/** 0 if Corosync did not respond, or was restarted, at some time in a step. */
const wasResponding = `(0 * ${restartedNodes} or ${readLowest('corosync_up')})`;
const wasReachable = readLowest('up', `,${JOB_MATCHER}`);

/** A starting Corosync has no quorum, so only a counted or lasting loss takes precedence over its restart. */
const worstNodeState = describeQuery(
  'the worst state of each node in a step: the first of these that applies',
  selectNodeState(
    [
      '0: the node counted a loss of quorum.',
      `0 * ${selectRisen(selectInCluster('corosync_quorum_losses_total'))}`,
    ],
    [
      '0: it had no quorum for longer than a start takes.',
      `0 * (${aggregateStep('max', selectInCluster('corosync_quorum_lost_seconds'))} > ${CorosyncNodeWithoutQuorum.forSeconds})`,
    ],
    ['2: Corosync was restarted, or did not respond.', `2 + (${wasResponding} == 0)`],
    [
      '0: a scrape saw the node without quorum.',
      `${readLowest('corosync_quorum_quorate')} == 0`,
    ],
    ['3: a scrape failed.', `3 + (${wasReachable} == 0)`],
    ['1: the node had quorum.', readLowest('corosync_quorum_quorate')],
    [
      '4: Corosync responded, but quorum is unknown.',
      `4 * ${readLowest('corosync_up')}`,
    ],
  ),
);

const mapNodeStates = (downColor: string, unreachableColor: string): ValueMappings => ({
  0: ['no quorum', 'red'],
  1: ['has quorum', NEUTRAL_COLOR],
  2: ['Corosync is down', downColor],
  3: ['unreachable', unreachableColor],
  4: ['quorum unknown', 'blue'],
});

const largestPartition = `max(${selectInCluster('corosync_membership_members')})`;

/** Peers that left and returned within a step. The counters do not say how many were away at once. */
const returnedPeers = `(${selectRisen(selectInCluster('corosync_membership_node_joins_total'))} unless ${selectInCluster('corosync_membership_member')} == 0)`;
const fewestMembers = describeQuery(
  'the fewest members that each node had in a step',
  joinAlternatives(
    [
      'One less than the scrapes saw, if a peer left and returned between them.',
      `${readHighest('corosync_membership_members')} - 1 > 0 < ${readLowest('corosync_membership_members')} and on (instance) ${returnedPeers}`,
    ],
    [
      'Otherwise, the fewest that a scrape saw.',
      readLowest('corosync_membership_members'),
    ],
  ),
);

/**
 * The representative is the lowest node ID of a partition, so a split raises it on one side. So does
 * a restart of that node, which must not look like a partition of its own, and gets the value 0.
 */
const REPRESENTATIVE = 'corosync_membership_representative_node_id';
const partitions = describeQuery(
  'the partition of each node in a step, as the node ID of its representative',
  joinAlternatives(
    [
      '0: the node was down or unreachable, and reported only one representative.',
      `0 * (${readHighest(REPRESENTATIVE)} == ${readLowest(REPRESENTATIVE)}) and (${wasResponding} == 0 or ${wasReachable} == 0)`,
    ],
    ['Otherwise, the highest representative.', readHighest(REPRESENTATIVE)],
  ),
);

const linkConnected = selectInCluster('corosync_link_connected');
const linkDowns = selectInCluster('corosync_link_downs_total');
const linksThatWereDown = describeQuery(
  '0 if a link was down in a step, else 1, for the links that were down in the time range',
  nest(
    joinAlternatives(
      [
        'The link went down, if only between two scrapes.',
        `0 * ${selectRisen(linkDowns)}`,
      ],
      [
        'Otherwise, its worst scraped state, if it was down at any time in the range.',
        `${readStep('min', linkConnected)} and (${readRange('min', linkConnected)} == 0 or ${selectRisenInRange(linkDowns)})`,
      ],
    ),
  ),
);

const queryEvents = (metric: string): Query =>
  describeQuery(
    `by how much ${metric} has grown in a step`,
    countEvents(selectInCluster(metric)),
  );

/** Returns the errors in a step. The counter of most kinds of error appears with the first one. */
function countErrors(metric: string): Query {
  const counter = selectInCluster(metric);
  const startTime = selectInCluster('process_start_time_seconds', `,${JOB_MATCHER}`);
  const errors = joinAlternatives(
    [
      'A counter that appeared in the step, with its first error.',
      countFirstEvents(counter, startTime),
    ],
    ['A counter that existed before.', nest(countEvents(counter))],
  );
  return describeQuery(
    'the number of errors in a step, if there were any',
    `${nest(errors)} > 0`,
  );
}

const LINK_QUALITY_CHECKS = [
  CorosyncNetworkTrouble.node,
  CorosyncLinkSlow.node,
  CorosyncLinkMtuMismatch.node,
  CorosyncNodeDroppingOut,
]
  .map(({ id }) => id)
  .join('|');
const LINK_LEGEND = '{{instance}} to {{node}}, link {{link}}';

/** Selects the six links with the worst value in the time range. Large clusters have thousands. */
function selectWorstLinks(metric: string, worst: 'max' | 'min'): string {
  const series = selectInCluster(metric);
  const select = worst === 'max' ? 'topk' : 'bottomk';
  const values = readRange(worst, series);
  const working = `${linkConnected} @ end() == 1`;
  // The links that are down have their own six places, or they would displace all that still work.
  return `${readStep(worst, series)} and ${nest(
    joinAlternatives(
      [
        'The 6 worst links that work at the end of the time range.',
        `${select}(6, ${values} and ${working})`,
      ],
      ['The 6 worst of the other links.', `${select}(6, ${values} unless ${working})`],
    ),
  )}`;
}

const worstLatencies = describeQuery(
  'the highest latency in a step, for the worst links of the time range',
  selectWorstLinks('corosync_link_recent_latency_seconds', 'max'),
);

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
        quorate: describeQuery(
          '2 if several clusters share the label, else 1 if any node has quorum, else 0',
          `2 * group(${selectAmbiguousClusters('cluster="$cluster",')}) or max(${selectInCluster('corosync_quorum_quorate')})`,
        ),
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
        spare: describeQuery(
          'the votes beyond quorum',
          joinAlternatives(
            [
              'The quorate node with the fewest votes.',
              `min(${spareVotes} and ${selectInCluster('corosync_quorum_quorate')} == 1)`,
            ],
            ['Without quorum, the node with the most.', `max(${spareVotes})`],
          ),
        ),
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
      type: 'stat',
      title: 'Nodes',
      description:
        'Whether each node has quorum, and otherwise whether Corosync and the exporter respond.',
      queries: { '{{instance}}': currentNodeState },
      width: 8,
      height: 7,
      mappings: mapNodeStates('red', 'red'),
      text: 'value_and_name',
    }),
    createPanel({
      type: 'state-timeline',
      title: 'Node history',
      description:
        'The worst state of each node in each step, including a loss of quorum between two scrapes.',
      queries: { '{{instance}}': worstNodeState },
      width: 16,
      height: 7,
      // In red, a rolling restart within one step would look like a loss of quorum.
      mappings: mapNodeStates('orange', 'yellow'),
    }),
    createProblemTable('cluster="$cluster",'),
    createPanel({
      id: 28,
      type: 'timeseries',
      title: 'Member history',
      description:
        'The fewest nodes in the partition of each node in each step. Nodes that left and returned between two scrapes count as one.',
      queries: { '{{instance}}': fewestMembers },
      width: 8,
      height: 7,
    }),
    alertTimeline,
    createPanel({
      type: 'timeseries',
      title: 'Latency of the 6 worst working links, and 6 failed ones',
      description: 'The longest recent round trip in each step.',
      queries: {
        [LINK_LEGEND]: worstLatencies,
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
        [LINK_LEGEND]: describeQuery(
          'the highest packet loss in a step, for the worst links of the time range',
          selectWorstLinks('corosync_link_recent_loss_ratio', 'max'),
        ),
      },
      width: 12,
      height: 8,
      unit: 'percentunit',
    }),
  ],
  {
    Network: [
      createPanel({
        id: 29,
        type: 'timeseries',
        title: 'Blocked share of the time',
        description:
          'The share of three minutes in which Corosync waited long for the token, formed a membership, or synchronized. With quorum, CorosyncSyncStuck fires at 50 %. A longer step can show its average instead, so zoom in on a peak. This needs Corosync 3.',
        queries: {
          '{{instance}}': describeQuery(
            'the share of the time in which Corosync was blocked',
            readShareOfTime(selectInCluster('corosync_blocked_seconds_total')),
          ),
        },
        width: 24,
        height: 7,
        unit: 'percentunit',
      }),
      createPanel({
        type: 'state-timeline',
        title: 'Partition of each node',
        description:
          'The highest node ID of the ring representative in each step. Nodes with the same value are in the same partition.',
        queries: {
          '{{instance}}': partitions,
        },
        color: DARK_GREY,
        hasLegend: false,
        mappings: {
          0: ['down or unreachable', 'orange'],
          1: ['1', NEUTRAL_COLOR],
          2: ['2', GREY],
        },
        width: 24,
        height: 7,
      }),
      createPanel({
        type: 'state-timeline',
        title: 'Links that were down',
        description: 'As seen from both ends.',
        empty: 'no link was down',
        queries: { [LINK_LEGEND]: linksThatWereDown },
        width: 12,
        height: 10,
        mappings: { 1: ['up', NEUTRAL_COLOR], 0: ['down', 'red'] },
      }),
      createPanel({
        type: 'timeseries',
        title: 'MTU of the 6 worst working links, and 6 failed ones',
        description:
          'The largest payload that knet can send. It is the path MTU less all headers.',
        queries: {
          [LINK_LEGEND]: describeQuery(
            'the smallest MTU in a step, for the worst links of the time range',
            selectWorstLinks('corosync_link_mtu_bytes', 'min'),
          ),
        },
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
          '{{instance}}': readHighest('corosync_totem_token_interval_seconds'),
          'token timeout': `max(${readHighest('corosync_config_token_timeout_seconds')})`,
          'token + consensus timeout': `max(${readHighest('corosync_config_token_timeout_seconds')} + ${readHighest('corosync_config_consensus_timeout_seconds')})`,
        },
        width: 12,
        height: 8,
        unit: 's',
      }),
      createPanel({
        type: 'timeseries',
        title: 'Network trouble',
        description:
          'Token losses, retransmitted messages and consensus timeouts in each step.',
        queries: {
          '{{instance}}: token losses': queryEvents(
            'corosync_totem_token_losses_total',
          ),
          '{{instance}}: retransmits': queryEvents('corosync_totem_retransmits_total'),
          '{{instance}}: consensus timeouts': queryEvents(
            'corosync_totem_consensus_timeouts_total',
          ),
        },
        width: 12,
        height: 8,
      }),
    ],
    'Votes and daemons': [
      createPanel({
        type: 'timeseries',
        title: 'Votes',
        description:
          'The fewest votes in the partition of each node in each step, and how many quorum needs.',
        queries: {
          '{{instance}}': readLowest('corosync_votequorum_total_votes'),
          needed: `max(${readLowest('corosync_votequorum_quorum_votes')})`,
        },
        width: 12,
        height: 8,
      }),
      createPanel({
        type: 'state-timeline',
        title: 'Vote of the quorum device',
        description: 'Whether the quorum device votes for each node.',
        empty: 'no quorum device',
        queries: { '{{instance}}': readLowest('corosync_qdevice_cast_vote') },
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
          '{{group}} on {{node}}': `min by (group, node) (${readLowest('corosync_cpg_group_members')})`,
        },
        width: 24,
        height: 10,
        hasLegend: false,
        mappings: { 0: ['0', 'red'] },
      }),
    ],
    'Corosync and the exporter': [
      createPanel({
        type: 'state-timeline',
        title: 'Corosync is responding',
        description: 'As the exporter on the same node sees it.',
        queries: {
          '{{instance}}': describeQuery(
            '0 if Corosync was restarted or did not respond in a step, else 1',
            wasResponding,
          ),
        },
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
          '{{instance}}': queryEvents('corosync_scheduling_pauses_total'),
        },
        width: 12,
        height: 8,
      }),
      createPanel({
        type: 'timeseries',
        title: 'Dispatch and call errors',
        description: 'Calls and dispatches that did not return CS_OK.',
        link: {
          title: 'Dispatch error codes',
          url: `${DOCS_URL}/metrics.md#dispatch-error-codes`,
        },
        isSparse: true,
        queries: {
          '{{instance}} {{call}} {{code}}': countErrors('corosync_call_errors_total'),
          '{{instance}} {{library}}_dispatch {{code}}': countErrors(
            'corosync_dispatch_errors_total',
          ),
        },
        width: 12,
        height: 8,
      }),
      createPanel({
        type: 'timeseries',
        title: 'Memory of the exporter',
        description: 'Resident memory.',
        queries: {
          '{{instance}}': readHighest(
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
