import { expect, test } from 'vitest';
import { corosyncCollector } from '../../exporter/collectors/corosync.ts';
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

test('a reboot is refused if a check that can forbid it has thrown an exception', () => {
  const check = corosyncCollector.checks.find(({ rebootRefusal }) => rebootRefusal);
  const unknownChecks = new Map(check && [[check.id, { check, missingInputs: [] }]]);
  expect(decideReboot({ ...buildCluster(), unknownChecks })).toMatchObject({
    yes: false,
    code: 'ChecksUnknown',
  });
});
