import { expect, test } from 'vitest';
import { decideReboot } from '../../../exporter/health/reboot-blockers.ts';
import { check, json, read, resourceOf, saidBy } from './states.ts';

const lost = { connection: 'Connecting' };
const written = { ...lost, outOfSync: 256 };
const client = { disk: 'Diskless', client: true };
const votes = 'majority';
const secondary = { role: 'Secondary', votes };

/** Who may reboot, and what node1 says. The first ones are of a real DRBD 9.2.17. */
test.each<[title: string, resource: object, mayReboot: string, ...lines: string[]]>([
  [
    'three copies',
    resourceOf({ node2: {}, node3: {} }, { votes }),
    'node1 node2 node3',
  ],
  [
    'one of three copies has no connection',
    resourceOf({ node2: {}, node3: written }, { votes }),
    'node3',
    'db on node3 is not up to date',
  ],
  [
    'the same, seen by a secondary',
    resourceOf({ node2: { role: 'Primary' }, node3: written }, secondary),
    'node3',
  ],
  [
    'nobody writes, and with a quorum nobody else can',
    resourceOf({ node2: {}, node3: lost }, secondary),
    'node3',
  ],
  [
    'another node was promoted, and refuses the old primary, which has written nothing',
    resourceOf(
      { node2: { ...written, connection: 'StandAlone' }, node3: {} },
      secondary,
    ),
    'node2',
    'db on node2 is not connected',
  ],
  [
    'a primary without quorum',
    resourceOf({ node2: lost, node3: lost }, { votes, quorum: false }),
    '',
    'db cannot be used',
    'db on node2 and db on node3 are not connected',
  ],
  [
    'two copies and a node that decides',
    resourceOf({ node2: {}, node3: client }, { votes }),
    'node1 node2 node3',
  ],
  [
    'the node that decides is gone',
    resourceOf({ node2: {}, node3: { ...client, ...lost } }, { votes }),
    'node3',
  ],
  [
    'one of two copies is gone, so both others are needed',
    resourceOf({ node2: written, node3: client }, { votes }),
    'node2',
    'db on node2 is not up to date',
  ],
  ['two copies, and nobody who decides', resourceOf({ node2: {} }, { votes }), 'node3'],
  ['each copy is needed', resourceOf({ node2: {}, node3: {} }, { votes: 'all' }), ''],
  [
    'one copy is enough',
    resourceOf({ node2: {}, node3: {} }, { votes: '1' }),
    'node1 node2 node3',
  ],
  [
    'a node without a disk uses the data of two others',
    resourceOf({ node2: {}, node3: {} }, { ...client, votes }),
    'node1 node2 node3',
  ],
])('%s', (_, resource, free, ...lines) => {
  const state = read(json(resource));
  const found = ['node1', 'node2', 'node3'].filter(
    (node) => decideReboot(state, node).yes,
  );
  const said = saidBy(state).map((line) => line.replace(/:.*/, ''));
  expect([found.join(' '), ...said]).toEqual([free, ...lines]);
});

test('without a connection, the message names the node', () => {
  const state = read(
    json(resourceOf({ node2: {}, node3: { ...client, ...lost } }, { votes })),
  );
  expect(decideReboot(state, 'node2').reason).toBe(
    'db cannot lose another node: DRBD has a quorum of its own, and node1 has no connection to node3.',
  );
});

test('an old primary that is refused first has to give up its role', () => {
  const peers = { node2: { ...written, connection: 'StandAlone' }, node3: {} };
  expect(check(read(json(resourceOf(peers, { votes })))).output).toContain(
    'Next step: ssh node2 drbdadm secondary db   # then, here: drbdadm connect db',
  );
});
