/** A line of a guest's configuration that depends on the node, such as a disk or device. */
export interface NodeDependentGuestOption {
  /** The option, such as `scsi0` in `scsi0: tank:vm-100-disk-0`. */
  readonly name: string;
  /** The option without its number, such as `scsi`. */
  readonly kind: string;
  /**
   * The volumes, paths or keywords that the option refers to. There is usually one, but the
   * cloud-init option `cicustom` can have several.
   */
  readonly values: readonly string[];
  /** The name of a resource mapping, which stands for a device or directory on each node. */
  readonly mapping?: string | undefined;
  /**
   * True if the operator has declared, with `shared=1`, that this disk or mount point is
   * available on all nodes.
   */
  readonly shared: boolean;
  /**
   * True if storage replication may include the volume, which is the default. `replicate=0`
   * makes it false.
   */
  readonly replicated: boolean;
}

/**
 * Parses a guest's configuration file into one entry per option, with the volumes, paths or
 * resource mapping that it refers to. The properties of an option can be in any order.
 */
export function parseGuestConfig(text = ''): readonly NodeDependentGuestOption[] {
  const lines = text.matchAll(/^([\w.]+): *(.*)$/gm);
  return Array.from(lines, ([, name = '', rest = '']) =>
    parseOption(name, rest.split(',')),
  );
}

function parseOption(
  name: string,
  properties: readonly string[],
): NodeDependentGuestOption {
  const kind = name.replace(/\d+$/, '');
  const findProperty = (key: string): string | undefined =>
    properties.find((each) => each.startsWith(`${key}=`))?.slice(key.length + 1);
  const values = properties.flatMap((each) => parseLocation(each) ?? []);
  const directory = kind === 'virtiofs' ? values[0] : undefined;
  return {
    name,
    kind,
    values,
    mapping: findProperty('mapping') ?? findProperty('dirid') ?? directory,
    shared: properties.includes('shared=1'),
    replicated: !properties.includes('replicate=0'),
  };
}

/** The properties whose value is a volume or a path. The last four belong to `cicustom`. */
const LOCATION_KEYS: ReadonlySet<string> = new Set([
  'file',
  'volume',
  'path',
  'user',
  'network',
  'meta',
  'vendor',
]);

/** Returns the volume or path in a property, or undefined for one such as `size=8G`. */
function parseLocation(property: string): string | undefined {
  const [, key] = /^([\w-]+)=/.exec(property) ?? [];
  if (key === undefined) return property;
  return LOCATION_KEYS.has(key) ? property.slice(key.length + 1) : undefined;
}
