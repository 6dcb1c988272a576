import { expect, test } from 'vitest';
import { groupEventsIntoIncidents } from '../../exporter/history/incidents/incidents.ts';
import { CLEAN_SHUTDOWN_MARKER } from '../../exporter/model/event.ts';

// Times are in seconds, and events are oldest first.

const node = (id) => ({ id, name: `n${id}` });
const period = (time, until) => ({ time: 1000 * time, until: until && 1000 * until });
const crash = (id, time, until) => ({
  ...period(time, until),
  kind: 'loss',
  node: node(id),
  resources: [],
  died: true,
});
const leave = (id, time, until) => ({
  ...period(time, until),
  kind: 'membership',
  joined: [],
  left: [node(id)],
});
const stop = (...args) => ({ ...leave(...args), ...CLEAN_SHUTDOWN_MARKER });
const join = (id, time) => ({
  ...period(time),
  kind: 'membership',
  joined: [node(id)],
  left: [],
});
const lose = (time) => ({ ...period(time), kind: 'quorum', quorate: false });
const gain = (time) => ({ ...period(time), kind: 'quorum', quorate: true });

const listIncidents = (events, idsToday) =>
  groupEventsIntoIncidents(
    {
      time: 1e7,
      events: events.toReversed(),
      configuration: { nodes: idsToday.map(node) },
    },
    { services: [] },
  ).toReversed();

const both = [crash(1, 1000, 1100), crash(2, 1000, 1100), lose(1000)];
const back = [join(1, 1100), join(2, 1100), gain(1100)];
const ALL = 'Both nodes probably crashed or lost power';
const SOME = 'n1 and n2 probably crashed or lost power, quorum lost';

test.each([
  ['there are only those', [...both, ...back], [1, 2], ALL],
  ['a third is added later', [...both, ...back, join(3, 5000)], [1, 2, 3], ALL],
  ['a third had joined before', [join(3, 10), ...both, ...back], [1, 2, 3], SOME],
  ['a third was removed before', [stop(3, 10, 20), ...both, ...back], [1, 2], ALL],
  [
    'a third was off, and is removed later',
    [stop(3, 10, 5000), ...both, ...back],
    [1, 2],
    SOME,
  ],
  [
    'a third is stopped and removed later',
    [...both, ...back, stop(3, 5000, 5100)],
    [1, 2],
    SOME,
  ],
  ['a third has left in an old history', [stop(3, 10), ...both, ...back], [1, 2], SOME],
  [
    'a third has returned in an old history',
    [stop(3, 10), join(3, 20), stop(3, 30, 40), ...both, ...back],
    [1, 2],
    ALL,
  ],
  ['they are removed themselves', [...both, ...back], [3, 4], SOME],
])(
  'the crash of two nodes has the title of its time if %s',
  (_, events, idsToday, title) => {
    expect(
      listIncidents(events, idsToday).find(({ level }) => level === 'bad').title,
    ).toBe(title);
  },
);

test.each([
  ['that it causes', [stop(2, 10), lose(10), stop(1, 40)], false],
  ['that is noticed just before it', [lose(10), stop(2, 12), stop(1, 40)], false],
  ['of a node that keeps running', [stop(2, 10), lose(10)], true],
  ['long before it', [lose(10), stop(2, 60), stop(1, 70)], true],
  [
    'after a node has left for no known reason',
    [leave(2, 10), lose(10), stop(1, 70)],
    true,
  ],
  [
    'that had ended',
    [stop(2, 10, 20), lose(10), gain(20), stop(2, 30), stop(1, 30)],
    true,
  ],
  [
    'after its restart',
    [stop(2, 10, 20), lose(10), stop(1, 11, 20), gain(20), lose(30)],
    true,
  ],
])('a stop of the cluster, and a loss of quorum %s', (_, events, isShown) => {
  expect(/quorum lost/i.test(listIncidents(events, [1, 2])[0].title)).toBe(isShown);
});

test.each([
  ['after its removal', [crash(3, 10, 20), crash(2, 400)], 2],
  ['while it is away', [crash(3, 10, 500), crash(2, 400)], 1],
  [
    'after it was stopped and replaced',
    [stop(3, 10, 20), join(4, 30), crash(2, 200)],
    2,
  ],
  ['while it is stopped', [stop(3, 10), join(4, 30), crash(2, 200)], 1],
])(
  "a failure is part of another node's incident only until that is over: %s",
  (_, events, count) => {
    expect(listIncidents(events, [1, 2, 4])).toHaveLength(count);
  },
);

test.each([
  ['its return', 5000, 2],
  ['the join of its successor', 20, 1],
])('the incident of a node, long afterwards, and %s', (_, until, entryCount) => {
  const [{ entries }] = listIncidents([crash(3, 10, until), join(3, 5000)], [1, 2, 3]);
  expect(entries).toHaveLength(entryCount);
});
