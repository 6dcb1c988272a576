import { expect, test } from 'vitest';
import { corosyncCollector } from '../../exporter/collectors/corosync/collector.ts';
import { decideReboot } from '../support/reboot.ts';
import { cluster, corosync, read, whileTimePasses } from '../support/simulation.ts';
import { buildCluster } from '../support/states.ts';

test('a reboot is refused for a corosync.conf that was damaged since the last scrape', async () => {
  const judge = async () =>
    JSON.stringify(await whileTimePasses(cluster.reboots.judge(1)));
  await read();
  expect(await judge()).not.toContain('CorosyncConfig');
  corosync.file = 'totem {\n';
  expect(await judge()).toContain('CorosyncConfig');
});

test.each([
  ['has thrown an exception', [], {}],
  ['lacks a dispensable input and another', ['groups', 'members'], {}],
  [
    'lacks the votes while Corosync is frozen',
    ['votes'],
    { quorumTransitions: undefined, outage: 'frozen' },
  ],
] as const)(
  'a reboot is refused if a check that can forbid it %s',
  (_, missingInputs, changes) => {
    const check = corosyncCollector.checks.find(({ id }) => id === 'CorosyncDown');
    const unknownChecks = new Map(check && [[check.id, { check, missingInputs }]]);
    expect(
      decideReboot({ ...buildCluster(), ...changes, unknownChecks }),
    ).toMatchObject({
      yes: false,
      code: 'ChecksUnknown',
    });
  },
);
