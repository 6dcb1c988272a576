import type {
  InterruptedService,
  RebootAnnouncement,
  RebootRefusal,
  RebootVerdict,
} from '../model/reboot.ts';

/**
 * Merges the verdicts of several blockers or exporters. The result is safe only if all of them
 * are. It has the most important refusal, and all that they announce or leave unproven.
 */
export function combineVerdicts(verdicts: readonly RebootVerdict[]): RebootVerdict {
  const announcement = combineAnnouncements(verdicts);
  const harmful = verdicts.find(({ kind }) => kind === 'harmful');
  if (harmful) return { ...harmful, ...announcement };
  const unknown = verdicts.filter((each) => each.kind === 'unknown');
  const first = unknown.find(({ progress }) => progress !== undefined) ?? unknown[0];
  if (first === undefined) return { kind: 'safe', ...announcement };
  const unproven = [...new Set(unknown.flatMap((each) => each.unproven))];
  return { ...first, ...announcement, unproven };
}

/** Returns the refusal that a verdict amounts to, or undefined if it allows the reboot. */
export function findRefusal(
  verdict: RebootVerdict,
  acceptsUnknown = false,
): RebootRefusal | undefined {
  if (verdict.kind === 'safe') return undefined;
  const isAccepted =
    acceptsUnknown && verdict.kind === 'unknown' && verdict.progress === undefined;
  return isAccepted ? undefined : verdict;
}

/** Returns a verdict without what it announces. */
export function omitAnnouncement({
  services,
  assumptions,
  unmanagedGuests,
  notChecked,
  ...verdict
}: RebootVerdict): RebootVerdict {
  return verdict;
}

function combineAnnouncements(all: readonly RebootAnnouncement[]): RebootAnnouncement {
  const services = new Map<string, InterruptedService>();
  for (const service of all.flatMap((each) => each.services ?? [])) {
    const key = [service.name, service.effect, service.node].join('\0');
    if (!services.get(key)?.stopCommand) services.set(key, service);
  }
  return {
    services: [...services.values()],
    assumptions: [...new Set(all.flatMap((each) => each.assumptions ?? []))],
    unmanagedGuests: all.find((each) => each.unmanagedGuests !== undefined)
      ?.unmanagedGuests,
    notChecked: [...new Set(all.flatMap((each) => each.notChecked ?? []))],
  };
}
