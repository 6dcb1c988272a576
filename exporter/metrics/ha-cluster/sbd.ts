import { collectSeries, type Subsystem } from './subsystem.ts';

/** The metrics `ha_cluster_sbd_*`. The timeouts are on the devices, which only root can read. */
export const sbdSubsystem: Subsystem = {
  name: 'sbd',
  collector: 'pacemaker',
  metrics: {
    devices: {
      help: 'An SBD device, with the status healthy or unhealthy. Always 1.',
      labelNames: ['device', 'status'],
    },
  },
  isExpected: ({ sbd = [] }) => sbd.length > 0,
  read: ({ sbd = [] }) =>
    collectSeries((add) => {
      for (const { device, up } of sbd)
        add('devices', { device, status: up ? 'healthy' : 'unhealthy' }, 1);
    }),
};
