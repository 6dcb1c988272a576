import {
  findLowestNodeWithExporter,
  findMemberNodes,
} from '../../../corosync/membership.ts';
import type { CheckDefinition } from '../../../model/check.ts';
import { CheckList } from '../../../model/check-finder.ts';
import {
  getNodeMetricLabels,
  type Node,
  wrapCommandInSshIfRemote,
} from '../../../model/node.ts';
import {
  createProblem,
  type Problem,
  type ProblemDetails,
} from '../../../model/problem.ts';
import { sh } from '../../../util/shell.ts';
import { MINUTE_SECONDS } from '../../../util/time.ts';
import {
  LINK_QUALITY_INHIBITORS,
  NO_STABLE_QUORUM_INHIBITORS,
} from '../../inhibitors.ts';
import type { CorosyncState } from '../../state.ts';
import { formatRoundTripAsMilliseconds } from '../links/quality/describe.ts';
import type { LinkFaultLocation } from '../links/quality/fault-location.ts';
import {
  getLargestMtuBytes,
  type LinkQualityFault,
  type LinkQualityFaultKind,
} from '../links/quality/faults.ts';
import type { LinkLatencyLimit } from '../links/quality/limits.ts';
import type { CorosyncCheckInputs } from './inputs.ts';
import { findPacketLoss } from './totem.ts';

/** The checks of links that are unstable or slow, or have a small MTU. */
export const linkQualityChecks = new CheckList<CorosyncCheckInputs>();

/**
 * The alert delay for a fault of one pair in a larger cluster. A node's fault looks like that
 * while it begins or ends, until each exporter has read its links and sent its report.
 */
const SINGLE_PAIR_DELAY_SECONDS = 20;

/** The variants of a check of link quality, by the location of the fault. */
interface Variants {
  readonly pair: CheckDefinition<'link' | 'node' | 'node_id' | 'peer'>;
  readonly node: CheckDefinition<'link' | 'node' | 'node_id'>;
  readonly network: CheckDefinition<'link'>;
}

type Inputs = Pick<
  CorosyncCheckInputs,
  'linkFaults' | 'configuration' | 'members' | 'localId'
>;
type InputsWithReports = Inputs & Pick<CorosyncState, 'peerReports'>;

/** Finds the links that are unstable, slow or have a smaller MTU, and names the culprit. */
export function* findDegradedLinks(
  state: Inputs,
  variants: Variants,
  kind: LinkQualityFaultKind,
  explain: (fault: LinkQualityFault) => ProblemDetails,
): Iterable<Problem> {
  for (const fault of state.linkFaults.filter((each) => each.kind === kind)) {
    const { link, location } = fault;
    const details = explain(fault);
    if (location.scope === 'network') {
      yield createProblem(variants.network, { link }, details);
      continue;
    }
    const labels = { link, ...getNodeMetricLabels(location.node) };
    if (location.scope === 'node') {
      yield createProblem(variants.node, labels, details);
      continue;
    }
    const minDelaySeconds =
      findMemberNodes(state).length > 2 ? SINGLE_PAIR_DELAY_SECONDS : 0;
    yield createProblem(
      variants.pair,
      { ...labels, peer: location.peer.name },
      {
        ...details,
        forSeconds: Math.max(variants.pair.forSeconds ?? 0, minDelaySeconds),
      },
    );
  }
}

/**
 * Fails when a link keeps flapping or losing packets, or when Corosync loses tokens or
 * messages although no node has joined or left.
 */
export const CorosyncNetworkTrouble = linkQualityChecks.defineVariants(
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

/** Returns the cause and the next step for a link that flaps or loses packets. */
export function explainUnstableLink(
  state: InputsWithReports,
  fault: LinkQualityFault,
): ProblemDetails {
  const { location } = fault;
  const hasSpare = hasWorkingSpareLink(state, fault);
  const culprits = listCulprits(location);
  const isCulprit = ({ id }: Node): boolean => culprits.some((node) => node.id === id);
  const spare = hasSpare ? 'but another link works' : 'and no other link is stable';
  return {
    cause: `it has flapped or lost packets at least three times within an hour, ${spare}`,
    command: `${runOnCulprit(state, location, 'ip -statistics -statistics link')}   # look for errors, drops and carrier changes`,
    // A reboot elsewhere would make quorum depend on the unstable link.
    blocksRebootOf: hasSpare
      ? []
      : findMemberNodes(state)
          .filter((node) => !isCulprit(node))
          .map(({ name }) => name),
    // Prometheus may not reach the node at fault.
    alertingNode:
      location.scope === 'pair'
        ? location.peer.name
        : findLowestNodeWithExporter(state, culprits[0])?.name,
  };
}

/** Whether each affected pair of nodes has another link that is up and stable. */
function hasWorkingSpareLink(
  state: InputsWithReports,
  { pairs }: LinkQualityFault,
): boolean {
  const unstable = state.linkFaults.filter(({ kind }) => kind === 'unstable');
  const listDownLinks = (node: Node, peer: Node): readonly number[] =>
    state.peerReports[node.id]?.downLinks?.[peer.id] ?? [];
  return pairs.every(({ from, to }) => {
    const unusable = [
      ...listDownLinks(from, to),
      ...listDownLinks(to, from),
      ...unstable
        .filter((fault) =>
          fault.pairs.some((pair) => pair.from.id === from.id && pair.to.id === to.id),
        )
        .map(({ link }) => link),
    ];
    const links =
      state.configuration?.nodes.find(({ id }) => id === from.id)?.links ?? [];
    return links.some(({ number }) => !unusable.includes(number));
  });
}

/** Fails when the round trip on a link stays above the limit of the cluster's platform. */
export const CorosyncLinkSlow = linkQualityChecks.defineVariants(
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

/** Returns the cause and the next step for a link whose round trip exceeds the limit. */
export function explainSlowLink(
  state: Inputs & { readonly latencyLimit: LinkLatencyLimit },
  { link, pairs }: LinkQualityFault,
): ProblemDetails {
  const { seconds, source } = state.latencyLimit;
  const reason =
    source === 'proxmox'
      ? 'the limit of Proxmox VE'
      : `a twentieth of the token timeout of ${state.configuration?.tokenTimeoutSeconds} s`;
  const pair =
    pairs.find(({ from, to }) => [from.id, to.id].includes(state.localId ?? 0)) ??
    pairs[0];
  const [sender, target] =
    pair?.to.id === state.localId ? [pair?.to, pair?.from] : [pair?.from, pair?.to];
  const address = state.configuration?.nodes
    .find(({ id }) => id === target?.id)
    ?.links.find(({ number }) => number === link)?.address;
  const ping = sh`ping -c 10 ${address ?? target?.name}`;
  return {
    cause: `its round trip stays above ${formatRoundTripAsMilliseconds(seconds)}, ${reason}`,
    command: sender ? wrapCommandInSshIfRemote(sender, state.localId, ping) : ping,
  };
}

/** Fails when knet has found a smaller MTU between some nodes than between others on one link. */
export const CorosyncLinkMtuMismatch = linkQualityChecks.defineVariants(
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

/** Returns the cause and the next step for a link whose MTU is smaller between some nodes. */
export function explainSmallMtu(
  state: InputsWithReports,
  { link, location, pairs }: LinkQualityFault,
): ProblemDetails {
  const smallest = Math.min(
    ...pairs.map(({ quality }) => quality.mtuBytes ?? Infinity),
  );
  return {
    cause: `knet can send ${smallest} bytes per packet there, and ${getLargestMtuBytes(state, link)} elsewhere on this link`,
    command: `${runOnCulprit(state, location, 'ip address')}   # compare the mtu with that of the other nodes`,
    // A tunnel between two sites has a smaller MTU by design.
    forSeconds: location.scope === 'network' ? Infinity : undefined,
  };
}

function listCulprits(location: LinkFaultLocation): readonly Node[] {
  if (location.scope === 'network') return [];
  return location.scope === 'node' ? [location.node] : [location.node, location.peer];
}

const runOnCulprit = (
  { localId }: Inputs,
  location: LinkFaultLocation,
  command: string,
): string =>
  location.scope === 'network'
    ? command
    : wrapCommandInSshIfRemote(location.node, localId, command);
