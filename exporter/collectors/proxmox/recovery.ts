import { groupBy } from '../../util/group-by.ts';
import { memoizeByIdentityAndDeepEquality } from '../../util/memoize.ts';
import { formatList, formatListWithIsOrAre } from '../../util/text.ts';
import {
  type AffinityRulesByGuestId,
  indexAffinityRulesByGuestId,
  listAntiAffinityGroups,
} from './affinity.ts';
import {
  DISARMED_HA_COMMAND,
  formatCrmStatusCommand,
  formatLrmStatusCommand,
  HA_STATUS_COMMAND,
  SEE_GUEST_RUNBOOK,
} from './commands.ts';
import { AffinityGroupGuestCountsByNode } from './occupancy.ts';
import { findRestrictionExcludingNode } from './placement.ts';
import { isGuestRequestedToRun, isMaintenanceOrShutdownState } from './queries.ts';
import type {
  AffinityRule,
  CauseAndSuggestedCommand,
  GuestRecoveryBlocker,
  HaGuest,
  PlacementRestriction,
  ProxmoxNode,
  ProxmoxState,
} from './state.ts';

/** The parts of a snapshot that determine how the HA manager recovers guests. */
export type HaStateForRecoverySimulation = Pick<
  ProxmoxState,
  'guests' | 'nodes' | 'rules' | 'master' | 'isManagerActive' | 'disarmed'
>;

/**
 * The result of one node's failure. It maps each guest that should run on that node to what
 * blocks its recovery, or to undefined if it would start on another node.
 */
export type RecoveryBlockersByGuestId = ReadonlyMap<
  string,
  GuestRecoveryBlocker | undefined
>;

/**
 * Simulates how the HA manager recovers the guests of a node that fails now, or has already
 * failed. `keepsQuorum` says whether the remaining nodes are quorate.
 */
export function simulateRecoveryAfterNodeFailure(
  failedNode: string,
  state: HaStateForRecoverySimulation,
  keepsQuorum = true,
): RecoveryBlockersByGuestId {
  const survivors = state.nodes.filter(
    ({ online, name }) => online && name !== failedNode,
  );
  const candidates = survivors.filter(
    (node) => !isMaintenanceOrShutdownState(node.state) && node.state !== 'fence',
  );
  const inMaintenance = survivors.filter((node) =>
    isMaintenanceOrShutdownState(node.state),
  );
  const index = indexGuests(state.guests, state.rules);
  const occupancy = new AffinityGroupGuestCountsByNode(index.occupancy);
  const clusterBlocker = findClusterBlocker(state, survivors, candidates);
  const recover = (guest: HaGuest): GuestRecoveryBlocker | undefined => {
    if (guest.state === 'error') return GUEST_IN_ERROR_STATE;
    if (clusterBlocker) return clusterBlocker;
    if (guest.state === 'freeze')
      return {
        cause: `the guest is in the freeze state until pve-ha-lrm on ${failedNode} is back`,
        command: HA_STATUS_COMMAND,
      };
    const isMaintenanceDecisive =
      inMaintenance.length > 0 &&
      !placeGuest(
        guest,
        [...candidates, ...inMaintenance],
        index,
        new AffinityGroupGuestCountsByNode(occupancy),
      );
    const blocker = placeGuest(guest, candidates, index, occupancy);
    return blocker && isMaintenanceDecisive
      ? {
          cause: `${describeModes(inMaintenance)}, and ${blocker.cause}`,
          command: HA_STATUS_COMMAND,
        }
      : blocker;
  };

  // The guests of nodes that failed earlier are recovered first, and can take up a node.
  const survivorNames = new Set(survivors.map(({ name }) => name));
  for (const guest of index.groupedGuests)
    if (guest.node !== failedNode && !survivorNames.has(guest.node)) recover(guest);
  const outcome = new Map<string, GuestRecoveryBlocker | undefined>();
  for (const guest of index.guestsByNode.get(failedNode) ?? []) {
    const blocker = recover(guest);
    // may-reboot has steps for a loss of quorum, so that must not hide a fault.
    const isFault = blocker !== undefined && blocker.kind === undefined;
    if (isGuestRequestedToRun(guest))
      outcome.set(guest.id, keepsQuorum || isFault ? blocker : QUORUM_LOSS);
  }
  return outcome;
}

/**
 * Lookup tables of the guests by node and by affinity rule. They are built once, and shared
 * by the failure simulations of all nodes.
 */
interface GuestIndex extends AffinityRulesByGuestId {
  readonly guestsByNode: ReadonlyMap<string, readonly HaGuest[]>;
  /** The guests with resource affinity. Only their location can affect other guests. */
  readonly groupedGuests: readonly HaGuest[];
  /** The number of guests of each affinity group on each node, before the simulated failure. */
  readonly occupancy: AffinityGroupGuestCountsByNode;
}

const indexGuests = memoizeByIdentityAndDeepEquality(
  (guests: readonly HaGuest[], rules: readonly AffinityRule[]): GuestIndex => {
    const affinity = indexAffinityRulesByGuestId(rules);
    const occupancy = new AffinityGroupGuestCountsByNode();
    for (const guest of guests) {
      const group = affinity.groups.get(guest.id);
      if (group) occupancy.add(group, guest);
    }
    return {
      ...affinity,
      guestsByNode: groupBy(guests, ({ node }) => node),
      groupedGuests: guests.filter(({ id }) => affinity.groups.has(id)),
      occupancy,
    };
  },
);

/** The cause and the next step for a guest that is in the HA manager's error state. */
export const GUEST_IN_ERROR_STATE: CauseAndSuggestedCommand = {
  cause: 'the HA manager has stopped managing the guest after a failure (state error)',
  command: `${HA_STATUS_COMMAND}${SEE_GUEST_RUNBOOK}`,
};

/** Why a guest is not recovered if the other nodes need the vote of its node. */
const QUORUM_LOSS: GuestRecoveryBlocker = {
  cause: 'the remaining nodes would lose quorum',
  command: 'pvecm status',
  followsFromQuorumLoss: true,
};

/** Finds a reason why the HA manager would recover no guest at all. */
function findClusterBlocker(
  { disarmed, isManagerActive, master }: HaStateForRecoverySimulation,
  survivors: readonly ProxmoxNode[],
  candidates: readonly ProxmoxNode[],
): GuestRecoveryBlocker | undefined {
  const names = survivors.map(({ name }) => name);
  if (disarmed) return { cause: 'HA is disarmed', command: DISARMED_HA_COMMAND };
  if (!isManagerActive && names.includes(master))
    return {
      cause: `the HA manager on ${master} is not active`,
      command: formatCrmStatusCommand(master),
    };
  if (names.length === 0)
    return { cause: 'no other node is online', command: 'pvecm nodes' };
  if (candidates.length > 0) return undefined;
  return { cause: describeModes(survivors), command: HA_STATUS_COMMAND };
}

/** Says which mode keeps nodes from taking guests, such as "node3 is in maintenance mode". */
function describeModes(nodes: readonly ProxmoxNode[]): string {
  const modes = [...new Set(nodes.map(({ state }) => state))].join(' or ');
  return `${formatListWithIsOrAre(nodes.map(({ name }) => name))} in ${modes} mode`;
}

/**
 * Simulates the HA manager's choice of a recovery node for a guest, and records the move in
 * `occupancy` if the guest has resource affinity. Returns the reason why the guest would not
 * run there, or undefined if it would.
 */
function placeGuest(
  guest: HaGuest,
  candidates: readonly ProxmoxNode[],
  { nodeRules, groups }: AffinityRulesByGuestId,
  occupancy: AffinityGroupGuestCountsByNode,
): GuestRecoveryBlocker | undefined {
  const nodeRule = nodeRules.get(guest.id);
  const preferred = nodeRule ? selectPreferredNodes(nodeRule, candidates) : candidates;
  if (nodeRule && preferred.length === 0) return diagnoseStrictRule(nodeRule, guest);
  const group = groups.get(guest.id);
  if (group === undefined) return findStartFailure(guest, preferred);

  // The HA manager does not fall back to a lower priority if negative affinity excludes
  // all nodes of the highest one.
  const separated = listAntiAffinityGroups(group);
  const taken = new Set(
    separated.flatMap((other) => [...occupancy.getCounts(other).keys()]),
  );
  const free = preferred.filter(({ name }) => !taken.has(name));
  if (free.length === 0) {
    const others = formatList(separated.flatMap(({ guests }) => guests));
    return {
      cause: `negative affinity with ${others} excludes every eligible node`,
      command: 'less /etc/pve/ha/rules.cfg',
      isPermanent: true,
    };
  }

  // Positive affinity selects the nodes that have most of the group's other members.
  occupancy.remove(group, guest);
  const counts = occupancy.getCounts(group);
  const targets = selectHighest(free, ({ name }) => counts.get(name) ?? 0);
  occupancy.addRecovered(group, targets[0]?.name ?? '');
  return findStartFailure(guest, targets);
}

/**
 * Selects the candidate nodes that have the highest priority in a node affinity rule. Nodes
 * that the rule does not list come last, or are excluded if the rule is strict.
 */
function selectPreferredNodes(
  { nodes, strict }: AffinityRule,
  candidates: readonly ProxmoxNode[],
): readonly ProxmoxNode[] {
  const allowed = strict ? candidates.filter(({ name }) => name in nodes) : candidates;
  return selectHighest(allowed, ({ name }) => nodes[name] ?? -1);
}

/**
 * Finds a reason why a guest might fail to start on one of `targets`, the recovery nodes that
 * the HA manager ranks equally. All of them are checked, because its choice among them
 * depends on all guests and their load.
 */
function findStartFailure(
  guest: HaGuest,
  targets: readonly ProxmoxNode[],
): GuestRecoveryBlocker | undefined {
  const failures = targets.flatMap(
    ({
      name,
      isLrmActive,
    }): (CauseAndSuggestedCommand & Partial<PlacementRestriction>) | [] =>
      findRestrictionExcludingNode(guest.restrictions, name) ??
      (isLrmActive ? [] : diagnoseInactiveLrm(name)),
  );
  const exhaustsRelocations =
    failures.length > guest.maxRelocate || failures.length === targets.length;
  const failure =
    failures.find(({ allowsRelocation }) => !allowsRelocation) ??
    (exhaustsRelocations ? failures[0] : undefined);
  if (failure === undefined) return undefined;
  // An LRM can still be starting, and a replication can still be running.
  const isPermanent =
    failure.allowedNodes !== undefined && !failure.usesReplication && !failure.mayPass;
  return {
    cause: failure.cause,
    command: failure.command,
    ...(isPermanent && { isPermanent }),
  };
}

/** Returns the cause and the next step for a guest that a node's dead LRM cannot start. */
export const diagnoseInactiveLrm = (node: string): CauseAndSuggestedCommand => ({
  cause: `pve-ha-lrm on ${node} is not responding`,
  command: formatLrmStatusCommand(node),
});

function selectHighest<T>(
  items: readonly T[],
  rank: (item: T) => number,
): readonly T[] {
  const highest = Math.max(...items.map(rank));
  return items.filter((item) => rank(item) === highest);
}

/**
 * Explains that a strict node affinity rule leaves a guest no recovery node. If the rule
 * allows only the guest's current node, the result has the kind `pinned`, because the
 * operator intends that.
 */
function diagnoseStrictRule(rule: AffinityRule, guest: HaGuest): GuestRecoveryBlocker {
  const allowed = Object.keys(rule.nodes);
  const where = allowed.length > 0 ? `only on ${formatList(allowed)}` : 'on no node';
  const blocker = {
    cause: `the HA ${rule.name} allows the guest ${where}`,
    command: 'less /etc/pve/ha/*.cfg',
  };
  return allowed.join() === guest.node ? { ...blocker, kind: 'pinned' } : blocker;
}
