import { dirname } from 'node:path';
import type { AlertDelayOverride } from '../health/overrides.ts';
import { ConfigError } from './config-error.ts';
import {
  InvalidSettingValueError,
  isSettingName,
  type ListenAddress,
  type SettingName,
  type SettingValues,
  settings,
} from './settings.ts';
import type { YamlSetting } from './yaml.ts';
import { hasYamlContent, readYamlText } from './yaml-text.ts';

export { settings } from './settings.ts';

/** The exporter's configuration, merged from the defaults, exporter.yml and the flags. */
export interface ExporterConfig extends SettingValues {
  /** All values of `web.listen-address`. */
  readonly listenAddresses: readonly ListenAddress[];
  /**
   * The entries under `checks` in exporter.yml, each of which changes the alert delay of a
   * health check or mutes it.
   */
  readonly overrides: readonly AlertDelayOverride[];
}

/** The keys of exporter.yml. Those below `checks` have the names of checks and resources. */
const KNOWN_KEYS: readonly string[] = [...Object.keys(settings), 'checks.*'];

/** The settings on the command line, by name. A flag that can be repeated has a list. */
export type FlagValuesBySettingName = Readonly<
  Record<string, string | readonly string[]>
>;

/**
 * Reads the configuration. Flags take precedence over the file, and `metrics-only` over
 * `cpg.join`. Throws a ConfigError for an unknown or invalid setting.
 */
export async function readConfig(
  flags: FlagValuesBySettingName,
  file?: string,
): Promise<ExporterConfig> {
  const overrides: AlertDelayOverride[] = [];
  const config: Record<string, unknown> = { overrides };
  const apply = (setting: YamlSetting, directory?: string): void => {
    if (validateKey(setting)) Object.assign(config, parseSetting(setting, directory));
  };
  for (const [name, definition] of Object.entries(settings)) {
    config[name] = undefined;
    apply(toFlagSetting(name, definition.default));
  }
  if (file !== undefined) {
    for (const setting of await readSettingsFile(file)) {
      if (setting.key.split('.')[0] === 'checks') {
        // This loads every health check, which takes longer than a whole command.
        const { parseCheckDelayOverrides } = await import('./check-overrides.ts');
        overrides.push(...parseCheckDelayOverrides(setting));
      } else apply(setting, dirname(file));
    }
  }
  for (const [name, value] of Object.entries(flags)) apply(toFlagSetting(name, value));
  if (config['metrics-only']) config['cpg.join'] = false;
  return config as unknown as ExporterConfig;
}

/** Reads exporter.yml. The packaged file has only comments, and needs no YAML parser. */
async function readSettingsFile(file: string): Promise<readonly YamlSetting[]> {
  const text = await readYamlText(file);
  if (!hasYamlContent(text)) return [];
  const { parseYamlSettings } = await import('./yaml.ts');
  return parseYamlSettings(file, text, KNOWN_KEYS);
}

const COLLECTOR_PREFIX = 'collector.';

/** Lists the names of the collectors that the operator has disabled. */
export const listDisabledCollectors = (config: ExporterConfig): readonly string[] =>
  Object.entries(config)
    .filter(([name, value]) => name.startsWith(COLLECTOR_PREFIX) && value === false)
    .map(([name]) => name.slice(COLLECTOR_PREFIX.length));

/**
 * Whether `usually-off` or an entry under `checks` names a node or resource. Such names can
 * only be verified against the running cluster.
 */
export const namesNodesOrResources = (config: ExporterConfig): boolean =>
  Boolean(config['usually-off']?.length) ||
  config.overrides.some(({ selector }) => selector.subject !== undefined);

const toFlagSetting = (key: string, value: YamlSetting['value']): YamlSetting => ({
  key,
  value,
  error: (remedy) => new ConfigError(`--${key}: ${remedy}`),
});

type KnownSetting = YamlSetting & { readonly key: SettingName };

/**
 * Validates the key of a setting, and throws a ConfigError if it is unknown or misplaced.
 * Returns true if the setting has a value, and false if it is empty.
 */
function validateKey(setting: YamlSetting): setting is KnownSetting {
  const { key, value, error } = setting;
  if (isSettingName(key)) return value !== undefined;
  const names = Object.keys(settings);
  const fullName = names.find((name) => name.endsWith(`.${key}`));
  if (names.some((name) => name.startsWith(`${key}.`))) {
    if (value === undefined) return false;
    const alternative = fullName ? `, or write ${fullName}` : '';
    throw error(`indent the settings below it${alternative}`);
  }
  const parent = names.find((name) => key.startsWith(`${name}.`));
  if (parent) throw error(`${parent} takes one value. Put it in quotes`);
  const negated = names.find((name) => key === `no-${name}`);
  if (negated) throw error(`only a flag can start with no-. Write ${negated}: false`);
  if (fullName) throw error(`indent it below its section, or write ${fullName}`);
  // The error does not repeat an unknown key, which could be a password.
  const hyphenated = key.replaceAll(' ', '-');
  if (isSettingName(hyphenated)) throw error(`unknown setting. Write ${hyphenated}`);
  // The ID of a check starts with its component's name, as in CorosyncDown.
  if (/^[A-Z][a-z]+[A-Z]/.test(key)) throw error('indent a check below "checks:"');
  throw error(`unknown setting. Use one of ${names.join(', ')}, checks`);
}

/** Returns the fields of the configuration that one setting determines. */
function parseSetting(
  setting: KnownSetting,
  directory?: string,
): Partial<ExporterConfig> {
  const { key, value = [], error } = setting;
  const parse = <Name extends SettingName>(name: Name, text: string) => {
    try {
      return settings[name].parse(text, directory);
    } catch (reason) {
      if (!(reason instanceof InvalidSettingValueError)) throw reason;
      // The text can be the content of web.yml instead of its path.
      if (name === 'web.config.file') throw error(reason.message);
      throw error(`${reason.message}, not ${JSON.stringify(text)}`);
    }
  };
  if (key === 'web.listen-address') {
    const listenAddresses = [...new Set([value].flat())].map((text) =>
      parse(key, text),
    );
    const [first] = listenAddresses;
    if (first === undefined) throw error('write at least one address');
    return { [key]: first, listenAddresses };
  }
  if (key === 'usually-off') return { [key]: parse(key, [value].flat().join()) };
  if (typeof value !== 'string')
    throw error('write one value, in quotes if it starts with [');
  return { [key]: parse(key, value) };
}
