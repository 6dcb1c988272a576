import { expect, test } from 'vitest';
import { metrics } from '../../../exporter/collectors/drbd/metrics.ts';
import { decideReboot } from '../../../exporter/health/reboot-blockers.ts';
import {
  check,
  json,
  read,
  resourceOf,
  type Situation,
  saidBy,
  since,
  textOf,
} from './states.ts';

const lost = { connection: 'Connecting', outOfSync: 4096 };
const refused = { ...lost, connection: 'StandAlone' };
const secondary = { role: 'Secondary' };
const client = { disk: 'Diskless', client: true };

/** What node1 says to Icinga, and which words are on its page. */
const states: readonly Situation[] = [
  ['connected', json(resourceOf({ node2: {} })), 0],
  [
    'no connection, and the primary writes',
    json(resourceOf({ node2: { ...lost, since } })),
    1,
    'db on node2 is not up to date: node1 lost the connection on 15 Dec, 03:12 UTC.',
  ],
  [
    'the same, and the dates are lost',
    json(resourceOf({ node2: lost })),
    1,
    'db on node2 is not up to date: node1 has no connection, and since when is not known.',
  ],
  [
    'no connection, and nothing was written',
    json(resourceOf({ node2: { connection: 'Connecting' } })),
    1,
    'db on node2 is not connected: node1 has no connection, and since when is not known.',
  ],
  [
    'no connection, seen by the secondary',
    json(resourceOf({ node2: { connection: 'Connecting', since } }, secondary)),
    1,
    'db on node1 might be old: node1 lost the connection on 15 Dec, 03:12 UTC.',
  ],
  [
    'no connection since the node has started',
    json(
      resourceOf(
        { node2: { connection: 'Connecting', since } },
        { ...secondary, disk: 'Consistent' },
      ),
    ),
    1,
    'db on node1 might be old: node1 lost the connection on 15 Dec, 03:12 UTC.',
  ],
  [
    'StandAlone on both sides, and both have written',
    json(resourceOf({ node2: { ...refused, since } })),
    2,
    'db might have a split brain: node1 and node2 refuse each other, and both can have written since 15 Dec, 03:12 UTC.',
  ],
  [
    'StandAlone on one side, after somebody has disconnected the secondary',
    json(resourceOf({ node2: { ...refused, disk: 'Outdated', since } })),
    1,
    'db on node2 is not up to date: node1 lost the connection on 15 Dec, 03:12 UTC.',
  ],
  [
    'the same, seen by the secondary',
    json(
      resourceOf(
        { node2: { connection: 'StandAlone' } },
        { ...secondary, disk: 'Outdated', since },
      ),
    ),
    1,
    'db on node1 is not up to date: DRBD has called it Outdated since 15 Dec, 03:12 UTC.',
  ],
  ['diskless on purpose, here', json(resourceOf({ node2: {}, node3: {} }, client)), 0],
  ['diskless on purpose, elsewhere', json(resourceOf({ node2: {}, node3: client })), 0],
  [
    'diskless on purpose, and one of two copies is lost',
    json(resourceOf({ node2: {}, node3: { connection: 'Connecting' } }, client)),
    1,
    'db on node3 is not connected: node1 has no connection, and since when is not known.',
  ],
  [
    'diskless after an error',
    json(resourceOf({ node2: {} }, { disk: 'Diskless', since })),
    1,
    'db on node1 has no disk: DRBD has called it Diskless since 15 Dec, 03:12 UTC.',
  ],
  [
    'a primary without quorum',
    json(resourceOf({ node2: lost, node3: lost }, { quorum: false, suspended: true })),
    2,
    'db cannot be used: DRBD on node1 has no quorum.',
    'db on node2 and db on node3 are not up to date: node1 has no connection, and since when is not known.',
  ],
  [
    'a primary without any data',
    json(resourceOf({ node2: { connection: 'Connecting' } }, { disk: 'Failed' })),
    2,
    'db cannot be used: node1 reaches no complete copy.',
    'db on node1 has no disk: DRBD has called it Failed; since when is not known.',
    'db on node2 is not connected: node1 has no connection, and since when is not known.',
  ],
  [
    'three nodes, one without a connection',
    json(resourceOf({ node2: {}, node3: { ...lost, since } })),
    1,
    'db on node3 is not up to date: node1 lost the connection on 15 Dec, 03:12 UTC.',
  ],
  [
    'a secondary that knows the primary, but not the third node',
    json(
      resourceOf(
        { node2: { role: 'Primary' }, node3: { connection: 'Connecting' } },
        secondary,
      ),
    ),
    0,
  ],
  [
    'a secondary that is cut off, and has not noticed what both others got',
    json(
      resourceOf(
        {
          node2: { connection: 'Connecting' },
          node3: { connection: 'Connecting', outOfSync: 4056 },
        },
        secondary,
      ),
    ),
    1,
    'db on node1 might be old: node1 has no connection, and since when is not known.',
  ],
  [
    'two secondaries that have lost the primary',
    json(resourceOf({ node2: { connection: 'Connecting' }, node3: {} }, secondary)),
    1,
    'db on node1 and db on node3 might be old: node1 has no connection, and since when is not known.',
  ],
  [
    'LINBIT/drbd#30: connected and up to date, and yet a verification finds differences',
    json(resourceOf({ node2: { outOfSync: 12 } })),
    1,
    'db on node2 differs: 12 KiB are not the same as on node1, although DRBD calls both up to date.',
  ],
  [
    'the same, seen by the secondary',
    json(resourceOf({ node2: { outOfSync: 12, role: 'Primary' } }, secondary)),
    0,
  ],
  [
    'two secondaries that have not noticed what both got from the primary',
    json(
      resourceOf({ node2: { role: 'Primary' }, node3: { outOfSync: 4 } }, secondary),
    ),
    0,
  ],
  [
    'while it verifies',
    json(resourceOf({ node2: { outOfSync: 12, replication: 'VerifyS' } })),
    0,
  ],
  ['a resource that is stopped on this node', json(), 0],
  [
    'nobody has all data',
    json(
      resourceOf(
        { node2: { disk: 'Outdated' }, node3: { disk: 'Inconsistent' } },
        { ...secondary, disk: 'Outdated', since },
      ),
    ),
    2,
    'db cannot be used: no copy of it is up to date.',
    'db on node1 is not up to date: DRBD has called it Outdated since 15 Dec, 03:12 UTC.',
  ],
  [
    'it was a primary without quorum, and another node was promoted',
    json(resourceOf({ node2: { role: 'Primary' } }, { ...secondary, failing: true })),
    1,
    'db on node1 cannot be promoted: programs on node1 still use it, and get errors since it had no quorum.',
  ],
  [
    'the other node has paused the copying',
    json(
      resourceOf(
        {
          node2: {
            role: 'Primary',
            replication: 'PausedSyncT',
            suspended: 'peer',
            synced: 43.8,
          },
        },
        { ...secondary, disk: 'Inconsistent' },
      ),
    ),
    1,
    'db on node1 is not up to date: 43 % are there, and somebody has paused the rest on node2.',
  ],
];

test.each(states)('%s', (_, written, status, ...lines) => {
  const state = read(written);
  expect([check(state).status, ...saidBy(state)]).toEqual([status, ...lines]);
  for (const line of lines) expect(textOf(state)).toContain(line.replace(/:.*/, ''));
});

const copying = { outOfSync: 4096, synced: 33.5, disk: 'Inconsistent' };
const source = json(resourceOf({ node2: { ...copying, replication: 'SyncSource' } }));
const target = json(
  resourceOf(
    {
      node2: {
        ...copying,
        role: 'Primary',
        disk: 'UpToDate',
        replication: 'SyncTarget',
      },
    },
    { role: 'Secondary', disk: 'Inconsistent' },
  ),
);

test.each([
  ['source', source, 'node2', 'node1'],
  ['target', target, 'node1', 'node2'],
])(
  'while DRBD copies, the %s says how much is there, and the source may not reboot',
  (_, written, to, from) => {
    const state = read(written);
    expect(check(state).status).toBe(0);
    const text = `db on ${to} is not up to date: 33 % are there, and DRBD copies the rest.`;
    expect(textOf(state)).toContain(text);
    expect(decideReboot(state, from)).toEqual({ yes: false, reason: text });
    expect(decideReboot(state, to).yes).toBe(true);
  },
);

test('the node that writes can repair what a verification has found', () => {
  expect(check(read(json(resourceOf({ node2: { outOfSync: 12 } })))).output).toContain(
    'drbdadm invalidate-remote --reset-bitmap=no db:node2   # copies them.',
  );
});

test('an older drbd-status says less, as on the host of a container', () => {
  const { votes, ...old } = resourceOf({ node2: {} }) as Record<string, unknown>;
  // That of version 0.5.0 writes down what DRBD 8.4 has in /proc/drbd.
  for (const text of [
    `since 1 db 0 node2\n${json(old)}`,
    'version: 8.4.11\n 0: cs:Connected',
  ]) {
    const state = read(text);
    expect(saidBy(state)).toEqual([
      'drbd-status is older than this exporter: so something is not known. Install the same version, then restart corosync-exporter-drbd.',
    ]);
    expect(decideReboot(state, 'node2').yes).toBe(false);
  }
});

test('of three nodes, one may reboot while another one lacks data', () => {
  const state = read(json(resourceOf({ node2: {}, node3: lost })));
  expect(decideReboot(state, 'node1').yes).toBe(true);
});

test('whoever uses a resource with one copy needs the node that has it', () => {
  const there = read(json(resourceOf({ node2: {} }, { ...client })));
  expect(decideReboot(there, 'node2').reason).toContain('its data is on node2 only');
  const here = read(json(resourceOf({ node2: client })));
  expect(decideReboot(here, 'node1').reason).toContain('its data is on node1 only');
  expect(check(here).status).toBe(0);
});

test('a node that is off is reported once, and its partner has the only copy', () => {
  const state = read(json(resourceOf({ node2: lost })), { absent: [2] });
  expect(saidBy(state)).toEqual(['node2 is missing.']);
  expect(decideReboot(state, 'node1').reason).toContain(
    'db on node2 is not up to date',
  );
});

test('volumes have numbers if there are several, and one cause is said once', () => {
  const db = resourceOf({ node2: lost }, { volumes: 2 });
  const state = read(json(db, resourceOf({ node2: lost }, { name: 'web' })));
  expect(saidBy(state)).toEqual([
    'db/0 on node2, db/1 on node2 and web on node2 are not up to date: node1 has no connection, and since when is not known.',
  ]);
});

test('Corosync can have longer names than DRBD', () => {
  const name = (id: number) => `node${id}.example.org`;
  const state = read(json(resourceOf({ node2: lost })), { name });
  expect(decideReboot(state, name(1)).reason).toContain(
    'db on node2.example.org is not',
  );
});

test('if nobody knows who has written last, nobody reboots', () => {
  const peers = { node2: { connection: 'Connecting' }, node3: {} };
  const state = read(json(resourceOf(peers, secondary)));
  for (const node of ['node1', 'node2', 'node3'])
    expect(decideReboot(state, node).reason).toContain('db on node3 might be old');
});

test('LINBIT/drbd#40: copying that does not go on is a warning after a while', () => {
  const stuck = { ...copying, replication: 'SyncSource', still: 1000 };
  const { output } = check(read(json(resourceOf({ node2: stuck }))));
  expect(output).toContain(
    'db on node2 is not up to date: 33 % are there, and DRBD does not go on. Next step: drbdadm disconnect db:node2; drbdadm connect db:node2   # begins again',
  );
});

test('a healthy node has two series for a resource, and says more only about trouble', () => {
  const valuesOf = (written: string) =>
    Object.fromEntries(
      Object.entries(metrics(read(written))).map(([name, [, found]]) => [
        name,
        typeof found === 'object'
          ? found
              .filter(([, value]) => value !== undefined)
              .map(([{ node }, value]) => [node, Number(value)])
          : Number(found),
      ]),
    );
  expect(valuesOf(json(resourceOf({ node2: {}, node3: {} })))).toEqual({
    drbd_up: 1,
    drbd_resource_usable: [[undefined, 1]],
    drbd_copy_up_to_date: [['node1', 1]],
    drbd_copy_synced_ratio: [],
  });
  expect(valuesOf(target)).toEqual({
    drbd_up: 1,
    drbd_resource_usable: [],
    drbd_copy_up_to_date: [
      ['node1', 0],
      ['node2', 1],
    ],
    drbd_copy_synced_ratio: [['node1', 0.335]],
  });
});
