import type {
  DrbdsetupConnectionJson,
  DrbdsetupDeviceJson,
  DrbdsetupPeerDeviceJson,
  DrbdsetupResourceJson,
} from './helper-output.ts';
import { DRBD8_PEER_PLACEHOLDER_NAME } from './node-names.ts';
import { type DrbdQuorumVoter, findNodesRequiredForQuorum } from './quorum.ts';
import { groupByVolume } from './replicas.ts';
import type {
  BlockedIoReason,
  DrbdQuorumRequirement,
  DrbdResource,
  ResyncProgress,
  VolumeReplica,
} from './state.ts';

/**
 * The time without progress after which a resync is considered stalled. A working resync
 * never pauses this long.
 */
const STALLED_RESYNC_SECONDS = 900;

/** The replication states in which the local node receives a resync. */
const SYNC_TARGET_STATES: ReadonlySet<string> = new Set([
  'SyncTarget',
  'PausedSyncT',
  'StartingSyncT',
  'WFBitMapT',
  'WFSyncUUID',
]);

/** The replication states in which the local node sends a resync. */
const SYNC_SOURCE_STATES: ReadonlySet<string> = new Set([
  'SyncSource',
  'PausedSyncS',
  'StartingSyncS',
  'WFBitMapS',
]);

/** The replication states without a resync or verification, in DRBD 9 and 8.4. */
const IDLE_STATES: ReadonlySet<string> = new Set(['Established', 'Connected']);

/** One volume on a peer, together with its connection and the peer's node name. */
interface PeerVolume {
  readonly volume: number;
  readonly node: string;
  readonly device: DrbdsetupPeerDeviceJson;
  readonly connection: DrbdsetupConnectionJson;
}

/**
 * The status of one DRBD resource, and the facts derived from it that are needed to parse
 * each of its replicas.
 */
interface ResourceContext {
  readonly status: DrbdsetupResourceJson;
  readonly localNode: string;
  readonly peersByVolume: ReadonlyMap<number, readonly PeerVolume[]>;
  /** A disconnected node may have written, so even an UpToDate replica may be stale. */
  readonly mayHaveMissedWrites: boolean;
}

/**
 * Parses one resource in the output of drbd-status, and throws if it is malformed.
 * `resolvePeer` maps the host name of a peer to its node name.
 */
export function parseDrbdResource(
  status: DrbdsetupResourceJson,
  localNode: string,
  resolvePeer: (host: string) => string,
): DrbdResource {
  const peers: PeerVolume[] = [];
  for (const connection of status.connections) {
    const node = resolvePeer(connection.name);
    for (const device of connection.peer_devices)
      peers.push({ volume: device.volume, node, device, connection });
  }
  const context: ResourceContext = {
    status,
    localNode,
    peersByVolume: groupByVolume(peers),
    mayHaveMissedWrites: !canRuleOutUnseenWrites(status),
  };

  const replicas: VolumeReplica[] = [];
  const upToDateVolumes = new Set<number>();
  for (const device of status.devices) {
    if (device.client) continue;
    replicas.push(parseLocalReplica(device, context));
    if (device['disk-state'] === 'UpToDate') upToDateVolumes.add(device.volume);
  }
  for (const peer of peers)
    if (!peer.device['peer-client'])
      replicas.push(parsePeerReplica(peer, upToDateVolumes.has(peer.volume), context));

  return {
    name: status.name,
    isPrimary: status.role === 'Primary',
    ioBlocker: findIoBlocker(context),
    replicas,
    quorum: assessQuorum(context, resolvePeer),
  };
}

const isConnected = (connection: DrbdsetupConnectionJson): boolean =>
  connection['connection-state'] === 'Connected';

const isClient = (connection: DrbdsetupConnectionJson): boolean =>
  connection.peer_devices.every((device) => device['peer-client']);

/** Whether the local node knows that no disconnected node has written to the resource. */
function canRuleOutUnseenWrites({
  role,
  connections,
  devices,
  votes,
}: DrbdsetupResourceJson): boolean {
  const isQuorate = devices.every(({ quorum }) => quorum);
  const disconnected = connections.filter((peer) => !isConnected(peer));
  // A primary keeps its role without quorum, while the majority can have another one.
  const isOutvoted =
    !!votes && !isQuorate && 2 * disconnected.length > connections.length + 1;
  const seesPrimary =
    role === 'Primary' || connections.some((peer) => peer['peer-role'] === 'Primary');
  return (
    (seesPrimary && !isOutvoted) ||
    disconnected.every(isClient) ||
    (!!votes && isQuorate)
  );
}

/**
 * Whether the out-of-sync counters of a volume show writes that the peers lack. DRBD 9 does not clear
 * the counter between two secondaries for blocks that both have received from the primary. So a
 * secondary believes it only if it has refused, and is ahead of, every peer that it cannot see:
 * even a diskless one can be the primary.
 */
function areCountersReliable(
  volume: number,
  { status, peersByVolume, mayHaveMissedWrites }: ResourceContext,
): boolean {
  if (status.role === 'Primary') return !mayHaveMissedWrites;
  if (!mayHaveMissedWrites || status.votes) return false;
  return (peersByVolume.get(volume) ?? []).every(
    ({ connection, device }) =>
      isConnected(connection) ||
      (classifyConnection(connection) === 'standAlone' && device['out-of-sync'] > 0),
  );
}

function parseLocalReplica(
  { volume, 'disk-state': diskState, since }: DrbdsetupDeviceJson,
  { localNode, peersByVolume, mayHaveMissedWrites }: ResourceContext,
): VolumeReplica {
  const isUpToDate = diskState === 'UpToDate';
  // After a restart, a disk that was UpToDate is Consistent until DRBD has asked the peers.
  const wasUpToDate = isUpToDate || diskState === 'Consistent';
  const source = isUpToDate
    ? undefined
    : peersByVolume
        .get(volume)
        ?.find(({ device }) => SYNC_TARGET_STATES.has(device['replication-state']));
  return {
    volume,
    node: localNode,
    diskState,
    connection: 'local',
    isUpToDate: wasUpToDate && mayHaveMissedWrites ? undefined : isUpToDate,
    staleSinceMs: since && 1000 * since,
    resync: source && parseResync(source, localNode),
  };
}

function parsePeerReplica(
  peer: PeerVolume,
  isLocalUpToDate: boolean,
  context: ResourceContext,
): VolumeReplica {
  const { status, localNode, mayHaveMissedWrites } = context;
  const { volume, node, device, connection } = peer;
  const { 'peer-disk-state': diskState, 'replication-state': replication } = device;
  const isOutOfSync =
    isLocalUpToDate &&
    device['out-of-sync'] > 0 &&
    areCountersReliable(volume, context);
  // An online verification marks blocks as out of sync, but does not repair them.
  const hasMismatch =
    isOutOfSync &&
    status.role === 'Primary' &&
    isConnected(connection) &&
    diskState === 'UpToDate' &&
    IDLE_STATES.has(replication);
  const isKnownStale = isConnected(connection)
    ? hasMismatch || diskState !== 'UpToDate'
    : isOutOfSync || diskState === 'Outdated' || diskState === 'Inconsistent';
  const isUncertain = mayHaveMissedWrites || !isConnected(connection);
  return {
    volume,
    node,
    diskState,
    connection: classifyConnection(connection),
    isUpToDate: isUncertain && !isKnownStale ? undefined : !isKnownStale,
    staleSinceMs: device.since && 1000 * device.since,
    resync: SYNC_SOURCE_STATES.has(replication)
      ? parseResync(peer, localNode)
      : undefined,
    mismatchKiB: hasMismatch ? device['out-of-sync'] : undefined,
    peerName:
      connection.name === DRBD8_PEER_PLACEHOLDER_NAME ? undefined : connection.name,
  };
}

function classifyConnection(
  connection: DrbdsetupConnectionJson,
): VolumeReplica['connection'] {
  if (isConnected(connection)) return 'connected';
  return connection['connection-state'] === 'StandAlone'
    ? 'standAlone'
    : 'disconnected';
}

function parseResync({ device, node }: PeerVolume, localNode: string): ResyncProgress {
  const isPaused = device['replication-state'].startsWith('Paused');
  const reasons = device['resync-suspended'] ?? '';
  const pausedByPeer = reasons === 'peer' ? node : undefined;
  return {
    percentInSync: device['percent-in-sync'],
    isPaused,
    pausedOn: reasons.includes('user') ? localNode : pausedByPeer,
    isStalled: !isPaused && (device.still ?? 0) > STALLED_RESYNC_SECONDS,
  };
}

function findIoBlocker({
  status,
  peersByVolume,
}: ResourceContext): BlockedIoReason | undefined {
  if (status.devices.some(({ quorum }) => quorum === false)) return 'noQuorum';
  if (status['force-io-failures']) return 'forcedIoFailures';
  if (status.role !== 'Primary') return undefined;
  const canServe = ({ device, connection }: PeerVolume): boolean =>
    isConnected(connection) && device['peer-disk-state'] === 'UpToDate';
  const hasData = status.devices.every(
    (device) =>
      device['disk-state'] === 'UpToDate' ||
      peersByVolume.get(device.volume)?.some(canServe),
  );
  if (!hasData) return 'noData';
  return status.suspended ? 'suspended' : undefined;
}

function assessQuorum(
  { status, localNode, peersByVolume }: ResourceContext,
  resolvePeer: (host: string) => string,
): DrbdQuorumRequirement | undefined {
  const { votes: settings, devices, connections } = status;
  if (!settings) return undefined;
  const hasVote = (connection: DrbdsetupConnectionJson): boolean =>
    !settings.without.includes(connection['peer-node-id'] ?? -1);
  const requiredNodes = new Set<string>();
  // The volumes of one resource can have their replicas on different nodes.
  for (const { volume, 'disk-state': diskState, client = false } of devices) {
    const local: DrbdQuorumVoter = {
      node: localNode,
      isClient: client,
      isReachable: true,
      isUpToDate: diskState === 'UpToDate',
    };
    const peers = (peersByVolume.get(volume) ?? [])
      .filter(({ connection }) => hasVote(connection))
      .map(toVoter);
    // A node that counts only its own vote, as at a remote site with `allow-remote-read no`,
    // has no quorum in common with its peers.
    if (peers.length === 0 && connections.length > 0) continue;
    for (const node of findNodesRequiredForQuorum(settings, [local, ...peers]))
      requiredNodes.add(node);
  }
  return {
    requiredNodes: [...requiredNodes],
    disconnectedVoters: connections
      .filter((connection) => hasVote(connection) && !isConnected(connection))
      .map(({ name }) => resolvePeer(name)),
  };
}

const toVoter = ({ node, device, connection }: PeerVolume): DrbdQuorumVoter => ({
  node,
  isClient: device['peer-client'] ?? false,
  isReachable: isConnected(connection),
  isUpToDate: device['peer-disk-state'] === 'UpToDate',
});
