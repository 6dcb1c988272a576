import { sh } from '../../util/shell.ts';
import { formatList, formatListWithVerb } from '../../util/text.ts';
import { type GuestAffinity, resolveAffinity } from './affinity.ts';
import {
  ARM_HA_COMMAND,
  formatClearErrorCommand,
  formatLrmStatusCommand,
  formatManagerStatusCommand,
  HA_STATUS_COMMAND,
} from './commands.ts';
import { findViolatedRestriction } from './placement.ts';
import { isOutOfService, shouldRun } from './queries.ts';
import type {
  AffinityRule,
  Diagnosis,
  Guest,
  PlacementRestriction,
  ProxmoxNode,
  ProxmoxState,
  RecoveryBlocker,
} from './state.ts';

/** The parts of a snapshot that determine how the HA manager recovers guests. */
export type RecoveryInput = Pick<
  ProxmoxState,
  'guests' | 'nodes' | 'rules' | 'master' | 'isManagerActive' | 'disarmed'
>;

/**
 * The result of one node's failure. It maps each guest that should run on that node to what
 * blocks its recovery, or to undefined if it would start on another node.
 */
export type RecoveryOutcome = ReadonlyMap<string, RecoveryBlocker | undefined>;

/**
 * Simulates how the HA manager recovers the guests of a node that fails now, or has already
 * failed. `keepsQuorum` says whether the remaining nodes are quorate.
 */
export function failoverOf(
  failedNode: string,
  state: RecoveryInput,
  keepsQuorum = true,
): RecoveryOutcome {
  const survivors = state.nodes.filter(
    ({ online, name }) => online && name !== failedNode,
  );
  const candidates = survivors.filter(
    (node) => !isOutOfService(node.state) && node.state !== 'fence',
  );
  const survives = (node: string): boolean =>
    survivors.some(({ name }) => name === node);
  const locations = new Map(
    state.guests.map((guest) => [guest.id, listOccupiedNodes(guest).filter(survives)]),
  );
  const clusterBlocker = findClusterBlocker(state, survivors, candidates, keepsQuorum);
  const recover = (guest: Guest): RecoveryBlocker | undefined => {
    if (guest.state === 'error') return diagnoseErrorState(guest.id);
    if (clusterBlocker) return clusterBlocker;
    if (guest.state === 'freeze')
      return {
        cause: `the guest is in the freeze state until pve-ha-lrm on ${failedNode} is back`,
        command: HA_STATUS_COMMAND,
      };
    const affinity = resolveAffinity(state.rules, guest.id);
    return placeGuest(guest, candidates, affinity, locations);
  };

  // The guests of nodes that failed earlier are recovered first, and can take up a node.
  for (const guest of state.guests)
    if (guest.node !== failedNode && !survives(guest.node)) recover(guest);
  const outcome = new Map<string, RecoveryBlocker | undefined>();
  for (const guest of state.guests.filter(({ node }) => node === failedNode)) {
    const blocker = recover(guest);
    if (shouldRun(guest)) outcome.set(guest.id, blocker);
  }
  return outcome;
}

/** Returns the cause and the remedy for a guest that is in the HA manager's error state. */
export const diagnoseErrorState = (id: string): Diagnosis => ({
  cause: 'the HA manager has stopped managing the guest after a failure (state error)',
  command: formatClearErrorCommand(id),
});

/** Finds a reason why the HA manager would recover no guest at all. */
function findClusterBlocker(
  { disarmed, isManagerActive, master }: RecoveryInput,
  survivors: readonly ProxmoxNode[],
  candidates: readonly ProxmoxNode[],
  keepsQuorum: boolean,
): RecoveryBlocker | undefined {
  const names = survivors.map(({ name }) => name);
  const [node] = names;
  if (disarmed) return { cause: 'HA is disarmed', command: ARM_HA_COMMAND };
  if (!isManagerActive && names.includes(master))
    return {
      cause: `the HA manager on ${master} is not active`,
      command: formatManagerStatusCommand(master),
    };
  if (node === undefined)
    return { cause: 'no other node is online', command: 'pvecm nodes' };
  if (!keepsQuorum)
    return { cause: 'the remaining nodes would lose quorum', command: 'pvecm status' };
  if (candidates.length > 0) return undefined;
  return {
    cause: `${formatListWithVerb(names)} in maintenance`,
    command: sh`ha-manager crm-command node-maintenance disable ${node}   # can move guests to that node, which restarts containers`,
  };
}

/** Assigns a guest to a new node. Returns the reason if it would not run there. */
function placeGuest(
  guest: Guest,
  candidates: readonly ProxmoxNode[],
  { nodeRule, together, apart }: GuestAffinity,
  locations: Map<string, readonly string[]>,
): RecoveryBlocker | undefined {
  const countOn = ({ name }: ProxmoxNode, guests: readonly string[]): number =>
    guests.filter((each) => locations.get(each)?.includes(name)).length;
  const allowed = candidates.filter(
    ({ name }) => !nodeRule?.strict || name in nodeRule.nodes,
  );
  if (nodeRule && allowed.length === 0) return diagnoseStrictRule(nodeRule, guest);
  // The HA manager does not fall back to a lower priority if negative affinity excludes
  // all nodes of the highest one.
  const preferred = selectHighest(allowed, ({ name }) => nodeRule?.nodes[name] ?? -1);
  const free = preferred.filter((node) => countOn(node, apart) === 0);
  if (free.length === 0)
    return {
      cause: `negative affinity with ${formatList(apart)} excludes every eligible node`,
      command: 'less /etc/pve/ha/rules.cfg',
    };
  const targets = selectHighest(free, (node) => countOn(node, together));
  locations.set(guest.id, [targets[0]?.name ?? '']);
  return findStartFailure(guest, targets);
}

/**
 * Finds a reason why the guest might not start on one of the equally good targets. The HA
 * manager's choice among them depends on all guests and their load, so each one counts.
 */
function findStartFailure(
  guest: Guest,
  targets: readonly ProxmoxNode[],
): Diagnosis | undefined {
  const failures = targets.flatMap(
    ({ name, isLrmActive }): (Diagnosis & Partial<PlacementRestriction>) | [] =>
      findViolatedRestriction(guest.restrictions, name) ??
      (isLrmActive ? [] : diagnoseInactiveLrm(name)),
  );
  const exhaustsRelocations =
    failures.length > guest.maxRelocate || failures.length === targets.length;
  const failure =
    failures.find(({ allowsRelocation }) => !allowsRelocation) ??
    (exhaustsRelocations ? failures[0] : undefined);
  return failure && { cause: failure.cause, command: failure.command };
}

/** Returns the cause and the next step for a guest that a node's dead LRM cannot start. */
export const diagnoseInactiveLrm = (node: string): Diagnosis => ({
  cause: `pve-ha-lrm is not running on ${node}`,
  command: formatLrmStatusCommand(node),
});

function selectHighest<T>(
  items: readonly T[],
  rank: (item: T) => number,
): readonly T[] {
  const highest = Math.max(...items.map(rank));
  return items.filter((item) => rank(item) === highest);
}

/** A strict rule that allows only the guest's current node pins it there on purpose. */
function diagnoseStrictRule(rule: AffinityRule, guest: Guest): RecoveryBlocker {
  const allowed = Object.keys(rule.nodes);
  const where = allowed.length > 0 ? `only on ${formatList(allowed)}` : 'on no node';
  const blocker = {
    cause: `the HA ${rule.name} allows the guest ${where}`,
    command: 'less /etc/pve/ha/*.cfg',
  };
  return allowed.join() === guest.node ? { ...blocker, kind: 'pinned' } : blocker;
}

/** Lists the nodes on which the HA manager counts a guest when it applies affinity rules. */
function listOccupiedNodes({ node, target, state }: Guest): readonly string[] {
  if (state === 'stopped' || state === 'request_start') return [];
  if (target === undefined) return [node];
  return state === 'request_start_balance' ? [target] : [node, target];
}
