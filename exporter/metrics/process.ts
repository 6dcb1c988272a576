import { readdirSync } from 'node:fs';
import type { CorosyncState } from '../collectors/corosync/state.ts';
import type { Metrics } from '../model/legacy-report.ts';
import { version } from '../util/version.ts';

/** What does the exporter itself cost? */
export function metrics({ simulated }: CorosyncState): Metrics {
  const { user, system } = process.cpuUsage();
  return {
    corosync_exporter_build_info: [
      'The version of the exporter and of Node.js. Always 1.',
      [[{ version, node_version: process.versions.node }, 1]],
    ],
    corosync_exporter_simulated: [
      '1 if the exporter shows the cluster of --demo, else 0.',
      simulated,
    ],
    process_cpu_seconds_total: [
      'CPU time that the exporter used.',
      (user + system) / 1e6,
    ],
    process_resident_memory_bytes: [
      'Resident memory of the exporter.',
      process.memoryUsage.rss(),
    ],
    process_start_time_seconds: [
      'When the exporter started, in seconds since 1970.',
      performance.timeOrigin / 1000,
    ],
    process_open_fds: [
      'Open file descriptors of the exporter.',
      readdirSync('/proc/self/fd').length,
    ],
  };
}
