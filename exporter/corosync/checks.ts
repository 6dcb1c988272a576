import { defineCheck, defineCheckVariants } from '../model/check.ts';
import { MINUTE_SECONDS } from '../util/time.ts';
import {
  COROSYNC_UNAVAILABLE_INHIBITORS,
  LINK_QUALITY_INHIBITORS,
  NO_STABLE_QUORUM_INHIBITORS,
} from './inhibitors.ts';

/** Fails when the exporter cannot reach Corosync on the local node. */
export const CorosyncDown = defineCheckVariants(
  {
    id: 'CorosyncDown',
    severity: 'critical',
    forSeconds: 20,
    labels: ['node'],
    impact:
      'The node takes no part in the cluster. Its services stop, and it may be fenced.',
    perInstance: true,
    isLikelyCause: true,
    blocksRebootOf: 'all',
  },
  {
    unresponsive: {
      summary: 'Corosync on {node} is not responding',
      legacy: ['Corosync on {node}', 'does not answer'],
    },
    inaccessible: {
      statusSeverity: 'unknown',
      summary: 'The exporter cannot access Corosync on {node}',
      impact: 'The node is not monitored. Corosync itself may be healthy.',
      legacy: ['Corosync on {node}', 'does not answer the exporter'],
    },
  },
);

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
  legacy: ['Corosync', 'does not answer everything'],
});

/** Fails when Corosync is forming a new membership. It fires only if that does not finish. */
export const CorosyncSyncStuck = defineCheck({
  id: 'CorosyncSyncStuck',
  severity: 'critical',
  pendingSeverity: 'warning',
  forSeconds: 90,
  isRecordedInHistory: true,
  labels: ['node'],
  summary: 'A membership change is in progress on {node}',
  impact:
    'Pacemaker, /etc/pve and all other clients of Corosync are blocked until it finishes.',
  inhibitedBy: ['CorosyncDown'],
  perInstance: true,
  isLikelyCause: true,
  blocksRebootOf: 'all',
  legacy: ['Corosync', 'is changing its members'],
});

/** Fails when Corosync still runs on the local node, although corosync.conf no longer lists it. */
export const CorosyncNodeNotConfigured = defineCheck({
  id: 'CorosyncNodeNotConfigured',
  severity: 'critical',
  forSeconds: 2 * MINUTE_SECONDS,
  labels: ['node'],
  summary: '{node} is not in corosync.conf',
  impact: 'The other nodes no longer accept it as a member.',
  inhibitedBy: COROSYNC_UNAVAILABLE_INHIBITORS,
  isLikelyCause: true,
  blocksRebootOf: 'all',
  legacy: ['{node}', 'is not in corosync.conf'],
});

/** Fails when the local node's partition has no quorum. */
export const CorosyncNodeWithoutQuorum = defineCheck({
  id: 'CorosyncNodeWithoutQuorum',
  severity: 'critical',
  forSeconds: 20,
  labels: ['node'],
  summary: '{node} has no quorum',
  impact:
    'Services that need quorum are stopped or blocked on {node}, and the node may be fenced.',
  inhibitedBy: [...COROSYNC_UNAVAILABLE_INHIBITORS, 'CorosyncNodeNotConfigured'],
  perInstance: true,
  isLikelyCause: true,
  blocksRebootOf: 'all',
  legacy: ['{node}', 'has no quorum'],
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
    'Cluster messages are blocked, and its services are recovered only after Corosync removes it.',
  inhibitedBy: [
    ...COROSYNC_UNAVAILABLE_INHIBITORS,
    'CorosyncNodeNotConfigured',
    'CorosyncNodeWithoutQuorum',
  ],
  isLikelyCause: true,
  blocksRebootOf: 'all',
  legacy: ['{node}', 'does not answer'],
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
  blocksRebootOf: 'others',
  legacy: ['{node}', 'might run the same services'],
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
    'Corosync exits there at the next membership change, so one failure costs two nodes.',
  inhibitedBy: COROSYNC_UNAVAILABLE_INHIBITORS,
  perInstance: true,
  isLikelyCause: true,
  blocksRebootOf: 'others',
  legacy: ['{node}', 'cannot write to disk'],
});

/** Fails when a node in corosync.conf is not a member of the quorate partition. */
export const CorosyncNodeMissing = defineCheck({
  id: 'CorosyncNodeMissing',
  severity: 'warning',
  forSeconds: 5 * MINUTE_SECONDS,
  isPlannedWork: true,
  labels: ['node', 'node_id'],
  summary: '{node} is offline',
  impact: 'The cluster has fewer votes, and one node less to fail over to.',
  inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
  isLikelyCause: true,
  blocksRebootOf: 'others',
  legacy: ['{node}', 'is missing'],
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
  blocksRebootOf: 'all',
  legacy: ['Corosync', 'does not say which nodes are here'],
});

/** Fails when a node has left the cluster without a clean shutdown within the last hour. */
export const CorosyncNodeVanished = defineCheck({
  id: 'CorosyncNodeVanished',
  severity: 'warning',
  forSeconds: 10,
  labels: ['node', 'node_id'],
  summary: '{node} left the cluster unexpectedly',
  impact: 'Its services were interrupted, and the fault can recur.',
  inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
  reportsPastEvent: true,
  legacy: ['{node}', 'vanished'],
});

/** Fails when two machines have joined with the identity of one node within the last hour. */
export const CorosyncDuplicateNode = defineCheck({
  id: 'CorosyncDuplicateNode',
  severity: 'critical',
  forSeconds: 2 * MINUTE_SECONDS,
  labels: ['node', 'node_id'],
  summary: 'Two machines claim to be {node}',
  impact: 'Both can run the same services and write to the same data.',
  inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
  blocksRebootOf: 'others',
  legacy: ['{node}', 'is there twice'],
});

/**
 * Fails while a node holds the cluster-wide reboot lock: `may-reboot` has approved its
 * reboot, and it has not rebooted yet.
 */
export const CorosyncRebootLockHeld = defineCheck({
  id: 'CorosyncRebootLockHeld',
  severity: 'info',
  labels: ['node', 'node_id'],
  summary: '{node} holds the reboot lock',
  impact: 'Other nodes may not reboot until it returns, or for ten minutes.',
  inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
  blocksRebootOf: 'others',
  legacy: ['{node}', 'is about to reboot'],
});

/** Fails when the other members would lose quorum without a node. */
export const CorosyncOneVoteFromQuorumLoss = defineCheck({
  id: 'CorosyncOneVoteFromQuorumLoss',
  severity: 'warning',
  pendingSeverity: 'info',
  forSeconds: 5 * MINUTE_SECONDS,
  labels: ['node', 'node_id'],
  summary: 'Losing {node} would lose quorum',
  impact: 'If {node} fails or reboots, services stop in the whole cluster.',
  inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
  legacy: ['{node}', 'must not fail'],
});

/** Fails when it cannot be determined whether the other members would keep quorum without a node. */
export const CorosyncQuorumMarginUnknown = defineCheck({
  id: 'CorosyncQuorumMarginUnknown',
  severity: 'info',
  labels: ['node', 'node_id'],
  summary: 'Quorum without {node} is uncertain',
  impact: 'A reboot of {node} is refused.',
  inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
  legacy: ['{node}', 'might be needed'],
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
  legacy: ['{node}', 'has no vote from the quorum device'],
});

/** Fails when half of the votes or fewer are enough for quorum, now or after a restart. */
export const CorosyncExpectedVotesTooLow = defineCheck({
  id: 'CorosyncExpectedVotesTooLow',
  severity: 'warning',
  forSeconds: 5 * MINUTE_SECONDS,
  labels: [],
  summary: 'The expected votes are too low',
  impact:
    'Two partitions could have quorum at the same time, and run the same services.',
  inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
  legacy: ['Corosync', 'expects too few votes'],
});

/** Fails when a knet link is down between members that still reach each other over another link. */
export const CorosyncLinkDown = defineCheckVariants(
  {
    id: 'CorosyncLinkDown',
    severity: 'warning',
    forSeconds: 5 * MINUTE_SECONDS,
    labels: ['link', 'node', 'node_id'],
    impact: 'The cluster works, but has lost network redundancy.',
    inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
    perInstance: true,
  },
  {
    pair: {
      labels: ['link', 'node', 'node_id', 'peer'],
      summary: 'Link {link} between {peer} and {node} is down',
      legacy: ['Link {link} between {peer} and {node}', 'is down'],
    },
    node: {
      summary: 'Link {link} of {node} is down',
      legacy: ['Link {link} of {node}', 'is down'],
    },
    network: {
      summary: 'Link {link} is down between several nodes',
      legacy: ['Link {link}', 'is down'],
    },
  },
);

/** Fails when the local node has several links, but all use the same network interfaces. */
export const CorosyncLinksShareInterface = defineCheckVariants(
  {
    id: 'CorosyncLinksShareInterface',
    severity: 'warning',
    forSeconds: 15 * MINUTE_SECONDS,
    labels: ['node'],
    impact:
      'The links are not redundant: one failed network card, cable or switch port disconnects {node}.',
    inhibitedBy: COROSYNC_UNAVAILABLE_INHIBITORS,
  },
  {
    single: {
      summary: 'All links of {node} use one interface',
    },
    // A bond survives the failure of one port, so this never fires by default.
    bond: {
      pendingSeverity: 'info',
      forSeconds: Infinity,
      summary: 'All links of {node} use one bond',
      impact: 'Congestion or a fault of the bond affects all links of {node} at once.',
    },
  },
);

/** Fails when Corosync 2 has marked a redundant ring as faulty. */
export const CorosyncRingFaulty = defineCheck({
  id: 'CorosyncRingFaulty',
  severity: 'warning',
  forSeconds: 5 * MINUTE_SECONDS,
  isRecordedInHistory: true,
  labels: ['ring'],
  summary: 'Ring {ring} is faulty',
  impact: 'The cluster works, but has lost network redundancy.',
  inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
  perInstance: true,
  legacy: ['Ring {ring}', 'is faulty'],
});

/**
 * Fails when a link keeps flapping or losing packets, or when Corosync loses tokens or
 * messages although no node has joined or left.
 */
export const CorosyncNetworkTrouble = defineCheckVariants(
  {
    id: 'CorosyncNetworkTrouble',
    severity: 'warning',
    // No delay, because the check fails only after the third loss.
    forSeconds: 0,
    isRecordedInHistory: true,
    labels: ['link', 'node', 'node_id'],
    impact: 'If the loss increases, nodes drop out of the cluster and are fenced.',
    inhibitedBy: LINK_QUALITY_INHIBITORS,
    perInstance: true,
  },
  {
    unlocated: {
      forSeconds: MINUTE_SECONDS,
      labels: ['node'],
      summary: 'Corosync on {node} is losing packets',
      // A node that pauses or drops out takes the links of the healthy nodes down, too.
      inhibitedBy: [
        ...NO_STABLE_QUORUM_INHIBITORS,
        'CorosyncStarved',
        'CorosyncNodeDroppingOut',
      ],
      legacy: ['Corosync', 'loses packets'],
    },
    pair: {
      labels: ['link', 'node', 'node_id', 'peer'],
      summary: 'Link {link} between {peer} and {node} is unstable',
      legacy: ['Link {link} between {peer} and {node}', 'loses packets'],
    },
    node: {
      summary: 'Link {link} of {node} is unstable',
      legacy: ['Link {link} of {node}', 'loses packets'],
    },
    network: {
      labels: ['link'],
      summary: 'Link {link} is unstable between several nodes',
      legacy: ['Link {link}', 'loses packets'],
    },
  },
);

/** Fails when the round trip on a link stays above the limit of the cluster's platform. */
export const CorosyncLinkSlow = defineCheckVariants(
  {
    id: 'CorosyncLinkSlow',
    severity: 'warning',
    // No delay, because the check fails only after three slow readings in a row.
    forSeconds: 0,
    isRecordedInHistory: true,
    labels: ['link', 'node', 'node_id'],
    impact:
      'Cluster messages are delayed. If the delay grows, nodes drop out of the cluster and are fenced.',
    inhibitedBy: LINK_QUALITY_INHIBITORS,
  },
  {
    pair: {
      labels: ['link', 'node', 'node_id', 'peer'],
      summary: 'Link {link} between {peer} and {node} is slow',
    },
    node: { summary: 'Link {link} of {node} is slow' },
    network: { labels: ['link'], summary: 'Link {link} is slow between several nodes' },
  },
);

/** Fails when knet has found a smaller MTU between some nodes than between others on one link. */
export const CorosyncLinkMtuMismatch = defineCheckVariants(
  {
    id: 'CorosyncLinkMtuMismatch',
    severity: 'warning',
    // After a change of the MTU on all nodes, each notices it at its own time.
    forSeconds: 2 * MINUTE_SECONDS,
    labels: ['link', 'node', 'node_id'],
    impact:
      'Large packets are lost whenever knet has to find the MTU again, which can stall the cluster.',
    inhibitedBy: [
      ...LINK_QUALITY_INHIBITORS,
      // knet takes a lost probe for one that was too large.
      { id: 'CorosyncNetworkTrouble', equal: 'link' },
    ],
  },
  {
    pair: {
      labels: ['link', 'node', 'node_id', 'peer'],
      summary: 'Link {link} from {peer} to {node} has a low MTU',
    },
    node: { summary: 'Link {link} of {node} has a smaller MTU' },
    network: {
      labels: ['link'],
      summary: 'The MTU of link {link} differs between nodes',
    },
  },
);

/** Fails when the network has repeatedly cut off a node whose Corosync kept running. */
export const CorosyncNodeDroppingOut = defineCheck({
  id: 'CorosyncNodeDroppingOut',
  severity: 'warning',
  forSeconds: 0,
  labels: ['node', 'node_id'],
  summary: 'The network keeps cutting off {node}',
  impact:
    '{node} can drop out or be fenced at any time, so the cluster cannot rely on its vote.',
  inhibitedBy: LINK_QUALITY_INHIBITORS,
  isLikelyCause: true,
  blocksRebootOf: 'others',
});

/** Fails when Corosync on a node was not scheduled for almost the token timeout in the last three minutes. */
export const CorosyncStarved = defineCheck({
  id: 'CorosyncStarved',
  severity: 'warning',
  forSeconds: 0,
  labels: ['node'],
  summary: 'Corosync on {node} was starved of CPU time',
  impact: 'A longer pause takes the node out of the cluster.',
  inhibitedBy: COROSYNC_UNAVAILABLE_INHIBITORS,
  perInstance: true,
  legacy: ['{node}', 'had no CPU time for Corosync'],
});

/** Fails when a daemon has left its process group on one member, and still runs on others. */
export const CorosyncCpgGroupIncomplete = defineCheck({
  id: 'CorosyncCpgGroupIncomplete',
  severity: 'warning',
  forSeconds: 5 * MINUTE_SECONDS,
  labels: ['node', 'node_id', 'group'],
  summary: 'A cluster daemon is missing on {node}',
  impact: 'The node cannot run or take over the services that depend on {group}.',
  inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
  blocksRebootOf: 'others',
  legacy: ['{node}', 'lacks a daemon'],
});

/** Fails when the kernel uses a DLM lockspace that dlm_controld no longer manages. */
export const CorosyncDlmLockspaceUncontrolled = defineCheck({
  id: 'CorosyncDlmLockspaceUncontrolled',
  severity: 'critical',
  forSeconds: MINUTE_SECONDS,
  isRecordedInHistory: true,
  labels: ['node', 'lockspace'],
  summary: '{node} has left DLM lockspace {lockspace}',
  impact:
    'GFS2, OCFS2 or shared LVM can hang on every node in the lockspace until {node} is fenced or rebooted.',
  inhibitedBy: COROSYNC_UNAVAILABLE_INHIBITORS,
  isLikelyCause: true,
  blocksRebootOf: 'others',
});

/** Fails when a node runs with a different configuration than most others. */
export const CorosyncConfigDiffers = defineCheck({
  id: 'CorosyncConfigDiffers',
  severity: 'warning',
  forSeconds: 5 * MINUTE_SECONDS,
  labels: ['node'],
  summary: 'The Corosync configuration of {node} differs',
  impact: 'The node may fail to rejoin the cluster after a restart.',
  inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
  legacy: ['{node}', 'has another corosync.conf'],
});

/** Fails when corosync.conf on a node differs from the running configuration. */
export const CorosyncConfigNotLoaded = defineCheck({
  id: 'CorosyncConfigNotLoaded',
  severity: 'warning',
  forSeconds: 5 * MINUTE_SECONDS,
  labels: ['node'],
  summary: 'corosync.conf on {node} has unapplied changes',
  impact:
    'After a restart, the node would use the new settings alone, and could be isolated.',
  inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
  legacy: ['{node}', 'has not read corosync.conf'],
});

/** Fails when Corosync has rejected the last reload of corosync.conf. */
export const CorosyncConfigReloadFailed = defineCheck({
  id: 'CorosyncConfigReloadFailed',
  severity: 'warning',
  forSeconds: 5 * MINUTE_SECONDS,
  labels: ['node'],
  summary: 'Reloading corosync.conf failed on {node}',
  impact: 'Corosync keeps its old configuration, and may not start with the new one.',
  inhibitedBy: COROSYNC_UNAVAILABLE_INHIBITORS,
  perInstance: true,
  legacy: ['Corosync', 'has failed to reload corosync.conf'],
});

/** Fails when the certificates of the quorum device have changed since corosync-qdevice started. */
export const CorosyncQdeviceCertificatesNotLoaded = defineCheck({
  id: 'CorosyncQdeviceCertificatesNotLoaded',
  severity: 'warning',
  forSeconds: 5 * MINUTE_SECONDS,
  labels: ['node'],
  summary: 'corosync-qdevice on {node} uses old certificates',
  impact: 'The quorum server will refuse its next connection.',
  inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
  legacy: ['{node}', 'has not read new certificates'],
});
