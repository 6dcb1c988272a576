import type { CheckDefinition } from '../../../model/check.ts';
import { createProblem, type Problem } from '../../../model/problem.ts';
import { sh, wrapCommandInSsh } from '../../../util/shell.ts';
import { formatList } from '../../../util/text.ts';
import { memoizeFinder } from '../../component-checks.ts';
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

type Advice = { readonly cause: string; readonly command: string };

function advise(cause: ResourceObstacle): Advice {
  const { text, command } = explainObstacleWithNextStep(cause);
  return { cause: text, command };
}

/** Reports the nodes that Pacemaker still lists after their removal from corosync.conf. */
export const findRemovedNodes = (
  state: PacemakerState,
  removedNodes: readonly string[],
  check: CheckDefinition<'node'>,
): Problem[] =>
  removedNodes.map((node) =>
    createProblem(check, { node }, adviseOnRemovedNode(node, state)),
  );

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
      command: wrapCommandInSsh(node, 'systemctl status pacemaker'),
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
          command: wrapCommandInSsh(node, 'journalctl -u pacemaker -n 20'),
        },
      ),
    );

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
