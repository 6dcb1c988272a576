import { once } from 'node:events';
import { fileURLToPath } from 'node:url';
import type { Lab } from './lab.ts';
import { getBridgeName, getLinkAddress, getPortName } from './network.ts';
import { collectOutput } from './processes.ts';

/** The cable between one node and the switch of one knet link. */
export interface LabCable {
  readonly nodeid: number;
  readonly link: number;
}

/** Removes an injected network fault. */
export type RepairNetworkFault = () => Promise<void>;

const DELAY_LINE = fileURLToPath(new URL('delay-line.py', import.meta.url));

/** Sends about 20 Mbit/s to the discard port of an address, for a number of seconds. */
const FLOOD = `
import socket, sys, time
sender, end = socket.socket(type=socket.SOCK_DGRAM), time.monotonic() + float(sys.argv[2])
while time.monotonic() < end:
    for _ in range(40): sender.sendto(bytes(1400), (sys.argv[1], 9))
    time.sleep(0.02)`;

/**
 * Lengthens the round trip between a node and all others on one link. Repair it before
 * partitioning the lab, which reconnects the cable directly.
 */
export async function addRoundTripDelay(
  lab: Lab,
  { nodeid, link }: LabCable,
  roundTripMs: number,
): Promise<RepairNetworkFault> {
  const [port, bridge] = [getPortName(nodeid, link), getBridgeName(link, 0)];
  const [near, far, farBridge] = [`${port}-near`, `${port}-far`, `${port}-br`];
  const line = lab.spawnOutside('python3', [
    DELAY_LINE,
    near,
    far,
    `${roundTripMs / 2}`,
  ]);
  const exited = once(line, 'exit');
  await Promise.race([exited, line.stdout && once(line.stdout, 'data')]);
  await runOnSwitch(lab, [
    `ip link add ${farBridge} up type bridge forward_delay 0`,
    `ip link set ${near} master ${bridge} up`,
    `ip link set ${far} master ${farBridge} up`,
    `ip link set ${port} master ${farBridge}`,
  ]);
  return async () => {
    await runOnSwitch(lab, [
      `ip link set ${port} master ${bridge}`,
      `ip link del ${near}`,
      `ip link del ${farBridge}`,
    ]);
    line.kill();
    await exited;
  };
}

/** Makes a node drop a random share of the packets that it receives on one link. */
export async function dropIncomingPackets(
  lab: Lab,
  { nodeid, link }: LabCable,
  percent: number,
): Promise<RepairNetworkFault> {
  const table = `inet loss${link}`;
  const share =
    percent < 100 ? `numgen random mod 1000 < ${Math.round(10 * percent)}` : '';
  const rules = [
    `add table ${table}`,
    `add chain ${table} in { type filter hook input priority 0; }`,
    `add rule ${table} in iifname link${link} ${share} drop`,
  ];
  await runOnNode(lab, nodeid, 'nft', [rules.join('; ')]);
  return () => runOnNode(lab, nodeid, 'nft', [`delete table ${table}`]);
}

/**
 * Makes a node reject Corosync's UDP ports in both directions, including the loopback. `match`
 * narrows that, in the syntax of nft.
 */
export async function rejectCorosyncPackets(
  lab: Lab,
  nodeid: number,
  match = '',
): Promise<RepairNetworkFault> {
  const table = 'inet firewall';
  const rules = ['input', 'output'].flatMap((hook) => [
    `add chain ${table} ${hook} { type filter hook ${hook} priority 0; }`,
    `add rule ${table} ${hook} ${match} udp dport 5405-5412 reject`,
  ]);
  await runOnNode(lab, nodeid, 'nft', [[`add table ${table}`, ...rules].join('; ')]);
  return () => runOnNode(lab, nodeid, 'nft', [`delete table ${table}`]);
}

/**
 * Limits the rate at which the switch sends to a node on one link. Excess traffic waits in
 * a queue of `queueMs`, and is dropped when that is full.
 */
export async function limitIncomingRate(
  lab: Lab,
  { nodeid, link }: LabCable,
  { megabitsPerSecond = 2, queueMs = 4_000 } = {},
): Promise<RepairNetworkFault> {
  const root = `dev ${getPortName(nodeid, link)} root`;
  await runOnSwitch(lab, [
    `tc qdisc add ${root} tbf rate ${megabitsPerSecond}mbit burst 10k latency ${queueMs}ms`,
  ]);
  return () => runOnSwitch(lab, [`tc qdisc del ${root}`]);
}

/**
 * Sends about 20 Mbit/s from one node to another, as a backup would, and resolves at the
 * end. It saturates a cable only after `limitIncomingRate`.
 */
export const sendBulkTraffic = (
  lab: Lab,
  senderId: number,
  { nodeid, link }: LabCable,
  seconds: number,
): Promise<void> =>
  runOnNode(lab, senderId, 'python3', [
    '-c',
    FLOOD,
    getLinkAddress(nodeid, link),
    `${seconds}`,
  ]);

/** Lowers the MTU of a node's interface on one link from 1500 bytes. */
export async function lowerInterfaceMtu(
  lab: Lab,
  { nodeid, link }: LabCable,
  mtuBytes: number,
): Promise<RepairNetworkFault> {
  const setMtu = (bytes: number): Promise<void> =>
    runOnNode(lab, nodeid, 'ip', ['link', 'set', `link${link}`, 'mtu', `${bytes}`]);
  await setMtu(mtuBytes);
  return () => setMtu(1500);
}

async function runOnNode(
  lab: Lab,
  nodeid: number,
  command: string,
  args: readonly string[],
): Promise<void> {
  const { code, stderr } = await lab.exec(nodeid, command, args);
  if (code !== 0) throw new Error(`${command} failed on node${nodeid}: ${stderr}`);
}

async function runOnSwitch(lab: Lab, commands: readonly string[]): Promise<void> {
  const script = commands.join(' && ');
  const { code, stderr } = await collectOutput(lab.spawnOutside('sh', ['-c', script]));
  if (code !== 0) throw new Error(`${script}: ${stderr}`);
}
