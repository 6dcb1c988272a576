import type { Cause } from './causes.ts';
import { failureOn, lastEventOf } from './parse/operations.ts';
import type { PacemakerState, Resource } from './state.ts';

// What does not run although it should, and why?

/**
 * It should run, or be promoted, and is not. For some seconds after a change, nobody
 * knows whether somebody wants that. Pacemaker also uses a fence device that does not
 * run, unless it cannot run anywhere.
 */
export const isDown = (resource: Resource, state: PacemakerState): boolean =>
  isIdle(resource) &&
  !isStarting(resource) &&
  (isFenceDevice(resource)
    ? resource.cause !== undefined
    : !/^(settling|unasked)$/.test(whyDown(resource, state).kind));

/** It is being started or promoted, or waits for a resource that is. */
export const isStarting = (resource: Resource): boolean =>
  isIdle(resource) && (resource.starting.length > 0 || resource.cause?.kind === 'soon');

/** Why the resource does not run, although it should. */
export function whyDown(resource: Resource, state: PacemakerState): Cause {
  const { id: name, starting: nodes, cause, active } = resource;
  const broken = active.filter(({ failed }) => failed).map(({ node }) => node);
  const last =
    broken.length > 0 ? failureOn(broken, name, state) : lastEventOf(name, state);
  const failure =
    last?.kind === 'failed'
      ? { kind: 'failed', name, nodes: [last.node], detail: last.reason }
      : undefined;
  if (nodes.length > 0 || cause?.kind === 'soon') {
    if (failure && !failure.detail.startsWith('monitor:'))
      return { ...failure, kind: 'retrying' };
    return nodes.length > 0 ? { kind: 'starting', name, nodes } : { kind: 'settling' };
  }
  const unknown = state.unasked ? 'unasked' : state.settling ? 'settling' : 'noNode';
  return cause ?? failure ?? { kind: unknown };
}

/** Adds what the agent said, and for which other resource this one waits. */
export function inWords(
  cause: Cause,
  resource: Resource,
  state: PacemakerState,
): Cause {
  const { kind, name = '', nodes = [] } = cause;
  const reason = failureOn(nodes, name, state)?.reason ?? '';
  const detail = /^(failed|refused)$/.test(kind) ? reason : (cause.detail ?? '');
  const other = state.resources.find((each) => isOneOf(each, [name]));
  const isNear = isOneOf(resource, [name, detail, other?.group ?? name]);
  return { ...cause, detail, waitsFor: other && !isNear ? name : undefined };
}

/** A name can be that of a group, a clone or a bundle. */
export const isOneOf = (
  { id, group, clone, bundle }: Resource,
  names: readonly string[],
): boolean => [id, group, clone, bundle].some((name) => name && names.includes(name));

/**
 * It does not serve anybody, although it should. Nobody knows the role of what
 * Pacemaker does not manage: after its restart, it has only asked whether that runs.
 */
export function isIdle(resource: Resource): boolean {
  const { disabled, disabledBy, managed, promotable, active } = resource;
  const needsRole = promotable && managed && !disabledBy;
  return !disabled && !active.some(({ promoted }) => promoted || !needsRole);
}

/** Where it serves somebody. A replica does not. */
export const servingIn = ({ active, promotable }: Resource): Resource['active'] =>
  active.filter(({ promoted }) => promoted || !promotable);

export const isFenceDevice = ({ agent }: Pick<Resource, 'agent'>) =>
  agent.startsWith('stonith:');
