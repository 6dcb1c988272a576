import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach } from 'vitest';
import { runCheck as checkLater } from '../../../exporter/cli/check.ts';
import { DrbdReader } from '../../../exporter/collectors/drbd/reader.ts';
import type { ClusterState } from '../../../exporter/health/state.ts';
import { renderPage } from '../../../exporter/http/status-page/page.ts';
import { buildCluster } from '../../support/states.ts';
import { tempDir } from '../../support/temp-dir.ts';

export const [file, proc] = [join(tempDir, 'drbd'), join(tempDir, 'proc-drbd')];
const now = '1797561160';
/** When a copy was up to date for the last time. */
export const since = Date.UTC(2026, 11, 15, 3, 12) / 1000;

beforeEach(() => writeFileSync(proc, 'version: 9.2.14 (api:2/proto:86-122)\n'));

type Options = Parameters<typeof buildCluster>[0];

/** The cluster with what drbd-status has written. */
export function stateIn(options: Options = {}): ClusterState {
  const cluster = buildCluster(options);
  return { ...cluster, ...new DrbdReader(file, proc).report(cluster).state };
}

/** The cluster as node1 sees it after drbd-status has written this. */
export function read(text: string, options: Options = {}): ClusterState {
  writeFileSync(file, `${now}\n${text}\n==> ${now}\n`);
  return stateIn(options);
}

/** What drbd-status makes of the answer of drbdsetup. */
export const json = (...resources: readonly object[]) => JSON.stringify(resources);

/** All that is wrong now, also if nobody has to hear of it yet. */
export const check = (state: ClusterState) => checkLater(state, undefined, true);

/** What `check` says, without its first line and the commands. */
export const saidBy = (state: ClusterState) =>
  check(state)
    .output.split('\n')
    .slice(1)
    .map((line) => line.replace(/ Next step: .*/, ''));

/** The page without its tags. */
export const textOf = (state: ClusterState) =>
  renderPage(state)
    .replace(/<[^>]+>/g, ' ')
    .replace(/\s+/g, ' ');

/** A node as DRBD on this one sees it. */
interface Peer {
  readonly connection?: string;
  readonly role?: string;
  readonly disk?: string;
  readonly client?: boolean;
  readonly replication?: string;
  readonly outOfSync?: number;
  readonly synced?: number;
  readonly suspended?: string;
  readonly since?: number;
  readonly still?: number;
}

interface Own {
  readonly name?: string;
  readonly role?: string;
  readonly disk?: string;
  readonly client?: boolean;
  readonly quorum?: boolean;
  readonly suspended?: boolean;
  readonly volumes?: number;
  readonly since?: number;
  readonly failing?: boolean;
  /** The settings for DRBD's own quorum. */
  readonly votes?: string;
}

/** A resource as `drbdsetup status --json` of DRBD 9 prints it. */
export function resourceOf(
  peers: Readonly<Record<string, Peer>>,
  own: Own = {},
): object {
  const { name = 'db', role = 'Primary', disk = 'UpToDate', volumes = 1 } = own;
  const numbers = Array.from({ length: volumes }, (_, i) => i);
  return {
    name,
    'node-id': 0,
    role,
    suspended: own.suspended ?? false,
    'force-io-failures': own.failing ?? false,
    votes: own.votes ? { needed: own.votes, complete: 'off', without: [] } : null,
    'write-ordering': 'flush',
    devices: numbers.map((volume) => ({
      volume,
      minor: volume,
      'disk-state': disk,
      client: own.client ?? false,
      quorum: own.quorum ?? true,
      since: own.since,
    })),
    connections: Object.entries(peers).map(([node, peer], i) => {
      const { connection = 'Connected', outOfSync = 0 } = peer;
      const isConnected = connection === 'Connected';
      return {
        'peer-node-id': i + 1,
        name: node,
        'connection-state': connection,
        congested: false,
        'peer-role': peer.role ?? (isConnected ? 'Secondary' : 'Unknown'),
        peer_devices: numbers.map((volume) => ({
          volume,
          'replication-state':
            peer.replication ?? (isConnected ? 'Established' : 'Off'),
          'peer-disk-state': peer.disk ?? (isConnected ? 'UpToDate' : 'DUnknown'),
          'peer-client': peer.client ?? false,
          'resync-suspended': peer.suspended ?? 'no',
          'out-of-sync': outOfSync,
          'percent-in-sync': peer.synced ?? 100,
          since: peer.since,
          still: peer.still,
        })),
      };
    }),
  };
}

/**
 * What node1 says to Icinga after drbd-status has written this, and with which status.
 */
export type Situation = [
  title: string,
  written: string,
  status: number,
  ...lines: string[],
];
