import {
  findLowestNodeWithExporter,
  findMemberNodes,
} from '../../../corosync/membership.ts';
import type { CorosyncState } from '../../../corosync/state.ts';
import { type Absence, listNodesThatLostContact } from '../../../model/absence.ts';
import type { CheckDefinition } from '../../../model/check.ts';
import { type ClusterEvent, getAbsence, isNodeFailure } from '../../../model/event.ts';
import {
  getNodeMetricLabels,
  type Node,
  wrapCommandInSshIfRemote,
} from '../../../model/node.ts';
import {
  createProblem,
  type Problem,
  type ProblemCauseCommandAndOptions,
} from '../../../model/problem.ts';
import { sh } from '../../../util/shell.ts';
import type { FinderInputs } from '../../check-inputs.ts';
import { formatRoundTripAsMilliseconds } from '../links/quality/describe.ts';
import type { LinkFaultLocation } from '../links/quality/fault-location.ts';
import {
  getLargestMtuBytes,
  type LinkQualityFault,
  type LinkQualityFaultKind,
} from '../links/quality/faults.ts';
import type { LinkLatencyLimit } from '../links/quality/limits.ts';
import {
  isFaultStillRecurring,
  NETWORK_FAULT_LOOKBACK_SECONDS,
} from '../links/quality/recurrence.ts';
import type { LinkCheckInputs } from './inputs.ts';

/** One drop-out can be a replugged cable. `CorosyncNodeVanished` reports that. */
const MIN_DROP_OUTS = 2;
const SHOW_LINK_STATISTICS = 'ip -statistics -statistics link';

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
  LinkCheckInputs,
  'linkFaults' | 'configuration' | 'members' | 'localId'
>;
type InputsWithReports = Inputs & Pick<CorosyncState, 'peerReports'>;

/** Finds the links that are unstable, slow or have a smaller MTU, and names the culprit. */
export function* findDegradedLinks(
  state: Inputs,
  variants: Variants,
  kind: LinkQualityFaultKind,
  explain: (fault: LinkQualityFault) => ProblemCauseCommandAndOptions,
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

/** Returns the cause and the next step for a link that flaps or loses packets. */
export function explainUnstableLink(
  state: InputsWithReports,
  fault: LinkQualityFault,
): ProblemCauseCommandAndOptions {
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

/** Returns the cause and the next step for a link whose round trip exceeds the limit. */
export function explainSlowLink(
  state: Inputs & { readonly latencyLimit: LinkLatencyLimit },
  { link, pairs }: LinkQualityFault,
): ProblemCauseCommandAndOptions {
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

/** Returns the cause and the next step for a link whose MTU is smaller between some nodes. */
export function explainSmallMtu(
  state: InputsWithReports,
  { link, location, pairs }: LinkQualityFault,
): ProblemCauseCommandAndOptions {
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

/**
 * Finds the members that the network keeps cutting off. The history must show that the node
 * left unexpectedly, and its own report that Corosync kept running. The history cannot show
 * that in time, because the node sends its records only on a calm network.
 */
export function* findNodesDroppingOut(
  state: FinderInputs<
    'configuration' | 'members' | 'peerReports' | 'events' | 'time',
    'links' | 'localId'
  >,
  check: CheckDefinition<'node' | 'node_id'>,
): Iterable<Problem> {
  const members = findMemberNodes(state);
  const dropOuts = members.flatMap(({ id }) => {
    const isolations = state.peerReports[id]?.linkQuality?.networkIsolations ?? 0;
    return isolations < MIN_DROP_OUTS
      ? []
      : listRecurringDropOuts(id, state.events, state.time);
  });
  for (const node of members) {
    if (dropOuts.some((each) => hasLostContact(node.id, each)))
      yield createProblem(check, getNodeMetricLabels(node), {
        cause:
          'the nodes lost contact with each other at least twice within an hour while Corosync kept running. The fault can be on either side or between them',
        command: `${SHOW_LINK_STATISTICS}   # on each node, look for heavy traffic, drops and carrier changes`,
      });
    else if (dropOuts.some((each) => each.node.id === node.id))
      yield createProblem(check, getNodeMetricLabels(node), {
        cause:
          'its links went down at least twice within an hour while its Corosync kept running, as on a saturated or faulty network',
        command: `${wrapCommandInSshIfRemote(node, state.localId, SHOW_LINK_STATISTICS)}   # look for heavy traffic, drops and carrier changes`,
      });
  }
}

const hasLostContact = (nodeId: number, absence: Absence): boolean =>
  listNodesThatLostContact(absence).some(({ id }) => id === nodeId);

/** Lists a node's recent failures other than crashes, unless they have stopped recurring. */
function listRecurringDropOuts(
  nodeId: number,
  events: readonly ClusterEvent[],
  now: number,
): readonly Absence[] {
  const getAgeSeconds = ({ time, until = time }: Absence): number =>
    (now - until) / 1000;
  const absences = events
    .filter(isNodeFailure)
    .map(getAbsence)
    .filter((each) => each.node.id === nodeId || hasLostContact(nodeId, each))
    .filter(
      (each) =>
        each.kind !== 'crashed' && getAgeSeconds(each) < NETWORK_FAULT_LOOKBACK_SECONDS,
    );
  return isFaultStillRecurring(absences.map(getAgeSeconds), MIN_DROP_OUTS)
    ? absences
    : [];
}
