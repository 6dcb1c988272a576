import { spawnSync } from 'node:child_process';
import { existsSync, readdirSync } from 'node:fs';

/** What a lab's network is derived from; the id keeps two labs apart. */
export interface NetworkPlan {
  readonly id: string;
  readonly nodes: number;
  readonly links: number;
}

/** The link that Prometheus uses. No fault touches it. */
export const MANAGEMENT = 9;

/**
 * The address of a node on a link; labs do not see each other, so addresses repeat
 * between them.
 */
export const address = (nodeid: number, link: number): string =>
  `10.${10 + link}.0.${nodeid}`;

/** The network namespace of a node. */
export const nodeNamespace = (id: string, nodeid: number): string =>
  `lab-${id}-${nodeid}`;

/** The namespace of the bridges, from which all nodes can be reached. */
export const switchNamespace = (id: string): string => `lab-${id}-switch`;

const bridge = (link: number, group: number): string => `link${link}-${group}`;
const port = (nodeid: number, link: number): string => `node${nodeid}-${link}`;

/**
 * Makes a namespace per node, one for the bridges, and a cable per node and link; the
 * machine's own namespace gets nothing.
 */
export function createNetwork({ id, ...plan }: NetworkPlan): void {
  const nodes = range(1, plan.nodes);
  const links = [...range(0, plan.links - 1), MANAGEMENT];
  batch(
    [switchNamespace(id), ...nodes.map((nodeid) => nodeNamespace(id, nodeid))].map(
      (name) => `netns add ${name}`,
    ),
  );
  const cables = nodes.flatMap((nodeid) =>
    links.flatMap((link) => [
      `link add ${port(nodeid, link)} type veth peer name link${link} netns ${nodeNamespace(id, nodeid)}`,
      `link set ${port(nodeid, link)} master ${bridge(link, 0)} up`,
    ]),
  );
  const own = `addr add ${address(254, MANAGEMENT)}/24 dev ${bridge(MANAGEMENT, 0)}`;
  batch(
    [
      ...links.flatMap((link) => addBridge(bridge(link, 0))),
      ...cables,
      own,
      'link set lo up',
    ],
    switchNamespace(id),
  );
  for (const nodeid of nodes) {
    const up = links.flatMap((link) => [
      `addr add ${address(nodeid, link)}/24 dev link${link}`,
      `link set link${link} up`,
    ]);
    batch([...up, 'link set lo up'], nodeNamespace(id, nodeid));
  }
}

/** Gives each group bridges of its own; a single group is the healed network. */
export function regroup(
  { id, nodes, links }: NetworkPlan,
  groups: readonly (readonly number[])[],
): void {
  if (groups.flat().length !== nodes)
    throw new RangeError(`A partition names each of the ${nodes} nodes`);
  const present = ip([
    '-n',
    switchNamespace(id),
    '-o',
    'link',
    'show',
    'type',
    'bridge',
  ]);
  const lines = groups.flatMap((nodeids, group) =>
    range(0, links - 1).flatMap((link) => [
      ...(present.includes(` ${bridge(link, group)}:`)
        ? []
        : addBridge(bridge(link, group))),
      ...nodeids.map(
        (nodeid) => `link set ${port(nodeid, link)} master ${bridge(link, group)}`,
      ),
    ]),
  );
  batch(lines, switchNamespace(id));
}

/**
 * Pulls or plugs the cable at the switch: the node keeps its address and loses the
 * carrier.
 */
export function setCable(
  { id }: NetworkPlan,
  nodeid: number,
  link: number,
  state: 'up' | 'down',
): void {
  batch([`link set ${port(nodeid, link)} ${state}`], switchNamespace(id));
}

/**
 * Makes a node discard its packets to Prometheus, or undoes that. Prometheus then gets
 * neither a response nor a TCP reset, so its scrapes time out.
 */
export function setManagementBlackhole(
  { id }: NetworkPlan,
  nodeid: number,
  isEnabled: boolean,
): void {
  const prometheus = `${address(254, MANAGEMENT)}/32`;
  const command = isEnabled
    ? `route replace blackhole ${prometheus}`
    : `route flush exact ${prometheus}`;
  batch([command], nodeNamespace(id, nodeid));
}

/** Deletes the lab's namespaces, and with them everything in them. */
export function removeNetwork(id: string): void {
  batch(namespaces(id).map((name) => `netns del ${name}`));
}

/**
 * All processes that run in the lab's namespaces: the lab started them, or one of them
 * did.
 */
export function processesIn(id: string): number[] {
  return namespaces(id).flatMap(processesOf);
}

/** All processes that run in a namespace. */
export function processesOf(namespace: string): number[] {
  return ip(['netns', 'pids', namespace]).split('\n').filter(Boolean).map(Number);
}

function namespaces(id: string): string[] {
  return existsSync('/run/netns')
    ? readdirSync('/run/netns').filter((name) => name.startsWith(`lab-${id}-`))
    : [];
}

function addBridge(name: string): string[] {
  return [
    `link add ${name} type bridge stp_state 0 forward_delay 0 mcast_snooping 0`,
    `link set ${name} up`,
  ];
}

function batch(lines: string[], namespace?: string): void {
  ip(
    [...(namespace === undefined ? [] : ['-n', namespace]), '-batch', '-'],
    lines.join('\n'),
  );
}

// blocking, because the handlers of exit and of signals need it so; a batch takes
// milliseconds
function ip(args: string[], input = ''): string {
  // Ctrl-C is not for it.
  const options = { input, encoding: 'utf8', detached: true } as const;
  const { status, stdout, stderr, error } = spawnSync('ip', args, options);
  if (error !== undefined)
    throw new Error('ip(8) of iproute2 cannot be run', { cause: error });
  if (status !== 0) throw new Error(`ip ${args.join(' ')}: ${stderr.trim()}`);
  return stdout;
}

function range(first: number, last: number): number[] {
  return Array.from({ length: last - first + 1 }, (_, index) => first + index);
}
