import { expect, test } from 'vitest';
import { decideReboot } from '../../../exporter/health/reboot-blockers.ts';
import { check, json, read, resourceOf, type Situation, saidBy } from './states.ts';

const secondary = { role: 'Secondary' };
const lost = { connection: 'Connecting' };
const client = { disk: 'Diskless', client: true };
const refused = { connection: 'StandAlone', outOfSync: 64 };

// Situations that people have reported in public, with the project and the number.
// drbd-status.test.ts and test/alerts have others.
test.each<Situation>([
  [
    'LINBIT/linstor-server#75: both sides are StandAlone and UpToDate, and nobody is told',
    json(resourceOf({ node2: refused })),
    2,
    'db might have a split brain: node1 and node2 refuse each other, and both can have written; since when is not known.',
  ],
  [
    'LINBIT/linstor-server#202: a copy that is only Consistent counts as healthy',
    json(resourceOf({ node2: {} }, { ...secondary, disk: 'Consistent' })),
    1,
    'db on node1 is not up to date: DRBD has called it Consistent; since when is not known.',
  ],
  [
    'LINBIT/linstor-server#251: a copy stays Inconsistent, and DRBD copies nothing',
    json(
      resourceOf(
        { node2: { role: 'Primary' } },
        { ...secondary, disk: 'Inconsistent' },
      ),
    ),
    1,
    'db on node1 is not up to date: DRBD has called it Inconsistent; since when is not known.',
  ],
  [
    'LINBIT/drbd#52: only a secondary has lost quorum, and the service works',
    json(resourceOf({ node2: { role: 'Primary' } }, { ...secondary, quorum: false })),
    1,
    'db on node1 cannot be promoted: DRBD on node1 has no quorum.',
  ],
  [
    'LINBIT/drbd-reactor#1: after two of three nodes were off, each one is diskless',
    json(
      resourceOf(
        { node2: lost, node3: lost },
        { ...secondary, disk: 'Diskless', quorum: false },
      ),
    ),
    1,
    'db on node1 cannot be promoted: DRBD on node1 has no quorum.',
    'db on node1 has no disk: DRBD has called it Diskless; since when is not known.',
  ],
  [
    'LINBIT/drbd#46: the network is too slow, so DRBD stops to replicate',
    json(
      resourceOf(
        { node2: { role: 'Primary', replication: 'Behind' } },
        { ...secondary, disk: 'Inconsistent' },
      ),
    ),
    1,
    'db on node1 is not up to date: DRBD has called it Inconsistent; since when is not known.',
  ],
  [
    'piraeusdatastore/piraeus#162: one of two copies is off, and the rest has no quorum',
    json(
      resourceOf(
        { node2: { ...lost, outOfSync: 8 }, node3: client },
        { votes: 'majority', quorum: false },
      ),
    ),
    2,
    'db cannot be used: DRBD on node1 has no quorum.',
    'db on node2 is not up to date: node1 has no connection, and since when is not known.',
  ],
  [
    'mantechnology/wdrbd#6: after the repair of a split brain, both are outdated',
    json(
      resourceOf({ node2: { disk: 'Outdated' } }, { ...secondary, disk: 'Outdated' }),
    ),
    2,
    'db cannot be used: no copy of it is up to date.',
    'db on node1 is not up to date: DRBD has called it Outdated; since when is not known.',
  ],
  [
    'LINBIT/drbd#142: a node was promoted by force, and the other one takes no data',
    json(
      resourceOf({
        node2: { replication: 'WFBitMapS', disk: 'Consistent', still: 1000 },
      }),
    ),
    1,
    'db on node2 is not up to date: 100 % are there, and DRBD does not go on.',
  ],
  [
    'LINBIT/drbd#143: the nodes connect again and again, and copy nothing',
    json(resourceOf({ node2: { ...lost, outOfSync: 16384 }, node3: client })),
    1,
    'db on node2 is not up to date: node1 has no connection, and since when is not known.',
  ],
  [
    'ganeti/ganeti#846: the disk of the primary has failed, and the service goes on',
    json(resourceOf({ node2: {} }, { disk: 'Diskless' })),
    1,
    'db on node1 has no disk: DRBD has called it Diskless; since when is not known.',
  ],
  [
    'ganeti/ganeti#673: one lost node makes many volumes old',
    json(
      ...Array.from({ length: 15 }, (_, i) =>
        resourceOf({ node2: { ...lost, disk: 'Inconsistent' } }, { name: `disk${i}` }),
      ),
    ),
    1,
    `disk0 on node2, disk1 on node2, disk2 on node2 and 12 others are not up to date: node1 has no connection, and since when is not known.`,
  ],
])('%s', (_, written, status, ...lines) => {
  const state = read(written);
  expect([check(state).status, ...saidBy(state)]).toEqual([status, ...lines]);
});

test('quantum/esos#169: Pacemaker has promoted a node that still gets its data', () => {
  const peer = { replication: 'SyncTarget', synced: 20, outOfSync: 90 };
  const state = read(json(resourceOf({ node2: peer }, { disk: 'Inconsistent' })));
  expect(decideReboot(state, 'node2').yes).toBe(false);
});

test('LINBIT/linstor-server#361: nobody decides any more between two copies', () => {
  const state = read(json(resourceOf({ node2: {} }, { votes: 'majority' })));
  expect(decideReboot(state, 'node2').reason).toBe(
    'db cannot lose another node: DRBD has a quorum of its own, and needs each of its nodes.',
  );
});
