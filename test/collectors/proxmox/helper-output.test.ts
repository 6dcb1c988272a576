import { writeFileSync } from 'node:fs';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { ProxmoxHaStatusReader } from '../../../exporter/collectors/proxmox/reader.ts';
import { scaleRuns } from '../../support/quick-run.ts';
import { assessState, file, formatHelperOutput, started, status } from './pve.ts';

test('malformed files are either parsed or reported as unresponsive, and never throw', async () => {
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
  await fc.assert(property, { seed: 1, numRuns: scaleRuns(300) });
});
