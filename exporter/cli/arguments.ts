import { type ParseArgsConfig, parseArgs } from 'node:util';
import type { FlagValuesBySettingName } from '../config/config.ts';
import { ConfigError } from '../config/config-error.ts';
import { isSettingName, pathMayExist, settings } from '../config/settings.ts';

const DEFAULT_CONFIG_FILE = '/etc/corosync-exporter/exporter.yml';
const SEE_HELP = 'See corosync-exporter --help';

/**
 * The command-line flags that perform one action and exit instead of starting the server,
 * such as `--version`, with their help texts.
 */
const ACTION_FLAGS = {
  'config.check': 'Validate the configuration and exit',
  once: 'Print the metrics and exit, with status 1 if Corosync is not responding',
  version: 'Print the version and exit',
  help: 'Print this help and exit',
} as const;

/** The flags of `may-reboot`, with their help texts. */
const REBOOT_FLAGS = {
  'dry-run': 'With may-reboot: run the checks, but do not acquire the lock',
  release: 'With may-reboot: release the lock instead',
  force: 'With --release: release the lock even if its holder is offline',
  json: 'With may-reboot: print the answer as JSON',
} as const;

/** The number of positional arguments that each command accepts. */
const MAX_ARGUMENTS = { serve: 0, doctor: 0, check: 1, 'may-reboot': 1 } as const;

type Command = keyof typeof MAX_ARGUMENTS;
type ActionFlag = keyof typeof ACTION_FLAGS;

/** The parsed arguments of the program. */
export interface CommandLine {
  /** What to run: a command such as `check`, or a flag such as `--once`. */
  readonly action: Command | ActionFlag;
  /** The node name after `check` or `may-reboot`. */
  readonly node: string | undefined;
  /** `--demo`: use a simulated cluster. */
  readonly demo: boolean;
  /** `--now`: `check` includes pending alerts. */
  readonly now: boolean;
  /** `--dry-run`: `may-reboot` does not acquire the lock. */
  readonly dryRun: boolean;
  /** `--release`: `may-reboot` releases the lock. */
  readonly release: boolean;
  /** `--force`: release the lock even if its holder is offline. */
  readonly force: boolean;
  /** `--json`: `may-reboot` prints its answer as JSON. */
  readonly json: boolean;
  /** The path of exporter.yml, if there is one. */
  readonly configFile: string | undefined;
  readonly flags: FlagValuesBySettingName;
}

/** Parses the program's arguments. Throws a ConfigError for an unknown flag or command. */
export function parseCommandLine(args: readonly string[]): CommandLine {
  const { values, positionals } = parseFlags(args);
  const [command = 'serve', ...operands] = positionals;
  if (!isCommand(command))
    throw new ConfigError(`unknown command ${command}. ${SEE_HELP}`);
  const surplus = operands[MAX_ARGUMENTS[command]];
  if (surplus !== undefined)
    throw new ConfigError(`${command}: unexpected argument ${surplus}. ${SEE_HELP}`);
  const actionFlag = (Object.keys(ACTION_FLAGS) as ActionFlag[]).find(
    (name) => values[name],
  );
  if (actionFlag !== 'help') validateRebootFlags(command, values);
  return {
    action: actionFlag ?? command,
    node: operands[0],
    demo: values.demo === true,
    now: values.now === true,
    dryRun: values['dry-run'] === true,
    release: values.release === true,
    force: values.force === true,
    json: values.json === true,
    configFile:
      (values['config.file'] as string | undefined) ??
      (pathMayExist(DEFAULT_CONFIG_FILE) ? DEFAULT_CONFIG_FILE : undefined),
    flags: Object.fromEntries(
      Object.entries(values).filter(([name]) => isSettingName(name)),
    ) as FlagValuesBySettingName,
  };
}

const isCommand = (name: string): name is Command => Object.hasOwn(MAX_ARGUMENTS, name);

/**
 * Throws a ConfigError if a flag of `may-reboot` is used with another command or in an
 * invalid combination. Ignoring the flag could approve a reboot, or release the reboot lock,
 * against the user's intent.
 */
function validateRebootFlags(
  command: Command,
  values: Readonly<Record<string, unknown>>,
): void {
  const flag = Object.keys(REBOOT_FLAGS).find((name) => values[name]);
  if (flag !== undefined && command !== 'may-reboot')
    throw new ConfigError(`--${flag} needs the command may-reboot. ${SEE_HELP}`);
  if (values.force && !values.release)
    throw new ConfigError(`--force needs --release. ${SEE_HELP}`);
  if (values.release && values['dry-run'])
    throw new ConfigError(`--release cannot be combined with --dry-run. ${SEE_HELP}`);
}

function parseFlags(args: readonly string[]): ReturnType<typeof parseArgs> {
  const text = { type: 'string' } as const;
  const toggle = { type: 'boolean' } as const;
  const options: ParseArgsConfig['options'] = {
    ...Object.fromEntries(Object.keys(settings).map((name) => [name, text])),
    ...Object.fromEntries(Object.keys(ACTION_FLAGS).map((name) => [name, toggle])),
    ...Object.fromEntries(Object.keys(REBOOT_FLAGS).map((name) => [name, toggle])),
    'web.listen-address': { ...text, multiple: true },
    'config.file': text,
    demo: toggle,
    now: toggle,
    help: { ...toggle, short: 'h' },
  };
  try {
    return parseArgs({ args: [...args], allowPositionals: true, options });
  } catch (error) {
    // Only the first sentence names the mistake. The others explain the parser's rules.
    throw new ConfigError(`${(error as Error).message.split('. ')[0]}. ${SEE_HELP}`);
  }
}

/** Returns the text of `--help`. */
export function formatUsage(): string {
  const row = (name: string, help: string) => `  ${name.padEnd(30)} ${help}`;
  return [
    'A Prometheus exporter for Corosync, Pacemaker, Proxmox VE and DRBD.',
    '',
    'Usage: corosync-exporter [COMMAND] [FLAGS]',
    '',
    'Commands:',
    row('serve', 'Serve the metrics and the status page (the default)'),
    row('doctor', 'Test the installation on this node; exit status 1 if a test fails'),
    row('check [NODE]', 'Report the firing alerts, as a Nagios-compatible plugin'),
    row('may-reboot [NODE]', 'Acquire the reboot lock; exit status 1 if it is refused'),
    '',
    'Settings, which can also be keys in the configuration file:',
    ...Object.entries(settings).map(([name, setting]) =>
      row(
        `--${name}=${setting.placeholder}`,
        setting.default ? `${setting.help} (default ${setting.default})` : setting.help,
      ),
    ),
    '',
    'Other flags:',
    row(
      '--config.file=FILE',
      `Configuration file; flags take precedence (default ${DEFAULT_CONFIG_FILE}, if it exists)`,
    ),
    row('--demo', 'Use a simulated cluster with changing faults'),
    row(
      '--now',
      'With check: also count pending alerts, without waiting for their delay',
    ),
    ...Object.entries({ ...REBOOT_FLAGS, ...ACTION_FLAGS }).map(([name, help]) =>
      row(`--${name}`, help),
    ),
  ].join('\n');
}
