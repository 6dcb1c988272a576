/** The key-value pairs that follow a log message. Undefined values are omitted. */
export type LogFields = Readonly<Record<string, string | number | boolean | undefined>>;

/** The log levels, the least severe first. */
export const LOG_LEVELS = ['debug', 'info', 'warn', 'error'] as const;

/** The formats of a log line, as in Prometheus. */
export const LOG_FORMATS = ['logfmt', 'json'] as const;

/** The severity of a log line. */
export type LogLevel = (typeof LOG_LEVELS)[number];

/** The syntax of a log line. */
export type LogFormat = (typeof LOG_FORMATS)[number];

/** The prefix that gives a line the priority LOG_CRIT in the journal; see sd-daemon(3). */
const JOURNAL_CRITICAL_PREFIX = '<2>';
const UNQUOTED_VALUE = /^[\w.:/+[\]-]+$/;

/** Writes log lines to stderr: a constant message, and the data in fields. */
class Logger {
  #minLevel: LogLevel = 'info';
  #format: LogFormat = 'logfmt';

  /** Applies the settings `log.level` and `log.format`. */
  configure(minLevel: LogLevel, format: LogFormat): void {
    this.#minLevel = minLevel;
    this.#format = format;
  }

  /** Whether lines of a level are written. A caller can then skip the work of preparing them. */
  isEnabled(level: LogLevel): boolean {
    return LOG_LEVELS.indexOf(level) >= LOG_LEVELS.indexOf(this.#minLevel);
  }

  readonly debug = (message: string, fields?: LogFields): void =>
    this.#write('debug', message, fields);

  readonly info = (message: string, fields?: LogFields): void =>
    this.#write('info', message, fields);

  readonly warn = (message: string, fields?: LogFields): void =>
    this.#write('warn', message, fields);

  readonly error = (message: string, fields?: LogFields): void =>
    this.#write('error', message, fields);

  /**
   * Logs an error that makes journald sync to disk at once. It otherwise waits for
   * minutes, and the last lines are lost if the node is reset.
   */
  readonly critical = (message: string, fields?: LogFields): void => {
    const prefix = process.env.JOURNAL_STREAM ? JOURNAL_CRITICAL_PREFIX : '';
    this.#write('error', message, fields, prefix);
  };

  #write(level: LogLevel, message: string, fields: LogFields = {}, prefix = ''): void {
    if (!this.isEnabled(level)) return;
    const entry = { time: new Date().toISOString(), level, msg: message, ...fields };
    const line = this.#format === 'json' ? JSON.stringify(entry) : formatLogfmt(entry);
    process.stderr.write(`${prefix}${line}\n`);
  }
}

// Without a listener, a closed pipe or a full disk would end the process.
process.stderr.on('error', () => {});

/** The logger of the process. */
export const log = new Logger();

const formatLogfmt = (fields: LogFields): string =>
  Object.entries(fields)
    .filter(([, value]) => value !== undefined)
    .map(([key, value]) => `${key}=${formatValue(String(value))}`)
    .join(' ');

const formatValue = (value: string): string =>
  UNQUOTED_VALUE.test(value) ? value : JSON.stringify(value);
