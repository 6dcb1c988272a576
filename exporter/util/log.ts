/** The key-value pairs that follow a log message. Undefined values are omitted. */
type LogFields = Readonly<Record<string, string | number | boolean | undefined>>;

/** The prefix that gives a line the priority LOG_CRIT in the journal; see sd-daemon(3). */
const JOURNAL_CRITICAL_PREFIX = '<2>';
const UNQUOTED_VALUE = /^[\w.:/+[\]-]+$/;

/** Writes log lines to stderr in logfmt, as Prometheus does. */
export const log = {
  info: (message: string, fields?: LogFields): void => write('info', message, fields),
  warn: (message: string, fields?: LogFields): void => write('warn', message, fields),
  error: (message: string, fields?: LogFields): void => write('error', message, fields),
  /**
   * Logs an error that makes journald sync to disk at once. It otherwise waits for
   * minutes, and the last lines are lost if the node is reset.
   */
  critical(message: string, fields?: LogFields): void {
    const prefix = process.env.JOURNAL_STREAM ? JOURNAL_CRITICAL_PREFIX : '';
    write('error', message, fields, prefix);
  },
};

function write(
  level: 'info' | 'warn' | 'error',
  message: string,
  fields: LogFields = {},
  prefix = '',
): void {
  const all = { time: new Date().toISOString(), level, msg: message, ...fields };
  const pairs = Object.entries(all)
    .filter(([, value]) => value !== undefined)
    .map(([key, value]) => `${key}=${formatValue(String(value))}`);
  process.stderr.write(`${prefix}${pairs.join(' ')}\n`);
}

const formatValue = (value: string): string =>
  UNQUOTED_VALUE.test(value) ? value : JSON.stringify(value);
