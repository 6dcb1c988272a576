import type { ProxmoxState, Rule } from './state.ts';

/**
 * Returns what the rules mean for a guest: the `rule` for its nodes, `mates` that have
 * to be on the same node, and `rivals` that may not be there. Proxmox VE accepts no
 * rules that contradict each other.
 */
export function effectOf({ rules }: Pick<ProxmoxState, 'rules'>) {
  const about = (kind: Rule['kind'], guests: readonly string[]) =>
    rules.filter(
      (rule) => rule.kind === kind && rule.guests.some((each) => guests.includes(each)),
    );
  const withMates = (guests: readonly string[]) => [
    ...new Set([
      ...guests,
      ...about('together', guests).flatMap((rule) => rule.guests),
    ]),
  ];
  return (guest: string) => {
    // Also through a second rule.
    const bundle = withMates(withMates([guest]));
    const apart = about('apart', bundle).flatMap(({ guests }) => guests);
    return {
      rule: about('nodes', [guest])[0] ?? about('nodes', bundle)[0],
      mates: bundle.slice(1),
      rivals: withMates(apart).filter((each) => !bundle.includes(each)),
    };
  };
}
