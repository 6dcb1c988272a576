import {
  type PveFileContentsByName,
  parseSpaceSeparatedTable,
} from './helper-output.ts';
import {
  isFlagSet,
  type PveConfigSection,
  parseListProperty,
  parseSections,
} from './section-config.ts';

/** A storage in storage.cfg, and which nodes can use it. */
export interface ProxmoxStorage {
  readonly isDisabled: boolean;
  /** Each node has its own storage of this name, with different content. */
  readonly isLocal: boolean;
  /** True if Proxmox VE can replicate this storage's volumes to other nodes on a schedule. */
  readonly canReplicate: boolean;
  /** True if Proxmox VE mounts this storage below /mnt/pve on each node. */
  readonly isMounted: boolean;
  /** The nodes to which it is restricted. Empty if all nodes may use it. */
  readonly allowedNodes: readonly string[];
  /** The nodes that may use it, but do not report it as active. */
  readonly unreachableFrom: readonly string[];
  /** The IDs of all guests, in HA or not, that have a disk or a mount point on it. */
  readonly guestIds: readonly string[];
}

/**
 * The storage types that are always local to a node. Proxmox VE ignores their `shared` flag.
 */
const ALWAYS_LOCAL_TYPES: ReadonlySet<string> = new Set(['lvmthin', 'zfspool']);
const LOCAL_UNLESS_SHARED_TYPES: ReadonlySet<string> = new Set(['dir', 'lvm', 'btrfs']);
const MOUNTED_TYPES: ReadonlySet<string> = new Set([
  'nfs',
  'cifs',
  'cephfs',
  'glusterfs',
]);

/**
 * The default directory storage `local`, which Proxmox VE has even if storage.cfg does not
 * define it.
 */
const BUILT_IN_STORAGE: PveConfigSection = { type: 'dir', id: 'local' };

/** Parses storage.cfg and the nodes' storage reports. The result is keyed by storage ID. */
export function parseStorages(
  files: PveFileContentsByName,
): ReadonlyMap<string, ProxmoxStorage> {
  const sections = [BUILT_IN_STORAGE, ...parseSections(files.get('storage.cfg'))];
  const reports = parseSpaceSeparatedTable(files.get('reached')).map(
    ([node = '', ...ids]) => ({
      node,
      activeIds: new Set(ids),
    }),
  );
  const guestIdsByStorage = new Map(
    parseSpaceSeparatedTable(files.get('disks')).map(([id, ...guestIds]) => [
      id,
      guestIds,
    ]),
  );
  return new Map(
    sections.map(({ id, type, nodes, disable, shared }): [string, ProxmoxStorage] => {
      const allowedNodes = parseListProperty(nodes);
      const isAllowed = (node: string): boolean =>
        allowedNodes.length === 0 || allowedNodes.includes(node);
      const storage: ProxmoxStorage = {
        isDisabled: isFlagSet(disable),
        isLocal:
          ALWAYS_LOCAL_TYPES.has(type) ||
          (LOCAL_UNLESS_SHARED_TYPES.has(type) && !isFlagSet(shared)),
        canReplicate: type === 'zfspool',
        isMounted: MOUNTED_TYPES.has(type),
        allowedNodes,
        unreachableFrom: reports
          .filter(({ node, activeIds }) => !activeIds.has(id) && isAllowed(node))
          .map(({ node }) => node),
        guestIds: guestIdsByStorage.get(id) ?? [],
      };
      return [id, storage];
    }),
  );
}
