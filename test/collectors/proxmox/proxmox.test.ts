import { copyFileSync, writeFileSync } from 'node:fs';
import fc from 'fast-check';
import { expect, test } from 'vitest';
import { ProxmoxReader } from '../../../exporter/collectors/proxmox/reader.ts';
import { managerOf } from '../../../exporter/collectors/proxmox/services.ts';
import type { ProxmoxState } from '../../../exporter/collectors/proxmox/state.ts';
import { file, started, status, textOf } from './pve.ts';

test('any text in the file is read, or is no answer', () => {
  const names = [
    ...Object.keys(status({})),
    'ha/resources.cfg',
    'storage.cfg',
    'mapping/pci.cfg',
    'mapping/directory.cfg',
    'ha/fence.cfg',
    '100.conf',
  ];
  const values =
    '{|}|[]|null|"node1"|:|,|\n|\t|vm: 100|nodes |scsi0: tank:1|__proto__'.split('|');
  const valid = status({
    'vm:100': started('node3'),
    '"><b>': { node: 'ü', state: 'error' },
  });
  const text = fc.array(fc.constantFrom(...values)).map((all) => all.join(''));
  const property = fc.property(
    fc.array(fc.tuple(fc.constantFrom(...names), text)),
    (parts) => {
      writeFileSync(file, textOf({ ...valid, ...Object.fromEntries(parts) }));
      const state = new ProxmoxReader(file).read([1, 2]);
      if (typeof state === 'object') managerOf(state, () => ({ quorate: true }));
      else expect(state).toBe('silent');
    },
  );
  fc.assert(property, { seed: 1, numRuns: 300 });
});

test('a file of version 0.4.0 is understood, as in a container', () => {
  copyFileSync('test/collectors/proxmox/proxmox-0.4.0', file);
  const state = new ProxmoxReader(file).read([1, 2, 3]) as ProxmoxState;
  const { services, problems } = managerOf(state, () => ({ quorate: true, lost: [] }));
  expect(
    services.map(({ names: [name], status: fate }) => [name, fate.text, fate.reason]),
  ).toEqual([
    ['vm:100', 'would run again', undefined],
    ['vm:101', 'would not run again', 'ide2 is on tank, a local storage'],
    ['ct:102', 'in error', 'the HA manager has given up on it'],
    ['vm:103', 'would run again', undefined],
  ]);
  expect(problems).toMatchObject([{ about: 'vm:104', severity: 'info' }]);
});
