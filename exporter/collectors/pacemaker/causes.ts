import { sh } from '../../util/shell.ts';
import { formatList, formatListWithVerb } from '../../util/text.ts';

/** Why something does not run, or would not run again. Data until somebody reads it. */
export interface Cause extends Partial<Subject> {
  readonly kind: string;
  /** Another resource has to run first, and this is why it does not. */
  readonly waitsFor?: string | undefined;
  /** A fence device cannot be used, and without it nothing on the node is recovered. */
  readonly device?: string | undefined;
  /** What else has to change, too. */
  readonly others?: readonly Cause[];
  /** What Pacemaker would do at once after the command. Its scheduler has tried that. */
  readonly effects?: string | undefined;
}

interface Subject {
  /** A resource, a fence device, a ticket or a node. */
  readonly name: string;
  /** The id of a constraint, another resource, an attribute, or what an agent said. */
  readonly detail: string;
  readonly nodes: readonly string[];
}

/** Somebody has written constraints that leave no other node for the resource. */
export const isPinned = ({ kind }: Cause): boolean =>
  /^(constraint|optIn|schedule)$/.test(kind);

/**
 * During maintenance, services can start, stop or change their role without Pacemaker.
 * If it does not look again before the end, it stops or demotes what it does not
 * expect.
 */
const lookAgain = (command: string) => `${command}   # before the maintenance ends`;

type Explanation = readonly [text: string, command: string, changesCluster?: true];

/**
 * Half a sentence that can follow "because", and the next command.
 * test/collectors/pacemaker/cause.system.test.ts tries each one that changes the cluster.
 */
export const explanations: Readonly<Record<string, (about: Subject) => Explanation>> = {
  maintenanceMode: () => [
    'the cluster is in maintenance mode (ask who works on it)',
    lookAgain('crm_resource --refresh'),
  ],
  maintenance: ({ nodes }) => [
    `${formatListWithVerb(nodes)} in maintenance (ask who works on it)`,
    lookAgain(sh`crm_resource --refresh --node ${nodes[0]}`),
  ],
  hostMaintenance: ({ name }) => [
    `${name} is in maintenance, so Pacemaker would fence it, but start this elsewhere up to 15 minutes later`,
    lookAgain(sh`crm_resource --refresh --node ${name}`),
  ],
  unmanaged: ({ name }) => [
    `Pacemaker does not manage ${name || 'any resource'}`,
    name
      ? sh`crm_resource --refresh --resource ${name}   # before Pacemaker manages it again`
      : lookAgain('crm_resource --refresh'),
  ],
  standby: ({ nodes }) => [
    `${formatListWithVerb(nodes)} in standby`,
    sh`crm_standby --node ${nodes[0]} --delete`,
    true,
  ],
  offline: ({ nodes }) => [
    `${formatListWithVerb(nodes)} offline`,
    'crm_mon --one-shot',
  ],
  shutdown: ({ nodes }) => [
    `${formatListWithVerb(nodes)} shutting down`,
    'crm_mon --one-shot',
  ],
  unhealthy: ({ nodes }) => [
    `${formatListWithVerb(nodes)} unhealthy`,
    'crm_mon --one-shot --show-node-attributes',
  ],
  unclean: ({ name }) => [
    `${name} is not fenced`,
    sh`stonith_admin --history ${name} --verbose`,
  ],
  unfenced: ({ name }) => [
    `${name} may not use the shared disks before it is unfenced`,
    sh`stonith_admin --history ${name} --verbose`,
  ],
  joining: ({ name }) => [`${name} has not finished joining`, 'crm_mon --one-shot'],
  alone: () => ['no other node is online', 'crm_mon --one-shot'],
  quorum: () => ['the other nodes would lose quorum', 'corosync-quorumtool -s'],
  noDevice: () => ['there is no fence device', 'stonith_admin --list-registered'],
  noDeviceFor: ({ name }) => [
    `there is no fence device for ${name}`,
    sh`stonith_admin --list ${name}`,
  ],
  unknownTargets: ({ name, detail }) => [
    `only ${name} itself knows whether it can switch off ${detail}`,
    sh`stonith_admin --list ${detail}`,
  ],
  ban: ({ name, nodes }) => [
    `a ban keeps ${name} away from ${formatList(nodes)}`,
    sh`crm_resource --clear --resource ${name}`,
    true,
  ],
  outdated: ({ name, nodes }) => [
    `DRBD allows no promotion of ${name}${nodes.length > 0 ? ` on ${formatList(nodes)}` : ''} before its data there is up to date`,
    'drbdadm status',
  ],
  unfit: ({ name, nodes }) => [
    `the agent of ${name} does not allow its promotion on ${formatList(nodes)}`,
    'crm_mon --one-shot --show-node-attributes',
  ],
  attribute: ({ name, detail }) => [
    `the node attribute ${detail} keeps ${name} away`,
    'crm_mon --one-shot --show-node-attributes',
  ],
  // Only what crm_resource added can be removed with it.
  constraint: ({ name, detail, nodes }) => [
    `the constraint ${detail} keeps ${name} away${nodes.length > 0 ? ` from ${formatList(nodes)}` : ''}`,
    sh`crm_resource --constraints --resource ${name}`,
  ],
  optIn: () => [
    'no constraint allows another node (symmetric-cluster=false)',
    'crm_simulate --live-check --show-scores',
  ],
  order: ({ name }) => [
    `the constraint ${name} has to be met first`,
    sh`cibadmin --query --xpath ${`//*[@id="${name}"]`}`,
  ],
  schedule: ({ name, detail }) => [
    `the constraint ${detail} does not allow ${name} at this time`,
    sh`crm_resource --constraints --resource ${name}`,
  ],
  rival: ({ name, detail }) => [
    `${name} may not run beside ${detail}`,
    sh`crm_resource --constraints --resource ${name}`,
  ],
  full: () => [
    'no node has enough capacity left',
    'crm_simulate --live-check --show-utilization',
  ],
  failed: ({ name, nodes, detail }) => [
    `${name} has failed on ${formatList(nodes)}${detail && ` (${detail})`}`,
    sh`crm_resource --cleanup --resource ${name}`,
    true,
  ],
  refused: ({ name, nodes, detail }) => [
    `${name} cannot run on ${formatList(nodes)}${detail && ` (${detail})`}`,
    sh`crm_resource --refresh --resource ${name}`,
    true,
  ],
  retrying: ({ name, nodes, detail }) => [
    `${name} has failed on ${formatList(nodes)} (${detail}), and Pacemaker tries again`,
    'journalctl -u pacemaker --since -1h',
  ],
  starting: ({ name, nodes }) => [
    `${name} is being started on ${formatList(nodes)}`,
    'crm_mon --one-shot --inactive',
  ],
  // crm_resource changes no template and no default.
  disabled: ({ name, detail }) => [
    name ? `${name} is disabled` : 'resources are disabled by default',
    detail
      ? sh`cibadmin --delete --xpath ${`//*[@id="${detail}"]`}`
      : sh`crm_resource --resource ${name} --meta --delete-parameter target-role`,
    true,
  ],
  stopAll: () => [
    'all resources are disabled (stop-all-resources)',
    'crm_attribute --name stop-all-resources --query',
  ],
  ticketLost: ({ name }) => [
    `no site has the ticket ${name}`,
    sh`crm_ticket --info --ticket ${name}`,
  ],
  ticket: ({ name }) => [
    `this site does not have the ticket ${name}`,
    sh`crm_ticket --info --ticket ${name}`,
  ],
  locked: ({ name }) => [`it waits for ${name}, which was shut down`, sh`ping ${name}`],
  settling: () => [
    'Pacemaker has changed something a moment ago, and might not be done',
    'crm_mon --one-shot',
  ],
  unasked: () => [
    'pacemaker-status is older than this exporter, and does not say whether somebody wants that',
    'systemctl cat corosync-exporter-pacemaker',
  ],
  noNode: () => [
    'Pacemaker finds no suitable node',
    'crm_simulate --live-check --show-scores',
  ],
};

export function explainCause(cause: Cause): {
  readonly text: string;
  readonly command: string;
} {
  const { waitsFor, device, others = [], effects } = cause;
  const found = [cause, ...others].map(({ kind, ...about }) => {
    // A newer pacemaker-status can know more.
    const explanation = explanations[kind] ?? explanations.noNode;
    return explanation?.({ name: '', detail: '', nodes: [], ...about }) ?? ['', ''];
  });
  const reason = found.map(([text]) => text).join(', and ');
  const text =
    device === undefined ? reason : `its fence device would not work, as ${reason}`;
  // If several changes are needed, one of them alone does not help.
  const look = found.find(([, , changesCluster]) => !changesCluster);
  const command = look?.[1] ?? found.map(([, each]) => each).join(' && ');
  const comment = !look && (effects ?? 'can stop, move or restart services');
  return {
    text: waitsFor === undefined ? text : `waiting for ${waitsFor} (${text})`,
    command: comment ? `${command}   # ${comment}` : command,
  };
}
