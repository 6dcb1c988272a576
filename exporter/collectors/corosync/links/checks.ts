import { createCheckDefiners } from '../../../model/check-finder.ts';
import { createProblem } from '../../../model/problem.ts';
import { formatList } from '../../../util/text.ts';
import { MINUTE_SECONDS } from '../../../util/time.ts';
import {
  COROSYNC_UNAVAILABLE_INHIBITORS,
  LINK_QUALITY_INHIBITORS,
  NO_STABLE_QUORUM_INHIBITORS,
} from '../../inhibitors.ts';
import type { LinkCheckInputs } from '../checks/inputs.ts';
import {
  explainSlowLink,
  explainSmallMtu,
  explainUnstableLink,
  findDegradedLinks,
  findNodesDroppingOut,
} from '../checks/link-quality.ts';
import { findDownLinks } from '../checks/links.ts';
import { findPacketLoss, findSchedulingDelays } from '../checks/totem.ts';

const { defineCheck, defineCheckVariants } = createCheckDefiners<LinkCheckInputs>();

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
  rebootRefusal: { nodes: 'others', kind: 'harmful', permanent: false },
  needs: ['configuration', 'members', 'peerReports', 'events', 'time'],
  needsToResolve: ['links'],
  uses: ['localId'],
  find: findNodesDroppingOut,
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
    impact:
      'Pacemaker, /etc/pve and other clients of Corosync can already be blocked at times. Nodes can drop out of the cluster and be fenced.',
    inhibitedBy: LINK_QUALITY_INHIBITORS,
    perInstance: true,
    rebootRefusal: {
      nodes: {
        chosenByProblem:
          'the nodes that are not at fault, unless another link is stable',
      },
      kind: 'harmful',
      permanent: false,
    },
    needs: ['linkFaults', 'peerReports', 'events', 'time', 'localNodeName'],
    needsToResolve: ['totem'],
    uses: ['configuration', 'members', 'localId', 'links', 'recentTotemErrors'],
    find: (state, check) => [
      ...findDegradedLinks(state, check, 'unstable', (fault) =>
        explainUnstableLink(state, fault),
      ),
      ...findPacketLoss(state, check.unlocated),
    ],
  },
  {
    unlocated: {
      forSeconds: MINUTE_SECONDS,
      labels: ['node'],
      summary: 'Corosync on {node} is losing packets',
      rebootRefusal: {
        kind: 'none',
        because:
          'Corosync recovers from these losses, and the other variants refuse once a link is found to be unstable.',
      },
      // A node that pauses or drops out takes the links of the healthy nodes down, too.
      inhibitedBy: [
        ...NO_STABLE_QUORUM_INHIBITORS,
        'CorosyncStarved',
        'CorosyncNodeDroppingOut',
      ],
    },
    pair: {
      labels: ['link', 'node', 'node_id', 'peer'],
      summary: 'Link {link} between {peer} and {node} is unstable',
    },
    node: {
      summary: 'Link {link} of {node} is unstable',
    },
    network: {
      labels: ['link'],
      summary: 'Link {link} is unstable between several nodes',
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
      'Cluster messages are delayed. If the delay grows, nodes can drop out of the cluster and be fenced.',
    inhibitedBy: LINK_QUALITY_INHIBITORS,
    rebootRefusal: {
      kind: 'none',
      because:
        'A slow link still delivers all messages, and CorosyncNetworkTrouble refuses if it loses some.',
    },
    needs: ['linkFaults', 'latencyLimit', 'configuration', 'members'],
    needsToResolve: ['links'],
    uses: ['localId'],
    find: (state, check) =>
      findDegradedLinks(state, check, 'slow', (fault) => explainSlowLink(state, fault)),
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
      'Large packets can be lost whenever knet has to find the MTU again, which can stall the cluster.',
    inhibitedBy: [
      ...LINK_QUALITY_INHIBITORS,
      // knet takes a lost probe for one that was too large.
      { id: 'CorosyncNetworkTrouble', equal: 'link' },
    ],
    rebootRefusal: {
      nodes: 'node',
      kind: 'unknown',
      permanent: false,
      wayOut:
        'The cluster can stall when {node} rejoins, so set the same MTU on all of link {link}. If the reboot is to do that, repeat the command with --accept-unknown.',
    },
    needs: ['linkFaults', 'peerReports', 'configuration', 'members'],
    needsToResolve: ['links'],
    uses: ['localId'],
    find: (state, check) =>
      findDegradedLinks(state, check, 'smallMtu', (fault) =>
        explainSmallMtu(state, fault),
      ),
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
      rebootRefusal: {
        kind: 'none',
        because: 'A tunnel between two sites has a smaller MTU by design.',
      },
    },
  },
);

/** Fails when a knet link is down between members that still reach each other over another link. */
export const CorosyncLinkDown = defineCheckVariants(
  {
    id: 'CorosyncLinkDown',
    severity: 'warning',
    forSeconds: 5 * MINUTE_SECONDS,
    labels: ['link', 'node', 'node_id'],
    impact: 'The cluster works, but has less network redundancy.',
    inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
    perInstance: true,
    rebootRefusal: {
      kind: 'none',
      because: 'The node can rejoin over the link that works.',
    },
    needs: ['configuration', 'members', 'peerReports'],
    needsToResolve: ['links'],
    uses: ['localId', 'localLinkFaults'],
    find: findDownLinks,
  },
  {
    pair: {
      labels: ['link', 'node', 'node_id', 'peer'],
      summary: 'Link {link} between {peer} and {node} is down',
    },
    node: {
      summary: 'Link {link} of {node} is down',
    },
    network: {
      summary: 'Link {link} is down between several nodes',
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
  rebootRefusal: {
    kind: 'none',
    because: 'The node can rejoin over the ring that works.',
  },
  needs: ['faultyRings'],
  *find({ faultyRings }, check) {
    for (const [ring, isFaulty] of faultyRings.entries()) {
      if (!isFaulty) continue;
      yield createProblem(
        check,
        { ring },
        {
          cause: 'Corosync has lost messages on this ring, and no longer uses it',
          command: 'corosync-cfgtool -s',
        },
      );
    }
  },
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
  rebootRefusal: {
    kind: 'none',
    because:
      'The pause is over, and CorosyncNodeMissing refuses if a longer one takes the node out of the cluster.',
  },
  needs: ['configuration', 'events', 'time'],
  uses: ['localId'],
  find: findSchedulingDelays,
});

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
    rebootRefusal: { kind: 'none', because: 'A reboot needs only one working link.' },
    needs: ['linkInterfaces', 'localNodeName'],
    *find({ linkInterfaces, localNodeName: node }, { single, bond }) {
      const ports = linkInterfaces[0]?.ports ?? [];
      if (linkInterfaces.length < 2 || ports.length === 0) return;
      if (linkInterfaces.some((each) => each.ports.join(' ') !== ports.join(' ')))
        return;
      const links = formatList(linkInterfaces.map(({ link }) => `${link}`));
      yield createProblem(
        ports.length === 1 ? single : bond,
        { node },
        {
          cause: `links ${links} run over ${formatList(ports)}`,
          command: 'corosync-cfgtool -s; ip -brief address',
        },
      );
    },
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
