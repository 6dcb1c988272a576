import { copyFileSync, writeFileSync } from 'node:fs';
import fc from 'fast-check';
import { expect, test } from 'vitest';
import { ProxmoxHaStatusReader } from '../../../exporter/collectors/proxmox/reader.ts';
import type { ProxmoxState } from '../../../exporter/collectors/proxmox/state.ts';
import { scaleRuns } from '../../support/quick-run.ts';
import { assessState, file, formatHelperOutput, started, status } from './pve.ts';

test('malformed files are either parsed or reported as unresponsive, and never throw', () => {
  const names = [
    ...Object.keys(status({})),
    'ha/resources.cfg',
    'storage.cfg',
    'mapping/pci.cfg',
    'mapping/directory.cfg',
    'ha/fence.cfg',
    '100.conf',
  ];
  const fragments =
    '{|}|[]|null|"node1"|:|,|\n|\t|vm: 100|nodes |scsi0: tank:1|__proto__'.split('|');
  const valid = status({
    'vm:100': started('node3'),
    '"><b>': { node: 'ü', state: 'error' },
  });
  const text = fc.array(fc.constantFrom(...fragments)).map((all) => all.join(''));
  const property = fc.property(
    fc.array(fc.tuple(fc.constantFrom(...names), text)),
    (parts) => {
      writeFileSync(
        file,
        formatHelperOutput({ ...valid, ...Object.fromEntries(parts) }),
      );
      const state = new ProxmoxHaStatusReader(file).read([1, 2]);
      if (typeof state === 'object') assessState(state, true);
      else expect(state).toBe('silent');
    },
  );
  fc.assert(property, { seed: 1, numRuns: scaleRuns(300) });
});

// An exporter in a container can be newer than the helper on its host.
test('the output of the helper of release 0.4.0 is understood', () => {
  copyFileSync('test/collectors/proxmox/proxmox-0.4.0', file);
  const { services, problems } = assessState(
    new ProxmoxHaStatusReader(file).read([1, 2, 3]) as ProxmoxState,
    true,
  );
  expect(
    services.map(({ names, status }) => [names[0], status.text, status.reason]),
  ).toEqual([
    ['vm:100', 'can fail over', undefined],
    ['vm:101', 'cannot fail over', 'ide2 is on tank, a local storage'],
    ['ct:102', 'in the error state', expect.stringContaining('state error')],
    ['vm:103', 'can fail over', undefined],
  ]);
  expect(problems).toMatchObject([
    {
      check: { id: 'ProxmoxGuestQueued' },
      labels: { guest: 'vm:104' },
      severity: 'info',
    },
    { check: { id: 'ProxmoxFailoverNotReady' }, labels: { guest: 'vm:101' } },
    { check: { id: 'ProxmoxGuestDown' }, labels: { guest: 'ct:102' } },
  ]);
});
