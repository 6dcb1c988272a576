import type { ServiceStatus } from '../../model/service.ts';
import { formatList } from '../../util/text.ts';
import type { CollectorReport } from '../collector.ts';
import type { Cause } from './causes.ts';
import { goesOn } from './failover.ts';
import { whyUnfenceable } from './fencing.ts';
import type { Group } from './groups.ts';
import { isIdle, isStarting, servingIn, whyDown } from './resource-status.ts';
import type { PacemakerState, Resource } from './state.ts';

/** What an exporter predicts for the failure of its node. */
export type View = Pick<CollectorReport<never>, 'notReady' | 'losses'>;

/** By Corosync's id of the node; undefined if no exporter reports from there. */
export type Outlook = (id: number) => View | undefined;

/** Perhaps with its cause as data, until somebody reads it. */
export type Found = ServiceStatus & {
  readonly cause?: Cause | undefined;
  /** The fence device that would not work. */
  readonly device?: string | undefined;
};

/** How a service is, or would be after a failure. */
export const fateOf = (group: Group, state: PacemakerState, outlook: Outlook): Found =>
  defectOf(group, state) ??
  stopOf(group) ??
  startOf(group, state) ??
  restOf(group) ??
  fateAfterFailure(group, state, outlook);

function defectOf(
  { resources, nodes }: Group,
  state: PacemakerState,
): Found | undefined {
  if (resources.some(({ duplicates = [] }) => duplicates.length > 0))
    return { level: 'bad', text: 'running twice' };
  const broken = resources.find(
    (each) => each.blocked || each.failed || (isIdle(each) && !isStarting(each)),
  );
  if (broken === undefined) return undefined;
  const cause = whyDown(broken, state);
  // It is perhaps on its way to another node.
  if (cause.kind === 'settling')
    return stopOf({ resources }) ?? { level: 'warning', text: 'moving', cause };
  if (cause.kind === 'unasked') return { level: 'unknown', text: 'not running', cause };
  const text = nodes.length === 0 && !broken.blocked ? 'down' : defectIn(broken);
  return { level: 'bad', text, cause };
}

function defectIn({ blocked, failed, promotable }: Resource): string {
  if (blocked) return 'blocked';
  if (failed) return 'failing';
  return promotable ? 'not promoted' : 'incomplete';
}

/** A stop can hang, such as that of a file system that is busy. */
function stopOf({ resources }: Pick<Group, 'resources'>): Found | undefined {
  for (const resource of resources) {
    const serving = servingIn(resource);
    if (resource.disabledBy || serving.length === 0) continue;
    if (!serving.every(({ stopping }) => stopping)) continue;
    const why = `${resource.id} is being stopped on ${formatList(serving.map(({ node }) => node))}`;
    return {
      level: 'warning',
      text: 'moving',
      reason: why,
      command: 'crm_mon --one-shot',
    };
  }
  return undefined;
}

function startOf({ resources }: Group, state: PacemakerState): Found | undefined {
  const resource = resources.find(isStarting);
  if (resource === undefined) return undefined;
  const cause = whyDown(resource, state);
  return cause.kind === 'retrying'
    ? { level: 'bad', text: 'down', cause }
    : { level: 'warning', text: 'starting', cause };
}

/** It serves nobody, and somebody wants that. */
function restOf({ resources, nodes, promoted }: Group): Found | undefined {
  const resting = resources.find(({ disabledBy }) => disabledBy);
  const cause = resting?.disabledBy;
  if (nodes.length > 0)
    return resting?.promotable && promoted.length === 0
      ? { level: 'off', text: 'not promoted on purpose', cause }
      : undefined;
  // If the service itself is disabled, the page needs no reason.
  return cause?.kind === 'disabled' && cause.waitsFor === undefined
    ? { level: 'off', text: 'disabled' }
    : { level: 'off', text: 'stopped on purpose', cause };
}

/** Would it run again, whichever of its nodes failed? */
function fateAfterFailure(
  { resources, nodes, promoted }: Group,
  state: PacemakerState,
  outlook: Outlook,
): Found {
  const viewOf = (node: string) => {
    const id = state.nodes.find(({ name }) => name === node)?.id;
    return id === undefined ? undefined : outlook(id);
  };
  const found = nodes.flatMap((node) =>
    resources
      .filter(({ active }) => active.some((instance) => instance.node === node))
      .flatMap((each) => lossOf(each, node, state, viewOf(node)) ?? []),
  );
  const decisive = promoted.length > 0 ? promoted : nodes;
  return (
    found.find(({ level }) => level !== 'unknown') ??
    found[0] ??
    predictionOf(decisive, state, viewOf)
  );
}

/** Why the resource would not run again, or perhaps not, if the node failed. */
export function lossOf(
  resource: Resource,
  node: string,
  state: PacemakerState,
  { notReady = [], losses = [] }: View = {},
): Found | undefined {
  if (!notReady.includes(resource.id)) {
    const cause = whyUnfenceable(node, state);
    const isUnclear = cause?.kind === 'unknownTargets' && !goesOn(resource, node);
    return isUnclear
      ? { level: 'unknown', text: 'might not run again', node, cause }
      : undefined;
  }
  const loss = losses.find(({ resources }) => resources.includes(resource.id));
  const { why, command, device, isMeant } = loss ?? {};
  return isMeant
    ? { level: 'off', text: 'meant for one node', reason: why, command }
    : {
        level: 'warning',
        text: 'would not run again',
        node,
        reason: why,
        command,
        device,
      };
}

function predictionOf(
  nodes: readonly string[],
  state: PacemakerState,
  viewOf: (node: string) => View | undefined,
): Found {
  if (nodes.some((node) => viewOf(node)?.notReady))
    return { level: 'good', text: 'would run again' };
  const remote = state.nodes.filter(({ id }) => id === undefined);
  if (nodes.every((node) => remote.some(({ name }) => name === node)))
    return { level: 'unknown', text: 'not known for a remote node' };
  const silent = nodes.filter((node) => !viewOf(node));
  return silent.length > 0
    ? { level: 'unknown', text: `no exporter reports from ${formatList(silent)}` }
    : { level: 'unknown', text: 'the prediction is being made' };
}
