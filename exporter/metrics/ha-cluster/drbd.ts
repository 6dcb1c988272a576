import { closeSync, fstatSync, openSync } from 'node:fs';
import type { DrbdsetupResourceJson } from '../../collectors/drbd/helper-output.ts';
import { MAX_FILE_AGE_MS } from '../../collectors/drbd/reader.ts';
import {
  forEachResourceInDrbdStatusFile,
  readDrbdStatusFileFrame,
} from '../../collectors/drbd/status-file.ts';
import {
  type AddSeries,
  collectSeries,
  type SamplesByMetric,
  type Subsystem,
  type SubsystemMetric,
} from './subsystem.ts';

const describeVolume = (help: string, ...labelNames: string[]): SubsystemMetric => ({
  help,
  labelNames: ['resource', 'volume', ...labelNames],
});
const describePeer = (help: string, ...labelNames: string[]): SubsystemMetric =>
  describeVolume(help, 'peer_node_id', ...labelNames);

const METRICS: Subsystem['metrics'] = {
  resources: describeVolume('A local volume. Always 1.', 'role', 'disk_state'),
  quorum: describeVolume('1 if the volume has DRBD quorum, else 0.'),
  written: describeVolume('Data written to the local disk, in KiB.'),
  read: describeVolume('Data read from the local disk, in KiB.'),
  al_writes: describeVolume('Number of updates of the activity log.'),
  bm_writes: describeVolume('Number of updates of the bitmap.'),
  upper_pending: describeVolume('Number of open requests to DRBD.'),
  lower_pending: describeVolume('Number of open requests to the local disk.'),
  connections: describePeer(
    'A volume on a peer. Always 1.',
    'peer_role',
    'peer_disk_state',
  ),
  connections_sync: describePeer('Part of the volume that is in sync, in percent.'),
  connections_received: describePeer('Data received from the peer, in KiB.'),
  connections_sent: describePeer('Data sent to the peer, in KiB.'),
  connections_pending: describePeer('Number of open requests to the peer.'),
  connections_unacked: describePeer('Number of open requests from the peer.'),
};

interface ParsedFile {
  /** When the helper wrote the file, as Unix time in seconds. */
  readonly timestamp: string;
  readonly samples: SamplesByMetric | undefined;
}

/**
 * Creates the metrics `ha_cluster_drbd_*`. The snapshot omits DRBD's ever-changing I/O counters,
 * so these come from the file of drbd-status, once the collector has accepted that file.
 */
export function createDrbdSubsystem(statusFile: string): Subsystem {
  let last: ParsedFile | undefined;
  return {
    name: 'drbd',
    collector: 'drbd',
    metrics: METRICS,
    isExpected: ({ drbd }) => drbd.isInstalled !== false,
    read({ drbd }) {
      if (drbd.status === undefined) return undefined;
      try {
        last = parseIfChanged(statusFile, last);
      } catch {
        // The helper is overwriting the file, so the last result applies until it is stale.
      }
      const ageMs = Date.now() - 1000 * Number(last?.timestamp);
      return ageMs <= MAX_FILE_AGE_MS ? last?.samples : undefined;
    },
  };
}

/** Parses the file, or returns `last` if the file is unchanged or incomplete. */
function parseIfChanged(
  path: string,
  last: ParsedFile | undefined,
): ParsedFile | undefined {
  const descriptor = openSync(path, 'r');
  try {
    const { size } = fstatSync(descriptor);
    const frame = readDrbdStatusFileFrame(descriptor, size);
    if (frame === undefined || frame.timestamp === last?.timestamp) return last;
    const samples = collectSeries((add) =>
      forEachResourceInDrbdStatusFile(descriptor, frame, (each) =>
        addResource(each, add),
      ),
    );
    const timestamp = readDrbdStatusFileFrame(descriptor, size)?.timestamp;
    return timestamp === frame.timestamp ? { timestamp, samples } : last;
  } finally {
    closeSync(descriptor);
  }
}

function addResource(
  { name: resource, role, devices, connections }: DrbdsetupResourceJson,
  add: AddSeries,
): void {
  for (const device of devices) {
    const labels = { resource, volume: device.volume };
    const diskState = device['disk-state'].toLowerCase();
    add('resources', { ...labels, role, disk_state: diskState }, 1);
    add('quorum', labels, device.quorum);
    add('written', labels, device.written);
    add('read', labels, device.read);
    add('al_writes', labels, device['al-writes']);
    add('bm_writes', labels, device['bm-writes']);
    add('upper_pending', labels, device['upper-pending']);
    add('lower_pending', labels, device['lower-pending']);
  }
  for (const peer of connections)
    for (const device of peer.peer_devices) {
      const labels = {
        resource,
        volume: device.volume,
        peer_node_id: peer['peer-node-id'] ?? '',
      };
      const states = {
        peer_role: peer['peer-role'],
        peer_disk_state: device['peer-disk-state'].toLowerCase(),
      };
      add('connections', { ...labels, ...states }, 1);
      add('connections_sync', labels, device['percent-in-sync']);
      add('connections_received', labels, device.received);
      add('connections_sent', labels, device.sent);
      add('connections_pending', labels, device.pending);
      add('connections_unacked', labels, device.unacked);
    }
}
