import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { expect, test } from 'vitest';

interface Result {
  readonly case: string;
  readonly node: string;
  readonly outcome: string;
  /** The checks that refuse the reboot on the node itself. */
  readonly checks: readonly string[];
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
  'pgsql-outdated': ['PacemakerFailoverNotReady', ''],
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
  'pinned-only-after-crash': ['', ''],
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
  'unmanaged-ping': ['', 'PacemakerRebootUnsafe/uncertain'],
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
  // The container does not survive a crash of its host, although its history says so.
  expect(results.find((result) => result.case === 'lone-container')?.readiness).toEqual(
    {
      rabbitmq: 'right',
    },
  );
  // Without a primary, the other node's replica stops with the pinned resource.
  expect(
    results.find((result) => result.case === 'replicas-depend-on-pinned')?.readiness,
  ).toEqual({ backup: 'missing', paf: 'missing' });
  // The replica is pinned to its node, so pacemaker_failover_ready is omitted.
  expect(
    results.filter((result) => result.case === 'lone-replica')[1]?.readiness,
  ).toEqual({ db: 'missing' });
});

test('the estimate for a large cluster also refuses unsafe reboots', async () => {
  const names = ['pinned-unmanaged', 'unmanaged-clone', 'depends-on-pinned'];
  const files = names.map((name) => `test/reboot-oracle/cases/${name}.xml`);
  const results = await compare('--estimate', ...files);
  expect(results.map(({ checks }) => checks.join())).toEqual(
    names.flatMap((name) => REFUSALS[name]),
  );
});

test('may-reboot approves no unsafe reboot in random cases', async () => {
  const results = await compare('--seed=tune', '--count=8');
  expect(new Set(results.map((result) => result.case)).size).toBe(8);
});
