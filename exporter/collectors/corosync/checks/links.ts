import { findLowestNodeWithExporter } from '../../../corosync/membership.ts';
import type { CheckDefinition } from '../../../model/check.ts';
import { CheckList } from '../../../model/check-finder.ts';
import {
  getNodeMetricLabels,
  type Node,
  wrapCommandInSshIfRemote,
} from '../../../model/node.ts';
import { compareConfigHashes } from '../../../model/peers.ts';
import { createProblem, type Problem } from '../../../model/problem.ts';
import { formatList } from '../../../util/text.ts';
import { MINUTE_SECONDS } from '../../../util/time.ts';
import type { FinderInputs } from '../../check-inputs.ts';
import { NO_STABLE_QUORUM_INHIBITORS } from '../../inhibitors.ts';
import { listNodePairLinks, type NodePairLinkStatus } from '../links/links.ts';
import { locateLinkFault } from '../links/quality/fault-location.ts';
import { formatDiffBetweenGroups } from './commands.ts';
import type { CorosyncCheckInputs } from './inputs.ts';

/** The checks of links and rings that are down. */
export const linkChecks = new CheckList<CorosyncCheckInputs>();

type Inputs = FinderInputs<
  'configuration' | 'members' | 'peerReports',
  'links' | 'localId' | 'localLinkFaults'
>;

interface Variants {
  readonly pair: CheckDefinition<'link' | 'node' | 'node_id' | 'peer'>;
  readonly node: CheckDefinition<'link' | 'node' | 'node_id'>;
  readonly network: CheckDefinition<'link' | 'node' | 'node_id'>;
}

const SHOW_LINKS = 'corosync-cfgtool -n';

/**
 * Fills the labels `node` and `node_id`, which the alert has always had, when a whole network
 * is down. The name of one affected node would change as the reports arrive.
 */
const SEVERAL_NODES: Node = { id: 0, name: 'several' };

/** One exporter's report that a link from its own node to another node is down. */
interface Observation {
  readonly observer: Node;
  readonly target: Node;
}

/** Fails when a knet link is down between members that still reach each other over another link. */
export const CorosyncLinkDown = linkChecks.defineVariants(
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

/**
 * Finds links that are down between members. Each link number has at most one problem,
 * which names a pair of nodes, a single node, or the link's whole network.
 */
export function* findDownLinks(state: Inputs, check: Variants): Iterable<Problem> {
  const isAnyLinkDown = Object.values(state.peerReports).some(
    ({ downLinks = {} }) => Object.keys(downLinks).length > 0,
  );
  if (!isAnyLinkDown) return;
  const degraded = listNodePairLinks(state).filter(
    (pair) =>
      pair.isInLocalPartition && pair.downLinks?.length && !isDisconnected(state, pair),
  );
  const numbers = new Set(degraded.flatMap(({ downLinks = [] }) => downLinks));
  for (const link of [...numbers].sort()) {
    const pairs = degraded.filter(({ downLinks }) => downLinks?.includes(link));
    const fault = state.localLinkFaults?.find((each) => each.link === link);
    for (const reported of reportDownLink(state, check, link, pairs)) {
      const problem = { ...reported, ...explainByConfiguration(state, pairs) };
      yield fault
        ? {
            ...problem,
            cause: `${problem.cause}. ${fault.cause}`,
            command: fault.command,
          }
        : problem;
    }
  }
}

/** Explains a link by corosync.conf, if it is down only between nodes with different settings. */
function explainByConfiguration(
  state: Inputs,
  pairs: readonly NodePairLinkStatus[],
): Pick<Problem, 'cause' | 'command'> | undefined {
  const { peerReports } = state;
  const [first] = pairs;
  const doAllDiffer = pairs.every(
    ({ from, to }) => compareConfigHashes(peerReports[from.id], peerReports[to.id]) < 0,
  );
  if (first === undefined || !doAllDiffer) return undefined;
  const { from, to } = first;
  return {
    cause: `it is down only between nodes that run with different settings, such as ${from.name} and ${to.name}. One corosync.conf may lack this link`,
    command: `${formatDiffBetweenGroups(to, from, state)}   # if both files have the link, check its network`,
  };
}

/**
 * Whether either node of a pair reports all links to the other as down.
 * `CorosyncNodeUnresponsive` reports that case instead of the link check.
 */
const isDisconnected = (
  state: Inputs,
  { from, to, linkCount }: NodePairLinkStatus,
): boolean =>
  listReportedLinks(state, { observer: from, target: to }).length >= linkCount ||
  listReportedLinks(state, { observer: to, target: from }).length >= linkCount;

const listReportedLinks = (
  { peerReports }: Inputs,
  { observer, target }: Observation,
): readonly number[] => peerReports[observer.id]?.downLinks?.[target.id] ?? [];

function* reportDownLink(
  state: Inputs,
  check: Variants,
  link: number,
  pairs: readonly NodePairLinkStatus[],
): Iterable<Problem> {
  const observations = listObservations(state, link, pairs);
  const [[pair], [first]] = [pairs, observations];
  if (pair === undefined || first === undefined) return;
  const { from, to } = pair;
  const { observer, target } = first;
  const location = locateLinkFault(pairs);
  if (location.scope === 'pair') {
    const isToLocal = to.id === state.localId;
    const areAllPairsKnown = listNodePairLinks(state).every(
      ({ isInLocalPartition, downLinks }) => !isInLocalPartition || downLinks,
    );
    yield createProblem(
      check.pair,
      { link, ...getNodeMetricLabels(target), peer: observer.name },
      {
        cause: areAllPairsKnown
          ? 'knet gets no replies on it, and no other pair of nodes is affected'
          : 'knet gets no replies on it. Other pairs of nodes may be affected too',
        command: wrapCommandInSshIfRemote(
          isToLocal ? to : from,
          state.localId,
          SHOW_LINKS,
        ),
        alertingNode: observer.name,
      },
    );
    return;
  }
  if (location.scope === 'network') {
    yield createProblem(
      check.network,
      { link, ...getNodeMetricLabels(SEVERAL_NODES) },
      {
        cause:
          'no single node is common to the failures, so check the switch of this link',
        command: SHOW_LINKS,
        alertingNode: findLowestNodeWithExporter(state)?.name,
      },
    );
    return;
  }
  const suspect = location.node;
  const witness = observations.find((each) => each.target === suspect) ?? first;
  const others = pairs.map(
    (each) => (each.from === suspect ? each.to : each.from).name,
  );
  yield createProblem(
    check.node,
    { link, ...getNodeMetricLabels(suspect) },
    {
      cause: `${formatList(others)} cannot reach it on this link`,
      command: wrapCommandInSshIfRemote(suspect, state.localId, 'ip -statistics link'),
      alertingNode: witness.observer.name,
    },
  );
}

/**
 * Lists each node that reports a link number as down, with the node that it cannot reach. The
 * result is sorted by node ID, so that all exporters choose the same reporting node, whatever
 * the order of their corosync.conf.
 */
const listObservations = (
  state: Inputs,
  link: number,
  pairs: readonly NodePairLinkStatus[],
): readonly Observation[] =>
  pairs
    .flatMap(({ from, to }) => [
      { observer: from, target: to },
      { observer: to, target: from },
    ])
    .filter((observation) => listReportedLinks(state, observation).includes(link))
    .sort((a, b) => a.observer.id - b.observer.id || a.target.id - b.target.id);

/** Fails when Corosync 2 has marked a redundant ring as faulty. */
export const CorosyncRingFaulty = linkChecks.define({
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
