import { expect, test } from 'vitest';
import {
  groupEventsIntoIncidents,
  type Incident,
} from '../../exporter/history/incidents/incidents.ts';
import type { ClusterEvent } from '../../exporter/model/event.ts';
import type { HaService } from '../../exporter/model/service.ts';

const services = (['db', 'vip'] as const).map(
  (id): HaService => ({
    names: [id],
    parts: [
      { id, recoveryEvent: id === 'db' ? 'promoted' : 'started', isUnavailable: false },
    ],
    nodes: [],
    status: { level: 'good', text: '' },
  }),
);

const buildEvent = (
  seconds: number,
  kind: 'started' | 'stopped' | 'promoted' | 'demoted',
  node: string,
  resource = 'db',
): ClusterEvent => ({ time: 1000 * seconds, kind, resource, node });

/** Builds a promotion on node2 that ends in a timeout at this time. */
const buildTimeout = (seconds: number, timeoutSeconds = 30): ClusterEvent => ({
  time: 1000 * seconds,
  kind: 'failed',
  resource: 'db',
  node: 'node2',
  task: 'promote',
  reason: 'promote: Timed Out',
  durationMs: 1000 * timeoutSeconds,
});

/** Lists the incidents of a database whose primary on node1 is demoted after 100 s. */
const listIncidents = (...later: ClusterEvent[]): readonly Incident[] =>
  groupEventsIntoIncidents(
    {
      time: 86_400_000,
      events: [
        buildEvent(1, 'promoted', 'node1'),
        buildEvent(100, 'demoted', 'node1'),
        ...later,
      ].reverse(),
    },
    { services },
  );

test.each([30, 3600])(
  'a switchover that times out after %i s shows the demotion, and the time without a primary',
  (timeoutSeconds) => {
    const incidents = listIncidents(
      buildTimeout(100 + timeoutSeconds, timeoutSeconds),
      buildEvent(101 + timeoutSeconds, 'started', 'node2'),
      buildEvent(103 + timeoutSeconds, 'promoted', 'node1'),
    );
    expect(incidents).toMatchObject([
      {
        title: 'db failed on node2',
        downtimes: [{ serviceName: 'db', durationMs: 1000 * (timeoutSeconds + 3) }],
      },
    ]);
    expect(incidents[0]?.entries[0]?.text).toBe('db demoted on node1');
  },
);

test('the demotion precedes the stop of the address that has opened the incident', () => {
  const incidents = listIncidents(
    buildEvent(101, 'stopped', 'node1', 'vip'),
    buildTimeout(131),
    buildEvent(133, 'promoted', 'node1'),
    buildEvent(134, 'started', 'node1', 'vip'),
  );
  expect(incidents).toMatchObject([
    { firstEventAt: 100_000, impact: 'db down for 33 s, vip down for 33 s' },
  ]);
});

test('a successful switchover is no incident, and no part of a later one', () => {
  const promotion = buildEvent(340, 'promoted', 'node3');
  expect(listIncidents(promotion)).toEqual([]);
  expect(listIncidents(promotion, buildTimeout(400))).toMatchObject([
    { firstEventAt: 400_000, downtimes: [] },
  ]);
});

test('a database that the operator has left unpromoted for an hour was not down meanwhile', () => {
  expect(listIncidents(buildTimeout(3700))).toMatchObject([
    { firstEventAt: 3_700_000 },
  ]);
});
