import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { Cib } from '../../../exporter/collectors/pacemaker/parse/cib.ts';
import { TerminationTracker } from '../../../exporter/collectors/pacemaker/reading/termination-tracker.ts';

beforeEach(() => void vi.useFakeTimers({ toFake: ['performance'] }));
afterEach(() => void vi.useRealTimers());

test.each([
  ['true', [3]],
  ['1798279200', [3]],
  ['false', []],
  ['0', []],
])('terminate=%s asks for the fencing of the nodes %j', (value, ids) => {
  const xml = `<configuration/><nvpair id="status-3-terminate" name="terminate" value="${value}"/>`;
  expect(new Cib(xml).terminatingNodeIds).toEqual(ids);
});

// Each word is a status, 20 s after the last. `t`: terminate is set. `u`: the node is unclean.
// `o`: it is offline. `f`: a fencing is added to the history.
test.each([
  ['tu f', [true]],
  ['tu u u u u f', [true]],
  ['tu - f', [true]],
  ['f tu f', [false, true]],
  ['tu - - u f', [false]],
  ['u tuo f', [true]],
  ['uo tuo tuo f', [false]],
  ['t f', [false]],
  ['u f', [false]],
])(
  'after the statuses "%s", the fencings count as requested: %j',
  (words, expected) => {
    const tracker = new TerminationTracker();
    const events: object[] = [];
    const states = words.split(' ').map((word, time) => {
      vi.advanceTimersByTime(20_000);
      if (word === 'f')
        events.push({ kind: 'fenced', node: 'node3', by: 'node1', time });
      const nodes = [
        {
          id: 3,
          name: 'node3',
          unclean: word.includes('u'),
          online: !word.includes('o'),
        },
      ];
      return tracker.update({ nodes, events } as never, word.includes('t') ? [3] : []);
    });
    expect(states.at(-1)?.events.map((event) => 'wasTerminateSet' in event)).toEqual(
      expected,
    );
  },
);
