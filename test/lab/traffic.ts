import { readFileSync } from 'node:fs';
import type { Lab } from './lab.ts';

/** What a node's log says about its rings. Reading it sends no request to Corosync. */
export interface LoggedRings {
  /** The number of rings that the node has been in. */
  readonly count: number;
  /** The size of the current ring. Undefined until its services have synchronized. */
  readonly memberCount: number | undefined;
}

/** Reads the bytes that all nodes have sent on their knet links, with Ethernet headers. */
export function readSentBytes(lab: Pick<Lab, 'nodes'>): number {
  // The ninth counter is the transmitted bytes. Link 9 is the management network.
  const counters = /link[0-7]:\s*(?:\d+\s+){8}(\d+)/g;
  return lab.nodes
    .flatMap(({ pid }) => [
      ...readFileSync(`/proc/${pid}/net/dev`, 'utf8').matchAll(counters),
    ])
    .reduce((sum, [, bytes]) => sum + Number(bytes), 0);
}

/** Reads how often a node has received the token. */
export const readTokenCount = (lab: Lab, nodeid: number): Promise<number> =>
  readCmapNumber(lab, nodeid, 'stats.srp.orf_token_rx');

/**
 * Reads how many CPG messages the clients on a node have sent, in any group. Corosync counts
 * by message type, and type 3 is MESSAGE_REQ_EXEC_CPG_MCAST.
 */
export const readCpgMessageCount = (lab: Lab, nodeid: number): Promise<number> =>
  readCmapNumber(lab, nodeid, 'runtime.services.cpg.3.tx');

/** Reads a number from a node's cmap, or from its statistics. Throws if the key is missing. */
async function readCmapNumber(lab: Lab, nodeid: number, key: string): Promise<number> {
  const map = key.startsWith('stats.') ? ['-m', 'stats'] : [];
  const args = [...map, '-g', key];
  const { stdout, stderr } = await lab.exec(nodeid, 'corosync-cmapctl', args);
  const value = / = (\d+)$/m.exec(stdout)?.[1];
  if (value === undefined)
    throw new Error(`Cannot read ${key} on node${nodeid}: ${stderr}`);
  return Number(value);
}

/** Reads the rings of a node from its log. */
export function readLoggedRings(lab: Lab, nodeid: number): LoggedRings {
  const rings = readFileSync(lab.node(nodeid).logFile, 'utf8').split(
    'A new membership',
  );
  const synchronized = / Members\[(\d+)\].*Completed service synchronization/s;
  const memberCount = synchronized.exec(rings.at(-1) ?? '')?.[1];
  return {
    count: rings.length - 1,
    memberCount: memberCount === undefined ? undefined : Number(memberCount),
  };
}
