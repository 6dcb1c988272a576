import type { ChildProcess } from 'node:child_process';
import type { Lab } from './lab.ts';
import { getLinkAddress, MONITORING_ADDRESS } from './network.ts';
import { collectOutput, pollUntil } from './processes.ts';

// With this sync_timeout, a hanging quorum device blocks a membership change for minutes.
const formatDeviceSection = (serverAddress: string): string => `
  device {
    model: net
    votes: 1
    sync_timeout: 240000
    net {
      host: ${serverAddress}
      algorithm: ffsplit
      tls: off
    }
  }`;

/** Adds a quorum device to the text of a corosync.conf. Its server must run on node1. */
export const addQdevice = (text: string): string =>
  text.replace('corosync_votequorum', `$&${formatDeviceSection(getLinkAddress(1, 0))}`);

/** Adds a quorum device to the text of a corosync.conf. Its server must run outside the cluster. */
export const addExternalQdevice = (text: string): string =>
  text.replace('corosync_votequorum', `$&${formatDeviceSection(MONITORING_ADDRESS)}`);

/** Starts the quorum server corosync-qnetd on a node, and waits until it is listening. */
export async function startQnetd(lab: Lab, nodeid: number): Promise<void> {
  // qnetd needs its certificate directory even without TLS.
  const command = 'mkdir -p /etc/corosync/qnetd && exec corosync-qnetd -f -s off';
  lab.spawn(nodeid, 'sh', ['-c', command], { stdio: 'ignore' });
  const isListening = async (): Promise<boolean> =>
    (await lab.exec(nodeid, 'ss', ['-ltn'])).stdout.includes(':5403');
  if (!(await pollUntil(isListening)))
    throw new Error('corosync-qnetd is not listening');
}

/** Starts the quorum server corosync-qnetd outside the cluster, and waits until it is listening. */
export async function startExternalQnetd(lab: Lab): Promise<void> {
  const command = `mount -t tmpfs tmpfs /run && mount -t tmpfs tmpfs /etc/corosync &&
    mkdir /run/corosync-qnetd /etc/corosync/qnetd && exec corosync-qnetd -f -s off`;
  lab.spawnOutside('sh', ['-c', command], { stdio: 'ignore' });
  const isListening = async (): Promise<boolean> =>
    (await collectOutput(lab.spawnOutside('ss', ['-ltn']))).stdout.includes(':5403');
  if (!(await pollUntil(isListening)))
    throw new Error('corosync-qnetd is not listening');
}

/** Starts corosync-qdevice, the client of the quorum server, on a node. */
export function startQdevice(lab: Lab, nodeid: number): ChildProcess {
  return lab.spawn(nodeid, 'corosync-qdevice', ['-f'], { stdio: 'ignore' });
}
