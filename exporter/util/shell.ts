/**
 * Template tag for a shell command that is shown to the operator. It quotes each
 * interpolated value, so that any node or resource name remains a single argument.
 */
export function sh(
  parts: TemplateStringsArray,
  ...values: readonly (string | undefined)[]
): string {
  return String.raw({ raw: parts }, ...values.map(quote));
}

function quote(value = ''): string {
  if (/^[\p{L}\p{N}_.:@%+=,/-]+$/u.test(value)) return value;
  // The command can be cited in a comment, which a line break would end.
  if (/\p{Cc}/u.test(value))
    return `$'${escapeControls(value.replaceAll('\\', '\\\\').replaceAll("'", '\\x27'))}'`;
  return `'${value.replaceAll("'", "'\\''")}'`;
}

/**
 * Keeps a command on one line, so that no name can end its comment. `sh` has already escaped the
 * control characters in the arguments.
 */
export const escapeControls = (command: string): string =>
  command.replace(
    /\p{Cc}/gu,
    (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );

/** Prefixes a command with `ssh HOST`. A leading "-" in the host is not read as an option. */
export const wrapCommandInSsh = (host: string, command: string): string =>
  `ssh ${host.startsWith('-') ? '-- ' : ''}${quote(host)} ${command}`;
