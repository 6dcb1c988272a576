import {
  ACTION_FLAGS,
  COMMAND_NAMES,
  COMMANDS,
  COMMON_FLAGS,
  type CommandName,
  type FlagDefinition,
  SETTING_FLAGS,
} from './commands.ts';
import { wrapWithHangingIndent } from './terminal.ts';

const HELP_COLUMNS = 80;

type Row = readonly [term: string, explanation: string];

/** Returns the text of `corosync-exporter --help`, which lists the commands and the settings. */
export const formatProgramHelp = (): string =>
  joinSections([
    ['A Prometheus exporter for Corosync, Pacemaker, Proxmox VE and DRBD.'],
    ['Usage: corosync-exporter [COMMAND] [FLAGS]'],
    formatTable(
      'Commands:',
      COMMAND_NAMES.map((name) => [formatCommandSyntax(name), COMMANDS[name].summary]),
    ),
    formatSettings(),
    formatFlags('Other flags:', [...COMMON_FLAGS, ...ACTION_FLAGS]),
    [
      'For the flags, examples and exit statuses of a command, run:',
      '  corosync-exporter COMMAND --help',
    ],
  ]);

/** Returns the text of `corosync-exporter COMMAND --help`, with examples and exit statuses. */
export function formatCommandHelp(name: CommandName): string {
  const { description, flags, examples, exitStatuses } = COMMANDS[name];
  return joinSections([
    [`Usage: corosync-exporter ${formatCommandSyntax(name)} [FLAGS]`],
    ...description.map((text) => wrapWithHangingIndent('', text, HELP_COLUMNS)),
    formatFlags('Flags:', [...flags, ...COMMON_FLAGS]),
    ...(name === 'serve' ? [formatSettings()] : []),
    [
      'Examples:',
      ...examples.flatMap(({ purpose, command }) => [`  # ${purpose}`, `  ${command}`]),
    ],
    formatTable('Exit status:', Object.entries(exitStatuses)),
  ]);
}

/** Formats a subcommand with its argument, such as `check [NODE]`. */
export const formatCommandSyntax = (name: CommandName): string =>
  COMMANDS[name].acceptsNode ? `${name} [NODE]` : name;

/** Formats a flag with the placeholder of its value, such as `--since=DURATION`. */
export const formatFlagSyntax = ({
  name,
  placeholder,
  isNegatable,
}: FlagDefinition): string =>
  placeholder ? `--${name}=${placeholder}` : `--${isNegatable ? '[no-]' : ''}${name}`;

const formatSettings = (): readonly string[] => [
  ...formatFlags(
    'Settings, which can also be keys in the configuration file:',
    SETTING_FLAGS,
  ),
  '',
  'Each flag --[no-]NAME can also be written as --NAME=true or --NAME=false.',
];

const formatFlags = (
  heading: string,
  flags: readonly FlagDefinition[],
): readonly string[] =>
  formatTable(
    heading,
    flags.map((flag) => [formatFlagSyntax(flag), flag.help]),
  );

function formatTable(heading: string, rows: readonly Row[]): readonly string[] {
  const width = Math.max(...rows.map(([term]) => term.length));
  return [
    heading,
    ...rows.flatMap(([term, explanation]) =>
      wrapWithHangingIndent(`  ${term.padEnd(width)}  `, explanation, HELP_COLUMNS),
    ),
  ];
}

const joinSections = (sections: readonly (readonly string[])[]): string =>
  sections.map((lines) => lines.join('\n')).join('\n\n');
