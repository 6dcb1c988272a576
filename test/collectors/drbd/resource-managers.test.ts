import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { parsePacemakerStatus } from '../../../exporter/collectors/pacemaker/parse/crm-mon.ts';
import { getCombinedResourceManagerState } from '../../../exporter/health/resource-managers.ts';
import { createReading } from '../../../exporter/model/component.ts';
import {
  expectState as readFrom,
  startProxmoxHelper,
} from '../../helpers/proxmox-status.ts';
import { evaluate } from '../../support/evaluate.ts';
import { pythonTest } from '../../support/python.ts';
import { started, status } from '../proxmox/pve.ts';
import {
  buildDrbdCluster,
  buildDrbdResource,
  type PeerOptions,
  renderPageText,
  STALE_SINCE as since,
} from './states.ts';

/** vip is colocated with the promoted instance of db, which manages the DRBD resource r0. */
const configuration = `<configuration><resources>
  <master id="db-clone"><primitive id="db"><instance_attributes id="a">
    <nvpair name="drbd_resource" value="r0"/></instance_attributes></primitive></master>
  <primitive id="vip"/></resources><constraints>
  <rsc_colocation id="b" rsc="vip" with-rsc="db-clone" with-rsc-role="Master" score="INFINITY"/>
</constraints></configuration>`;

test('a Pacemaker service lists its DRBD resources, and the page shows the age of a stale replica', () => {
  const xml = readFileSync(
    'test/collectors/pacemaker/situations/healthy-status.xml',
    'utf8',
  );
  const pacemaker = parsePacemakerStatus(xml, configuration);
  if (pacemaker === undefined) throw new Error('The status could not be parsed');
  // db is promoted on node2.
  const behind = { connection: 'Connecting', outOfSync: 8, since };
  const stateWith = (peer: PeerOptions) => {
    const resource = buildDrbdResource({ node1: peer }, { name: 'r0' });
    return evaluate({
      ...buildDrbdCluster(resource, { localId: 2 }),
      pacemaker: createReading(pacemaker),
    });
  };
  const state = stateWith(behind);
  const found = getCombinedResourceManagerState(state).services.map(
    ({ names: [name], drbdResources }) => [name, drbdResources],
  );
  expect(Object.fromEntries(found)).toEqual({ web: ['r0'], ping: [], db: ['r0'] });
  expect(renderPageText(state)).toContain(
    'would use data from 15 Dec, 03:12 UTC if node2 failed',
  );
  expect(renderPageText(stateWith({ outOfSync: 8 }))).toContain(
    'would use a replica with out-of-sync blocks if node2 failed',
  );
});

pythonTest(
  'a Proxmox VE guest lists the DRBD resources that hold its disks',
  async () => {
    const disks = [
      'linstor:pm-1a2b3c4d_100,size=8G',
      'linstor:vm-100-disk-1',
      'tank:vm-1',
    ];
    const proxmox = startProxmoxHelper({
      ...status({ 'vm:100': started('node1') }),
      'storage.cfg': 'drbd: linstor\n\nzfspool: tank\n',
      'nodes/node1/qemu-server/100.conf': disks
        .map((disk, i) => `scsi${i}: ${disk}\n`)
        .join(''),
    });
    const drbdResources = ['pm-1a2b3c4d', 'vm-100-disk-1'];
    await readFrom(proxmox).toMatchObject({ guests: [{ drbdResources }] });
  },
);
