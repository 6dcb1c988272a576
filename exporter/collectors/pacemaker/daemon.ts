import type { MonitoredDaemonDescriptor } from '../daemon.ts';

/** Pacemaker's name, the CPG group of its controller, and its systemd units. */
export const PACEMAKER_DAEMON_IDENTIFIERS: MonitoredDaemonDescriptor = {
  name: 'Pacemaker',
  group: 'crmd',
  service: 'pacemaker',
  helper: 'corosync-exporter-pacemaker',
};
