import { afterEach, expect, test, vi } from 'vitest';
import { getEventId } from '../../exporter/formats/event-id.ts';
import {
  CLEAN_SHUTDOWN_MARKER,
  type ClusterEvent,
} from '../../exporter/model/event.ts';
import { logEvent } from '../../exporter/model/event-logging.ts';
import { isClusterEvent } from '../../exporter/model/event-validation.ts';
import { log } from '../../exporter/util/log.ts';
import { RELEASED_EVENT_IDS } from './released-event-ids.ts';

afterEach(() => vi.restoreAllMocks());

const node = (id: number) => ({ id, name: `node${id}` });

test.each(RELEASED_EVENT_IDS)(
  'the released event ID "%s" is unchanged',
  (id, event) => {
    expect(isClusterEvent(event)).toBe(true);
    expect(getEventId(event)).toBe(id);
  },
);

test.each([
  { kind: 'later-kind' },
  { kind: 'toString' },
  { kind: 'quorum' },
  { kind: 'down', problem: 'constructor' },
  { kind: 'pause', seconds: '2' },
  { kind: 'pause', seconds: 2, time: 1e300 },
  { kind: 'loss', node: 'node3' },
  { kind: 'membership', joined: [null], left: [] },
  { kind: 'started', resource: ['web'], node: 'node1' },
])('the malformed event %j is rejected', (fields) => {
  expect(isClusterEvent({ time: 1, ...fields })).toBe(false);
});

test("a log line has a constant message, and names the observer and the time of a peer's old event", () => {
  const warn = vi.spyOn(log, 'warn').mockReturnValue();
  const events: ClusterEvent[] = [
    {
      time: Date.now(),
      kind: 'membership',
      joined: [],
      left: [node(3)],
      ...CLEAN_SHUTDOWN_MARKER,
    },
    {
      time: 1,
      kind: 'links',
      node: node(1),
      others: [node(3)],
      numbers: [0, 1],
      connected: false,
      from: { ...node(2), time: 1 },
    },
  ];
  for (const event of events) logEvent(event);
  expect(warn.mock.calls).toEqual([
    ['Corosync stopped on a node', { node: 'node3' }],
    [
      'Link down',
      {
        node: 'node1,node3',
        link: '0,1',
        observer: 'node2',
        happened_at: '1970-01-01T00:00:00.001Z',
      },
    ],
  ]);
});
