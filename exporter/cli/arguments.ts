import { parseArgs } from 'node:util';
import { pathExists, settings } from '../config/config.ts';
import { ConfigError } from '../config/config-error.ts';

const DEFAULT_FILE = '/etc/corosync-exporter/exporter.yml';

const actions = {
  'config.check': 'Check the configuration and exit',
  once: 'Print the metrics and exit; status 1 if Corosync does not answer',
  version: 'Print the version and exit',
  help: 'Print this help and exit',
} as const;

/** How many words can follow each command. */
const commands = { serve: 0, doctor: 0, check: 1, 'may-reboot': 1 } as const;

const seeHelp = 'See corosync-exporter --help';

export interface CommandLine {
  readonly action: keyof typeof commands | keyof typeof actions;
  /** What follows the command. */
  readonly node: string | undefined;
  readonly demo: boolean;
  readonly now: boolean;
  /** The YAML file with settings. */
  readonly file: string | undefined;
  /** Settings given as flags. */
  readonly flags: Readonly<Record<string, string>>;
}

export function parseCommandLine(args: readonly string[]): CommandLine {
  const flag = { type: 'string' } as const;
  const toggle = { type: 'boolean' } as const;
  const { values, positionals } = parse({
    args: [...args],
    allowPositionals: true,
    options: {
      'config.file': flag,
      demo: toggle,
      now: toggle,
      ...Object.fromEntries(Object.keys(settings).map((name) => [name, flag])),
      ...Object.fromEntries(Object.keys(actions).map((name) => [name, toggle])),
      help: { ...toggle, short: 'h' },
    },
  });
  const [command = 'serve', node, ...more] = positionals;
  if (!isCommand(command))
    throw new ConfigError(`unknown command ${command}. ${seeHelp}`);
  if (positionals.length > 1 + commands[command])
    throw new ConfigError(`${command}: unknown ${more[0] ?? node}. ${seeHelp}`);
  const isSetting = ([name]: readonly [string, unknown]) =>
    Object.hasOwn(settings, name);
  const asked = Object.keys(actions).find((name) => values[name]);
  return {
    action: (asked as keyof typeof actions) ?? command,
    node,
    demo: values.demo === true,
    now: values.now === true,
    file: (values['config.file'] ??
      (pathExists(DEFAULT_FILE) ? DEFAULT_FILE : undefined)) as CommandLine['file'],
    flags: Object.fromEntries(
      Object.entries(values).filter(isSetting),
    ) as CommandLine['flags'],
  };
}

const isCommand = (name: string): name is keyof typeof commands =>
  Object.hasOwn(commands, name);

function parse(
  config: NonNullable<Parameters<typeof parseArgs>[0]>,
): ReturnType<typeof parseArgs> {
  try {
    return parseArgs(config);
  } catch (error) {
    // The first sentence says what is wrong; the others explain Node's rules.
    throw new ConfigError(`${(error as Error).message.split('. ')[0]}. ${seeHelp}`);
  }
}

export function usage(): string {
  const line = (name: string, help: string) => `  ${name.padEnd(32)} ${help}`;
  return [
    'A Prometheus exporter for Corosync, Pacemaker, Proxmox VE and DRBD.',
    '',
    'Usage: corosync-exporter [FLAGS]',
    '       corosync-exporter doctor         check this node, and print what to fix',
    '       corosync-exporter check [NODE]   what is wrong, as a plugin for Icinga, Nagios, Checkmk or Zabbix',
    '       corosync-exporter may-reboot [NODE]   status 0 if the others can do without the node',
    '',
    'Settings, as flags or in a YAML file:',
    ...Object.entries(settings).map(([name, { value, help }]) =>
      line(`--${name}=${value}`, help),
    ),
    '',
    'Other flags:',
    line(
      '--config.file=FILE',
      `YAML file with settings; flags win (default ${DEFAULT_FILE}, if it exists)`,
    ),
    line('--demo', 'Show a simulated cluster with changing faults'),
    line('--now', 'With check: also what has just begun, and might be over soon'),
    ...Object.entries(actions).map(([name, help]) => line(`--${name}`, help)),
  ].join('\n');
}
