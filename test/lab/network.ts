import { spawnSync } from 'node:child_process';
import { existsSync, readdirSync } from 'node:fs';

/** The size of a lab's network, and the ID that makes its namespace names unique. */
export interface NetworkLayout {
  readonly id: string;
  readonly nodes: number;
  readonly links: number;
}

/** The number of the management link, which Prometheus uses. Partitions do not affect it. */
export const MANAGEMENT_LINK = 9;

/**
 * Returns the IP address of a node on a link. Labs are isolated from each other, so they
 * all use the same addresses.
 */
export const getLinkAddress = (nodeid: number, link: number): string =>
  `10.${10 + link}.0.${nodeid}`;

/** Returns the name of a node's network namespace. */
export const getNodeNamespace = (id: string, nodeid: number): string =>
  `lab-${id}-${nodeid}`;

/** Returns the name of the namespace with the bridges, from which all nodes are reachable. */
export const getSwitchNamespace = (id: string): string => `lab-${id}-switch`;

/** The address of Prometheus and other programs outside the cluster. */
export const MONITORING_ADDRESS: string = getLinkAddress(254, MANAGEMENT_LINK);

/** Returns the name of the bridge that joins one group of a partition on a link. */
export const getBridgeName = (link: number, group: number): string =>
  `link${link}-${group}`;

/** Returns the name of the switch port to which a node is connected on a link. */
export const getPortName = (nodeid: number, link: number): string =>
  `node${nodeid}-${link}`;

/**
 * Creates a namespace for each node, one for the bridges, and a veth pair for each node and
 * link. The host's own namespace is not changed.
 */
export function createNetwork({ id, ...plan }: NetworkLayout): void {
  const nodes = range(1, plan.nodes);
  const links = [...range(0, plan.links - 1), MANAGEMENT_LINK];
  runIpBatch(
    [
      getSwitchNamespace(id),
      ...nodes.map((nodeid) => getNodeNamespace(id, nodeid)),
    ].map((name) => `netns add ${name}`),
  );
  const cables = nodes.flatMap((nodeid) =>
    links.flatMap((link) => [
      `link add ${getPortName(nodeid, link)} type veth peer name link${link} netns ${getNodeNamespace(id, nodeid)}`,
      `link set ${getPortName(nodeid, link)} master ${getBridgeName(link, 0)} up`,
    ]),
  );
  const addMonitoringAddress = `addr add ${MONITORING_ADDRESS}/24 dev ${getBridgeName(MANAGEMENT_LINK, 0)}`;
  runIpBatch(
    [
      ...links.flatMap((link) => formatAddBridge(getBridgeName(link, 0))),
      ...cables,
      addMonitoringAddress,
      'link set lo up',
    ],
    getSwitchNamespace(id),
  );
  for (const nodeid of nodes) {
    const up = links.flatMap((link) => [
      `addr add ${getLinkAddress(nodeid, link)}/24 dev link${link}`,
      `link set link${link} up`,
    ]);
    runIpBatch([...up, 'link set lo up'], getNodeNamespace(id, nodeid));
  }
}

/** Connects each group of nodes to separate bridges. A single group heals the network. */
export function partitionNetwork(
  { id, nodes, links }: NetworkLayout,
  groups: readonly (readonly number[])[],
): void {
  if (groups.flat().length !== nodes)
    throw new RangeError(`A partition must list all ${nodes} nodes`);
  const existingBridges = runIp([
    '-n',
    getSwitchNamespace(id),
    '-o',
    'link',
    'show',
    'type',
    'bridge',
  ]);
  const lines = groups.flatMap((nodeids, group) =>
    range(0, links - 1).flatMap((link) => [
      ...(existingBridges.includes(` ${getBridgeName(link, group)}:`)
        ? []
        : formatAddBridge(getBridgeName(link, group))),
      ...nodeids.map(
        (nodeid) =>
          `link set ${getPortName(nodeid, link)} master ${getBridgeName(link, group)}`,
      ),
    ]),
  );
  runIpBatch(lines, getSwitchNamespace(id));
}

/**
 * Disconnects or reconnects a node's link at the switch. The node loses the carrier, but
 * keeps its address.
 */
export function setLinkState(
  { id }: NetworkLayout,
  nodeid: number,
  link: number,
  state: 'up' | 'down',
): void {
  runIpBatch(
    [`link set ${getPortName(nodeid, link)} ${state}`],
    getSwitchNamespace(id),
  );
}

/**
 * Makes a node discard its packets to Prometheus, or undoes that. Prometheus then gets
 * neither a response nor a TCP reset, so its scrapes time out.
 */
export function setManagementBlackhole(
  { id }: NetworkLayout,
  nodeid: number,
  isEnabled: boolean,
): void {
  const command = isEnabled
    ? `route replace blackhole ${MONITORING_ADDRESS}/32`
    : `route flush exact ${MONITORING_ADDRESS}/32`;
  runIpBatch([command], getNodeNamespace(id, nodeid));
}

/** Deletes a lab's namespaces, including their interfaces and bridges. */
export function removeNetwork(id: string): void {
  runIpBatch(listNamespaces(id).map((name) => `netns del ${name}`));
}

/** Lists the PIDs in all of a lab's namespaces: the processes it started, and their descendants. */
export function listLabProcesses(id: string): number[] {
  return listNamespaces(id).flatMap(listNamespaceProcesses);
}

/** Lists the PIDs of all processes in a network namespace. */
export function listNamespaceProcesses(namespace: string): number[] {
  return runIp(['netns', 'pids', namespace]).split('\n').filter(Boolean).map(Number);
}

function listNamespaces(id: string): string[] {
  return existsSync('/run/netns')
    ? readdirSync('/run/netns').filter((name) => name.startsWith(`lab-${id}-`))
    : [];
}

function formatAddBridge(name: string): string[] {
  return [
    `link add ${name} type bridge stp_state 0 forward_delay 0 mcast_snooping 0`,
    `link set ${name} up`,
  ];
}

function runIpBatch(lines: string[], namespace?: string): void {
  runIp(
    [...(namespace === undefined ? [] : ['-n', namespace]), '-batch', '-'],
    lines.join('\n'),
  );
}

/** Runs ip(8) synchronously, as exit and signal handlers require. A batch takes milliseconds. */
function runIp(args: string[], input = ''): string {
  // Detached, so that Ctrl-C does not interrupt it.
  const options = { input, encoding: 'utf8', detached: true } as const;
  const { status, stdout, stderr, error } = spawnSync('ip', args, options);
  if (error !== undefined)
    throw new Error('Cannot run ip(8). Install iproute2.', { cause: error });
  if (status !== 0) throw new Error(`ip ${args.join(' ')}: ${stderr.trim()}`);
  return stdout;
}

function range(first: number, last: number): number[] {
  return Array.from({ length: last - first + 1 }, (_, index) => first + index);
}
