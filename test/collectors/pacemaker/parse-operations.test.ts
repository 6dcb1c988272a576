import { expect, test } from 'vitest';
import { Cib } from '../../../exporter/collectors/pacemaker/parse/cib.ts';
import { readResourceAndFencingEvents } from '../../../exporter/collectors/pacemaker/parse/operations.ts';
import { parseXml } from '../../../exporter/collectors/pacemaker/parse/xml.ts';

const parseEvents = (xml: string) =>
  readResourceAndFencingEvents(
    parseXml(`<r>${xml}</r>`)[0],
    {
      resolveResource: (id) => (id === 'deleted' ? undefined : `${id}`),
      resolveNode: (name) => (name === 'removed' ? undefined : `${name}`),
    },
    new Cib(''),
  );

test('the date formats of all Pacemaker versions are read independently of the local time zone', () => {
  const time = Date.UTC(2026, 11, 21, 18, 36, 7);
  for (const date of [
    'Mon Dec 21 18:36:07 2026',
    '2026-12-21 18:36:07Z',
    '2026-12-21 19:36:07 +01:00',
    '2026-12-21 19:36:07 +0100',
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
    parseEvents(`<fence_history>${events.join('')}</fence_history>`),
  ).toMatchObject([
    { kind: 'fenced', by: 'node1' },
    { kind: 'fencingFailed', by: 'node1' },
  ]);
});

test.each([
  [
    'a live migration',
    'monitor@1 migrate_to@2 stop@4',
    'migrate_from@3',
    ['started node2'],
  ],
  [
    'a live migration before Pacemaker 2.1.5',
    'monitor@1 stop@4',
    'migrate_from@3',
    ['started node2'],
  ],
  [
    'a stop after a return',
    'migrate_to@1 monitor@4 stop@5',
    'stop@3',
    ['stopped node1', 'stopped node2'],
  ],
  [
    'a migration within one second',
    'monitor@1 migrate_to@2 stop@2',
    'migrate_from@2',
    ['started node2'],
  ],
  [
    'a migration after a start',
    'start@1 migrate_to@2 stop@4',
    'migrate_from@3',
    ['started node2', 'started node1'],
  ],
  ['a failed start', 'start@1@1 stop@4', '', ['stopped node1']],
  ['a failed migration', 'monitor@1 migrate_to@2@1 stop@4', '', ['stopped node1']],
])(
  '%s has a stop only if the resource was interrupted',
  (_, first, second, expected) => {
    // An operation is written as TASK@SECOND, or TASK@SECOND@EXIT_CODE.
    const nodes = [first, second].map((history, index) => {
      const operations = history.split(' ').map((each) => {
        const [task, time, rc = 0] = each.split('@');
        return `<operation_history task="${task}" rc="${rc}" last-rc-change="2026-12-21 18:36:0${time}Z"/>`;
      });
      return `<node name="node${index + 1}"><resource_history id="vm">${operations.join('')}</resource_history></node>`;
    });
    const events = parseEvents(`<node_history>${nodes.join('')}</node_history>`);
    expect(events.map(({ kind, node }) => `${kind} ${node}`)).toEqual(expected);
  },
);

test('an outage lasts from the beginning of a stop or demotion to the end of a start', () => {
  const operations = ['demote', 'stop', 'start'].map(
    (task, i) =>
      `<operation_history call="${i + 1}" task="${task}" rc="0" last-rc-change="1970-01-01 00:00:0${i + 1}Z" exec-time="500ms"/>`,
  );
  const history = `<resource_history id="db">${operations.join('')}<operation_history task="promote" rc="0"/></resource_history>`;
  expect(
    parseEvents(`<node_history><node name="node1">${history}</node></node_history>`),
  ).toMatchObject([
    { kind: 'started', time: 3_500, call: 3 },
    { kind: 'stopped', time: 2_000, call: 2 },
    { kind: 'demoted', time: 1_000, call: 1 },
  ]);
});

test.each([
  ['web', 'node1', 'complete', ['start: error']],
  ['web', 'node1', 'Timed Out', ['start: Timed Out']],
  ['deleted', 'node1', 'complete', []],
  ['web', 'removed', 'complete', []],
])(
  'a failure of %s on %s with the status "%s" has the reasons %j',
  (id, node, status, reasons) => {
    const failure = `<failure op_key="${id}_start_0" node="${node}" task="start" status="${status}" exitstatus="error" last-rc-change="2026-12-21 18:36:07Z"/>`;
    expect(parseEvents(`<failures>${failure}</failures>`)).toMatchObject(
      reasons.map((reason) => ({ reason })),
    );
  },
);

// crm_mon lists the newest first. Each entry is its client, origin, delegate and second.
test.each([
  ['the controller', ['pacemaker-controld.71 node1 node2 7'], [undefined]],
  ['the controller of Pacemaker 1', ['crmd.71 node1 node2 7'], [undefined]],
  ['a DC that has itself fenced', ['pacemaker-fenced.71 node1 node2 7'], [undefined]],
  ['stonith_admin', ['stonith_admin.71 node1 node2 7'], ['node1']],
  [
    "dlm_controld, which has joined the controller's request",
    ['stonith-api.71 node2 node1 7', 'pacemaker-controld.71 node1 node1 7'],
    [undefined, undefined],
  ],
  [
    "dlm_controld, on a node that does not list the controller's merged request",
    ['stonith-api.71 node1 node1 7'],
    [undefined],
  ],
  [
    'stonith_admin, which dlm_controld has joined',
    ['stonith-api.71 node1 node1 7', 'stonith_admin.72 node2 node1 7'],
    ['node2', 'node2'],
  ],
  ['a manual confirmation', ['stonith_admin.71 node1 a_human 7'], [undefined]],
  [
    'a request that the controller has joined',
    ['pacemaker-controld.71 node2 node2 8', 'stonith_admin.72 node1 node2 7'],
    ['node1', 'node1'],
  ],
  [
    'the same two requests, listed in the other order',
    ['stonith_admin.72 node1 node2 7', 'pacemaker-controld.71 node2 node2 7'],
    ['node1', 'node1'],
  ],
  [
    'two merged requests of programs',
    ['stonith_admin.72 node1 node2 7', 'stonith_admin.71 node2 node2 7'],
    ['node1', 'node1'],
  ],
  [
    'the controller, after an earlier request',
    ['pacemaker-controld.71 node2 node2 9', 'stonith_admin.72 node1 node2 1'],
    [undefined, 'node1'],
  ],
])('the requesting node of %s', (_, entries, nodes) => {
  const elements = entries.map((entry) => {
    const [client, origin, delegate = '', second] = entry.split(' ');
    return `<fence_event action="reboot" status="success" target="node3" client="${client}" origin="${origin}" delegate="${delegate.replace('_', ' ')}" completed="2026-12-21 18:36:0${second}Z"/>`;
  });
  const events = parseEvents(`<fence_history>${elements.join('')}</fence_history>`);
  expect(events.map((event) => event.requestedOn)).toEqual(nodes);
  expect(events.some((event) => event.wasRequestedByLibrary)).toBe(
    entries.join().includes('stonith-api'),
  );
});
