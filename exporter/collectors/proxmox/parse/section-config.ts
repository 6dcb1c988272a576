/** A section of a Proxmox VE configuration file, such as an HA resource or a storage. */
export type PveConfigSection = Readonly<Record<string, string | undefined>> & {
  readonly type: string;
  readonly id: string;
};

/**
 * Parses Proxmox VE's section config format: a header `type: id`, then one indented line per
 * property. A property without a value is a flag.
 */
export function parseSections(text = ''): PveConfigSection[] {
  return text.split(/\n(?=\S)/).flatMap((section) => {
    const [, type, id] = /^(\S+): *(\S+)/.exec(section) ?? [];
    if (!type || !id) return [];
    const lines = section.matchAll(/^[ \t]+(\S+)[ \t]*(.*?)[ \t]*$/gm);
    const properties = Array.from(lines, ([, key, value]) => [key, value]);
    return [{ ...Object.fromEntries(properties), type, id }];
  });
}

const FALSE_VALUES: ReadonlySet<string> = new Set(['0', 'no', 'off', 'false']);

/**
 * Whether a boolean property in a Proxmox VE configuration section is true. A property that
 * is present without a value is true, and a missing one is false.
 */
export const isFlagSet = (value: string | undefined): boolean =>
  value !== undefined && !FALSE_VALUES.has(value.toLowerCase());

/** Splits a property at commas, semicolons and spaces, and removes duplicates. */
export const parseListProperty = (text = ''): string[] => [
  ...new Set(text.split(/[,; ]+/).filter(Boolean)),
];
