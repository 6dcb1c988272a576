import { afterEach, expect, test, vi } from 'vitest';
import { INVALID } from '../../exporter/formats/codec.ts';
import { EVENT } from '../../exporter/formats/event.ts';
import { getEventId } from '../../exporter/formats/event-id.ts';
import {
  CLEAN_SHUTDOWN_MARKER,
  type ClusterEvent,
} from '../../exporter/model/event.ts';
import { logEvent } from '../../exporter/model/event-logging.ts';
import { describeEvent } from '../../exporter/model/event-text.ts';
import { log } from '../../exporter/util/log.ts';
import { RELEASED_EVENT_IDS } from './released-event-ids.ts';

afterEach(() => vi.restoreAllMocks());

const node = (id: number) => ({ id, name: `node${id}` });

test.each(RELEASED_EVENT_IDS)(
  'the released event ID "%s" is unchanged',
  (id, event) => {
    expect(EVENT.decode(event)).toBe(event);
    expect(getEventId(event)).toBe(id);
  },
);

test.each([
  { kind: 'later-kind' },
  { kind: 'toString' },
  { kind: 'quorum' },
  { kind: 'down', problem: 'constructor' },
  { kind: 'down', problem: 'notReady' },
  { kind: 'pause', seconds: '2' },
  { kind: 'pause', seconds: 2, time: 1e300 },
  { kind: 'loss', node: 'node3' },
  { kind: 'membership', joined: [null], left: [] },
  { kind: 'started', resource: ['web'], node: 'node1' },
])('the malformed event %j is rejected', (fields) => {
  expect(EVENT.decode({ time: 1, ...fields })).toBe(INVALID);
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

test.each([
  ['a peer', 1_000, { id: 2, name: 'node2', time: 0 }],
  ['a peer', 47_000, { id: 2, name: 'node2', time: 0 }],
  ['this node', 10_000, undefined],
])('the log dates an event of %s that is %i ms old', (_, ageMs, from) => {
  const warn = vi.spyOn(log, 'warn').mockReturnValue();
  const time = Date.now() - ageMs;
  logEvent({ time, kind: 'pause', seconds: 3, from });
  expect(warn.mock.calls[0]?.[1]).toMatchObject({
    happened_at: new Date(time).toISOString(),
  });
});

test.each([
  ['paused', /^out of the cluster for 5 s/],
  ['corosyncExited', /^out of the cluster for 5 s/],
  ['isolated', /^for 5 s/],
] as const)(
  'the length of an absence is not given as that of its cause: %s',
  (ownRecord, expected) => {
    const [, detail] = describeEvent({
      time: 0,
      until: 5_000,
      kind: 'loss',
      node: { ...node(1), boot: false },
      resources: [],
      evidence: { ownRecord },
    });
    expect(detail).toMatch(expected);
  },
);
