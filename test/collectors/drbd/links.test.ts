import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { parseStatus } from '../../../exporter/collectors/pacemaker/parse/crm-mon.ts';
import { describeResourceManagers } from '../../../exporter/health/resource-managers.ts';
import { read as readFrom, start } from '../../helpers/proxmox-status.ts';
import { started, status } from '../proxmox/pve.ts';
import { json, read, resourceOf, since, textOf } from './states.ts';

/** vip needs db, which is a resource of DRBD. */
const configuration = `<configuration><resources>
  <master id="db-clone"><primitive id="db"><instance_attributes id="a">
    <nvpair name="drbd_resource" value="r0"/></instance_attributes></primitive></master>
  <primitive id="vip"/></resources><constraints>
  <rsc_colocation id="b" rsc="vip" with-rsc="db-clone" with-rsc-role="Master" score="INFINITY"/>
</constraints></configuration>`;

test('a service of Pacemaker names the data that it needs, and the page how old that is', () => {
  const xml = readFileSync(
    'test/collectors/pacemaker/situations/healthy-status.xml',
    'utf8',
  );
  const pacemaker = parseStatus(xml, configuration);
  if (pacemaker === undefined) throw new Error('Pacemaker does not answer');
  // db is promoted on node2.
  const lost = { connection: 'Connecting', outOfSync: 8, since };
  const stateWith = (peer: object) => {
    const text = json(resourceOf({ node1: peer }, { name: 'r0' }));
    return { ...read(text, { localId: 2 }), pacemaker };
  };
  const state = stateWith(lost);
  const found = describeResourceManagers(state).services.map(
    ({ names: [name], drbdResources: data }) => [name, data],
  );
  expect(Object.fromEntries(found)).toEqual({ web: ['r0'], ping: [], db: ['r0'] });
  expect(textOf(state)).toContain(
    'db promoted on node2, also on node1 and node3 is left with the data of 15 Dec, 03:12 UTC if node2 fails',
  );
  expect(textOf(stateWith({ outOfSync: 8 }))).toContain(
    'is left with data that differs if node2 fails',
  );
});

test('a guest of Proxmox VE names the resources of DRBD that have its disks', async () => {
  const disks = [
    'linstor:pm-1a2b3c4d_100,size=8G',
    'linstor:vm-100-disk-1',
    'tank:vm-1',
  ];
  const proxmox = start({
    ...status({ 'vm:100': started('node1') }),
    'storage.cfg': 'drbd: linstor\n\nzfspool: tank\n',
    'nodes/node1/qemu-server/100.conf': disks
      .map((disk, i) => `scsi${i}: ${disk}\n`)
      .join(''),
  });
  const data = ['pm-1a2b3c4d', 'vm-100-disk-1'];
  await readFrom(proxmox).toMatchObject({ guests: [{ data }] });
});
