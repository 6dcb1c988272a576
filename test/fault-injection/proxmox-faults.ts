import { setTimeout as sleep } from 'node:timers/promises';
import { bootNodes, cutPower } from '../lab/cluster-stack.ts';
import { rebootCleanly } from './actions.ts';
import type { Fault } from './fault.ts';

/** Faults of Proxmox VE guests and the HA manager, and planned work on such clusters. */
export const proxmoxFaults = {
  guestInError: {
    name: 'a Proxmox VE guest is in the error state',
    proxmox: true,
    requiredAlerts: ['ProxmoxGuestDown vm:102'],
    firesWithinSeconds: 420,
    inject: ({ haManager }) => haManager.set('vm:102', { state: 'error' }),
    repair: ({ haManager }) =>
      haManager.set('vm:102', { state: 'started', running: 1 }),
  },
  guestPaused: {
    name: 'a Proxmox VE guest is paused because its storage is full',
    proxmox: true,
    requiredAlerts: ['ProxmoxGuestDown vm:102'],
    firesWithinSeconds: 420,
    inject({ haManager }) {
      Object.assign(haManager.conditions, {
        101: 'running',
        102: 'io-error',
        103: 'running',
      });
    },
    repair({ haManager }) {
      haManager.conditions[102] = 'running';
    },
  },
  guestWithPciDevice: {
    name: 'a Proxmox VE guest uses a PCI device of its node',
    proxmox: true,
    overrides: { ProxmoxFailoverNotReady: '2m' },
    requiredAlerts: ['ProxmoxFailoverNotReady vm:102'],
    firesWithinSeconds: 300,
    inject: ({ haManager }) =>
      haManager.write('nodes/node2/qemu-server/102.conf', 'hostpci0: 0000:01:00.0\n'),
    repair: ({ haManager }) => haManager.write('nodes/node2/qemu-server/102.conf', ''),
  },
  haManagerDead: {
    name: 'the HA manager of Proxmox VE has stopped',
    proxmox: true,
    overrides: { ProxmoxHaDown: '2m' },
    requiredAlerts: ['ProxmoxHaDown'],
    firesWithinSeconds: 300,
    inject({ haManager }) {
      haManager.alive = false;
    },
    repair({ haManager }) {
      haManager.alive = true;
    },
  },
  forgottenMaintenance: {
    name: 'a Proxmox VE node is left in maintenance',
    proxmox: true,
    overrides: { ProxmoxMaintenance: '2m' },
    requiredAlerts: ['ProxmoxMaintenance node3'],
    firesWithinSeconds: 300,
    inject({ haManager }) {
      haManager.nodes.node3 = 'maintenance';
      haManager.set('vm:103', { node: 'node1' });
    },
    repair({ haManager }) {
      haManager.nodes.node3 = 'online';
      haManager.set('vm:103', { node: 'node3' });
    },
  },
  nodeCrash: {
    name: 'a Proxmox VE node crashes, and its guest is recovered after two minutes',
    proxmox: true,
    requiredAlerts: ['CorosyncNodeVanished node3'],
    firesWithinSeconds: 120,
    async inject(site) {
      const { haManager } = site;
      await cutPower(site, 3);
      haManager.nodes.node3 = 'unknown';
      await sleep(60_000);
      haManager.nodes.node3 = 'fence';
      haManager.set('vm:103', { state: 'fence' });
      await sleep(60_000);
      haManager.set('vm:103', { state: 'started', node: 'node1' });
      await sleep(30_000);
      await bootNodes(site, 3);
      haManager.nodes.node3 = 'online';
    },
  },
  plannedMaintenance: {
    name: 'planned: a Proxmox VE node is put in maintenance and rebooted',
    proxmox: true,
    requiredAlerts: [],
    async inject(site) {
      const { haManager } = site;
      haManager.nodes.node3 = 'maintenance';
      haManager.set('vm:103', { node: 'node1' });
      await sleep(30_000);
      await rebootCleanly(site, 3, 60);
      haManager.nodes.node3 = 'online';
      await sleep(30_000);
      haManager.set('vm:103', { node: 'node3' });
    },
  },
} satisfies Record<string, Fault>;
