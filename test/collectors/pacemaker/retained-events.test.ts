import { expect, test } from 'vitest';
import { addEventsMissingFromCrmMon } from '../../../exporter/collectors/pacemaker/reading/retained-events.ts';
import { StatusChangeDetector } from '../../../exporter/collectors/pacemaker/reading/status-changes.ts';
import type { PacemakerState } from '../../../exporter/collectors/pacemaker/state.ts';
import { buildPacemaker, buildResource } from '../../support/states.ts';
import { assess } from './assess.ts';

test('a service whose failed start Pacemaker retries is down until it runs', () => {
  const failure = {
    kind: 'failed',
    resource: 'sap',
    node: 'node1',
    time: 1,
    reason: 'start: error',
  } as const;
  const snapshots = [
    buildPacemaker([buildResource('sap', [], { starting: ['node1'] })]),
    buildPacemaker([buildResource('sap', [])], { events: [failure] }),
    // With a failure-timeout, Pacemaker discards the failure and retries.
    buildPacemaker([buildResource('sap', [])]),
    buildPacemaker([buildResource('sap', [], { starting: ['node1'] })]),
    buildPacemaker([buildResource('sap', ['node1'])]),
    buildPacemaker([buildResource('sap', [], { starting: ['node2'] })]),
  ];
  let previous: PacemakerState | undefined;
  const texts = snapshots.map((state) => {
    previous = addEventsMissingFromCrmMon(state, previous);
    const status = assess(previous).services[0]?.status;
    return `${status?.text}: ${status?.cause}`;
  });
  expect(texts).toEqual([
    'starting: sap is starting on node1',
    'on no online node: sap failed on node1 (start: error)',
    'on no online node: sap failed on node1 (start: error)',
    'on no online node: sap failed on node1 (start: error), and its recovery has not finished',
    'can fail over: undefined',
    'starting: sap is starting on node2',
  ]);
});

test('a group in which Pacemaker retries the start of one member is partly running', () => {
  const state = buildPacemaker(
    [
      buildResource('fs', ['node1'], { group: 'web' }),
      buildResource('app', [], { group: 'web', starting: ['node1'] }),
    ],
    {
      events: [{ kind: 'failed', time: 1, resource: 'app', node: 'node1', reason: '' }],
    },
  );
  expect(assess(state).services[0]?.status.text).toBe('partly running');
});

test('only the failures of existing resources are kept', () => {
  const events = [
    { kind: 'started', time: 1, resource: 'web', node: 'node1' },
    { kind: 'failed', time: 1, resource: 'deleted', node: 'node1', reason: '' },
  ] as const;
  const state = buildPacemaker([buildResource('web', [])]);
  expect(addEventsMissingFromCrmMon(state, { ...state, events }).events).toEqual([]);
});

test.each([
  ['has recovered starts no outage', ['node1'], 'moving', []],
  ['is down continues its outage', [], 'on no online node', ['unavailable']],
])('the cleanup of a service that %s', (_, nodes, text, changes) => {
  const before = buildPacemaker([buildResource('web', nodes)], {
    events: [{ kind: 'failed', time: 1, resource: 'web', node: 'node1', reason: '' }],
  });
  const probing = addEventsMissingFromCrmMon(
    buildPacemaker([buildResource('web', [])], { isSimulationPending: true }),
    before,
  );
  expect(assess(probing).services[0]?.status.text).toBe(text);
  const detector = new StatusChangeDetector();
  expect(
    [before, probing]
      .flatMap((state) => detector.update(state, 2))
      .map(({ kind }) => kind),
  ).toEqual(changes);
});

test.each([
  ['an old failure on another node is no outage', false, 1, 'moving'],
  ['a new failure is an outage', false, Infinity, 'on no online node'],
  ['the outage of a failed instance continues', true, 1, 'on no online node'],
])('while a refresh erases one node after the other, %s', (_, failed, time, text) => {
  const failure = {
    kind: 'failed',
    time,
    resource: 'web',
    node: 'node1',
    reason: '',
  } as const;
  const active = [{ node: 'node2', promoted: false, failed }];
  let state = buildPacemaker([buildResource('web', [], { active })]);
  for (const events of [[failure], []]) {
    state = addEventsMissingFromCrmMon(
      buildPacemaker([buildResource('web', [])], { events, isSimulationPending: true }),
      state,
    );
    expect(assess(state).services[0]?.status.text).toBe(text);
  }
});
