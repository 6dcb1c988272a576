import type { CheckDefinition } from '../../../model/check.ts';
import { CheckList } from '../../../model/check-finder.ts';
import type { NextStep } from '../../../model/next-step.ts';
import { createProblem, type Problem } from '../../../model/problem.ts';
import { sh } from '../../../util/shell.ts';
import { formatList } from '../../../util/text.ts';
import { MINUTE_SECONDS } from '../../../util/time.ts';
import { memoizeFinder } from '../../component-checks.ts';
import { NO_STABLE_QUORUM_INHIBITORS } from '../../inhibitors.ts';
import {
  explainObstacleWithNextStep,
  type ResourceObstacle,
  SEE_STALE_NODE,
  SHOW_FAILURES,
} from '../causes.ts';
import { findLastFailure, findNodeByName } from '../lookup.ts';
import { findUnmanagedDependentBlockingStop, isUnmanaged } from '../resource-status.ts';
import { listResourcesOnNode } from '../services/failover.ts';
import { listFenceDevices } from '../services/fencing.ts';
import type {
  CorosyncStateWithPacemaker,
  PacemakerNode,
  PacemakerState,
} from '../state.ts';
import type { PacemakerCheckInputs } from './inputs.ts';

/** The checks of nodes that are unclean, removed or shutting down, and of the DC. */
export const nodeChecks = new CheckList<PacemakerCheckInputs>();

type Advice = { readonly cause: string; readonly command: NextStep };

function advise(cause: ResourceObstacle): Advice {
  const { text, command } = explainObstacleWithNextStep(cause);
  return { cause: text, command };
}

/** Fails when Pacemaker still lists a node that was removed from corosync.conf. */
export const PacemakerStaleNode = nodeChecks.define({
  id: 'PacemakerStaleNode',
  severity: 'warning',
  forSeconds: 5 * MINUTE_SECONDS,
  labels: ['node'],
  summary: 'Pacemaker still lists the removed node {node}',
  impact: 'With fencing, Pacemaker may try to fence it before it starts resources.',
  isLikelyCause: true,
  inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
  rebootRefusal: {
    kind: 'none',
    because:
      'PacemakerNodeUnclean refuses if Pacemaker wants to fence the removed node.',
  },
  needs: ['status', 'removedNodes', 'configuration'],
  find: ({ status, removedNodes }, check) =>
    findRemovedNodes(status, removedNodes, check),
});

/** Reports the nodes that Pacemaker still lists after their removal from corosync.conf. */
export const findRemovedNodes = (
  state: PacemakerState,
  removedNodes: readonly string[],
  check: CheckDefinition<'node'>,
): Problem[] =>
  removedNodes.map((node) =>
    createProblem(check, { node }, adviseOnRemovedNode(node, state)),
  );

/** Fails when the partition has no Designated Controller. */
export const PacemakerNoDc = nodeChecks.define({
  id: 'PacemakerNoDc',
  severity: 'warning',
  forSeconds: 5 * MINUTE_SECONDS,
  isRecordedInHistory: true,
  labels: [],
  summary: 'Pacemaker has no Designated Controller',
  impact: 'Running resources continue, but none is started or recovered.',
  inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
  rebootRefusal: { nodes: 'all', kind: 'harmful', permanent: false },
  needs: ['status'],
  find: ({ status }, check) => findMissingDc(status, check),
});

/** Reports that there is no Designated Controller, unless an unclean node is reported. */
export function* findMissingDc(
  { nodes }: PacemakerState,
  check: CheckDefinition<never>,
): Iterable<Problem> {
  if (nodes.some(({ unclean, dc }) => unclean || dc)) return;
  yield createProblem(
    check,
    {},
    { cause: 'no node has won the DC election', command: 'crm_mon --one-shot' },
  );
}

/** Fails when Pacemaker is waiting for a node to be fenced, or to finish joining. */
export const PacemakerNodeUnclean = nodeChecks.defineVariants(
  {
    id: 'PacemakerNodeUnclean',
    severity: 'critical',
    forSeconds: 2 * MINUTE_SECONDS,
    labels: ['node'],
    impact: 'Pacemaker does not recover the resources that might still run on {node}.',
    inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
    rebootRefusal: { nodes: 'all', kind: 'harmful', permanent: false },
    needs: ['status', 'removedNodes'],
    needsToResolve: ['groups'],
    find: ({ status, removedNodes, groups }, check) => [
      ...findJoiningNodeProblems(status, { groups }, check.joining),
      ...findUncleanNodes(status, removedNodes, check),
    ],
  },
  {
    unfenced: {
      summary: '{node} is unclean and has not been fenced',
    },
    unconfirmed: {
      summary: '{node} is unclean, and fencing is disabled',
      impact:
        'Pacemaker can start the resources of {node} elsewhere, although they may still run there.',
    },
    joining: {
      pendingSeverity: 'info',
      summary: '{node} has not finished joining',
      impact: 'Pacemaker starts nothing on {node}, and recovery can stop on all nodes.',
      rebootRefusal: { nodes: 'others', kind: 'harmful', permanent: false },
    },
  },
);

/** Reports the unclean nodes, which keep Pacemaker from recovering resources. */
export function* findUncleanNodes(
  state: PacemakerState,
  removedNodes: readonly string[],
  check: Record<'unfenced' | 'unconfirmed', CheckDefinition<'node'>>,
): Iterable<Problem> {
  const unclean = state.nodes.filter((node) => node.unclean);
  const variant = state.fencingEnabled ? 'unfenced' : 'unconfirmed';
  for (const { name: node } of unclean) {
    const advice = removedNodes.includes(node)
      ? adviseOnRemovedNode(node, state)
      : adviseOnUncleanNode(node, state);
    yield createProblem(check[variant], { node }, advice);
  }
}

function adviseOnRemovedNode(node: string, state: PacemakerState): Advice {
  if (state.fencingEnabled && findNodeByName(state, node)?.unclean)
    return advise({ kind: 'removedNode', name: node });
  return {
    cause: `${node} is in the CIB, but no longer in corosync.conf, so it cannot rejoin`,
    command: SEE_STALE_NODE,
  };
}

function adviseOnUncleanNode(node: string, state: PacemakerState): Advice {
  if (!state.fencingEnabled) {
    return {
      cause: `Pacemaker has no report of what runs on ${node}`,
      command: { host: node, command: 'systemctl status pacemaker' },
    };
  }
  if (listFenceDevices(state).length === 0 && !state.watchdogFencing)
    return advise({ kind: 'noDevice' });
  const lastAttempt = state.events.find(
    (event) =>
      event.node === node &&
      (event.kind === 'fenced' || event.kind === 'fencingFailed'),
  );
  return {
    cause:
      lastAttempt?.kind === 'fencingFailed'
        ? `the last attempt to fence ${node} failed`
        : `Pacemaker is waiting for ${node} to be fenced`,
    command: explainObstacleWithNextStep({ kind: 'unclean', name: node }).command,
  };
}

/**
 * Whether Pacemaker's controller runs on a node, but has not finished joining. crm_mon also
 * shows a node as pending if Pacemaker never runs there.
 */
export function isNodeJoiningPacemaker(
  { pending, id }: PacemakerNode,
  { groups }: Pick<CorosyncStateWithPacemaker, 'groups'>,
): boolean {
  if (!pending || id === undefined) return false;
  return Boolean(groups?.find(({ name }) => name === 'crmd')?.members[id]);
}

/** Reports the nodes on which Pacemaker runs, but has not finished joining the cluster. */
export const findJoiningNodeProblems = (
  { nodes }: PacemakerState,
  cluster: Pick<CorosyncStateWithPacemaker, 'groups'>,
  check: CheckDefinition<'node'>,
): Problem[] =>
  nodes
    .filter((node) => !node.unclean && isNodeJoiningPacemaker(node, cluster))
    .map(({ name: node }) =>
      createProblem(
        check,
        { node },
        {
          cause: `Pacemaker runs on ${node}, but crm_mon shows the node as pending`,
          command: { host: node, command: 'journalctl -u pacemaker -n 20' },
        },
      ),
    );

/**
 * Health check that fails while Pacemaker is shutting down on a node. Its alert fires only if
 * the shutdown does not finish within the alert delay.
 */
export const PacemakerNodeShuttingDown = nodeChecks.define({
  id: 'PacemakerNodeShuttingDown',
  severity: 'warning',
  pendingSeverity: 'info',
  forSeconds: 15 * MINUTE_SECONDS,
  labels: ['node'],
  summary: 'Pacemaker on {node} is still shutting down',
  impact: 'The node cannot reboot until its resources have stopped.',
  inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
  rebootRefusal: { nodes: 'others', kind: 'harmful', permanent: false },
  needs: ['status'],
  find: ({ status }, check) => findNodeShutdownProblems(status, check),
});

/** Reports the nodes on which Pacemaker is shutting down, and what each one waits for. */
export const findNodeShutdownProblems = memoizeFinder(
  (state: PacemakerState, check: CheckDefinition<'node'>): Problem[] =>
    state.nodes
      .filter(({ shutdown, online }) => shutdown && online)
      .map(({ name: node }) =>
        createProblem(check, { node }, adviseOnShutdown(node, state)),
      ),
);

/**
 * Returns what Pacemaker's shutdown on a node is waiting for, and a suggested command.
 * Pacemaker exits as soon as it has stopped all managed resources on the node.
 */
function adviseOnShutdown(node: string, state: PacemakerState): Advice {
  const remaining = listResourcesOnNode(state, node).filter(
    (each) => !isUnmanaged(each),
  );
  for (const resource of remaining) {
    const blocker = findUnmanagedDependentBlockingStop(resource, state);
    if (blocker) return advise(blocker);
  }
  const stuck =
    remaining.find(({ failed }) => failed) ?? remaining.find(({ blocked }) => blocked);
  if (stuck) {
    const reason = findLastFailure(state, stuck.id, [node])?.reason ?? 'it is blocked';
    const cleanup = sh`crm_resource --cleanup --resource ${stuck.id} --node ${node}`;
    return {
      cause: `Pacemaker cannot stop ${stuck.id} (${reason})`,
      command: `${SHOW_FAILURES}   # fix the error first: "${cleanup}" only retries the stop, and can move resources`,
    };
  }
  return {
    cause:
      remaining.length > 0
        ? `Pacemaker is waiting for ${formatList(remaining.map(({ id }) => id))} to stop`
        : 'Pacemaker is completing its last actions',
    command: 'crm_mon --one-shot',
  };
}
