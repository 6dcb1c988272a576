import { settings } from '../config/settings.ts';

/** The file that the program reads if `--config.file` is not given. */
export const DEFAULT_CONFIG_FILE = '/etc/corosync-exporter/exporter.yml';

/** The name of a subcommand of `corosync-exporter`. */
export type CommandName =
  'serve' | 'status' | 'history' | 'check' | 'may-reboot' | 'doctor';

/** Declares a command-line flag, for the parser, `--help`, the man page and bash completion. */
export interface FlagDefinition {
  /** The name without the leading dashes. */
  readonly name: string;
  /** Stands for the value, such as `FILE`. A flag without a placeholder needs no value. */
  readonly placeholder?: string | undefined;
  /** Whether the flag also exists as `--no-NAME`, `--NAME=true` and `--NAME=false`. */
  readonly isNegatable?: boolean;
  readonly help: string;
  /** The values that bash completion offers. */
  readonly suggestedValues?: readonly string[] | undefined;
}

/** Declares a subcommand, for the parser, `--help`, the man page and bash completion. */
export interface CommandDefinition {
  /** One line for the list of commands. */
  readonly summary: string;
  /** The paragraphs of the command's own help. */
  readonly description: readonly string[];
  /** Whether a node name may follow the command. */
  readonly acceptsNode?: boolean;
  /** The flags of this command, in addition to `COMMON_FLAGS`. */
  readonly flags: readonly FlagDefinition[];
  readonly examples: readonly { readonly purpose: string; readonly command: string }[];
  /** The meaning of each exit status. */
  readonly exitStatuses: Readonly<Record<number, string>>;
}

/** The flags that correspond to the keys of exporter.yml. Every command accepts them. */
export const SETTING_FLAGS: readonly FlagDefinition[] = Object.entries(settings).map(
  ([name, { placeholder, help, default: value, choices }]) => ({
    name,
    placeholder,
    isNegatable: placeholder === undefined,
    help: value ? `${help} (default ${value})` : help,
    suggestedValues: choices,
  }),
);

/** Lists the spellings of a flag, without the leading dashes. */
export const listFlagNames = ({
  name,
  isNegatable,
}: FlagDefinition): readonly string[] => (isNegatable ? [name, `no-${name}`] : [name]);

/** The flags that every subcommand accepts, apart from the settings. */
export const COMMON_FLAGS: readonly FlagDefinition[] = [
  {
    name: 'config.file',
    placeholder: 'FILE',
    help: `Configuration file; flags take precedence (default ${DEFAULT_CONFIG_FILE}, if it exists)`,
  },
  {
    name: 'demo',
    help: 'Use a simulated cluster. While a demo server runs, the other commands ask that server',
  },
  { name: 'help', help: 'Print the help and exit' },
];

/** The flags that perform one action and exit, instead of starting the server. */
export const ACTION_FLAGS = [
  { name: 'config.check', help: 'Validate the configuration and exit' },
  {
    name: 'once',
    help: 'Print the metrics and exit, with status 1 if Corosync is not responding',
  },
  { name: 'version', help: 'Print the version and exit' },
] as const satisfies readonly FlagDefinition[];

const INVALID_USAGE = 'Invalid arguments or configuration';
const INVALID_USAGE_OR_LIBRARY = `${INVALID_USAGE}, or a missing Corosync library`;

/** The subcommands of `corosync-exporter`, in the order of `--help`. */
export const COMMANDS: Readonly<Record<CommandName, CommandDefinition>> = {
  serve: {
    summary: 'Serve the metrics and the status page (the default)',
    description: [
      'Runs the exporter in the foreground. It serves the metrics, the status page and the JSON API over HTTP, and answers the other commands on a Unix socket in its state directory. The systemd unit corosync-exporter runs this command.',
    ],
    flags: ACTION_FLAGS,
    examples: [
      {
        purpose: 'Listen on one address only',
        command: 'corosync-exporter --web.listen-address=192.0.2.1:15405',
      },
      {
        purpose: 'Serve only metrics, and none about Pacemaker',
        command: 'corosync-exporter --metrics-only --no-collector.pacemaker',
      },
      {
        purpose: 'Try the exporter without a cluster',
        command: 'corosync-exporter --demo',
      },
    ],
    exitStatuses: {
      0: 'Stopped by SIGTERM or SIGINT',
      1: 'Cannot listen, or an unexpected error',
      2: INVALID_USAGE_OR_LIBRARY,
    },
  },
  status: {
    summary: 'Show quorum, nodes, links, services and failing checks',
    description: [
      'Shows the cluster as this node sees it: quorum and votes, nodes, links, services with their failover readiness, the reboot lock, and the failing health checks with their next steps. Long lists are summarized, with the worst entries first.',
      'If the exporter is not running, the command reads the cluster itself, and says so.',
    ],
    flags: [
      { name: 'all', help: 'List every node, service and check' },
      { name: 'json', help: 'Print the JSON of /api/v1/status' },
    ],
    examples: [
      {
        purpose: 'Follow a failover',
        command: 'watch corosync-exporter status',
      },
      {
        purpose: 'List the IDs of the failing checks',
        command: "corosync-exporter status --json | jq -r '.checks[].id'",
      },
    ],
    exitStatuses: {
      0: 'The status was printed, even if the cluster is unhealthy. Use check to test its health',
      1: 'This user may access neither the exporter nor Corosync, or the output cannot be written',
      2: INVALID_USAGE_OR_LIBRARY,
    },
  },
  history: {
    summary: 'Show the incidents, with their events and service downtime',
    description: [
      'Prints the incidents that the running exporter has recorded, oldest first. Each has its complete timeline, and the downtime of every affected service. Times are in UTC.',
    ],
    flags: [
      {
        name: 'since',
        placeholder: 'DURATION',
        help: 'Omit incidents that ended longer ago than this, such as 90m, 24h or 7d',
        suggestedValues: ['1h', '24h', '7d'],
      },
      { name: 'json', help: 'Print the JSON of /api/v1/history' },
    ],
    examples: [
      {
        purpose: 'Show what happened last night',
        command: 'corosync-exporter history --since 24h',
      },
      {
        purpose: 'Save the whole history for a ticket',
        command: 'corosync-exporter history --json > history.json',
      },
    ],
    exitStatuses: {
      0: 'The history was printed, even if it is empty',
      1: 'The exporter cannot be reached, or the output cannot be written',
      2: INVALID_USAGE,
    },
  },
  check: {
    summary: 'Report the firing alerts, as a Nagios-compatible plugin',
    description: [
      'Reports the firing alerts that this node is responsible for, as a plugin for Nagios, Icinga, Checkmk or Zabbix. With NODE, it reports those that concern that node, its links and its services.',
      'If the exporter is not running, the command reads the cluster itself, without alert delays, and says so.',
    ],
    acceptsNode: true,
    flags: [
      {
        name: 'now',
        help: 'Also count pending alerts, without waiting for their delay',
      },
      { name: 'json', help: 'Print the result as JSON' },
    ],
    examples: [
      {
        purpose: 'Verify a change at once',
        command: 'corosync-exporter check --now',
      },
      {
        purpose: 'Report the alerts that concern node2',
        command: 'corosync-exporter check node2',
      },
    ],
    exitStatuses: {
      0: 'OK',
      1: 'WARNING',
      2: 'CRITICAL',
      3: 'UNKNOWN, also for an unknown node, invalid arguments or configuration, or output that cannot be written',
    },
  },
  'may-reboot': {
    summary: 'Decide whether a node may reboot, and acquire the reboot lock',
    description: [
      'Decides whether this node, or NODE, can reboot without an outage. An approval acquires the cluster-wide reboot lock: other nodes are refused until the node has rebooted, or for ten minutes. The command does not reboot the node.',
      'It approves only with evidence, and lists the services that it predicts to move, restart or be down. As root on the node itself, it also runs the reboot checks that ask the databases there, including those in /etc/corosync-exporter/reboot-checks. While a simulation runs, it waits for up to five minutes, and shows the progress on stderr.',
    ],
    acceptsNode: true,
    flags: [
      { name: 'dry-run', help: 'Run the checks, but do not acquire the lock' },
      {
        name: 'accept-unknown',
        help: 'Approve a reboot that is not proven to be safe, unless it is known to do harm',
      },
      { name: 'release', help: 'Release the lock instead' },
      {
        name: 'force',
        help: 'With --release: release the lock even if its holder is offline',
      },
      { name: 'json', help: 'Print the answer as JSON' },
    ],
    examples: [
      {
        purpose: 'Ask whether node2 could reboot, without taking the lock',
        command: 'corosync-exporter may-reboot --dry-run node2',
      },
      {
        purpose: 'Cancel a reboot that was approved',
        command: 'corosync-exporter may-reboot --release',
      },
    ],
    exitStatuses: {
      0: 'The node may reboot, or the lock was released',
      1: 'The request was refused, the exporter cannot be reached, or the output cannot be written',
      2: INVALID_USAGE,
    },
  },
  doctor: {
    summary: 'Test the installation on this node',
    description: [
      'Tests whether the exporter can use Corosync, Pacemaker, Proxmox VE and DRBD on this node, whether its service responds, and whether its web configuration is valid. It prints the next step for each finding. Run it as root, so that it can test as the service user.',
    ],
    flags: [],
    examples: [
      {
        purpose: 'Verify a new installation',
        command: 'sudo corosync-exporter doctor',
      },
    ],
    exitStatuses: {
      0: 'The exporter can work on this node',
      1: 'A test failed, a link is down, or the output cannot be written',
      2: INVALID_USAGE_OR_LIBRARY,
    },
  },
};

/** Whether a word on the command line is the name of a subcommand. */
export const isCommandName = (word: string): word is CommandName =>
  Object.hasOwn(COMMANDS, word);

/** The names of all subcommands, in the order of `--help`. */
export const COMMAND_NAMES: readonly CommandName[] =
  Object.keys(COMMANDS).filter(isCommandName);
