import { expect, test } from 'vitest';
import { listLastFailures } from '../../exporter/collectors/corosync/checks/last-failures.ts';
import { EVENT } from '../../exporter/formats/event.ts';
import { addEvidenceToDepartures } from '../../exporter/history/explaining/absence-evidence.ts';
import { buildTimeline } from '../../exporter/history/explaining/timeline.ts';
import { ObservedEventRecorder } from '../../exporter/history/recording/event-log.ts';
import { HistoryStore } from '../../exporter/history/storing/store.ts';
import type { AbsenceEvidence } from '../../exporter/model/absence.ts';
import { describeAbsence } from '../../exporter/model/absence-text.ts';
import {
  type ClusterEvent,
  getAbsence,
  isNodeDeparture,
  type NodeDepartureEvent,
} from '../../exporter/model/event.ts';
import { describeEvent } from '../../exporter/model/event-text.ts';

const NODE3 = { id: 3, name: 'node3' };
const LEFT_AT = 1_000_000;
const at = (seconds: number) => ({ time: LEFT_AT + 1000 * seconds, node: 'node3' });
const failed = (seconds: number, causesFencing?: true) =>
  ({
    kind: 'failed',
    ...at(seconds),
    resource: 'web',
    reason: 'monitor: error',
    causesFencing,
  }) as const;
const fenced = { kind: 'fenced', ...at(8), by: 'node1' } as const;

/** Returns the loss of node3, with what the other events show about it. */
function explainLoss(events: readonly ClusterEvent[]): NodeDepartureEvent {
  const loss: ClusterEvent = {
    kind: 'loss',
    time: LEFT_AT,
    node: NODE3,
    resources: [],
  };
  const timeline = [loss, ...events].sort((a, b) => b.time - a.time);
  return addEvidenceToDepartures(timeline, []).find(isNodeDeparture) ?? loss;
}

test.each<[string, ClusterEvent[], string]>([
  [
    'a failure with on-fail=fence',
    [fenced, failed(-5, true)],
    ' after web failed there',
  ],
  ['an ordinary failure', [fenced, failed(-5)], ''],
  [
    'a failure that was recovered',
    [fenced, { kind: 'started', ...at(-58), resource: 'web' }, failed(-60, true)],
    '',
  ],
  [
    'a failure whose resource starts again on the quickly rebooted node',
    [{ kind: 'started', ...at(9), resource: 'web' }, fenced, failed(-5, true)],
    ' after web failed there',
  ],
  ['a failure an hour earlier', [fenced, failed(-3600, true)], ''],
  ['the attribute terminate', [{ ...fenced, wasTerminateSet: true }], ' on request'],
  [
    'a request long after the loss',
    [{ ...fenced, ...at(900), requestedOn: 'node2' }],
    '',
  ],
  [
    'terminate long after the loss',
    [{ ...fenced, ...at(900), wasTerminateSet: true }],
    '',
  ],
  [
    'a request that had first failed while the node was a member',
    [
      { ...fenced, requestedOn: 'node2' },
      { ...fenced, ...at(-30), kind: 'fencingFailed' },
    ],
    ' after a request from node2',
  ],
  ['a request', [{ ...fenced, requestedOn: 'node2' }], ' after a request from node2'],
])(
  'a fencing after %s has only the reason that the events show',
  (_, events, reason) => {
    expect(describeEvent(explainLoss(events))[0]).toBe(
      `node3 was fenced by node1${reason}`,
    );
  },
);

const failedAttempt = { ...fenced, ...at(23), kind: 'fencingFailed' } as const;
const confirmed = { ...fenced, ...at(54), by: 'a human' } as const;

test.each<[string, ClusterEvent[], string]>([
  [
    'a failed attempt and a manual confirmation',
    [confirmed, failedAttempt],
    'at 00:16 UTC, node3 left unexpectedly, and was fenced later by a human',
  ],
  [
    'a manual confirmation',
    [confirmed],
    'at 00:16 UTC, node3 left unexpectedly, and was fenced later by a human',
  ],
  [
    'a request that repeats a failed attempt',
    [{ ...fenced, ...at(90), requestedOn: 'node2' }, failedAttempt],
    'at 00:16 UTC, node3 left unexpectedly, and was fenced later by node1',
  ],
  [
    'a failed stop and a manual confirmation',
    // Before format 3, an event had no task.
    [confirmed, EVENT.decode({ ...failed(-60), reason: 'stop: Timed Out' })],
    'at 00:16 UTC, node3 left unexpectedly, and was fenced later by a human after web did not stop',
  ],
  [
    'the confirmation of a node that was still a member',
    [{ ...confirmed, ...at(-30) }],
    'node3, which left at 00:16 UTC, was fenced by a human (the reason is not recorded)',
  ],
  [
    'a slow fence agent',
    [{ ...fenced, ...at(130) }],
    'node3, which left at 00:16 UTC, was fenced by node1 (the reason is not recorded)',
  ],
])(
  'after %s, the cause dates the departure, and states the order only if it is known',
  (_, events, cause) => {
    expect(describeAbsence(getAbsence(explainLoss(events)), LEFT_AT)).toBe(cause);
  },
);

test.each(['before', 'after'])(
  'the reason is kept if a peer of an earlier release sends the events %s Pacemaker lists them',
  (order) => {
    const store = new HistoryStore();
    const recorder = new ObservedEventRecorder(store, () => {});
    const steps = [
      () => {
        const events = [fenced, failed(-5)].map((each) => ({ ...each, clock: 'peer' }));
        recorder.merge({ id: 2, name: 'node2' }, { events, records: [] }, Date.now());
      },
      () =>
        recorder.recordServiceEvents([
          { ...fenced, requestedOn: 'node2' },
          failed(-5, true),
        ]),
    ];
    for (const step of order === 'before' ? steps : steps.reverse()) step();
    expect([...store.events].sort((a, b) => a.time - b.time)).toMatchObject([
      { causesFencing: true, clock: 'peer' },
      { requestedOn: 'node2', clock: 'peer' },
    ]);
  },
);

test('the executor of a fencing is recognized by its name in Pacemaker', () => {
  const stop = (id: number, until?: number): ClusterEvent => ({
    kind: 'membership',
    time: LEFT_AT,
    joined: [],
    left: [{ id, name: `ring${id}` }],
    until,
  });
  const nodes = [1, 2, 3].map((id) => ({
    id,
    names: [`ring${id}`, `node${id}`],
    since: 0,
  }));
  const findEvidence = (restartedId: number) =>
    addEvidenceToDepartures(
      [fenced, stop(3), stop(restartedId, LEFT_AT + 5_000)],
      nodes,
    )[1]?.evidence;
  expect(findEvidence(1)).toEqual({ fencedBy: 'node1', hasFencerRestarted: true });
  expect(findEvidence(2)).toEqual({ fencedBy: 'node1' });
});

const NO_MEMBERSHIPS = {
  departures: [],
  joins: [],
  quorumChanges: [],
  rings: [],
  clockOffsets: new Map(),
  ringStartsById: new Map(),
};

test.each([
  ['a report of the same fencing', 9, { wasTerminateSet: true }],
  ['no later fencing', 12, {}],
])('a fencing without a reason takes that of %s', (_, seconds, reason) => {
  const stored = [fenced, { ...fenced, ...at(seconds), wasTerminateSet: true }];
  expect(buildTimeline(NO_MEMBERSHIPS, stored, undefined)).toEqual([
    { ...fenced, ...reason },
  ]);
});

const SHUT_DOWN: AbsenceEvidence = { wasShutdownRequested: true };

test.each<[string, AbsenceEvidence, string[], number]>([
  ['had shut down', { ...SHUT_DOWN, requestedOn: 'node1' }, [], 0],
  ['had shut down, through terminate', { ...SHUT_DOWN, wasTerminateSet: true }, [], 0],
  [
    'had shut down too quickly for the stop of its service to be seen',
    { ...SHUT_DOWN, requestedOn: 'node1' },
    ['web'],
    0,
  ],
  [
    'had failed a stop in its shutdown',
    { ...SHUT_DOWN, failedStop: 'web' },
    ['web'],
    1,
  ],
  [
    'had shut down, by dlm_controld',
    { ...SHUT_DOWN, wasRequestedByLibrary: true },
    [],
    1,
  ],
  ['was running', { requestedOn: 'node1' }, [], 1],
])(
  'a requested fencing of a node whose Pacemaker %s is reported only if something went wrong',
  (_, evidence, resources, count) => {
    const events: ClusterEvent[] = [
      {
        kind: 'membership',
        time: LEFT_AT,
        joined: [],
        left: [NODE3],
        resources,
        evidence: { fencedBy: 'node1', ...evidence },
      },
    ];
    const membershipStats = [{ node: NODE3, joins: 0, leaves: 1, failures: 0 }];
    expect(
      listLastFailures({ membershipStats, events, time: LEFT_AT, localId: 1 }),
    ).toHaveLength(count);
  },
);

test("dlm_controld's request is evidence, but no reason", () => {
  const loss = explainLoss([{ ...fenced, wasRequestedByLibrary: true }]);
  expect(loss.evidence?.wasRequestedByLibrary).toBe(true);
  expect(describeEvent(loss)).toEqual(describeEvent(explainLoss([fenced])));
});

const BY_LIBRARY = { ...fenced, wasRequestedByLibrary: true };

test.each<[string, ClusterEvent, ClusterEvent]>([
  ['only a peer lists it', fenced, BY_LIBRARY],
  ['only this node lists it', BY_LIBRARY, fenced],
  [
    'an earlier release takes it for the reason',
    BY_LIBRARY,
    { ...fenced, requestedOn: 'node2' },
  ],
  [
    'a peer dates it a second later',
    fenced,
    { ...BY_LIBRARY, time: fenced.time + 1000 },
  ],
])("dlm_controld's request is kept if %s", (_, own, ofPeer) => {
  for (const isPeerFirst of [false, true]) {
    const store = new HistoryStore();
    const recorder = new ObservedEventRecorder(store, () => {});
    const history = { events: [{ ...ofPeer, clock: 'peer' }], records: [] };
    if (!isPeerFirst) recorder.recordServiceEvents([own]);
    recorder.merge({ id: 2, name: 'node2' }, history, Date.now());
    if (isPeerFirst) recorder.recordServiceEvents([own]);
    const events = [...store.events].sort((a, b) => a.time - b.time);
    expect(buildTimeline(NO_MEMBERSHIPS, events, undefined)).toMatchObject([
      { kind: 'fenced', wasRequestedByLibrary: true },
    ]);
  }
});
