/** Something that a guest needs of its node, such as `scsi0: tank:vm-100-disk-0`. */
export interface Need {
  readonly name: string;
  /** The name without its number. */
  readonly kind: string;
  /** A volume, a path or a word. A setting for cloud-init can have several. */
  readonly values: readonly string[];
  /** The name of devices or folders that nodes have in common. */
  readonly mapping?: string | undefined;
  readonly shared: boolean;
  readonly replicated: boolean;
}

/** Reads the configuration of a guest. Its properties can be in any order. */
export function needsIn(text = ''): readonly Need[] {
  const lines = text.matchAll(/^([\w.]+): *(.*)$/gm);
  return Array.from(lines, ([, name = '', rest = '']) => needOf(name, rest.split(',')));
}

function needOf(name: string, properties: readonly string[]): Need {
  const kind = name.replace(/\d+$/, '');
  const textAfter = (key: string) =>
    properties.find((each) => each.startsWith(`${key}=`))?.slice(key.length + 1);
  const values = properties.flatMap((each) => valueIn(each) ?? []);
  const folder = kind === 'virtiofs' ? values[0] : undefined;
  return {
    name,
    kind,
    values,
    mapping: textAfter('mapping') ?? textAfter('dirid') ?? folder,
    shared: properties.includes('shared=1'),
    replicated: !properties.includes('replicate=0'),
  };
}

/** Without its key, if it is not a flag. */
function valueIn(property: string): string | undefined {
  const [, key, value] =
    /^(?:(file|volume|path|user|network|meta|vendor)=)?(.*)$/.exec(property) ?? [];
  const isFlag = key === undefined && /^[\w-]+=/.test(property);
  return isFlag ? undefined : value;
}
