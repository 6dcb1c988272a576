import { lstatSync } from 'node:fs';
import { resolve } from 'node:path';
import { LOG_FORMATS, LOG_LEVELS, type LogFormat, type LogLevel } from '../util/log.ts';
import { parseDurationMs } from './duration.ts';
import { isPossibleHost } from './host.ts';

/** The path under which the metrics are served, unless `web.telemetry-path` is set. */
export const DEFAULT_METRICS_PATH = '/metrics';
/** The port of `web.listen-address`, unless that is set. */
export const DEFAULT_PORT = 15405;

/** The values of a boolean setting. */
export const BOOLEAN_CHOICES = ['true', 'false'] as const;

/** A TCP address for the web server. Without a host, it listens on all interfaces. */
export interface ListenAddress {
  readonly host?: string;
  readonly port: number;
}

/** The parsed value of each setting, by the name of its flag and YAML key. */
export type SettingValues = {
  readonly [Name in keyof Definitions]:
    | ReturnType<Definitions[Name]['parse']>
    | (Definitions[Name] extends { readonly default: string } ? never : undefined);
};

type Definitions = typeof DEFINITIONS;

/** The name of a setting, which is both its flag and its key in exporter.yml. */
export type SettingName = keyof SettingValues;

/** Declares how one setting is parsed, and how `--help` describes it. */
export interface SettingDefinition<Value> {
  readonly default?: string;
  /**
   * Stands for the value in `--help`, such as `FILE`. Without it, the setting is a boolean:
   * `--NAME` means `--NAME=true`, and `--no-NAME` means `--NAME=false`.
   */
  readonly placeholder?: string;
  readonly help: string;
  /** The valid values, if there are only a few. Bash completion offers them. */
  readonly choices?: readonly string[];
  /**
   * Parses the text of a flag or YAML value, and throws an InvalidSettingValueError if it is
   * invalid. `directory` is the directory of the YAML file, and undefined for a flag.
   */
  parse(text: string, directory?: string): Value;
}

/** Thrown by the parser of a setting. The message says what to write instead. */
export class InvalidSettingValueError extends Error {}

/** Declares a boolean setting. */
const defineSwitch = (
  isOnByDefault: boolean,
  help: string,
): SettingDefinition<boolean> & { readonly default: string } => ({
  default: `${isOnByDefault}`,
  help,
  parse: parseBoolean,
});

/**
 * The only declaration of each setting. The type of its value follows from `parse`. A switch
 * `collector.NAME` turns off the collector with that name.
 */
const DEFINITIONS = {
  /** Its value is the first listen address. Service discovery announces that port. */
  'web.listen-address': {
    default: `:${DEFAULT_PORT}`,
    placeholder: 'ADDRESS',
    help: 'Address to listen on; repeat the flag for several',
    parse: parseAddress,
  },
  'web.telemetry-path': {
    default: DEFAULT_METRICS_PATH,
    placeholder: 'PATH',
    help: 'Path under which to serve the metrics',
    parse: parseMetricsPath,
  },
  'web.config.file': {
    placeholder: 'FILE',
    help: 'File with TLS settings and users, in the format of exporter-toolkit',
    parse: parseFilePath,
  },
  'web.reboot-lock': defineSwitch(
    false,
    'Let a POST to /api/v1/may-reboot acquire the reboot lock',
  ),
  /** Its value is in milliseconds. */
  'dispatch.interval': {
    default: '1s',
    placeholder: 'DURATION',
    help: 'Pause after each batch of Corosync events, to limit CPU usage',
    parse: parseDispatchIntervalMs,
  },
  'cpg.join': defineSwitch(
    true,
    'Exchange reports with the other exporters in a CPG group',
  ),
  'metrics-only': defineSwitch(
    false,
    'Join no CPG group, write no file, and serve no status page, JSON API or reboot lock',
  ),
  'ha-cluster-metrics': defineSwitch(
    false,
    'Also expose the metrics of ha_cluster_exporter, including all node attributes',
  ),
  /** The names of the nodes that are switched off most of the time. */
  'usually-off': {
    placeholder: 'NODES',
    help: 'Nodes whose absence raises no alert and blocks no reboot, separated by commas',
    parse: (text: string): readonly string[] => text.split(/[\s,]+/).filter(Boolean),
  },
  'collector.pacemaker': defineSwitch(true, 'Monitor Pacemaker and SBD'),
  'collector.proxmox': defineSwitch(true, 'Monitor Proxmox VE HA'),
  'collector.drbd': defineSwitch(true, 'Monitor DRBD'),
  'collector.stats': {
    placeholder: 'REGEX',
    help: "Also expose the matching keys of Corosync's stats map, such as ^stats.srp",
    parse: parseRegExp,
  },
  'pacemaker.attributes': {
    placeholder: 'REGEX',
    help: 'Also expose the matching Pacemaker attributes, such as ^hana_.*_sync_state',
    parse: parseRegExp,
  },
  'pacemaker.exit-reasons': defineSwitch(
    false,
    "Add the resource agent's message to a failure. It can contain a password",
  ),
  'log.level': {
    default: 'info',
    placeholder: 'LEVEL',
    help: 'Lowest level to log: debug, info, warn or error',
    choices: LOG_LEVELS,
    parse: (text: string): LogLevel => parseChoice(text.toLowerCase(), LOG_LEVELS),
  },
  'log.format': {
    default: 'logfmt',
    placeholder: 'FORMAT',
    help: 'Format of the log: logfmt or json',
    choices: LOG_FORMATS,
    parse: (text: string): LogFormat => parseChoice(text.toLowerCase(), LOG_FORMATS),
  },
} satisfies Readonly<Record<string, SettingDefinition<unknown>>>;

/** The definitions of all settings, in the order of `--help` and the documentation. */
export const settings: {
  readonly [Name in SettingName]: SettingDefinition<SettingValues[Name]>;
} = DEFINITIONS;

/** Whether a flag or YAML key is the name of a setting. */
export const isSettingName = (name: string): name is SettingName =>
  Object.hasOwn(settings, name);

/**
 * Returns false only if a path is known not to exist. An inaccessible configuration file
 * must cause an error, because without it the exporter could run without authentication.
 */
export function pathMayExist(path: string): boolean {
  try {
    lstatSync(path);
    return true;
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    return code !== 'ENOENT' && code !== 'ENAMETOOLONG';
  }
}

function parseAddress(text: string): ListenAddress {
  const [, ipv6, host = ipv6, port] =
    /^(?:\[(.+)\]|([^:]*)):(\d{1,5})$/.exec(text) ?? [];
  if (port === undefined || Number(port) > 65535)
    throw new InvalidSettingValueError(
      'write HOST:PORT or :PORT, such as 192.0.2.1:15405',
    );
  if (host && !isPossibleHost(host))
    throw new InvalidSettingValueError(
      `write :${port} for all interfaces, or one IP address or host name before the port`,
    );
  return host ? { host, port: Number(port) } : { port: Number(port) };
}

/**
 * The first URL path segments of the exporter's built-in routes, which `web.telemetry-path`
 * must not start with.
 */
const RESERVED_PATH_SEGMENTS: ReadonlySet<string> = new Set(['api', 'http_sd', '-']);

function parseMetricsPath(text: string): string {
  // Express would read characters such as ":" and "*" as a pattern.
  const [, firstSegment] = /^\/([\w-][\w.-]*)(?:\/[\w-][\w.-]*)*$/.exec(text) ?? [];
  if (!firstSegment || RESERVED_PATH_SEGMENTS.has(firstSegment.toLowerCase()))
    throw new InvalidSettingValueError(
      'write a path that is not in use, such as /metrics',
    );
  return text;
}

function parseDispatchIntervalMs(text: string): number {
  const intervalMs = parseDurationMs(text);
  if (!(intervalMs >= 100 && intervalMs <= 15_000))
    throw new InvalidSettingValueError(
      'write a duration between 100ms and 15s, such as 1s',
    );
  return intervalMs;
}

function parseFilePath(text: string, directory?: string): string {
  if (text === '') throw new InvalidSettingValueError('write the path of a file');
  if (directory === undefined) return text;
  const path = resolve(directory, text);
  if (pathMayExist(path)) return path;
  throw new InvalidSettingValueError('there is no such file. Write the path of a file');
}

function parseBoolean(text: string): boolean {
  return parseChoice(text, BOOLEAN_CHOICES) === 'true';
}

function parseChoice<Choice extends string>(
  text: string,
  choices: readonly Choice[],
): Choice {
  const choice = choices.find((each) => each === text);
  if (choice !== undefined) return choice;
  throw new InvalidSettingValueError(
    `write ${choices.slice(0, -1).join(', ')} or ${choices.at(-1)}`,
  );
}

/**
 * Parses the value of a setting as a regular expression. An empty pattern returns undefined,
 * which disables the setting instead of matching everything. So does `false`, with which the
 * operator turns off the settings beside it.
 */
function parseRegExp(text: string): RegExp | undefined {
  if (text === '' || text === 'false') return undefined;
  try {
    // grep and Markdown tables write an alternation as "\|". No name contains a real "|".
    return new RegExp(text.replaceAll('\\|', '|'));
  } catch (error) {
    throw new InvalidSettingValueError(
      `write a regular expression (${(error as Error).message})`,
    );
  }
}
