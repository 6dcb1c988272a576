import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { expect, test } from 'vitest';
import type { InterruptedService } from '../../exporter/model/reboot.ts';

interface Result {
  readonly case: string;
  readonly node: string;
  readonly outcome: string;
  readonly code?: string;
  readonly reason: string;
  /** The checks that refuse the reboot on the node itself. */
  readonly checks: readonly string[];
  readonly services?: readonly InterruptedService[];
  /** The values of `pacemaker_failover_ready`, and how they compare with the oracle. */
  readonly ready: Readonly<Record<string, boolean>>;
  readonly readiness: Readonly<Record<string, string>>;
}

/** Runs the comparison, which fails after any unsafe or wrong answer. */
async function compare(...args: readonly string[]): Promise<Result[]> {
  const command = ['test/reboot-oracle/compare.py', '--json', ...args];
  const { stdout } = await promisify(execFile)('python3', command);
  return stdout
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line));
}

/** For each file in cases/, the check that refuses each node. Empty means an approval. */
const REFUSALS: Readonly<Record<string, readonly string[]>> = {
  'pinned-unmanaged': ['PacemakerRebootUnsafe/remainsDown', ''],
  'unmanaged-clone': ['PacemakerRebootUnsafe/hangs', 'PacemakerRebootUnsafe/hangs'],
  'pgsql-outdated': [
    'PacemakerCloneDegraded/notReplicating,PacemakerFailoverNotReady',
    '',
  ],
  'clone-needs-both-nodes': [
    'PacemakerFailoverNotReady',
    'PacemakerRebootWouldStopResource',
  ],
  'role-attribute': ['PacemakerRebootUnsafe/uncertain', 'PacemakerFailoverNotReady'],
  'degraded-clone': [
    'PacemakerRebootUnsafe/degraded',
    'PacemakerRebootUnsafe/degraded',
    '',
  ],
  'degraded-bundle': [
    'PacemakerRebootUnsafe/degraded',
    'PacemakerRebootUnsafe/degraded',
    '',
  ],
  'depends-on-pinned': ['PacemakerRebootWouldStopResource', ''],
  'fence-device-disabled': ['PacemakerFailoverNotReady', ''],
  'no-crash-capacity': [
    '',
    '',
    'PacemakerFailoverNotReady,PacemakerRebootWouldStopResource',
    '',
  ],
  'already-broken': ['', ''],
  'lone-replica': ['', ''],
  'remote-node': ['', ''],
  'replica-of-pinned': ['PacemakerRebootWouldStopResource', '', ''],
  'ignored-failure': ['', ''],
  'lone-container': ['PacemakerFailoverNotReady,PacemakerUnattended/standby', ''],
  'ignores-quorum': ['', ''],
  'degraded-in-maintenance': [
    '',
    'PacemakerFailoverNotReady,PacemakerFailoverNotReady,PacemakerRebootUnsafe/degraded',
    'PacemakerRebootUnsafe/degraded',
    'PacemakerFailoverNotReady,PacemakerRebootUnsafe/degraded',
  ],
  'pinned-only-after-crash': [
    'PacemakerRebootUnsafe/remainsDown',
    'PacemakerRebootUnsafe/remainsDown',
  ],
  'unmanaged-failed-primary': ['PacemakerRebootUnsafe/degraded', '', '', ''],
  'shuffled-instances': [
    'PacemakerRebootUnsafe/degraded',
    '',
    'PacemakerRebootUnsafe/degraded',
  ],
  'replicas-depend-on-pinned': [
    'PacemakerRebootWouldStopResource',
    'PacemakerFailoverNotReady',
  ],
  'unmanaged-ping': [
    'PacemakerRebootUnsafe/remainsDown,PacemakerRebootUnsafe/uncertain',
    'PacemakerRebootUnsafe/remainsDown,PacemakerRebootUnsafe/uncertain',
  ],
  'failed-primary': ['', 'PacemakerResourceDown/unpromoted'],
  'opt-in-preference': ['PacemakerFailoverNotReady,PacemakerFailoverNotReady', ''],
  'restarts-until-promotion': [
    '',
    'PacemakerFailoverNotReady,PacemakerRebootUnsafe/hangs',
    '',
  ],
  'many-pinned': ['', ''],
  'not-interleaved': ['', ''],
  'pgsql-status-rule': [
    'PacemakerRebootUnsafe/uncertain',
    'PacemakerRebootUnsafe/uncertain',
  ],
  'two-successors': ['', '', '', ''],
  'unique-fence-device': ['', '', ''],
  'unique-instance': [
    'PacemakerFailoverNotReady',
    'PacemakerRebootWouldStopResource',
    'PacemakerRebootWouldStopResource',
  ],
  'unique-instance-moves': ['', '', ''],
};

test('may-reboot agrees with the oracle on the hand-made cases', async () => {
  const names = Object.keys(REFUSALS);
  const results = await compare(
    ...names.map((name) => `test/reboot-oracle/cases/${name}.xml`),
  );
  const listRefusals = (name: string): string[] =>
    results.filter((result) => result.case === name).map(({ checks }) => checks.join());
  expect(Object.fromEntries(names.map((name) => [name, listRefusals(name)]))).toEqual(
    REFUSALS,
  );
  expect(results.filter(({ outcome }) => outcome === 'needless refusal')).toEqual([]);
  const listServices = (name: string) =>
    results.find((result) => result.case === name)?.services;
  expect(listServices('not-interleaved')).toEqual([
    { name: 'gfs2', effect: 'restarts', node: 'node2' },
    { name: 'guest', effect: 'restarts', node: 'node2' },
  ]);
  expect(listServices('unique-instance-moves')).toEqual([
    { name: 'queue:0', effect: 'moves', node: 'node2' },
  ]);
  expect(listServices('many-pinned')).toHaveLength(7);
  // The container does not survive a crash of its host, although its history says so.
  expect(results.find((result) => result.case === 'lone-container')?.readiness).toEqual(
    {
      rabbitmq: 'right',
    },
  );
  // Without a primary, the other node's replica stops with the pinned resource.
  expect(
    results.find((result) => result.case === 'replicas-depend-on-pinned')?.ready,
  ).toEqual({});
  // The replica is pinned to its node, so pacemaker_failover_ready is omitted.
  expect(results.filter((result) => result.case === 'lone-replica')[1]?.ready).toEqual(
    {},
  );
});

test('a service that moves to the returning node is announced, also after a fault', async () => {
  const names = [
    'failed-replica-returns',
    'unhealthy-node-returns',
    'promotion-returns',
  ];
  const results = await compare(
    ...names.map((name) => `test/reboot-oracle/cases/${name}.xml`),
  );
  const listMoves = (name: string, node: string) =>
    results
      .find((result) => result.case === name && result.node === node)
      ?.services?.filter((each) => each.effect === 'moves' && each.node === node)
      .map((each) => each.name);
  expect(listMoves('failed-replica-returns', 'node1')).toContain('drbd');
  expect(listMoves('unhealthy-node-returns', 'node2')).toEqual(['rabbitmq-bundle']);
  expect(listMoves('promotion-returns', 'node2')).toContain('paf');
});

test('the approval lists what the timing of the agents can move, and nothing else', async () => {
  const results = await compare(
    'test/reboot-oracle/cases/address-follows-replica.xml',
    'test/reboot-oracle/cases/depends-on-role.xml',
    'test/reboot-oracle/cases/ping-returns.xml',
  );
  const listServices = (name: string, node: string) =>
    results.find((result) => result.case === name && result.node === node)?.services;
  // The address moves to the returning replica, and back when that is promoted.
  expect(listServices('address-follows-replica', 'node2')).toContainEqual({
    name: 'read-ip',
    effect: 'restarts',
    node: 'node1',
  });
  // The reboot clears the failure of ping, whose measurement then makes node2 eligible.
  expect(listServices('ping-returns', 'node2')).toContainEqual({
    name: 'g-ers',
    effect: 'mayMove',
  });
  expect(listServices('depends-on-role', 'node1')).toEqual([
    { name: 'db', effect: 'moves', node: 'node2' },
    { name: 'read-ip', effect: 'mayMove' },
    { name: 'reports', effect: 'mayMove' },
  ]);
  expect(listServices('depends-on-role', 'node2')).toEqual([]);
});

test('a blocked primary does not stand in for the replicas that work', async () => {
  const results = await compare(
    ...['blocked-primary', 'blocked-in-group', 'blocked-in-bundle'].map(
      (name) => `test/reboot-oracle/cases/${name}.xml`,
    ),
  );
  const replicas = results.filter(({ node }) => node !== 'node1');
  for (const { checks, reason } of replicas) {
    expect(checks).toEqual(['PacemakerRebootUnsafe/degraded']);
    expect(reason).toContain('instance on node1 has failed, and is blocked');
  }
  // Only the group has a second replica.
  expect(replicas.map(({ ready }) => ready.db)).toEqual([false, true, true, false]);
});

test('no reboot is approved while Pacemaker has an instance to start', async () => {
  const results = await compare('test/reboot-oracle/cases/still-starting.xml');
  expect(results.map(({ code }) => code)).toEqual(['PacemakerBusy', 'PacemakerBusy']);
});

test('may-reboot approves no unsafe reboot in random cases', async () => {
  const results = await compare('--seed=tune', '--count=8');
  expect(new Set(results.map((result) => result.case)).size).toBe(8);
});
