import { expect, test } from 'vitest';
import { parseHaConfig } from '../../../exporter/collectors/proxmox/parse/ha-config.ts';

test('the settings cache does not confuse vm:10 on 1pve with vm:101 on pve', () => {
  const resources = 'vm: 10\n\tstate stopped\n\nvm: 101\n\tstate started\n';
  const config = parseHaConfig(new Map([['ha/resources.cfg', resources]]));
  expect([
    config.getGuestSettings('vm:10', '1pve').requestedState,
    config.getGuestSettings('vm:101', 'pve').requestedState,
  ]).toEqual(['stopped', 'started']);
});
