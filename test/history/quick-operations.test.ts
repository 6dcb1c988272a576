import { expect, test } from 'vitest';
import { getEventId } from '../../exporter/formats/event-id.ts';
import { formatHistoryFile } from '../../exporter/formats/history-file.ts';
import { EventHistory } from '../../exporter/history/history.ts';
import { HistoryStore } from '../../exporter/history/storing/store.ts';
import type { ResourceManagerEvent } from '../../exporter/model/service.ts';
import { exchange } from './builders.ts';

const FAILURE = { kind: 'failed', resource: 'app', node: 'a', time: 10_000 } as const;
const MONITOR = { ...FAILURE, task: 'monitor', reason: 'not running', call: 5 };
const START = { ...FAILURE, task: 'start', reason: 'typo', call: 8, durationMs: 200 };

test.each([
  ['one status', [[MONITOR, START]]],
  ['consecutive statuses', [[MONITOR], [START], [START]]],
])('two failures within a second are stored once each, from %s', (_, statuses) => {
  const store = new HistoryStore();
  const history = new EventHistory({ store });
  for (const events of statuses) history.recordServiceEvents(events);
  const reloaded = new HistoryStore(formatHistoryFile(store));
  new EventHistory({ store: reloaded }).recordServiceEvents([START]);
  expect(reloaded.events).toMatchObject([MONITOR, START]);
  expect(reloaded.events.map(getEventId)[0]).toBe('app failed on a 10000 ');
});

test.each([
  [[MONITOR], [START]],
  [[MONITOR, START], [START]],
  [[MONITOR, START], []],
])(
  'exporters that saw different failures of a second agree on both (%#)',
  (...seen) => {
    const stores = seen.map(() => new HistoryStore());
    const [a, b] = stores.map((store) => new EventHistory({ store }));
    a.recordServiceEvents(seen[0]);
    b.recordServiceEvents(seen[1]);
    for (let round = 0; round < 2; round += 1)
      exchange(a, { 2: exchange(b, { 1: exchange(a) }) });
    for (const { events } of stores) expect(events).toHaveLength(2);
    for (const { timeline } of [a, b])
      expect(timeline).toMatchObject([{ task: 'start' }, { task: 'monitor' }]);
  },
);

// An operation is its resource, result, node, and the milliseconds that it ran.
test.each([
  ['a failover', 'app failed a 230, app stopped a, app started b 30'],
  ['a failover whose stop was missed', 'app failed a 230, app started b 30'],
  ['a promotion', 'db failed a 230, db demoted a, db promoted b 30'],
  [
    'a failover that displaces another resource',
    'app failed a 230, app stopped a, app started b 30, db stopped b, db started a 20',
  ],
  [
    'a start that is stopped again at once',
    'app started a 30, app stopped a, app started b 30, app stopped b',
  ],
  [
    'a move after a brief start',
    'db stopped b, app started a 500, app stopped a, app started b 30',
  ],
  [
    'a move that ends in a slow failure',
    'app started a 500, app stopped a, app failed b 1400',
  ],
])('the operations of %s within one second keep their order', (_, script) => {
  const events = script.split(', ').map((step, index) => {
    const [resource, kind, node, ms = 0] = step.split(' ');
    const timing =
      kind === 'failed'
        ? { time: 10_000, durationMs: Number(ms), reason: 'error' }
        : { time: 10_000 + Number(ms) };
    return { resource, kind, node, call: index + 1, ...timing } as ResourceManagerEvent;
  });
  const history = new EventHistory();
  history.recordServiceEvents(events);
  expect(history.timeline.toReversed()).toMatchObject(
    events.map(({ call }) => ({ call })),
  );
});

test('a start stays before a stop on another node that began in the next second', () => {
  const history = new EventHistory();
  history.recordServiceEvents([
    { kind: 'started', resource: 'app', node: 'b', time: 10_900, call: 1 },
    { kind: 'stopped', resource: 'app', node: 'a', time: 11_000, call: 1 },
  ]);
  expect(history.timeline.map(({ time }) => time)).toEqual([11_000, 10_900]);
});
