import { sh } from '../../../util/shell.ts';
import type { ResourceObstacleKind } from '../causes.ts';
import {
  dependsOnChangingRule,
  findResourceById,
  isCommandLineBan,
  listBans,
} from '../lookup.ts';
import { SCORE_INFINITY } from '../parse/values.ts';
import { findWhyResourceIsDown, isResourceUnavailable } from '../resource-status.ts';
import type { PacemakerNode, PacemakerResource, PacemakerState } from '../state.ts';
import { getServiceName, type ResourcesOfService } from './service-groups.ts';

/** A node that could run a service which is down, but for a standby, a ban or a fatal error. */
export interface FallbackNode {
  readonly name: string;
  /** The command that lets the service run there again. */
  readonly command: string;
  /** The service does not start by itself, because of a ban or a failure on another node. */
  readonly isPermanent: boolean;
}

/** The causes which show that another node was meant to take over. A pinned resource has none. */
const FAULT_KINDS: ReadonlySet<ResourceObstacleKind> = new Set([
  'attribute',
  'ban',
  'failed',
  'outdated',
  'refused',
  'retrying',
  'unfit',
]);

/**
 * Lists the nodes that could run a service whose failover has failed. The simulation
 * finds no harm in their reboot, because the service is down already.
 */
export function listFallbackNodes(
  { resources }: ResourcesOfService,
  state: PacemakerState,
): FallbackNode[] {
  const resource = resources.find(isResourceUnavailable);
  if (resource === undefined) return [];
  const cause = findWhyResourceIsDown(resource, state);
  // The resource can be waiting for another one, which has the fault.
  const faulty = findResourceById(state, cause.name ?? '') ?? resource;
  const needed = [resource, faulty];
  const allowed = state.nodes.filter(({ name }) =>
    needed.every((each) => !isExcludedByConstraint(each, name, state)),
  );
  const failed = allowed.filter(({ name }) =>
    needed.some((each) => isExcludedByFailure(each, name, state)),
  );
  // After an error such as "not installed", the simulation names the standby as the cause.
  if (failed.length === 0 && !FAULT_KINDS.has(cause.kind)) return [];
  const isPermanent =
    cause.kind === 'ban' || (failed.length > 0 && cause.kind !== 'retrying');
  return allowed
    .filter((node) => node.online && !failed.includes(node))
    .flatMap((node) => {
      const command = suggestFallback(node, faulty, state);
      return command === undefined ? [] : { name: node.name, command, isPermanent };
    });
}

/**
 * Returns the command that ends a node's standby or ban, and clears a fatal error. Undefined
 * without any of these: Pacemaker would then already use the node if it could.
 */
function suggestFallback(
  { name, standby, standbyOnFail }: PacemakerNode,
  resource: PacemakerResource,
  state: PacemakerState,
): string | undefined {
  const service = resource.clone ?? getServiceName(resource);
  const ban = listBans(state, resource).find(
    (each) => each.node === name && isCommandLineBan(each),
  );
  const fatal = state.failures.find(
    (each) => each.resource === resource.id && each.isFatal,
  );
  const steps = [
    standby && !standbyOnFail && sh`crm_standby --node ${name} --delete`,
    ban && sh`crm_resource --clear --resource ${ban.resource} --node ${name}`,
    // Without a ban, Pacemaker could retry on the node with the error, and give up again.
    fatal &&
      sh`crm_resource --ban --resource ${service} --node ${fatal.node} && crm_resource --cleanup --resource ${resource.id}`,
  ].filter(Boolean);
  if (steps.length === 0) return undefined;
  return `${steps.join(' && ')}   # lets ${service} start on ${name}, and can move other resources. To reboot without ${service}, disable it instead`;
}

/** Whether Pacemaker no longer tries a resource on a node after a failure there. */
function isExcludedByFailure(
  { id }: PacemakerResource,
  nodeName: string,
  { failures, isOptIn }: PacemakerState,
): boolean {
  // An opt-in cluster has no bans, and also probes the nodes that may not run the resource.
  return failures.some(
    ({ resource, node, count, threshold, hardError, isFatal }) =>
      resource === id &&
      node === nodeName &&
      (hardError || isFatal
        ? count > 0 || !isOptIn
        : count >= (threshold || SCORE_INFINITY)),
  );
}

/**
 * Whether the configuration keeps a resource off a node. A rule on an attribute that an agent
 * sets, such as `pingd`, does not count: the standby itself stops that agent.
 */
const isExcludedByConstraint = (
  resource: PacemakerResource,
  node: string,
  state: PacemakerState,
): boolean =>
  listBans(state, resource).some(
    (ban) =>
      ban.node === node && !isCommandLineBan(ban) && !dependsOnChangingRule(ban, state),
  );
