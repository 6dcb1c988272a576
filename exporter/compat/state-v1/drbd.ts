import type {
  BlockedIoReason,
  CorosyncStateWithDrbd,
  DrbdResource,
  VolumeReplica,
} from '../../collectors/drbd/state.ts';

const CONNECTIONS_V1: Readonly<Record<VolumeReplica['connection'], string>> = {
  local: 'local',
  connected: 'connected',
  disconnected: 'lost',
  standAlone: 'refused',
};

/** Returns the DRBD part of /api/v1/state, with the keys and values of release 0.6.0. */
export function serializeDrbdForApiV1({
  drbd: reading,
}: CorosyncStateWithDrbd): object {
  const drbd = reading.status;
  if (!drbd) return { drbd: reading.noStatusReason ?? 'absent' };
  const resources = drbd.resources.map((each) =>
    serializeResource(each, drbd.localNode),
  );
  return { drbd: { resources, isOld: drbd.isHelperOutdated } };
}

const serializeResource = (
  { name, isPrimary, ioBlocker, replicas, quorum }: DrbdResource,
  localNode: string,
): object => ({
  name,
  primary: isPrimary,
  blocked: ioBlocker && serializeIoBlocker(ioBlocker, localNode),
  copies: replicas.map(serializeReplica),
  quorum: quorum && { needed: quorum.requiredNodes, lost: quorum.disconnectedVoters },
});

const serializeIoBlocker = (blocker: BlockedIoReason, node: string): string =>
  ({
    noQuorum: `DRBD on ${node} has no quorum`,
    forcedIoFailures: `programs on ${node} still use it, and get errors since it had no quorum`,
    noData: `${node} reaches no complete copy`,
    suspended: `DRBD on ${node} has suspended it`,
  })[blocker];

const serializeReplica = (replica: VolumeReplica): object => ({
  volume: replica.volume,
  node: replica.node,
  disk: replica.diskState,
  host: replica.peerName,
  since: replica.staleSinceMs,
  connection: CONNECTIONS_V1[replica.connection],
  complete: replica.isUpToDate,
  differing: replica.mismatchKiB,
  synced: replica.resync?.percentInSync,
  paused: replica.resync && replica.resync.pausedOn !== undefined,
  pausedOn: replica.resync?.pausedOn,
  stuck: replica.resync?.isStalled,
});
