import { isSet, linesIn, listOf, type Section, sectionsOf } from './section-config.ts';

/** What the nodes can do with a storage. */
export interface Storage {
  /** Why nobody can use it. */
  readonly useless?: string | undefined;
  /** Each node has its own, with other data. */
  readonly isLocal: boolean;
  /** Proxmox VE can copy its disks to other nodes regularly. */
  readonly canReplicate: boolean;
  /** Proxmox VE mounts it on each node, in /mnt/pve. */
  readonly isMounted: boolean;
  /** The only nodes that may use it; empty if all of them may. */
  readonly nodes: readonly string[];
  /** Nodes that should reach it, and do not. */
  readonly lost: readonly string[];
}

const nothing: Section = { type: '', id: '' };

export function storagesIn(
  files: ReadonlyMap<string, string>,
): (id: string) => Storage {
  // Proxmox VE has this one even if nobody has configured it.
  const local: Section = { type: 'dir', id: 'local' };
  const sections = [local, ...sectionsOf(files.get('storage.cfg'))];
  const byId = new Map(sections.map((each) => [each.id, each]));
  const reached = linesIn(files.get('reached'));
  return (id) => {
    const { type = '', nodes, disable, shared } = byId.get(id) ?? nothing;
    const allowed = listOf(nodes);
    const isAllowed = (node: string) => allowed.length === 0 || allowed.includes(node);
    return {
      useless:
        type === ''
          ? 'a storage that does not exist'
          : isSet(disable)
            ? 'which is disabled'
            : undefined,
      // Not all types can be marked as shared.
      isLocal:
        /^(lvmthin|zfspool)$/.test(type) ||
        (/^(dir|lvm|btrfs)$/.test(type) && !isSet(shared)),
      canReplicate: type === 'zfspool',
      isMounted: /^(nfs|cifs|cephfs|glusterfs)$/.test(type),
      nodes: allowed,
      lost: reached
        .filter(([node = '', ...ids]) => !ids.includes(id) && isAllowed(node))
        .map(([node = '']) => node),
    };
  };
}
