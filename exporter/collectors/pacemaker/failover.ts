import type { FailoverBlocker } from '../../model/service.ts';
import { type Cause, explainCause, isPinned } from './causes.ts';
import { whyUnfenceable } from './fencing.ts';
import type { Reasons } from './parse/simulation.ts';
import { inWords, isFenceDevice, servingIn } from './resource-status.ts';
import type { PacemakerState, Resource } from './state.ts';

/**
 * The resources that run on the node, without fence devices: Pacemaker fences without
 * running them.
 */
export const runningOn = ({ resources }: PacemakerState, name: string): Resource[] =>
  resources.filter(
    (each) => !isFenceDevice(each) && each.active.some(({ node }) => node === name),
  );

/** Ids of the resources that nobody could use without this node. */
export const onlyOn = ({ resources }: PacemakerState, name: string): string[] =>
  resources
    .filter((each) => servingIn(each).length > 0)
    .filter((each) => servingIn(each).every(({ node }) => node === name))
    .map(({ id }) => id);

/** What Pacemaker's scheduler predicts for the failure of a node. */
export interface Prediction {
  readonly node: string;
  /** Why resources would not run again. */
  readonly reasons: Reasons;
  /** The other nodes would have quorum. */
  readonly quorate: boolean;
}

/** What runs on the node, and would not run again if it failed now. */
export function lossesIn(
  now: PacemakerState,
  prediction: Prediction,
): FailoverBlocker[] {
  const losses = new Map<string, FailoverBlocker>();
  for (const resource of runningOn(now, prediction.node)) {
    const cause = whyNotReady(resource, now, prediction);
    if (cause === undefined) continue;
    // Each reason is said once.
    const { text: why, command } = explainCause(cause);
    const { resources = [] } = losses.get(why) ?? {};
    losses.set(why, {
      resources: [...resources, resource.id],
      why,
      command,
      device: cause.device,
      isMeant: (isPinned(cause) && !cause.device) || undefined,
    });
  }
  return [...losses.values()];
}

/** The scheduler assumes that there is quorum, and that fencing works. */
function whyNotReady(
  resource: Resource,
  state: PacemakerState,
  { node: name, reasons, quorate }: Prediction,
): Cause | undefined {
  const isBlocked = !quorate && state.withoutQuorum !== 'ignore';
  const isAlone = !state.nodes.some((node) => node.online && node.name !== name);
  const cause = reasons.get(resource.id);
  // A clone can need something that runs only on this node.
  if (goesOn(resource, name) && !cause)
    return isBlocked && state.withoutQuorum !== 'freeze'
      ? { kind: 'quorum' }
      : undefined;
  if (isBlocked) return { kind: isAlone ? 'alone' : 'quorum' };
  const unfenceable = whyUnfenceable(name, state, reasons);
  if (unfenceable && isDecisive(unfenceable, cause)) return unfenceable;
  if (cause?.kind === 'maintenance' && cause.name === name)
    return { kind: 'hostMaintenance', name };
  return cause && inWords(cause, resource, state);
}

/** What also keeps the resource away, such as a standby, is not the device's fault. */
const isDecisive = ({ kind, name }: Cause, own: Cause | undefined): boolean =>
  kind !== 'unknownTargets' &&
  (kind !== own?.kind || name !== own.name || isPinned(own));

/**
 * It also serves on other nodes. What is promoted on this one has to be promoted there.
 */
export function goesOn({ active }: Resource, name: string): boolean {
  const isPromoted = active.some(({ node, promoted }) => node === name && promoted);
  return active.some(
    ({ node, promoted }) => node !== name && (promoted || !isPromoted),
  );
}
