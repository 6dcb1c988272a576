import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import type { CephDaemon } from '../../exporter/model/ceph.ts';
import { askCephIfLocalDaemonsCanStop } from '../../exporter/reboot/ceph/query.ts';
import { createFakeCeph } from '../support/fake-ceph.ts';

function askAboutNode1(version: string, osds: readonly string[]) {
  const replies = JSON.parse(
    readFileSync(`test/reboot/ceph-replies/${version}.json`, 'utf8'),
  );
  const daemons: CephDaemon[] = [
    { type: 'mgr', id: 'outside' },
    { type: 'mon', id: 'node1' },
    ...osds.map((id) => ({ type: 'osd' as const, id })),
  ];
  const { program } = createFakeCeph(replies);
  return askCephIfLocalDaemonsCanStop({ program, listDaemons: () => daemons });
}

test.each(['16.2.15', '18.2.7'])(
  'the recorded replies of Ceph %s let one of three OSDs stop, but not two',
  async (version) => {
    expect(await askAboutNode1(version, ['1'])).toEqual({
      daemons: ['mgr.outside', 'mon.node1', 'osd.1'],
    });
    expect(await askAboutNode1(version, ['1', '2'])).toMatchObject({
      refusal: expect.stringContaining('ok-to-stop 1 2'),
      isPermanent: true,
    });
  },
);
