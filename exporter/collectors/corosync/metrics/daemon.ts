import type { MetricDefinition } from '../../../model/metric.ts';
import type { CorosyncState } from '../../state.ts';

/** The metrics about the health of the local Corosync process. */
export const corosyncDaemonMetrics: readonly MetricDefinition<CorosyncState>[] = [
  {
    name: 'corosync_up',
    type: 'gauge',
    help: '1 if Corosync responded during this scrape, else 0.',
    read: ({ up }) => up,
  },
  {
    name: 'corosync_down_seconds',
    type: 'gauge',
    help: 'Seconds since Corosync stopped, or since its last response if it is frozen; 0 while it responds.',
    read: ({ downSeconds }) => downSeconds,
  },
  {
    name: 'corosync_sync_in_progress',
    type: 'gauge',
    help: '1 while a membership change is in progress, else 0.',
    read: ({ up, syncing }) => (up ? syncing : undefined),
  },
  {
    name: 'corosync_blocked_seconds_total',
    type: 'counter',
    help: 'Seconds in which the local Corosync waited for the token for over half of its timeout, formed a membership, or synchronized; no second counts twice.',
    read: ({ blockedSeconds }) => blockedSeconds,
  },
  {
    name: 'corosync_state_dir_writable',
    type: 'gauge',
    help: '1 if Corosync can write to its state directory, else 0, in which case it exits at the next membership change.',
    read: ({ isStateDirWritable }) => isStateDirWritable,
  },
];
