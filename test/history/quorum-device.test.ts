import { expect, test } from 'vitest';
import { deriveMembershipEvents } from '../../exporter/history/explaining/derive-events.ts';
import { buildTimeline } from '../../exporter/history/explaining/timeline.ts';
import { groupEventsIntoIncidents } from '../../exporter/history/incidents/incidents.ts';
import { describeQuorumLoss } from '../../exporter/history/incidents/quorum-losses.ts';
import { measureQuorumPeriods } from '../../exporter/history/incidents/quorum-periods.ts';
import { MembershipLog } from '../../exporter/history/recording/membership-log.ts';
import { HistoryStore } from '../../exporter/history/storing/store.ts';
import type { MembershipRecord } from '../../exporter/model/membership-record.ts';
import type { Node } from '../../exporter/model/node.ts';
import { buildEntry } from './builders.ts';

const resolveNode = (id: number): Node => ({ id, name: `node${id}` });

/**
 * Builds a node's records from steps such as "13.1 12* 100 130": ring 13 after one change of
 * quorum, with node1 and node2, quorate, formed at second 100, and reported at second 130.
 */
function buildRecords(script: string, nodeId: number): MembershipRecord[] {
  const steps = script.split(', ').map((step) => {
    const [ring = '', ids = '', formed, reported = formed] = step.split(' ');
    const [sequence = 0, changes = 0] = ring.split('.').map(Number);
    return {
      position: sequence + changes / 64,
      members: [...ids.replace('*', '')].map(Number),
      quorate: ids.endsWith('*'),
      startedAt: 1000 * Number(formed),
      reportedAt: 1000 * Number(reported),
    };
  });
  return steps.map(({ reportedAt, ...ring }, i) => ({
    ...ring,
    nodeId,
    bootId: `boot${nodeId}`,
    representative: Math.min(...ring.members),
    durationMs: (steps[i + 1]?.reportedAt ?? ring.startedAt) - ring.startedAt,
    departures: Object.fromEntries(
      (steps[i - 1]?.members ?? [])
        .filter((id) => !ring.members.includes(id))
        .map((id) => [id, {}]),
    ),
  }));
}

/** Returns the lines of the history, given the script of each node. */
function explain(...scripts: string[]): { losses: string[]; timeline: string[] } {
  const records = scripts.flatMap((script, i) => buildRecords(script, i + 1));
  const derived = deriveMembershipEvents(records, resolveNode, 1e6, new Map());
  const events = buildTimeline(derived, [], undefined);
  const periods = measureQuorumPeriods(events, records, resolveNode);
  const incidents = groupEventsIntoIncidents(
    { time: 1e6, events, measureQuorumPeriods: () => periods },
    { services: [] },
  );
  const format = (time: number, text: string) => `${Math.round(time / 1000)} ${text}`;
  return {
    losses: incidents
      .flatMap(({ quorumLosses }) => quorumLosses)
      .map((loss) => format(loss.startedAt, describeQuorumLoss(loss))),
    timeline: incidents
      .flatMap(({ entries }) => entries)
      .map(({ time, text }) => format(time, text)),
  };
}

test.each([129.99, 130.01])(
  'the wait for the device until second %s neither delays a departure nor counts as a loss',
  (reportedAt) => {
    expect(explain(`9 12* 0, 13 1 100 ${reportedAt}, 13.1 1* 138`)).toEqual({
      losses: ['130 node1 had no quorum for 8 s'],
      timeline: ['100 node2 left unexpectedly', '130 Quorum lost', '138 Quorum gained'],
    });
  },
);

test('an isolated node has no quorum from the end of one wait to the end of the next', () => {
  const { losses } = explain(
    '9 12* 0, 13 1* 100 110, 17 12* 200 205',
    '9 12* 0, 13 2 100 130, 17 12* 200 205',
  );
  expect(losses).toEqual(['130 node2 had no quorum for 1 min 15 s']);
});

test('an overlap that outlasts the next ring is no wait', () => {
  const { losses } = explain('9 12* 0, 13 1 100 120, 13.1 1* 108');
  expect(losses).toEqual(['100 node1 had no quorum for 8 s']);
});

test('a record ends with the next report of quorum, even if that is stored later', () => {
  const store = new HistoryStore();
  const log = new MembershipLog(store);
  const startedAt = Date.now() - 60_000;
  log.append(1, { ...buildEntry(9, [1, 2]), startedAt });
  log.append(1, {
    ...buildEntry(13, [1]),
    startedAt: startedAt + 10_000,
    quorumReportedAt: startedAt + 40_000,
  });
  expect(store.records[0]?.durationMs).toBeCloseTo(40_000, -4);
});

test('a node that crashes and boots alone with quorum is no side of a split', () => {
  const records = [
    ...buildRecords('9 12* 0, 13 1* 100, 17 12* 200', 1),
    ...buildRecords('9 12* 0', 2),
    ...buildRecords('13 2* 190, 17 12* 200', 2).map((each) => ({
      ...each,
      bootId: 'next',
    })),
  ];
  const { departures } = deriveMembershipEvents(records, resolveNode, 1e6, new Map());
  expect(departures).toMatchObject([{ node: { id: 2 }, died: true }]);
});

const NODE1_IN_SPLIT = '9 12* 0, 13 1* 100, 13.1 1 119, 13.2 1* 151';

test.each([
  [118.9, 151.1],
  [119.1, 150.9],
  [118.9, 150.9],
  [119.1, 151.1],
])(
  'the cluster keeps quorum if node2 has the vote from second %s to %s',
  (from, to) => {
    expect(
      explain(
        `${NODE1_IN_SPLIT}, 17 12* 164`,
        `9 12* 0, 13 2 100, 13.1 2* ${from}, 13.2 2 ${to}, 17 12* 164`,
      ),
    ).toEqual({
      losses: [
        '100 node2 had no quorum for 19 s',
        '119 node1 had no quorum for 32 s',
        '151 node2 had no quorum for 13 s',
      ],
      timeline: ['100 node2 was isolated', '164 node2 joined'],
    });
  },
);

test('quorum is lost only while neither side has the vote', () => {
  const { timeline, losses } = explain(
    `${NODE1_IN_SPLIT}, 17 12* 164`,
    '9 12* 0, 13 2 100, 13.1 2* 125, 13.2 2 140, 17 12* 164',
  );
  expect(timeline.slice(1, -1)).toEqual([
    '119 Quorum lost',
    '125 Quorum gained',
    '140 Quorum lost',
    '151 Quorum gained',
  ]);
  expect(losses).toEqual([
    '100 node2 had no quorum for 25 s',
    '119 node1 had no quorum for 32 s',
    '140 node2 had no quorum for 24 s',
  ]);
});

test.each([
  [118.9, []],
  [119.1, []],
  [129, ['119 Quorum lost', '129 Quorum gained']],
])('a vote that reaches node2 at second %s and stays there', (time, changes) => {
  const { timeline, losses } = explain(
    '9 12* 0, 13 1* 100, 13.1 1 119, 17 12* 164',
    `9 12* 0, 13 2 100, 13.1 2* ${time}, 17 12* 164`,
  );
  expect(timeline.filter((line) => line.includes('Quorum'))).toEqual(changes);
  expect(losses).toEqual([
    `100 node2 had no quorum for ${Math.round(time - 100)} s`,
    '119 node1 had no quorum for 45 s',
  ]);
});

test.each([
  ['one of two nodes', [NODE1_IN_SPLIT], 'node1'],
  [
    'a majority that loses only the vote',
    [1, 2].map(() => '9 123* 0, 13 12* 100, 13.1 12 119, 13.2 12* 151'),
    'node1 and node2',
  ],
  [
    'a half that splits again',
    [1, 2].map((id) => `9 1234* 0, 13 12* 100, 17 ${id} 119, 21 12* 151`),
    'node1 and node2',
  ],
  [
    'a majority that splits again',
    [1, 2].map((id) => `9 123* 0, 13 12* 100, 17 ${id} 119, 21 12* 151`),
    'the cluster',
  ],
])(
  "a loss is not the cluster's if absent nodes can have the vote: %s",
  (_, scripts, who) => {
    expect(explain(...scripts).losses).toEqual([`119 ${who} had no quorum for 32 s`]);
  },
);

test.each([
  ['101', '50 s'],
  ['110', 'at most 50 s'],
  ['100 110', 'at most 50 s'],
])(
  "if the second node loses quorum at %s, the cluster's loss lasts %s",
  (time, text) => {
    const { losses } = explain(
      '9 12* 0, 13 1 100, 17 12* 150',
      `9 12* 0, 13 2 ${time}, 17 12* 150`,
    );
    expect(losses).toEqual([`100 the cluster had no quorum for ${text}`]);
  },
);
