type Fields = Readonly<Record<string, string | number | boolean | undefined>>;

/** Writes one line to stderr, in logfmt like Prometheus. */
function write(
  level: string,
  message: string,
  fields: Fields = {},
  priority = '',
): void {
  const line = Object.entries({
    time: new Date().toISOString(),
    level,
    msg: message,
    ...fields,
  })
    .filter(([, value]) => value !== undefined)
    .map(
      ([key, value]) =>
        `${key}=${/^[\w.:/+[\]-]+$/.test(String(value)) ? value : JSON.stringify(String(value))}`,
    );
  process.stderr.write(`${priority}${line.join(' ')}\n`);
}

export const log = {
  info: (message: string, fields?: Fields) => write('info', message, fields),
  warn: (message: string, fields?: Fields) => write('warn', message, fields),
  error: (message: string, fields?: Fields) => write('error', message, fields),
  /**
   * After this line, journald writes everything to the disk at once. Otherwise it waits
   * for minutes, and a node that is reset takes them along.
   */
  critical: (message: string, fields?: Fields) =>
    write('error', message, fields, process.env.JOURNAL_STREAM ? '<2>' : ''),
};
