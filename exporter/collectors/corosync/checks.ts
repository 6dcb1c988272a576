import { lacksQdeviceVote } from '../../corosync/votequorum.ts';
import { createCheckDefiners } from '../../model/check-finder.ts';
import { COROSYNC_UNREACHABLE_DESCRIPTIONS } from '../../model/corosync-unreachable.ts';
import { getNodeMetricLabels, wrapCommandInSshIfRemote } from '../../model/node.ts';
import { createProblem } from '../../model/problem.ts';
import { sh } from '../../util/shell.ts';
import { MINUTE_SECONDS } from '../../util/time.ts';
import type { CheckInputs } from '../check-inputs.ts';
import {
  COROSYNC_UNAVAILABLE_INHIBITORS,
  NO_STABLE_QUORUM_INHIBITORS,
} from '../inhibitors.ts';
import { findBlockedCorosync, MAX_BLOCKED_SECONDS } from './checks/blocked.ts';
import { COROSYNC_CONF_PATH } from './checks/commands.ts';
import { findCorosyncDown } from './checks/corosync-down.ts';
import {
  findMissingNodes,
  findRecentNodeFailures,
  findUnresponsiveMembers,
} from './checks/nodes.ts';
import { findQuorumLoss } from './checks/quorum-loss.ts';
import {
  explainMissingQdeviceVote,
  findLowExpectedVotes,
  findNodesNeededForQuorum,
  findNodesWithUnknownMargin,
  findSplitBrainRisks,
} from './checks/votes.ts';

const { defineCheck, defineCheckVariants } = createCheckDefiners<CheckInputs>();

/** Fails when the exporter cannot reach Corosync on the local node, or that Corosync keeps crashing. */
export const CorosyncDown = defineCheckVariants(
  {
    id: 'CorosyncDown',
    severity: 'critical',
    forSeconds: 20,
    labels: ['node'],
    impact:
      'Services that need Corosync can be stopped, blocked or unmanaged there. Without fencing, they can keep running while another node starts them too.',
    inhibitedBy: ['ProxmoxStandalone'],
    perInstance: true,
    isLikelyCause: true,
    rebootRefusal: { nodes: 'all', kind: 'harmful', permanent: false },
    needs: ['up', 'localNodeName', 'manager', 'events', 'time'],
    uses: ['outage', 'localId', 'offlineNode', 'isExitHidden'],
    find: findCorosyncDown,
  },
  {
    unresponsive: {
      summary: 'Corosync on {node} is not responding',
    },
    looping: {
      forSeconds: 0,
      summary: 'Corosync on {node} keeps stopping',
    },
    inaccessible: {
      statusSeverity: 'unknown',
      summary: 'The exporter cannot access Corosync on {node}',
      impact: 'The node is not monitored. Corosync itself may be healthy.',
    },
  },
);

/** Two failing reads with one passing read between them are at most this far apart. */
const ONE_PASSING_READ_SECONDS = 33;

/** Fails when Corosync is forming a new membership. It fires if that lasts, or takes half of the time. */
export const CorosyncSyncStuck = defineCheck({
  id: 'CorosyncSyncStuck',
  severity: 'critical',
  pendingSeverity: 'warning',
  forSeconds: MAX_BLOCKED_SECONDS,
  // Without the blocked time, as on Corosync 2, the failing reads must add up instead.
  pendingFlapWindowSeconds: ONE_PASSING_READ_SECONDS,
  isRecordedInHistory: true,
  labels: ['node'],
  summary: 'Corosync on {node} has no stable membership',
  impact:
    'Pacemaker, /etc/pve and all other clients of Corosync are blocked during each membership change.',
  inhibitedBy: ['CorosyncDown'],
  perInstance: true,
  isLikelyCause: true,
  rebootRefusal: { nodes: 'all', kind: 'harmful', permanent: false },
  needs: ['up', 'syncing', 'localNodeName'],
  uses: [
    'votes',
    'quorum',
    'totem',
    'isTokenOverdue',
    'isGathering',
    'recentBlockedTime',
    'isBlockedTimeComplete',
  ],
  find: findBlockedCorosync,
});

/** Fails when Corosync responds, but refuses some of the exporter's connections. */
export const CorosyncConnectionFailed = defineCheck({
  id: 'CorosyncConnectionFailed',
  severity: 'warning',
  forSeconds: 5 * MINUTE_SECONDS,
  labels: ['node'],
  summary: 'Corosync on {node} refuses some connections',
  impact: 'Some metrics are missing, and the checks that need them do not run.',
  inhibitedBy: COROSYNC_UNAVAILABLE_INHIBITORS,
  perInstance: true,
  rebootRefusal: {
    kind: 'none',
    because:
      'Each check that lacks its data because of this makes the reboot unknown by itself.',
  },
  needs: ['up', 'localNodeName'],
  uses: ['outage'],
  *find({ up, outage, localNodeName: node }, check) {
    if (!up || outage === undefined) return;
    const { explanation: cause, command } = COROSYNC_UNREACHABLE_DESCRIPTIONS[outage];
    yield createProblem(check, { node }, { cause, command });
  },
});

/** Fails when the local node's partition has no quorum. */
export const CorosyncNodeWithoutQuorum = defineCheck({
  id: 'CorosyncNodeWithoutQuorum',
  severity: 'critical',
  forSeconds: 20,
  labels: ['node'],
  summary: '{node} has no quorum',
  impact: '{node} cannot start or recover services that need quorum.',
  inhibitedBy: [...COROSYNC_UNAVAILABLE_INHIBITORS, 'CorosyncNodeNotConfigured'],
  perInstance: true,
  isLikelyCause: true,
  rebootRefusal: { nodes: 'all', kind: 'harmful', permanent: false },
  needs: ['quorum', 'events', 'manager', 'localNodeName', 'time'],
  uses: [
    'configuration',
    'localId',
    'members',
    'votes',
    'links',
    'pendingChanges',
    'localLinkFaults',
    'usuallyOff',
    'hasHadQuorum',
    'offlineNode',
  ],
  find: findQuorumLoss,
});

/** Fails when all links to a member are down, but Corosync has not yet removed it. */
export const CorosyncNodeUnresponsive = defineCheck({
  id: 'CorosyncNodeUnresponsive',
  severity: 'critical',
  forSeconds: 2 * MINUTE_SECONDS,
  // It fails for a few seconds before every unexpected departure, and on both sides.
  ignoresFlapping: true,
  labels: ['node', 'node_id'],
  summary: '{node} is not responding on any link',
  impact:
    'Cluster messages can be blocked, and its services are recovered only after Corosync removes it.',
  inhibitedBy: [
    ...COROSYNC_UNAVAILABLE_INHIBITORS,
    'CorosyncNodeNotConfigured',
    'CorosyncNodeWithoutQuorum',
  ],
  isLikelyCause: true,
  rebootRefusal: { nodes: 'all', kind: 'harmful', permanent: false },
  needs: ['configuration', 'members', 'links'],
  uses: ['localLinkFaults'],
  find: findUnresponsiveMembers,
});

/** Fails when an unreachable node could still be running services, and will not be fenced. */
export const CorosyncSplitBrainRisk = defineCheck({
  id: 'CorosyncSplitBrainRisk',
  severity: 'critical',
  forSeconds: 2 * MINUTE_SECONDS,
  isRecordedInHistory: true,
  labels: ['node', 'node_id'],
  summary: 'Possible split brain with {node}',
  impact:
    'If {node} is still running, both partitions can run the same services and corrupt shared data.',
  inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
  isLikelyCause: true,
  rebootRefusal: { nodes: 'others', kind: 'harmful', permanent: false },
  needs: ['configuration', 'members', 'events', 'manager'],
  needsToResolve: ['votes'],
  uses: ['localId'],
  find: findSplitBrainRisks,
});

/** Fails when Corosync's state directory on a node is full or read-only. */
export const CorosyncCannotWrite = defineCheck({
  id: 'CorosyncCannotWrite',
  severity: 'warning',
  forSeconds: 5 * MINUTE_SECONDS,
  isRecordedInHistory: true,
  labels: ['node'],
  summary: 'Corosync on {node} cannot write to its disk',
  impact:
    'Corosync can exit there at the next membership change, so one failure can cost two nodes.',
  inhibitedBy: COROSYNC_UNAVAILABLE_INHIBITORS,
  perInstance: true,
  isLikelyCause: true,
  rebootRefusal: {
    nodes: 'all',
    kind: 'harmful',
    permanent: true,
    wayOut: 'Make the file system on {node} writable, or free some space.',
  },
  needs: ['configuration', 'peerReports'],
  // The state directory is checked together with the files.
  needsToResolve: ['pendingChanges'],
  uses: ['localId'],
  *find({ configuration: { nodes, stateDir }, peerReports, localId }, check) {
    for (const node of nodes) {
      if (peerReports[node.id]?.isStateDirWritable !== false) continue;
      const command = sh`findmnt -T ${stateDir} -o TARGET,OPTIONS,USE%`;
      yield createProblem(
        check,
        { node: node.name },
        {
          cause: `the file system of ${stateDir} is full, read-only or has failed`,
          command: wrapCommandInSshIfRemote(node, localId, command),
          alertingNode: node.name,
        },
      );
    }
  },
});

/** Fails when Corosync runs without a quorum provider. */
export const CorosyncQuorumProviderMissing = defineCheck({
  id: 'CorosyncQuorumProviderMissing',
  severity: 'warning',
  forSeconds: 5 * MINUTE_SECONDS,
  labels: [],
  summary: 'Corosync has no quorum provider',
  impact:
    'Every side of a network split counts as quorate, and the alerts about quorum cannot fire.',
  inhibitedBy: COROSYNC_UNAVAILABLE_INHIBITORS,
  rebootRefusal: {
    kind: 'none',
    because: 'Without a provider, no reboot can cost the other nodes their quorum.',
  },
  needs: [],
  uses: ['lacksQuorumProvider'],
  *find({ lacksQuorumProvider }, check) {
    if (!lacksQuorumProvider) return;
    yield createProblem(
      check,
      {},
      {
        cause:
          'Corosync was started without "provider: corosync_votequorum" in the quorum section of corosync.conf',
        command: `less ${COROSYNC_CONF_PATH}   # CorosyncQuorumProviderMissing in the alert reference shows how to add it`,
      },
    );
  },
});

/** Fails when Corosync does not report its members, as before 3.1.0 without a quorum provider. */
export const CorosyncMembershipUnknown = defineCheck({
  id: 'CorosyncMembershipUnknown',
  severity: 'info',
  labels: [],
  summary: 'Corosync does not report its members',
  impact: 'Offline nodes are not detected, and reboots are refused.',
  inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
  isLikelyCause: true,
  rebootRefusal: {
    nodes: 'all',
    kind: 'harmful',
    permanent: true,
    wayOut: 'Configure a quorum provider, or upgrade Corosync to 3.1.0 or later.',
  },
  needs: [],
  uses: ['members', 'failingDispatches'],
  *find({ members, failingDispatches }, check) {
    if (members !== undefined) return;
    if (failingDispatches?.includes('quorum')) {
      yield createProblem(
        check,
        {},
        {
          cause: "the exporter cannot read Corosync's quorum events",
          command: 'corosync-quorumtool -s',
          rebootRefusal: {
            permanent: false,
            nextStep:
              'Ask again in a minute. If this repeats, run: corosync-exporter doctor',
          },
        },
      );
      return;
    }
    yield createProblem(
      check,
      {},
      {
        cause: 'Corosync before 3.1.0 reports its members only with a quorum provider',
        command: 'corosync-quorumtool -s',
      },
    );
  },
});

/** Fails when a node in corosync.conf is not a member of the quorate partition. */
export const CorosyncNodeMissing = defineCheck({
  id: 'CorosyncNodeMissing',
  severity: 'warning',
  forSeconds: 5 * MINUTE_SECONDS,
  takesOverFrom: 'CorosyncNodeWithoutQuorum',
  isPlannedWork: true,
  labels: ['node', 'node_id'],
  summary: '{node} is offline',
  impact: 'No service can fail over to it.',
  // The node that restores quorum can look unresponsive, because knet reports its links late.
  inhibitedBy: NO_STABLE_QUORUM_INHIBITORS.filter(
    (id) => id !== 'CorosyncNodeUnresponsive',
  ),
  isLikelyCause: true,
  rebootRefusal: {
    nodes: 'others',
    kind: 'harmful',
    permanent: false,
    wayOut:
      'Wait until {node} is back. If it is gone for good, see CorosyncNodeMissing in the alert reference.',
  },
  needs: ['configuration', 'members', 'events', 'time'],
  uses: ['localId', 'links', 'localLinkFaults'],
  find: findMissingNodes,
});

/** Fails when a quorum device is configured, but does not vote for the local node. */
export const CorosyncQdeviceNotVoting = defineCheck({
  id: 'CorosyncQdeviceNotVoting',
  severity: 'warning',
  forSeconds: 5 * MINUTE_SECONDS,
  labels: ['node'],
  summary: 'The quorum device does not vote for {node}',
  impact: 'The cluster tolerates fewer node failures than it was designed for.',
  inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
  perInstance: true,
  rebootRefusal: {
    kind: 'none',
    because:
      'CorosyncOneVoteFromQuorumLoss refuses if the other nodes need the missing vote.',
  },
  needs: ['configuration', 'votes', 'localNodeName'],
  *find(state, check) {
    if (!lacksQdeviceVote(state)) return;
    const details = explainMissingQdeviceVote(state.votes);
    yield createProblem(check, { node: state.localNodeName }, details);
  },
});

/** Fails when half of the votes or fewer are enough for quorum, now, after a split or after a restart. */
export const CorosyncExpectedVotesTooLow = defineCheck({
  id: 'CorosyncExpectedVotesTooLow',
  severity: 'warning',
  forSeconds: 5 * MINUTE_SECONDS,
  labels: [],
  summary: 'The expected votes are too low',
  impact:
    'Two partitions could have quorum at the same time, and run the same services.',
  inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
  rebootRefusal: {
    nodes: {
      chosenByProblem:
        'a node that would have quorum alone when it starts, because of expected_votes in corosync.conf',
    },
    kind: 'harmful',
    permanent: true,
    wayOut:
      'Correct expected_votes in corosync.conf on all nodes, and see the runbook "Reload Corosync".',
  },
  needs: ['configuration', 'votes'],
  find: findLowExpectedVotes,
});

/** Fails when the other members would lose quorum without a node. */
export const CorosyncOneVoteFromQuorumLoss = defineCheck({
  id: 'CorosyncOneVoteFromQuorumLoss',
  followsAbsenceOf: 'anyNode',
  severity: 'warning',
  pendingSeverity: 'info',
  forSeconds: 5 * MINUTE_SECONDS,
  labels: ['node', 'node_id'],
  summary: 'Losing {node} would lose quorum',
  impact:
    'If {node} fails or reboots, the cluster loses quorum, and Pacemaker or HA can stop the services that they manage.',
  inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
  rebootRefusal: {
    nodes: {
      chosenByProblem:
        '{node}, unless the cluster has two nodes and nothing in it needs quorum',
    },
    kind: 'harmful',
    permanent: false,
    wayOut: 'Wait until the missing votes are back.',
  },
  needs: ['configuration', 'members', 'votes', 'manager'],
  uses: ['quorum', 'totalVotesAtPeer', 'groups', 'qnetdLocation'],
  find: findNodesNeededForQuorum,
});

/** Fails when it cannot be determined whether the other members would keep quorum without a node. */
export const CorosyncQuorumMarginUnknown = defineCheck({
  id: 'CorosyncQuorumMarginUnknown',
  followsAbsenceOf: 'anyNode',
  severity: 'info',
  labels: ['node', 'node_id'],
  summary: 'Quorum without {node} is uncertain',
  impact: 'A reboot of {node} is refused.',
  inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
  rebootRefusal: {
    nodes: 'node',
    kind: 'unknown',
    permanent: true,
    wayOut: 'Confirm that the other nodes keep quorum without {node}.',
  },
  needs: ['configuration', 'members'],
  uses: ['votes', 'quorum', 'totalVotesAtPeer', 'qnetdLocation'],
  find: findNodesWithUnknownMargin,
});

/**
 * Fails while a node holds the cluster-wide reboot lock: `may-reboot` has approved its
 * reboot, and it has not rebooted yet.
 */
export const CorosyncRebootLockHeld = defineCheck({
  id: 'CorosyncRebootLockHeld',
  followsAbsenceOf: 'node',
  severity: 'info',
  labels: ['node', 'node_id'],
  summary: '{node} holds the reboot lock',
  impact: 'Other nodes may not reboot until it returns, or for ten minutes.',
  inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
  rebootRefusal: {
    nodes: 'others',
    kind: 'harmful',
    permanent: false,
    wayOut:
      'Wait until {node} has rebooted, or cancel its reboot with may-reboot --release.',
  },
  needs: [],
  uses: ['rebootLockHolder', 'rebootLockExpiresAt', 'localId'],
  *find({ rebootLockHolder: holder, rebootLockExpiresAt: expiresAt, localId }, check) {
    if (holder === undefined) return;
    const expiry =
      expiresAt === undefined
        ? ''
        : `. The lock expires at ${new Date(expiresAt).toISOString().slice(11, 19)} UTC`;
    yield createProblem(check, getNodeMetricLabels(holder), {
      cause: `may-reboot has approved its reboot, and no reboot has been detected yet${expiry}`,
      command: wrapCommandInSshIfRemote(holder, localId, 'uptime'),
    });
  },
});

/** Fails when two machines have joined with the identity of one node within the last hour. */
export const CorosyncDuplicateNode = defineCheck({
  id: 'CorosyncDuplicateNode',
  severity: 'critical',
  forSeconds: 2 * MINUTE_SECONDS,
  labels: ['node', 'node_id'],
  summary: 'Two machines have claimed to be {node}',
  impact: 'Both can run the same services and write to the same data.',
  inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
  rebootRefusal: { nodes: 'others', kind: 'harmful', permanent: true },
  needs: ['configuration', 'duplicateNodes'],
  *find({ configuration, duplicateNodes }, check) {
    for (const node of configuration.nodes) {
      const duplicate = duplicateNodes.find(({ id }) => id === node.id);
      if (duplicate === undefined) continue;
      yield createProblem(check, getNodeMetricLabels(node), {
        cause: duplicate.isConfirmed
          ? 'two machines, such as the node and a copy from a backup, have taken turns with its name and address'
          : 'another machine has joined with its name and address. That is harmless if it has replaced the first one',
        forSeconds: duplicate.isConfirmed ? undefined : Infinity,
        command: sh`ip neighbour show ${node.links[0]?.address}   # shows the MAC address that responds. The alert reference has the fix`,
      });
    }
  },
});

/** Fails when a node has left without a clean shutdown or was fenced, until shortly after its return. */
export const CorosyncNodeVanished = defineCheck({
  id: 'CorosyncNodeVanished',
  followsAbsenceOf: 'node',
  severity: 'warning',
  forSeconds: 10,
  labels: ['node', 'node_id'],
  summary: '{node} vanished from the cluster',
  impact: 'Its services may have been interrupted, and the fault can recur.',
  inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
  reportsPastEvent: true,
  rebootRefusal: {
    kind: 'none',
    because:
      'It reports a past event, and CorosyncNodeMissing refuses until the node is back.',
  },
  needs: ['membershipStats', 'events', 'peerReports', 'time'],
  uses: [
    'configuration',
    'members',
    'localId',
    'peerHistoryWaitSeconds',
    'links',
    'localLinkFaults',
  ],
  find: findRecentNodeFailures,
});
