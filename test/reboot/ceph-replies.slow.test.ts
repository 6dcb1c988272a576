import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import type { CephDaemon } from '../../exporter/model/ceph.ts';
import { askCephIfLocalDaemonsCanStop } from '../../exporter/reboot/ceph/query.ts';
import { createFakeCeph } from '../support/fake-ceph.ts';

const replies = JSON.parse(
  readFileSync('test/reboot/ceph-replies/16.2.15.json', 'utf8'),
);

function askAboutNode1(osds: readonly string[]) {
  const daemons: CephDaemon[] = [
    { type: 'mgr', id: 'outside' },
    { type: 'mon', id: 'node1' },
    ...osds.map((id) => ({ type: 'osd' as const, id })),
  ];
  const { program } = createFakeCeph(replies);
  return askCephIfLocalDaemonsCanStop({ program, listDaemons: () => daemons });
}

test('the recorded replies of Ceph 16.2.15 let one of three OSDs stop, but not two', async () => {
  expect(await askAboutNode1(['1'])).toEqual({
    daemons: ['mgr.outside', 'mon.node1', 'osd.1'],
  });
  expect(await askAboutNode1(['1', '2'])).toMatchObject({
    refusal: expect.stringContaining('ok-to-stop 1 2'),
    isPermanent: true,
  });
});
