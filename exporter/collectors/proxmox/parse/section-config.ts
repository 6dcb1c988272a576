/** One section of a file, such as a guest, a rule or a storage. */
export type Section = Readonly<Record<string, string | undefined>> & {
  readonly type: string;
  readonly id: string;
};

/**
 * Proxmox's format: `type: id`, and an indented line for each property. One without a
 * value is a flag.
 */
export function sectionsOf(text = ''): Section[] {
  return text.split(/\n(?=\S)/).flatMap((section) => {
    const [, type, id] = /^(\S+): *(\S+)/.exec(section) ?? [];
    const properties = section.matchAll(/^[ \t]+(\S+)[ \t]*(.*?)[ \t]*$/gm);
    return type && id
      ? [
          {
            ...Object.fromEntries(
              Array.from(properties, ([, key, value]) => [key, value]),
            ),
            type,
            id,
          },
        ]
      : [];
  });
}

export const isSet = (flag: string | undefined): boolean =>
  flag !== undefined && !/^(0|no|off|false)$/i.test(flag);
export const listOf = (text = ''): string[] => [
  ...new Set(text.split(/[,; ]+/).filter(Boolean)),
];

/** The words of each line. */
export const linesIn = (text = ''): string[][] =>
  text
    .split('\n')
    .filter(Boolean)
    .map((line) => line.split(' '));

/** Parts of files in /etc/pve, each after a line with its name. */
export function filesIn(text: string): ReadonlyMap<string, string> {
  const parts = text.split(/^==> /m).slice(1);
  return new Map(
    parts.map((part) => [
      part.slice(0, part.indexOf('\n')),
      part.slice(part.indexOf('\n') + 1),
    ]),
  );
}
