import type { AffinityRule } from './state.ts';

/** The combined effect of all affinity rules on one guest. */
export interface GuestAffinity {
  /** The node affinity rule of the guest, or else of a guest that it is kept together with. */
  readonly nodeRule: AffinityRule | undefined;
  /** The guests that must run on the same node. */
  readonly together: readonly string[];
  /** The guests that must run on other nodes. */
  readonly apart: readonly string[];
}

/** Combines the rules for a guest. Proxmox VE rejects rules that contradict each other. */
export function resolveAffinity(
  rules: readonly AffinityRule[],
  guest: string,
): GuestAffinity {
  const findRules = (kind: AffinityRule['kind'], guests: readonly string[]) =>
    rules.filter(
      (rule) => rule.kind === kind && rule.guests.some((each) => guests.includes(each)),
    );
  // Proxmox VE merges positive rules that share a guest.
  const addPositive = (guests: readonly string[]): readonly string[] => {
    const linked = findRules('positive', guests).flatMap((rule) => rule.guests);
    const all = [...new Set([...guests, ...linked])];
    return all.length > new Set(guests).size ? addPositive(all) : all;
  };
  const group = addPositive([guest]);
  const apart = findRules('negative', group).flatMap(({ guests }) => guests);
  return {
    nodeRule:
      findRules('node-affinity', [guest])[0] ?? findRules('node-affinity', group)[0],
    together: group.slice(1),
    apart: addPositive(apart).filter((each) => !group.includes(each)),
  };
}
