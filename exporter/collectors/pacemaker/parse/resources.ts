import type { ServiceEvent } from '../../../model/service.ts';
import { isFenceDevice } from '../resource-status.ts';
import type { Instance, Resource } from '../state.ts';
import { lastEventOf } from './operations.ts';
import { type Attribute, type Element, elements, find, isTrue } from './xml.ts';

/** What a resource has from the groups, clones and bundles around it. */
type Inherited = Pick<
  Resource,
  'group' | 'clone' | 'bundle' | 'promotable' | 'disabled'
>;

/**
 * The resources that crm_mon(8) lists, and the `owners` of their parts: the address of a
 * bundle belongs to that. `disabled`: all of them are meant to be stopped.
 */
export function readResources(
  section: Element | undefined,
  hosts: Hosts,
  disabled: boolean,
): {
  readonly resources: readonly Resource[];
  readonly owners: ReadonlyMap<string, string>;
} {
  const found = new Map<string, Resource>();
  const owners = new Map<string, string>();
  for (const [part, inherited] of partsOf(section, { promotable: false, disabled })) {
    const instance = readInstance(part, inherited, hosts);
    const same = found.get(instance.id);
    found.set(instance.id, same ? mergeInstances(same, instance) : instance);
    owners.set(withoutNumber(part.attributes.id), instance.id);
  }
  return { resources: [...found.values()], owners };
}

/** The instances of a clone can have numbers. */
export const withoutNumber = (id: Attribute) => String(id).replace(/:\d+$/, '');

/** One for each instance of a clone, and for each part of a bundle. */
function* partsOf(
  parent: Element | undefined,
  inherited: Inherited,
): Generator<readonly [Element, Inherited]> {
  for (const element of elements(parent?.children)) {
    const { tagName, attributes: at } = element;
    if (tagName === 'replica') yield* partsOf(element, inherited);
    else if (tagName !== 'resource')
      yield* partsOf(element, inheritedIn(element, inherited));
    else if (!isTrue(at.removed ?? at.orphaned)) yield [element, inherited];
  }
}

const inheritedIn = (
  { tagName, attributes: at }: Element,
  inherited: Inherited,
): Inherited => ({
  ...inherited,
  [tagName]: withoutNumber(at.id),
  promotable: inherited.promotable || isTrue(at.multi_state),
  disabled: inherited.disabled || isTrue(at.disabled),
});

function readInstance(element: Element, inherited: Inherited, hosts: Hosts): Resource {
  const { attributes: at } = element;
  // Pacemaker 2.0 writes ocf::heartbeat:pgsql.
  const agent = String(at.resource_agent).replace('::', ':');
  const id = idOf(at.id, agent, inherited.bundle);
  const isInRole = isPromoted(at.role) || isUnpromoted(at.role);
  return {
    ...inherited,
    id,
    agent,
    promotable: inherited.promotable || isInRole,
    ...targetOf(id, at, inherited.disabled),
    managed: isTrue(at.managed),
    blocked: isTrue(at.blocked),
    failed: isTrue(at.failed) && !isTrue(at.failure_ignored),
    needs: [],
    ...placesOf(element, agent, hosts),
  };
}

export const isPromoted = (role: Attribute) =>
  /^(promoted|master)$/i.test(String(role));
const isUnpromoted = (role: Attribute) => /^(unpromoted|slave)$/i.test(String(role));

/** The container of a bundle and its address are the bundle itself. */
function idOf(id: Attribute, agent: string, bundle: string | undefined): string {
  const isBundle =
    bundle !== undefined && /:(docker|podman|rkt|remote|IPaddr2)$/.test(agent);
  return isBundle ? bundle : withoutNumber(id);
}

/** What somebody wants it to do. */
function targetOf(
  id: string,
  { target_role: target, locked_to: lockedTo }: Element['attributes'],
  isDisabled: boolean,
): Pick<Resource, 'disabled' | 'disabledBy'> {
  if (lockedTo)
    return { disabled: true, disabledBy: { kind: 'locked', name: lockedTo } };
  const disabled = isDisabled || /^stopped$/i.test(String(target));
  const isLimited = disabled || isUnpromoted(target);
  return {
    disabled,
    disabledBy: isLimited ? { kind: 'disabled', name: id } : undefined,
  };
}

/** Where it runs, and where it starts. */
function placesOf(
  element: Element,
  agent: string,
  hosts: Hosts,
): Pick<Resource, 'active' | 'duplicates' | 'starting'> {
  const { role, active } = element.attributes;
  // "cached" means that the node is online. Otherwise nobody knows whether the resource
  // runs.
  const nodes = find(element, 'node')
    .filter(({ attributes }) => isTrue(active) && isTrue(attributes.cached))
    .flatMap(({ attributes }) => hostOf(attributes.name, hosts) ?? []);
  const promoted = isPromoted(role) || role === 'Demoting';
  const failed = isTrue(element.attributes.failed);
  const more = {
    ...(isTrue(element.attributes.failure_ignored) && { ignored: true }),
    ...(/^(Stopping|Demoting)$/.test(`${role}`) && { stopping: true }),
  };
  // Live migration needs both nodes, and a second fence device does no harm.
  const isSingle = role !== 'Migrating' && !isFenceDevice({ agent });
  return {
    active:
      role === 'Starting'
        ? []
        : nodes.map((node) => ({ node, promoted, failed, ...more })),
    duplicates: nodes.length > 1 && isSingle ? nodes : [],
    starting: role === 'Starting' || role === 'Promoting' ? nodes : [],
  };
}

/**
 * Pacemaker also lists the nodes on which it has failed to look. On those, the resource
 * does not count as running, and so not as running twice.
 */
export function withoutFailed(
  resource: Resource,
  events: readonly ServiceEvent[],
): Resource {
  const { id, failed, active, duplicates = [] } = resource;
  if (!failed || duplicates.length === 0) return resource;
  const runs = (node: string) => lastEventOf(id, { events }, [node])?.kind !== 'failed';
  const left = duplicates.filter(runs);
  return {
    ...resource,
    active: active.filter(({ node }) => runs(node)),
    duplicates: left.length > 1 ? left : [],
  };
}

function mergeInstances(one: Resource, other: Resource): Resource {
  const active = new Map<string, Instance>();
  for (const instance of [...one.active, ...other.active]) {
    if (instance.promoted || !active.has(instance.node))
      active.set(instance.node, instance);
  }
  return {
    ...one,
    promotable: one.promotable || other.promotable,
    disabled: one.disabled || other.disabled,
    disabledBy: one.disabledBy ?? other.disabledBy,
    managed: one.managed && other.managed,
    blocked: one.blocked || other.blocked,
    failed: one.failed || other.failed,
    active: [...active.values()],
    starting: [...one.starting, ...other.starting],
    duplicates: [...(one.duplicates ?? []), ...(other.duplicates ?? [])],
  };
}

/**
 * Pacemaker sees each container of a bundle as a node. This map has the node that the
 * container really runs on.
 */
export type Hosts = ReadonlyMap<string, string | undefined>;

export function readHosts(resources: Element | undefined): Hosts {
  const hosts = new Map<string, string | undefined>();
  for (const bundle of find(resources, 'bundle')) {
    const { id, type } = bundle.attributes;
    for (const replica of find(bundle, 'replica')) {
      const number = replica.attributes.id;
      const container = find(replica, 'resource').find(
        ({ attributes }) => attributes.id === `${id}-${type}-${number}`,
      );
      const host = find(container, 'node')[0]?.attributes.name ?? undefined;
      hosts.set(`${id}-${number}`, host);
    }
  }
  return hosts;
}

/** The node itself, unless it is a container. */
export const hostOf = (node: Attribute, hosts: Hosts): string | undefined =>
  hosts.has(String(node)) ? hosts.get(String(node)) : String(node);
