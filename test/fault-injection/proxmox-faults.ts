import { setTimeout as sleep } from 'node:timers/promises';
import { boot, cutPower } from '../lab/site.ts';
import { rebootCleanly } from './actions.ts';
import type { Fault } from './fault.ts';

/** Faults of Proxmox VE guests and the HA manager, and planned work on such clusters. */
export const proxmoxFaults = {
  guestInError: {
    name: 'a Proxmox VE guest is in the error state',
    guests: true,
    requiredAlerts: ['ProxmoxGuestDown vm:102'],
    firesWithinSeconds: 420,
    inject: ({ ha }) => ha.set('vm:102', { state: 'error' }),
    repair: ({ ha }) => ha.set('vm:102', { state: 'started', running: 1 }),
  },
  guestPaused: {
    name: 'a Proxmox VE guest is paused because its storage is full',
    guests: true,
    requiredAlerts: ['ProxmoxGuestDown vm:102'],
    firesWithinSeconds: 420,
    inject({ ha }) {
      Object.assign(ha.conditions, { 101: 'running', 102: 'io-error', 103: 'running' });
    },
    repair({ ha }) {
      ha.conditions[102] = 'running';
    },
  },
  guestWithPciDevice: {
    name: 'a Proxmox VE guest uses a PCI device of its node',
    guests: true,
    overrides: { ProxmoxFailoverNotReady: '2m' },
    requiredAlerts: ['ProxmoxFailoverNotReady vm:102'],
    firesWithinSeconds: 300,
    inject: ({ ha }) =>
      ha.write('nodes/node2/qemu-server/102.conf', 'hostpci0: 0000:01:00.0\n'),
    repair: ({ ha }) => ha.write('nodes/node2/qemu-server/102.conf', ''),
  },
  haManagerDead: {
    name: 'the HA manager of Proxmox VE has stopped',
    guests: true,
    overrides: { ProxmoxHaDown: '2m' },
    requiredAlerts: ['ProxmoxHaDown'],
    firesWithinSeconds: 300,
    inject({ ha }) {
      ha.alive = false;
    },
    repair({ ha }) {
      ha.alive = true;
    },
  },
  forgottenMaintenance: {
    name: 'a Proxmox VE node is left in maintenance',
    guests: true,
    overrides: { ProxmoxMaintenance: '2m' },
    requiredAlerts: ['ProxmoxMaintenance node3'],
    firesWithinSeconds: 300,
    inject({ ha }) {
      ha.nodes.node3 = 'maintenance';
      ha.set('vm:103', { node: 'node1' });
    },
    repair({ ha }) {
      ha.nodes.node3 = 'online';
      ha.set('vm:103', { node: 'node3' });
    },
  },
  nodeCrash: {
    name: 'a Proxmox VE node crashes, and its guest is recovered after two minutes',
    guests: true,
    requiredAlerts: ['CorosyncNodeVanished node3'],
    firesWithinSeconds: 120,
    async inject(site) {
      const { ha } = site;
      await cutPower(site, 3);
      ha.nodes.node3 = 'unknown';
      await sleep(60_000);
      ha.nodes.node3 = 'fence';
      ha.set('vm:103', { state: 'fence' });
      await sleep(60_000);
      ha.set('vm:103', { state: 'started', node: 'node1' });
      await sleep(30_000);
      await boot(site, 3);
      ha.nodes.node3 = 'online';
    },
  },
  plannedMaintenance: {
    name: 'planned: a Proxmox VE node is put in maintenance and rebooted',
    guests: true,
    requiredAlerts: [],
    async inject(site) {
      const { ha } = site;
      ha.nodes.node3 = 'maintenance';
      ha.set('vm:103', { node: 'node1' });
      await sleep(30_000);
      await rebootCleanly(site, 3, 60);
      ha.nodes.node3 = 'online';
      await sleep(30_000);
      ha.set('vm:103', { node: 'node3' });
    },
  },
} satisfies Record<string, Fault>;
