import { expect, test } from 'vitest';
import { parseGuestConfig } from '../../../exporter/collectors/proxmox/parse/guest-config.ts';

test('the properties of a device can be in any order', () => {
  const parseValues = (text: string) =>
    parseGuestConfig(text).map(({ values }) => values);
  const disk = [['tank:vm-1-disk-0']];
  expect(parseValues('scsi0: tank:vm-1-disk-0,size=8G')).toEqual(disk);
  expect(parseValues('scsi0: cache=none,file=tank:vm-1-disk-0,size=8G')).toEqual(disk);
  expect(parseGuestConfig('hostpci0: legacy-igd=1,mapping=gpu,pcie=1')).toMatchObject([
    { name: 'hostpci0', kind: 'hostpci', mapping: 'gpu' },
  ]);
});
