import { lstatSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import type { CheckOverride } from '../health/overrides.ts';
import { ConfigError } from './config-error.ts';
import { parseDurationMs } from './duration.ts';
import type { YamlSetting } from './yaml.ts';

interface Setting {
  readonly default?: string;
  /** What the help calls the value. */
  readonly value: string;
  readonly help: string;
  /**
   * Throws a string that says what to write instead. `folder` is that of the file, if the
   * setting is in one.
   */
  parse(text: string, folder?: string): unknown;
}

/** Every setting. The flag and the key of the YAML file have the same name. */
export const settings = {
  'web.listen-address': {
    default: ':15405',
    value: 'ADDRESS',
    help: 'Address to listen on (default :15405, all addresses)',
    parse: parseAddress,
  },
  'web.config.file': {
    value: 'FILE',
    help: 'TLS certificate and users, in the format of exporter-toolkit',
    parse: parsePath,
  },
  'dispatch.interval': {
    default: '1s',
    value: 'DURATION',
    help: 'Wait after each change of the cluster, to save CPU time (default 1s)',
    parse: parseInterval,
  },
  'cpg.join': {
    default: 'true',
    value: 'BOOLEAN',
    help: 'Share what this node sees with the other exporters, through Corosync (default true)',
    parse: parseBoolean,
  },
  'collector.stats': {
    value: 'REGEX',
    help: "Also expose Corosync's statistics whose key matches, such as ^stats.srp",
    parse: parseRegExp,
  },
  'pacemaker.attributes': {
    value: 'REGEX',
    help: "Also expose Pacemaker's node attributes whose name matches, such as ^hana_.*_sync_state",
    parse: parseRegExp,
  },
} satisfies Record<string, Setting>;

type Name = keyof typeof settings;
export type Config = {
  readonly [K in Name]: ReturnType<(typeof settings)[K]['parse']>;
} & { readonly overrides: readonly CheckOverride[] };

/**
 * Flags win over the file. Throws ConfigError for anything that is not as it should be.
 */
export async function readConfig(
  flags: Readonly<Record<string, string>>,
  file?: string,
): Promise<Config> {
  const overrides: CheckOverride[] = [];
  const config: Record<string, unknown> = { overrides };
  for (const [name, { default: text, parse }] of Object.entries<Setting>(settings))
    config[name] = text && parse(text);
  if (file !== undefined) {
    const { readYamlSettings } = await import('./yaml.ts');
    const { isOverrideSetting, parseOverrides } = await import('./check-overrides.ts');
    for (const setting of await readYamlSettings(file)) {
      if (isOverrideSetting(setting)) overrides.push(...parseOverrides(setting));
      else if (isKnown(setting)) config[setting.key] = parse(setting, dirname(file));
    }
  }
  for (const [key, value] of Object.entries(flags)) {
    const error = (remedy: string) => new ConfigError(`--${key}: ${remedy}`);
    config[key] = parse({ key: key as Name, value, error });
  }
  return config as Config;
}

/** False for the name of a group with nothing below it. Throws for anything else. */
function isKnown(setting: YamlSetting): setting is YamlSetting & { key: Name } {
  const { key, value, error } = setting;
  if (Object.hasOwn(settings, key)) return value !== undefined;
  const names = Object.keys(settings);
  if (names.some((name) => name.startsWith(`${key}.`))) {
    if (value === undefined) return false;
    throw error('indent the settings below it');
  }
  const outer = names.find((name) => key.startsWith(`${name}.`));
  if (outer) throw error(`${outer} takes one value. Put it in quotes`);
  const full = names.find((name) => name.endsWith(`.${key}`));
  if (full) throw error(`indent it below its group, or write ${full}`);
  throw error(`unknown setting. Use one of ${names.join(', ')}, checks`);
}

function parse(
  { key, value, error }: YamlSetting & { key: Name },
  folder?: string,
): unknown {
  if (typeof value !== 'string') {
    throw error('write one value, in quotes if it starts with [');
  }
  try {
    return settings[key].parse(value, folder);
  } catch (remedy) {
    if (typeof remedy !== 'string') throw remedy;
    throw error(`${remedy}, not ${JSON.stringify(value)}`);
  }
}

export interface ListenAddress {
  readonly host?: string;
  readonly port: number;
}

function parseAddress(text: string): ListenAddress {
  const [, ipv6, host = ipv6, port] =
    /^(?:\[(.+)\]|([^:]*)):(\d{1,5})$/.exec(text) ?? [];
  if (port === undefined || Number(port) > 65535)
    throw 'write HOST:PORT or :PORT, such as 192.0.2.1:15405';
  return host ? { host, port: Number(port) } : { port: Number(port) };
}

function parseInterval(text: string): number {
  const milliseconds = parseDurationMs(text);
  if (!(milliseconds >= 100 && milliseconds <= 15_000))
    throw 'write a time between 100ms and 15s, such as 1s';
  return milliseconds;
}

function parsePath(text: string, folder?: string): string | undefined {
  if (text === '') throw 'write the path of a file';
  if (folder === undefined) return text;
  // The last two are where older versions began.
  const path = [folder, '', '/'].map((each) => resolve(each, text)).find(pathExists);
  if (path) return path;
  throw `there is no file ${resolve(folder, text)}. Write the path of a file`;
}

/**
 * Also if it cannot be reached: without its settings, the exporter could be open to
 * everybody.
 */
export function pathExists(file: string): boolean {
  try {
    lstatSync(file);
    return true;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code !== 'ENOENT';
  }
}

function parseBoolean(text: string): boolean {
  if (text !== 'true' && text !== 'false') throw 'write true or false';
  return text === 'true';
}

/** An empty one would select everything. */
function parseRegExp(text: string): RegExp | undefined {
  if (text === '') return undefined;
  try {
    // No key has a bar. Grep and tables in Markdown write it that way.
    return new RegExp(text.replaceAll('\\|', '|'));
  } catch (error) {
    throw `write a regular expression (${(error as Error).message})`;
  }
}
