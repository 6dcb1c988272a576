import { sh } from '../../util/shell.ts';
import { formatList, pluralize } from '../../util/text.ts';
import {
  formatActiveTasksCommand,
  formatReplicationStatusCommand,
  formatStorageStatusCommand,
} from './commands.ts';
import type { NodeDependentGuestOption } from './parse/guest-config.ts';
import type { NodesByResourceMapping, ResourceMappingKind } from './parse/mappings.ts';
import type { GuestReplicationStatusLookup } from './parse/replication.ts';
import { DAY_MINUTES } from './parse/schedule.ts';
import type { ProxmoxStorage } from './parse/storage.ts';
import type { PlacementRestriction } from './state.ts';

/**
 * The inputs for deciding where a guest can start: its ID and current node, and the cluster's
 * storages, resource mappings and replication jobs.
 */
export interface GuestWithStorageAndMappings {
  /** The type of the guest: `vm` for a virtual machine, or `ct` for a container. */
  readonly type: string;
  readonly vmid: string;
  readonly node: string;
  readonly mappings: NodesByResourceMapping;
  readonly storages: ReadonlyMap<string, ProxmoxStorage>;
  readonly getReplication: GuestReplicationStatusLookup;
}

/** Lists the disks, devices and locks of a guest that limit where it can start. */
export const findPlacementRestrictions = (
  dependencies: readonly NodeDependentGuestOption[],
  context: GuestWithStorageAndMappings,
): readonly PlacementRestriction[] =>
  dependencies.flatMap((dependency) => checkDependency(dependency, context));

/** Returns the first restriction that keeps a guest from starting on the given node. */
export function findRestrictionExcludingNode(
  restrictions: readonly PlacementRestriction[],
  node: string,
): PlacementRestriction | undefined {
  const violated = restrictions.find(({ allowedNodes, excludedNodes }) =>
    excludedNodes ? excludedNodes.includes(node) : !allowedNodes.includes(node),
  );
  return violated?.usesReplication
    ? { ...violated, cause: `${violated.cause} on ${node}` }
    : violated;
}

function checkDependency(
  dependency: NodeDependentGuestOption,
  context: GuestWithStorageAndMappings,
): readonly PlacementRestriction[] {
  const { kind, values, mapping, shared } = dependency;
  if (kind === 'lock') return values.flatMap((lock) => checkLock(lock, context));
  if (mapping !== undefined)
    return [checkMapping(dependency, mapping, context.mappings)];
  // A guest also starts without its USB device.
  if (kind === 'usb' || shared) return [];
  if (kind === 'hostpci') return [restrictToHost(dependency, 'device', context)];
  return values.flatMap((value) =>
    value.startsWith('/')
      ? checkPath(dependency, value, context)
      : checkVolume(dependency, value, context),
  );
}

function checkPath(
  dependency: NodeDependentGuestOption,
  path: string,
  context: GuestWithStorageAndMappings,
): readonly PlacementRestriction[] {
  const [, storageId = ''] = /^\/mnt\/pve\/([^/]+)/.exec(path) ?? [];
  if (context.storages.get(storageId)?.isMounted)
    return checkVolume(dependency, `${storageId}:`, context);
  const isMount = dependency.kind === 'mp' || dependency.kind.startsWith('lxc');
  const isDirectory = isMount && !path.startsWith('/dev/');
  return [restrictToHost(dependency, isDirectory ? 'directory' : 'device', context)];
}

function restrictToHost(
  { name }: NodeDependentGuestOption,
  noun: 'device' | 'directory',
  { type, vmid, node }: GuestWithStorageAndMappings,
): PlacementRestriction {
  const directory = type === 'ct' ? 'lxc' : 'qemu-server';
  return {
    cause: `${name} is a local ${noun} of ${node}`,
    command: sh`less ${`/etc/pve/nodes/${node}/${directory}/${vmid}.conf`}`,
    allowedNodes: [],
  };
}

const MAPPING_KINDS: Readonly<Record<string, ResourceMappingKind>> = {
  hostpci: 'pci',
  usb: 'usb',
};

/**
 * Returns the restriction that limits a guest to the nodes on which its mapped device or
 * directory is defined. If the target node lacks the mapping, the HA manager tries another
 * node.
 */
function checkMapping(
  { name, kind }: NodeDependentGuestOption,
  mapping: string,
  mappings: NodesByResourceMapping,
): PlacementRestriction {
  const mappingKind = MAPPING_KINDS[kind] ?? 'directory';
  const nodes = mappings[mappingKind].get(mapping) ?? [];
  const where = nodes.length > 0 ? `only on ${formatList(nodes)}` : 'on no node';
  return {
    cause: `${name} uses the mapping ${mapping}, which exists ${where}`,
    command: `less /etc/pve/mapping/${mappingKind}.cfg`,
    allowedNodes: nodes,
    allowsRelocation: true,
  };
}

function checkVolume(
  dependency: NodeDependentGuestOption,
  volumeId: string,
  context: GuestWithStorageAndMappings,
): readonly PlacementRestriction[] {
  const [storageId = '', volume] = volumeId.split(':');
  // An empty drive has the value `none`.
  if (volume === undefined) return [];
  const restrict = (
    detail: string,
    allowedNodes: readonly string[] = [],
  ): PlacementRestriction => ({
    cause: `${dependency.name} is on ${storageId}, ${detail}`,
    command: 'less /etc/pve/storage.cfg',
    allowedNodes,
  });
  const storage = context.storages.get(storageId);
  if (storage === undefined || storage.isDisabled) {
    const detail = storage ? 'a disabled storage' : 'a storage that does not exist';
    return [{ ...restrict(detail), affectsAllNodes: true }];
  }
  // Proxmox VE creates a missing cloud-init image on the target node.
  if (storage.isLocal && !volume.includes('-cloudinit')) {
    const isReplicable = dependency.replicated && storage.canReplicate;
    const replicas = isReplicable ? checkReplicas(dependency, context) : undefined;
    return replicas ?? [restrict('a local storage')];
  }
  const { allowedNodes, unreachableFrom } = storage;
  const restrictions: PlacementRestriction[] = [];
  if (allowedNodes.length > 0)
    restrictions.push(
      restrict(`which is restricted to ${formatList(allowedNodes)}`, allowedNodes),
    );
  if (unreachableFrom[0] !== undefined)
    restrictions.push({
      ...restrict(`which ${formatList(unreachableFrom)} cannot reach`),
      command: formatStorageStatusCommand(unreachableFrom[0]),
      excludedNodes: unreachableFrom,
    });
  return restrictions;
}

/**
 * Returns the restrictions that limit a guest with a replicated local disk to the nodes that
 * have a current replica. Undefined if the guest has no replication job.
 */
function checkReplicas(
  { name }: NodeDependentGuestOption,
  { vmid, node, getReplication }: GuestWithStorageAndMappings,
): readonly PlacementRestriction[] | undefined {
  const { targets, staleReplicas, hasUnjudgedReplica, hasNeverSucceeded } =
    getReplication(vmid, node);
  const command = formatReplicationStatusCommand(node);
  if (hasNeverSucceeded)
    return [{ cause: 'replication has never succeeded', command, allowedNodes: [] }];
  if (targets.length === 0) return undefined;
  return [
    {
      // findRestrictionExcludingNode() appends the node.
      cause: `${name} has no replica`,
      command,
      allowedNodes: targets,
      usesReplication: true,
      hasUnjudgedReplica,
    },
    ...staleReplicas.map(({ node: target, ageMinutes, isDisabled }) => ({
      cause: `the replica on ${target} is ${formatAge(ageMinutes)} old`,
      mayPass: !isDisabled,
      command,
      allowedNodes: [],
      excludedNodes: [target],
    })),
  ];
}

/** Formats an age coarsely, because each new cause starts a new time series. */
function formatAge(minutes: number): string {
  const count = (number: number, unit: string): string =>
    `${number} ${pluralize(unit, number)}`;
  if (minutes >= DAY_MINUTES) return count(Math.floor(minutes / DAY_MINUTES), 'day');
  if (minutes >= 60) return count(Math.floor(minutes / 60), 'hour');
  return count(15 * Math.floor(minutes / 15), 'minute');
}

/** The locks that the HA manager removes when it recovers a guest. */
const LOCKS_REMOVED_ON_RECOVERY: ReadonlySet<string> = new Set([
  'backup',
  'mounted',
  'migrate',
  'clone',
  'rollback',
  'snapshot',
  'snapshot-delete',
  'suspending',
  'suspended',
]);

function checkLock(
  lock: string,
  { node }: GuestWithStorageAndMappings,
): readonly PlacementRestriction[] {
  if (LOCKS_REMOVED_ON_RECOVERY.has(lock)) return [];
  return [
    {
      cause: `the guest is locked (lock: ${lock})`,
      command: formatActiveTasksCommand(node),
      allowedNodes: [],
      affectsAllNodes: true,
    },
  ];
}
