import type { PveFileContentsByName } from './helper-output.ts';

/** The kinds of resource mapping. Each has a file /etc/pve/mapping/KIND.cfg. */
export type ResourceMappingKind = 'pci' | 'usb' | 'directory';

/** The nodes on which each resource mapping is defined, by its kind and name. */
export type NodesByResourceMapping = Readonly<
  Record<ResourceMappingKind, ReadonlyMap<string, readonly string[]>>
>;

/** Parses the resource mappings, which give one name to a device or directory of each node. */
export const parseResourceMappings = (
  files: PveFileContentsByName,
): NodesByResourceMapping => ({
  pci: parseMappingFile(files.get('mapping/pci.cfg')),
  usb: parseMappingFile(files.get('mapping/usb.cfg')),
  directory: parseMappingFile(files.get('mapping/directory.cfg')),
});

/**
 * Parses one file in /etc/pve/mapping, and returns the nodes of each resource mapping by its
 * name. A section starts with the bare name, and has a line `map node=NODE` for each node.
 */
const parseMappingFile = (text = ''): ReadonlyMap<string, readonly string[]> =>
  new Map(
    text
      .split(/\n(?=\S)/)
      .map((section) => [
        section.split('\n', 1)[0] ?? '',
        Array.from(section.matchAll(/node=(.*)/g), ([, node = '']) => node),
      ]),
  );
