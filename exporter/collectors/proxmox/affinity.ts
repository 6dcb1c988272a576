import { groupBy } from '../../util/group-by.ts';
import type { AffinityRule } from './state.ts';

/**
 * Guests that must run on the same node. Proxmox VE merges positive rules that share a guest,
 * and applies the other rules of each member to all of them. A guest with only negative
 * affinity forms a group by itself.
 */
export interface ColocatedGuestGroup {
  readonly guests: readonly string[];
  /**
   * One list for each negative affinity rule that names a guest of this group. The list holds
   * the groups that the rule keeps on different nodes, including this one.
   */
  readonly separations: readonly (readonly ColocatedGuestGroup[])[];
}

/** The effective affinity rules, by guest ID. */
export interface AffinityRulesByGuestId {
  /**
   * Maps a guest ID to the node affinity rule that applies to it: its own, or else that of a
   * guest with which it must share a node.
   */
  readonly nodeRules: ReadonlyMap<string, AffinityRule>;
  /**
   * Maps a guest ID to the group of guests with which it must share a node. A guest that is
   * in no resource affinity rule has no entry.
   */
  readonly groups: ReadonlyMap<string, ColocatedGuestGroup>;
}

interface MutableGroup extends ColocatedGuestGroup {
  readonly guests: string[];
  readonly separations: (readonly ColocatedGuestGroup[])[];
}

/**
 * Resolves the HA affinity rules into each guest's effective node rule and group of colocated
 * guests, in time linear in the size of the rules. It assumes that the rules do not
 * contradict each other, because Proxmox VE rejects such rules.
 */
export function indexAffinityRulesByGuestId(
  rules: readonly AffinityRule[],
): AffinityRulesByGuestId {
  const byKind = groupBy(rules, ({ kind }) => kind);
  const groups = mergePositiveRules(byKind.get('positive') ?? []);
  for (const { guests } of byKind.get('negative') ?? []) {
    const separated = [...new Set(guests.map((id) => ensureGroup(groups, id)))];
    for (const group of separated) group.separations.push(separated);
  }
  return {
    groups,
    nodeRules: assignNodeRules(byKind.get('node-affinity') ?? [], groups),
  };
}

/** Lists the groups whose guests may not share a node with those of the given group. */
export const listAntiAffinityGroups = (
  group: ColocatedGuestGroup,
): readonly ColocatedGuestGroup[] =>
  [...new Set(group.separations.flat())].filter((other) => other !== group);

function ensureGroup(groups: Map<string, MutableGroup>, id: string): MutableGroup {
  const group = groups.getOrInsert(id, { guests: [id], separations: [] });
  return group;
}

/**
 * Merges positive affinity rules that share a guest into groups of guests that must run
 * together, and returns each guest's group by guest ID. The groups are the connected
 * components, found by breadth-first search.
 */
function mergePositiveRules(rules: readonly AffinityRule[]): Map<string, MutableGroup> {
  const memberships = groupBy(
    rules.flatMap((rule) => rule.guests.map((id) => ({ id, rule }))),
    ({ id }) => id,
  );
  const unvisited = new Set(rules);
  const groups = new Map<string, MutableGroup>();
  for (const first of memberships.keys()) {
    if (groups.has(first)) continue;
    const group = ensureGroup(groups, first);
    // The loop also visits the guests that it appends.
    for (const member of group.guests)
      for (const { rule } of memberships.get(member) ?? []) {
        if (!unvisited.delete(rule)) continue;
        for (const id of rule.guests.filter((each) => !groups.has(each))) {
          groups.set(id, group);
          group.guests.push(id);
        }
      }
  }
  return groups;
}

/**
 * Maps each guest ID to its own node affinity rule, or else to that of another guest in its
 * affinity group. Where several rules apply to a guest or group, the first one wins.
 */
function assignNodeRules(
  rules: readonly AffinityRule[],
  groups: AffinityRulesByGuestId['groups'],
): AffinityRulesByGuestId['nodeRules'] {
  const byGuest = new Map<string, AffinityRule>();
  const byGroup = new Map<ColocatedGuestGroup, AffinityRule>();
  for (const rule of rules)
    for (const id of rule.guests) {
      const group = groups.get(id);
      byGuest.getOrInsert(id, rule);
      if (group && !byGroup.has(group)) byGroup.set(group, rule);
    }
  for (const [group, rule] of byGroup)
    for (const id of group.guests) byGuest.getOrInsert(id, rule);
  return byGuest;
}
