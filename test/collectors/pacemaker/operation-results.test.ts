import { expect, test } from 'vitest';
import {
  findRepeatedFailures,
  PacemakerResourceFailing,
} from '../../../exporter/collectors/pacemaker/checks/resources.ts';
import {
  adoptRolesFromMonitors,
  listFailCounts,
  markFailuresIgnoredByOnFail,
} from '../../../exporter/collectors/pacemaker/parse/operation-results.ts';
import { buildPacemaker, buildResource } from '../../support/states.ts';

const monitor = (rc: number) => ({ task: 'monitor', interval: '10000ms', rc: `${rc}` });

test.each([
  [1, true, true],
  [1, false, false],
  [8, true, false],
  [190, true, false],
])(
  'a monitor that returns %i, with on-fail=ignore %s, is a failure: %s',
  (rc, failureIgnored, failed) => {
    const web = buildResource('web', [], {
      active: [{ node: 'node1', promoted: false, failureIgnored }],
    });
    expect(markFailuresIgnoredByOnFail(web, () => [monitor(rc)]).failed).toBe(failed);
  },
);

test('a promotion by hand is no fault, also while the other instance is unchanged', () => {
  const active = [
    { node: 'node1', promoted: true, failed: true },
    { node: 'node2', promoted: false },
  ];
  const db = buildResource('db', ['node1*'], { managed: false, failed: true, active });
  expect(adoptRolesFromMonitors(db, () => [monitor(8)]).failed).toBe(false);
});

test('a failed start of an unmanaged database is no change of its role', () => {
  const active = [{ node: 'node1', promoted: true, failed: true }];
  const db = buildResource('db', ['node1*'], { managed: false, failed: true, active });
  expect(adoptRolesFromMonitors(db, () => [{ task: 'start', rc: '1' }]).failed).toBe(
    true,
  );
});

test.each([
  ['a missing program', monitor(5), true],
  ['an unimplemented start', { task: 'start', rc: '3' }, true],
  ['an unimplemented monitor', monitor(3), false],
  ['a success', monitor(0), false],
])(
  '%s without a fail count keeps a resource from its node, or not',
  (_, operation, isBanned) => {
    const history = {
      resource: 'web',
      node: 'node1',
      failCount: 0,
      migrationThreshold: 0,
      lastFailureAt: 0,
      migratedAwayAt: 0,
    };
    const operations = [{ ...operation, rc_text: 'error' }];
    expect(listFailCounts([{ ...history, operations }])).toHaveLength(Number(isBanned));
  },
);

test.each([
  [1, 0],
  [2, 1],
])('%i failures of a resource are %i problems', (count, length) => {
  const where = { resource: 'web', node: 'node1' };
  const state = buildPacemaker([], {
    failures: [{ ...where, count, threshold: 0 }],
    events: [{ ...where, kind: 'failed', time: 1, reason: '' }],
  });
  expect([...findRepeatedFailures(state, 2, PacemakerResourceFailing)]).toHaveLength(
    length,
  );
});

test.each([
  ['one crash of a primary', 2, 'demote', '7', 0],
  ['a crash of a replica, and one of the primary', 3, 'demote', '7', 1],
  ['two crashes of a primary', 4, 'demote', '7', 1],
  ['two crashes of a replica', 2, 'monitor', '7', 1],
  ['two demotions with an error', 2, 'demote', '1', 1],
])('only separate failures add up: %s', (_, failCount, task, rc, length) => {
  const where = { resource: 'db', node: 'node1' };
  const unused = { migrationThreshold: 0, lastFailureAt: 0, migratedAwayAt: 0 };
  const state = buildPacemaker([], {
    failures: listFailCounts([
      { ...where, ...unused, failCount, operations: [{ task, rc }] },
    ]),
    events: [{ ...where, kind: 'failed', time: 1, reason: '' }],
  });
  expect([...findRepeatedFailures(state, 2, PacemakerResourceFailing)]).toHaveLength(
    length,
  );
});
