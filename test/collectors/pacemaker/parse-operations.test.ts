import { expect, test } from 'vitest';
import { readResourceAndFencingEvents } from '../../../exporter/collectors/pacemaker/parse/operations.ts';
import { parseXml } from '../../../exporter/collectors/pacemaker/parse/xml.ts';

const parseEvents = (xml: string) =>
  readResourceAndFencingEvents(parseXml(`<r>${xml}</r>`)[0], {
    resolveResource: String,
    resolveNode: String,
  });

test('the date formats of all Pacemaker versions are read independently of the local time zone', () => {
  const time = Date.UTC(2026, 11, 21, 18, 36, 7);
  for (const date of [
    'Mon Dec 21 18:36:07 2026',
    '2026-12-21 18:36:07Z',
    '2026-12-21 19:36:07 +01:00',
  ]) {
    const history = `<operation_history task="start" rc="0" last-rc-change="${date}" exec-time="40ms"/>`;
    const node = `<node name="node1"><resource_history id="web">${history}</resource_history></node>`;
    expect(parseEvents(`<node_history>${node}</node_history>`)).toEqual([
      { time: time + 40, kind: 'started', resource: 'web', node: 'node1' },
    ]);
  }
});

test('only completed fencing actions are events, and unfencing is not', () => {
  const events = [
    ['reboot', 'success'],
    ['off', 'failed'],
    ['reboot', 'pending'],
    ['on', 'success'],
  ].map(
    ([action, status]) =>
      `<fence_event action="${action}" status="${status}" target="node2" delegate="node1" completed="2026-12-21 18:36:07Z"/>`,
  );
  expect(
    parseEvents(`<fence_history>${events.join('')}</fence_history>`).map(
      ({ kind }) => kind,
    ),
  ).toEqual(['fenced', 'fencingFailed']);
});
