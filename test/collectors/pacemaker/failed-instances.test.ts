import { afterEach, describe, expect, test, vi } from 'vitest';
import { findResourceById } from '../../../exporter/collectors/pacemaker/lookup.ts';
import { parsePacemakerStatus } from '../../../exporter/collectors/pacemaker/parse/crm-mon.ts';
import { parseRebootSimulation } from '../../../exporter/collectors/pacemaker/parse/simulation.ts';
import { assignFailuresToOutages } from '../../../exporter/collectors/pacemaker/reading/outage-failures.ts';
import { hasCurrentFailure } from '../../../exporter/collectors/pacemaker/resource-status.ts';
import type {
  PacemakerResource,
  PacemakerState,
  ResourceInstance,
} from '../../../exporter/collectors/pacemaker/state.ts';
import {
  buildPacemaker,
  buildPacemakerNode,
  buildResource,
} from '../../support/states.ts';
import { assess, findStatus, formatIdentity } from './assess.ts';
import { readRecordedXml } from './situation.ts';

const NOW = Date.UTC(2027, 0, 4, 12);
const MINUTE_MS = 60_000;

afterEach(() => {
  vi.useRealTimers();
});

const primary: ResourceInstance = { node: 'node1', promoted: true };
const replica: ResourceInstance = { node: 'node2', promoted: false };
const failedReplica = { ...replica, failed: true };
const plainInstance = { ...primary, promoted: false };

/** Builds a cluster with the database `db`, whose monitor has failed on node2. */
function buildState(db: Partial<PacemakerResource>, failedAt = NOW): PacemakerState {
  const failure = { resource: 'db', node: 'node2', reason: 'monitor: not running' };
  return buildPacemaker(
    [
      buildResource('db', [], {
        clone: 'db-clone',
        promotable: true,
        failed: true,
        ...db,
      }),
    ],
    {
      events: [{ ...failure, kind: 'failed', task: 'monitor', time: failedAt }],
      reboot: parseRebootSimulation('<proof node="node1" state="complete"/>'),
    },
  );
}

/** Passes the states to one exporter, and assesses the last one. */
function replay(...states: PacemakerState[]) {
  vi.setSystemTime(NOW);
  let state: PacemakerState | undefined;
  for (const next of states) state = assignFailuresToOutages(next, state);
  return assess(state as PacemakerState, () => ({
    blockedResources: [],
    failoverBlockers: [],
  }));
}

const listIdentities = (...states: PacemakerState[]): string[] =>
  replay(...states).problems.map(formatIdentity);

const DEGRADED = ['PacemakerCloneDegraded/failed db node2'];
const STARTING = ['PacemakerResourceStarting/starting db'];

describe('beside an instance that serves the clients', () => {
  test.each<[string, Partial<PacemakerResource>, string[]]>([
    ['a failed replica', { active: [primary, failedReplica] }, ['node1']],
    ['a replica that restarts', { active: [primary], starting: ['node2'] }, ['node1']],
    [
      'a failed second primary',
      { active: [primary, { ...failedReplica, promoted: true }], promotedMax: 2 },
      ['node1', 'node2'],
    ],
    [
      'a failed instance of a plain clone',
      { active: [plainInstance, failedReplica], promotable: false },
      ['node1', 'node2'],
    ],
  ])(
    '%s is a warning that refuses reboots, and promises no failover',
    (_, db, nodes) => {
      const assessment = replay(buildState(db));
      expect(assessment.problems.map(formatIdentity)).toEqual(DEGRADED);
      expect(assessment.problems[0]).toMatchObject({
        severity: 'warning',
        cause: 'db failed on node2 (monitor: not running)',
        blocksRebootOf: nodes,
      });
      expect(findStatus(assessment, 'db')?.failover).toBe('unknown');
    },
  );

  test('each failed instance has its own warning', () => {
    const active = [primary, failedReplica, { ...failedReplica, node: 'node3' }];
    expect(listIdentities(buildState({ active }))).toEqual([
      ...DEGRADED,
      'PacemakerCloneDegraded/failed db node3',
    ]);
  });

  test('the warning lasts through a restart, although the instance looks recovered after its stop', () => {
    const stopped = buildState({ active: [primary], failed: false });
    const restarting = buildState({ active: [primary], starting: ['node2'] });
    expect(listIdentities(stopped, restarting)).toEqual(DEGRADED);
  });

  const ban = { id: 'cli-ban-db', resource: 'db-clone', node: 'node2' };
  const withNode2 = (node: object) => ({
    nodes: [buildPacemakerNode(1), buildPacemakerNode(2, node)],
  });
  test.each([
    ['a standby', withNode2({ standby: true }), false],
    ["an operator's ban", { bans: [ban] }, false],
    ['on-fail=standby', withNode2({ standby: true, standbyOnFail: true }), true],
    ['a ban of the promoted role', { bans: [{ ...ban, promotedOnly: true }] }, true],
    ["a rule's ban", { bans: [{ ...ban, id: 'db-connectivity' }] }, true],
  ])(
    'after %s, only a start that retries revives a recent failure',
    (_, changes, expected) => {
      vi.setSystemTime(NOW);
      const stopped = {
        ...buildState({ active: [primary], failed: false }),
        ...changes,
      };
      const starting = buildState({ active: [primary], starting: ['node2'] });
      const state = assignFailuresToOutages(starting, assignFailuresToOutages(stopped));
      expect(hasCurrentFailure(findResourceById(state, 'db'), state)).toBe(expected);
    },
  );

  test('a failure that on-fail=ignore covers refuses only the reboots of the working instances', () => {
    const active = [primary, { ...failedReplica, failureIgnored: true }];
    expect(replay(buildState({ active })).problems).toMatchObject([
      { blocksRebootOf: ['node1'] },
    ]);
  });

  test.each<[string, Partial<PacemakerResource>, string]>([
    ['is blocked', { blocked: true, managed: false }, 'blocked'],
    ['belongs to a globally unique clone', { isUnique: true }, 'failed'],
  ])('a failed instance that %s pages', (_, db, variant) => {
    expect(
      listIdentities(buildState({ active: [primary, failedReplica], ...db })),
    ).toEqual([`PacemakerResourceDown/${variant} db`]);
  });
});

describe('while no instance serves the clients', () => {
  const recovered = buildState({ active: [primary, replica], failed: false });

  test.each([1, 10])(
    'a replica that was still restarting after %i minutes counts as a failure of this outage',
    (minutes) => {
      const build = (db: Partial<PacemakerResource>) =>
        buildState(db, NOW - minutes * MINUTE_MS);
      const starting = { starting: ['node2'], busySince: NOW };
      expect(
        listIdentities(
          build({ active: [primary, failedReplica] }),
          build({ active: [primary], failed: false }),
          build({ active: [primary], ...starting }),
          build(starting),
        ),
      ).toEqual(['PacemakerResourceDown/stopped db']);
    },
  );

  test.each([true, false])(
    'a slow start after a recovered failure has 15 minutes (promotable: %s)',
    (promotable) => {
      const starting = buildState({ starting: ['node2'], promotable });
      expect(listIdentities(recovered, starting)).toEqual(STARTING);
    },
  );

  test.each([
    [4, ['PacemakerResourceDown/stopped db']],
    [6, STARTING],
  ])(
    'a new exporter judges a start that began %i minutes after a failure',
    (minutes, expected) => {
      const busySince = NOW - 10 * MINUTE_MS;
      const state = buildState(
        { starting: ['node2'], busySince },
        busySince - minutes * MINUTE_MS,
      );
      expect(listIdentities(state)).toEqual(expected);
    },
  );

  test('a new exporter counts a failed primary, however long its recovery waits', () => {
    const active = [{ ...failedReplica, promoted: true }];
    expect(listIdentities(buildState({ active }, NOW - 60 * MINUTE_MS))).toEqual([
      'PacemakerResourceDown/failed db',
    ]);
  });

  test('a new exporter counts a failed instance that waits for the stop of another one', () => {
    const active = [{ ...plainInstance, stopping: true }, failedReplica];
    const db = { active, promotable: false, busySince: NOW - MINUTE_MS };
    expect(listIdentities(buildState(db, NOW - 10 * MINUTE_MS))).toEqual([
      'PacemakerResourceDown/failed db',
    ]);
  });

  test.each([1, 120])(
    'a planned start does not bring back a failure of %i minutes ago',
    (minutes) => {
      const build = (db: Partial<PacemakerResource>) =>
        buildState(db, NOW - minutes * MINUTE_MS);
      const starting = { starting: ['node2'], busySince: NOW };
      expect(
        listIdentities(
          build({ active: [primary, replica], failed: false }),
          build({ active: [primary], failed: false }),
          build({ active: [primary], ...starting }),
          build({ active: [plainInstance, replica], ...starting }),
        ),
      ).toEqual(STARTING);
    },
  );

  test('an outage does not revive the failure of an instance that had been stopped before it', () => {
    const stopped = buildState({ active: [primary], failed: false });
    const starting = buildState({ starting: ['node2'], busySince: NOW });
    expect(listIdentities(stopped, starting)).toEqual(STARTING);
  });

  test('a past failure stays past, although a joining node omits it for a moment', () => {
    const joining = { ...recovered, events: [] };
    const starting = buildState({ starting: ['node2'], busySince: NOW });
    expect(listIdentities(recovered, joining, starting)).toEqual(STARTING);
  });

  test('an exporter that starts during a standby does not bring back an old failure', () => {
    const build = (db: Partial<PacemakerResource>) =>
      buildState(db, NOW - 120 * MINUTE_MS);
    const starting = { starting: ['node2'], busySince: NOW };
    expect(
      listIdentities(
        build({ active: [primary], failed: false }),
        build({ active: [primary], ...starting }),
        build({ active: [plainInstance, replica], ...starting }),
      ),
    ).toEqual(STARTING);
  });

  test('the slow stop of a former primary is a move, although the simulation gives no cause', () => {
    const active = [{ ...plainInstance, stopping: true }, replica];
    expect(listIdentities(recovered, buildState({ active, failed: false }))).toEqual([
      'PacemakerResourceStarting/moving db',
    ]);
  });
});

test.each([
  ['a replica', 'gal-podman-1', 'PacemakerCloneDegraded/failed gal node3'],
  ['the primary', 'gal-podman-0', 'PacemakerResourceDown/failed gal'],
])('in a bundle, the container of %s fails', (_, container, expected) => {
  const xml = readRecordedXml('promoted-bundle-status')
    .replace('role="Unpromoted"', 'role="Promoted"')
    .replace(new RegExp(`(id="${container}".*?)failed="false"`), '$1failed="true"');
  const problems = listIdentities(parsePacemakerStatus(xml) as PacemakerState);
  expect(problems.filter((each) => /Degraded|Down/.test(each))).toEqual([expected]);
});

test('the address of a bundle is no working instance while its container starts', () => {
  const xml = readRecordedXml('bundle-status')
    .replace(/<resource id="(httpd|web-\d)".*?<\/resource>/gs, '')
    .replace(/(id="web-podman-0".*?)failed="false"/, '$1failed="true"')
    .replace(/(id="web-podman-[12]".*?)role="Started"/g, '$1role="Starting"');
  const problems = listIdentities(parsePacemakerStatus(xml) as PacemakerState);
  expect(problems.filter((each) => /Degraded|Down/.test(each))).toEqual([
    'PacemakerResourceDown/failed web',
  ]);
});
