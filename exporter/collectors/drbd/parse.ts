import { type ConfigurationState, getLocalNodeName } from '../corosync/config.ts';
import { neededIn, type Votes } from './quorum.ts';
import type { DrbdQuorum, DrbdResource, DrbdState, Replica } from './state.ts';

/** What `drbdsetup status --json` prints for a resource, and what drbd-status adds. */
interface Status {
  readonly name: string;
  readonly role: string;
  readonly suspended: boolean;
  /** It was a primary without quorum. */
  readonly 'force-io-failures'?: boolean;
  /** Null if DRBD has no quorum of its own. */
  readonly votes?: Votes | null;
  readonly devices: readonly Device[];
  readonly connections: readonly Connection[];
}

interface Device {
  readonly volume: number;
  readonly 'disk-state': string;
  /** It has no disk on purpose. */
  readonly client?: boolean;
  readonly quorum?: boolean;
  /** When it was up to date for the last time, in seconds since 1970. */
  readonly since?: number;
}

interface Connection {
  readonly 'peer-node-id'?: number;
  readonly name: string;
  readonly 'connection-state': string;
  readonly 'peer-role': string;
  readonly peer_devices: readonly PeerDevice[];
}

interface PeerDevice {
  readonly volume: number;
  readonly 'replication-state': string;
  readonly 'peer-disk-state': string;
  readonly 'peer-client'?: boolean;
  readonly 'resync-suspended'?: string;
  /** KiB that this node has, and the other one lacks, or the other way round. */
  readonly 'out-of-sync': number;
  readonly 'percent-in-sync': number;
  readonly since?: number;
  /** For how many seconds that has not changed. */
  readonly still?: number;
}

/** Seconds. Copying never rests for so long. */
const PATIENCE = 900;

/** DRBD 8.4 does not name the other node. */
const PEER = 'peer';

/** Reads what drbd-status writes. Undefined while it writes. */
export function parseDrbdStatus(
  text: string,
  cluster: ConfigurationState,
): DrbdState | undefined {
  const [now = ''] = text.split('\n', 1);
  const end = text.indexOf(`\n==> ${now}\n`);
  if (now === '' || end < 0) return undefined;
  const start = text.search(/^\[/m);
  // Before version 0.6.0, only DRBD 9 had JSON, and nobody knew who votes.
  if (start < 0) return { resources: [], isOld: true };
  const found: readonly Status[] = JSON.parse(text.slice(start, end));
  return {
    resources: found.map((status) => readResource(status, cluster)),
    isOld: found.some(({ votes }) => votes === undefined),
  };
}

function readResource(status: Status, cluster: ConfigurationState): DrbdResource {
  const { name, role, devices, connections } = status;
  const self = getLocalNodeName(cluster);
  const peers = connections.map((connection) => ({
    ...connection,
    node: nodeOf(connection.name, cluster),
  }));
  const own = devices
    .filter(({ client }) => !client)
    .map((device) => readDevice(device, status, peers, self));
  const others = peers.flatMap((peer) =>
    peer.peer_devices
      .filter((device) => !device['peer-client'])
      .map((device) => readPeerDevice(device, peer, own, status, self)),
  );
  return {
    name,
    primary: role === 'Primary',
    blocked: whyBlocked(status, self),
    copies: [...own, ...others],
    quorum: quorumOf(status, peers, self),
  };
}

/** A connection with Corosync's name of the other node. */
type Peer = Connection & { readonly node: string };

const isTarget = /^(SyncTarget|PausedSyncT|StartingSyncT|WFBitMapT|WFSyncUUID)$/;
const isSource = /^(SyncSource|PausedSyncS|StartingSyncS|WFBitMapS)$/;

function readDevice(
  { volume, 'disk-state': disk, since }: Device,
  status: Status,
  peers: readonly Peer[],
  node: string,
): Replica {
  const sources = peers.flatMap((peer) =>
    peer.peer_devices
      .filter(
        (each) => each.volume === volume && isTarget.test(each['replication-state']),
      )
      .map((each) => progressOf(each, node, peer.node)),
  );
  const isUpToDate = disk === 'UpToDate';
  // DRBD asks the others before it calls a copy up to date that was so before a restart.
  const wasUpToDate = isUpToDate || disk === 'Consistent';
  return {
    volume,
    node,
    disk,
    connection: 'local',
    complete: wasUpToDate && !knowsWriter(status) ? undefined : isUpToDate,
    since: since && 1000 * since,
    ...(!isUpToDate && sources[0]),
  };
}

/** If not, a node without a connection can have written meanwhile. */
const knowsWriter = ({ role, devices, connections, votes }: Status): boolean =>
  role === 'Primary' ||
  connections.some((each) => each['peer-role'] === 'Primary') ||
  connections.every((each) => isConnected(each) || isClient(each)) ||
  (!!votes && devices.every(({ quorum }) => quorum));

function readPeerDevice(
  device: PeerDevice,
  peer: Peer,
  own: readonly Replica[],
  status: Status,
  self: string,
): Replica {
  const { volume, 'peer-disk-state': disk, 'out-of-sync': missing, since } = device;
  // Only a primary knows: DRBD 9 forgets to clear what two others have got from it.
  const differs =
    status.role === 'Primary' &&
    missing > 0 &&
    own.some((copy) => copy.volume === volume && copy.disk === 'UpToDate');
  return {
    volume,
    node: peer.node,
    disk,
    host: peer.name === PEER ? undefined : peer.name,
    since: since && 1000 * since,
    ...(isConnected(peer)
      ? whileConnected(device, differs, status)
      : whileLost(device, peer, differs)),
    ...(isSource.test(device['replication-state']) &&
      progressOf(device, self, peer.node)),
  };
}

function whileConnected(
  { 'replication-state': replication, ...device }: PeerDevice,
  differs: boolean,
  status: Status,
): Pick<Replica, 'connection' | 'complete' | 'differing'> {
  const isUpToDate = device['peer-disk-state'] === 'UpToDate';
  // A verification finds differences, and repairs nothing.
  const isForgotten =
    differs && isUpToDate && /^(Established|Connected)$/.test(replication);
  const isComplete = isUpToDate && !isForgotten;
  return {
    connection: 'connected',
    complete: isComplete && !knowsWriter(status) ? undefined : isComplete,
    ...(isForgotten && { differing: device['out-of-sync'] }),
  };
}

function whileLost(
  { 'peer-disk-state': disk }: PeerDevice,
  connection: Connection,
  differs: boolean,
): Pick<Replica, 'connection' | 'complete'> {
  const isOld = differs || disk === 'Outdated' || disk === 'Inconsistent';
  return {
    connection: connection['connection-state'] === 'StandAlone' ? 'refused' : 'lost',
    complete: isOld ? false : undefined,
  };
}

const isConnected = (connection: Connection): boolean =>
  connection['connection-state'] === 'Connected';

const isClient = ({ peer_devices }: Connection): boolean =>
  peer_devices.every((device) => device['peer-client']);

function progressOf(
  { 'percent-in-sync': synced, 'resync-suspended': why = '', still = 0 }: PeerDevice,
  self: string,
  peer: string,
): Pick<Replica, 'synced' | 'paused' | 'pausedOn' | 'stuck'> {
  // With another reason, DRBD goes on by itself.
  const pausedOn = /user/.test(why) ? self : why === 'peer' ? peer : undefined;
  return { synced, paused: pausedOn !== undefined, pausedOn, stuck: still > PATIENCE };
}

/** Why this node cannot use the data, or could not as a primary. */
function whyBlocked(status: Status, node: string): string | undefined {
  const { role, suspended, devices, connections } = status;
  if (devices.some(({ quorum }) => quorum === false))
    return `DRBD on ${node} has no quorum`;
  if (status['force-io-failures'])
    return `programs on ${node} still use it, and get errors since it had no quorum`;
  if (role !== 'Primary') return undefined;
  const connected = connections
    .filter(isConnected)
    .flatMap((connection) => connection.peer_devices);
  const isReachable = ({ volume, 'disk-state': disk }: Device) =>
    disk === 'UpToDate' ||
    connected.some(
      (each) => each.volume === volume && each['peer-disk-state'] === 'UpToDate',
    );
  if (!devices.every(isReachable)) return `${node} reaches no complete copy`;
  return suspended ? `DRBD on ${node} has suspended it` : undefined;
}

/** Each volume can have other copies. */
function quorumOf(
  { votes, devices }: Status,
  peers: readonly Peer[],
  self: string,
): DrbdQuorum | undefined {
  if (!votes) return undefined;
  const voters = peers.filter(
    (peer) => !votes.without.includes(peer['peer-node-id'] ?? -1),
  );
  const needed = devices.flatMap(({ volume, 'disk-state': disk, client = false }) =>
    neededIn(votes, [
      {
        node: self,
        isClient: client,
        isThere: true,
        isComplete: disk === 'UpToDate',
      },
      ...voters.flatMap((peer) =>
        peer.peer_devices
          .filter((each) => each.volume === volume)
          .map((each) => ({
            node: peer.node,
            isClient: each['peer-client'] ?? false,
            isThere: isConnected(peer),
            isComplete: each['peer-disk-state'] === 'UpToDate',
          })),
      ),
    ]),
  );
  const lost = voters.filter((peer) => !isConnected(peer)).map(({ node }) => node);
  return { needed: [...new Set(needed)], lost };
}

/** DRBD has the names of the hosts, perhaps without their domain. */
function nodeOf(host: string, { configuration, localId }: ConfigurationState): string {
  const nodes = configuration?.nodes ?? [];
  const others = nodes.filter(({ id }) => id !== localId);
  if (host === PEER)
    return others.length === 1 ? `${others[0]?.name}` : 'the other node';
  const short = (name: string) => name.toLowerCase().replace(/\..*/, '');
  const found =
    nodes.find(({ name }) => name === host) ??
    nodes.find(({ name }) => short(name) === short(host));
  return found?.name ?? host;
}
