import { expect, test } from 'vitest';
import { groupEventsIntoIncidents } from '../../exporter/history/incidents.ts';
import type { ClusterEvent } from '../../exporter/model/event.ts';
import type { HaService } from '../../exporter/model/service.ts';

const buildService = (id: string, isUnavailable = false): HaService => ({
  names: [id],
  parts: [{ id, recoveryEvent: 'started', isUnavailable }],
  nodes: [],
  status: { level: 'good', text: '' },
});

test('an incident has every event and the downtime of every service', () => {
  const ids = Array.from({ length: 20 }, (_, i) => `vm${i}`);
  const events = [
    ...ids.map(
      (resource): ClusterEvent => ({
        time: 1_000,
        kind: 'stopped',
        resource,
        node: 'a',
      }),
    ),
    ...ids.slice(1).map(
      (resource): ClusterEvent => ({
        time: 9_000,
        kind: 'started',
        resource,
        node: 'b',
      }),
    ),
  ].reverse();
  const services = ids.map((id) => buildService(id, id === 'vm0'));
  const [incident] = groupEventsIntoIncidents({ time: 21_000, events }, { services });
  expect(incident).toMatchObject({ firstEventAt: 1_000, lastEventAt: 9_000 });
  expect(incident?.entries).toHaveLength(39);
  expect(incident?.downtimes).toHaveLength(20);
  expect(incident?.downtimes.slice(0, 2)).toEqual([
    { serviceName: 'vm0', startedAt: 1_000, durationMs: 20_000, isStillDown: true },
    { serviceName: 'vm1', startedAt: 1_000, durationMs: 8_000, isStillDown: false },
  ]);
});
