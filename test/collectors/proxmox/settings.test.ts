import { expect, test } from 'vitest';
import { settingsIn } from '../../../exporter/collectors/proxmox/parse/ha-config.ts';

test('guests keep their own settings, whatever the nodes are called', () => {
  const resources = 'vm: 10\n\tstate stopped\n\nvm: 101\n\tstate started\n';
  const settings = settingsIn(new Map([['ha/resources.cfg', resources]]));
  expect([
    settings.of('vm:10', '1pve').wanted,
    settings.of('vm:101', 'pve').wanted,
  ]).toEqual(['stopped', 'started']);
});
