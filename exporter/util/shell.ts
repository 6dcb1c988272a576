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
  return /^[\p{L}\p{N}_.:@%+=,/-]+$/u.test(value)
    ? value
    : `'${value.replaceAll("'", "'\\''")}'`;
}

/** Prefixes a command with `ssh HOST`. A leading "-" in the host is not read as an option. */
export const wrapCommandInSsh = (host: string, command: string): string =>
  `ssh ${host.startsWith('-') ? '-- ' : ''}${quote(host)} ${command}`;
