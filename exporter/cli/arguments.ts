import { type ParseArgsConfig, parseArgs } from 'node:util';
import type { FlagValuesBySettingName } from '../config/config.ts';
import { ConfigError } from '../config/config-error.ts';
import { parseDurationMs } from '../config/duration.ts';
import { BOOLEAN_CHOICES, pathMayExist } from '../config/settings.ts';
import { formatList } from '../util/text.ts';
import {
  ACTION_FLAGS,
  COMMAND_NAMES,
  COMMANDS,
  COMMON_FLAGS,
  type CommandName,
  DEFAULT_CONFIG_FILE,
  isCommandName,
  listFlagNames,
  SETTING_FLAGS,
} from './commands.ts';

const SEE_HELP = 'See corosync-exporter --help';

type FlagValues = Readonly<Record<string, unknown>>;

/** The parsed arguments of the program. */
export interface CommandLine {
  /** What to run: a command such as `check`, or a flag such as `--once`. */
  readonly action: CommandName | (typeof ACTION_FLAGS)[number]['name'] | 'help';
  /** The command that the user has named, if any. `--help` describes it. */
  readonly command: CommandName | undefined;
  /** The node name after `check` or `may-reboot`. */
  readonly node: string | undefined;
  /** `--demo`: use a simulated cluster. */
  readonly demo: boolean;
  /** `--all`: `status` does not summarize long lists. */
  readonly all: boolean;
  /** `--since`: how far `history` looks back, in milliseconds. By default, it has no limit. */
  readonly sinceMs: number | undefined;
  /** `--now`: `check` includes pending alerts. */
  readonly now: boolean;
  /** `--dry-run`: `may-reboot` does not acquire the lock. */
  readonly dryRun: boolean;
  /** `--accept-unknown`: `may-reboot` approves a reboot that is not proven to be safe. */
  readonly acceptsUnknown: boolean;
  /** `--release`: `may-reboot` releases the lock. */
  readonly release: boolean;
  /** `--force`: release the lock even if its holder is offline. */
  readonly force: boolean;
  /** `--json`: the command prints JSON instead of text. */
  readonly json: boolean;
  /** The path of exporter.yml, if there is one. */
  readonly configFile: string | undefined;
  readonly flags: FlagValuesBySettingName;
}

/** Parses the program's arguments. Throws a ConfigError for an unknown flag or command. */
export function parseCommandLine(args: readonly string[]): CommandLine {
  const { values, positionals } = parseFlags(args);
  const [command = 'serve', ...operands] = positionals;
  if (!isCommandName(command))
    throw new ConfigError(`unknown command ${command}. ${SEE_HELP}`);
  const surplus = operands[COMMANDS[command].acceptsNode ? 1 : 0];
  if (surplus !== undefined)
    throw new ConfigError(
      `${command}: unexpected argument ${surplus}. ${referToHelp(command)}`,
    );
  if (!values.help) validateCommandFlags(command, values);
  return {
    action: values.help
      ? 'help'
      : (ACTION_FLAGS.find(({ name }) => values[name])?.name ?? command),
    command: positionals.length > 0 ? command : undefined,
    node: operands[0],
    demo: values.demo === true,
    all: values.all === true,
    sinceMs: typeof values.since === 'string' ? parseSinceMs(values.since) : undefined,
    now: values.now === true,
    dryRun: values['dry-run'] === true,
    acceptsUnknown: values['accept-unknown'] === true,
    release: values.release === true,
    force: values.force === true,
    json: values.json === true,
    configFile:
      (values['config.file'] as string | undefined) ??
      (pathMayExist(DEFAULT_CONFIG_FILE) ? DEFAULT_CONFIG_FILE : undefined),
    flags: selectSettings(values),
  };
}

/** Returns the settings among the flags, with `--no-NAME` as the value `false`. */
function selectSettings(values: FlagValues): FlagValuesBySettingName {
  const selected: Record<string, string | readonly string[]> = {};
  for (const { name } of SETTING_FLAGS) {
    const value = values[name] as string | readonly string[] | undefined;
    const isNegated = values[`no-${name}`] === true;
    if (value !== undefined && isNegated)
      throw new ConfigError(
        `--${name} cannot be combined with --no-${name}. ${SEE_HELP}`,
      );
    if (isNegated) selected[name] = 'false';
    else if (value !== undefined) selected[name] = value;
  }
  return selected;
}

const referToHelp = (command: CommandName): string =>
  `See corosync-exporter ${command} --help`;

/**
 * Throws a ConfigError if a flag is used with another command than its own, or in an invalid
 * combination. Ignoring the flag could approve a reboot, or release the reboot lock, against
 * the user's intent.
 */
function validateCommandFlags(command: CommandName, values: FlagValues): void {
  for (const flag of Object.keys(values)) {
    const owners = COMMAND_NAMES.filter((owner) =>
      COMMANDS[owner].flags.some(({ name }) => name === flag),
    );
    // Any command shows the version, as it shows its help.
    if (owners.length > 0 && !owners.includes(command) && flag !== 'version')
      throw new ConfigError(`--${flag} is only for ${formatList(owners)}. ${SEE_HELP}`);
  }
  if (values.force && !values.release)
    throw new ConfigError(`--force needs --release. ${referToHelp(command)}`);
  for (const flag of ['dry-run', 'accept-unknown'])
    if (values.release && values[flag])
      throw new ConfigError(
        `--release cannot be combined with --${flag}. ${referToHelp(command)}`,
      );
}

function parseSinceMs(text: string): number {
  const durationMs = parseDurationMs(text);
  if (Number.isFinite(durationMs)) return durationMs;
  throw new ConfigError(
    `--since: write a duration such as 90m, 24h or 7d, not ${JSON.stringify(text)}`,
  );
}

const isBooleanSettingFlag = (argument: string): boolean =>
  SETTING_FLAGS.some(
    ({ name, isNegatable }) => isNegatable && argument === `--${name}`,
  );

/**
 * Rewrites the flag of a boolean setting as `--NAME=true`, unless `true` or `false` follows it.
 * parseArgs() has no flags whose value is optional.
 */
function addImpliedBooleanValues(args: readonly string[]): string[] {
  const endOfFlags = args.includes('--') ? args.indexOf('--') : args.length;
  return args.map((argument, index) => {
    if (index >= endOfFlags || !isBooleanSettingFlag(argument)) return argument;
    const hasValue = BOOLEAN_CHOICES.some((value) => value === args[index + 1]);
    return hasValue ? argument : `${argument}=true`;
  });
}

function parseFlags(args: readonly string[]): ReturnType<typeof parseArgs> {
  const flags = [
    ...SETTING_FLAGS,
    ...COMMON_FLAGS,
    ...Object.values(COMMANDS).flatMap((command) => command.flags),
  ];
  const options: ParseArgsConfig['options'] = {
    ...Object.fromEntries(
      flags.flatMap((flag) =>
        listFlagNames(flag).map((name) => [
          name,
          {
            type:
              flag.placeholder || isBooleanSettingFlag(`--${name}`)
                ? 'string'
                : 'boolean',
          } as const,
        ]),
      ),
    ),
    'web.listen-address': { type: 'string', multiple: true },
    'usually-off': { type: 'string', multiple: true },
    help: { type: 'boolean', short: 'h' },
  };
  try {
    return parseArgs({
      args: addImpliedBooleanValues(args),
      allowPositionals: true,
      options,
    });
  } catch (error) {
    // Only the first sentence names the mistake. The others explain the parser's rules.
    throw new ConfigError(`${(error as Error).message.split(/\.\s/)[0]}. ${SEE_HELP}`);
  }
}
