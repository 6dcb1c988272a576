/**
 * The parts of the output of the helper proxmox-status, by name. A part is an excerpt of a
 * file in /etc/pve, such as `storage.cfg` or `100.conf`, or a table that proxmox-status has
 * generated, such as `guests`.
 */
export type PveFileContentsByName = ReadonlyMap<string, string>;

/**
 * Splits the output of the helper proxmox-status into its named parts: excerpts of files in
 * /etc/pve, and generated tables. Each part starts with a line `==> NAME`.
 */
export function splitOutputIntoPveFiles(text: string): PveFileContentsByName {
  const parts = text.split(/^==> /m).slice(1);
  return new Map(
    parts.map((part) => {
      const nameEnd = part.indexOf('\n');
      return [part.slice(0, nameEnd), part.slice(nameEnd + 1)];
    }),
  );
}

/**
 * Splits a text table written by proxmox-status into rows, and each row into its
 * space-separated fields.
 */
export const parseSpaceSeparatedTable = (text = ''): string[][] =>
  text
    .split('\n')
    .filter(Boolean)
    .map((line) => line.split(' '));
