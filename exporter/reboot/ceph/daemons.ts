import { readFileSync } from 'node:fs';
import {
  CEPH_DAEMON_TYPES,
  type CephDaemon,
  formatCephDaemon,
} from '../../model/ceph.ts';

/** The kernel's list of the Unix sockets in this network namespace. Every user can read it. */
const SOCKET_TABLE_PATH = '/proc/self/net/unix';

/**
 * Matches the path of a Ceph admin socket, CLUSTER-TYPE.ID.asok, and captures the daemon's
 * type and ID. An ID that starts with "-" does not match, because `ceph` would read it as an
 * option.
 */
const ADMIN_SOCKET = /\/[^/.\n]+-([a-z]+)\.(\w[\w.-]*)\.asok$/gm;

/**
 * Lists the Ceph daemons that run on this node. It needs no privileges, and throws if the
 * kernel's socket table cannot be read. See docs/development/design/ceph.md.
 */
export function listLocalCephDaemons(): CephDaemon[] {
  // The kernel returns the table in pages, and can skip a line if a socket closes meanwhile.
  const readTable = (): string => readFileSync(SOCKET_TABLE_PATH, 'utf8');
  return parseCephDaemons(readTable() + readTable());
}

/** Finds the Ceph daemons in the text of /proc/net/unix, sorted by name. */
export function parseCephDaemons(socketTable: string): CephDaemon[] {
  const daemons = new Map<string, CephDaemon>();
  for (const [, typeName, id] of socketTable.matchAll(ADMIN_SOCKET)) {
    const type = CEPH_DAEMON_TYPES.find((each) => each === typeName);
    if (type !== undefined && id !== undefined)
      daemons.set(formatCephDaemon({ type, id }), { type, id });
  }
  return [...daemons].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, daemon]) => daemon);
}
