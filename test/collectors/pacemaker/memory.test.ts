import { expect, test } from 'vitest';
import { withMemory } from '../../../exporter/collectors/pacemaker/retained-events.ts';
import { managerOf } from '../../../exporter/collectors/pacemaker/services.ts';
import { buildPacemaker, resource } from '../../support/states.ts';

test('a service that Pacemaker tries to start again is down until it runs', () => {
  const failure = {
    kind: 'failed',
    resource: 'sap',
    node: 'node1',
    time: 1,
    reason: 'start: error',
  } as const;
  const course = [
    buildPacemaker([resource('sap', [], { starting: ['node1'] })]),
    buildPacemaker([resource('sap', [])], { events: [failure] }),
    // With a failure-timeout, Pacemaker forgets the failure, and starts it again.
    buildPacemaker([resource('sap', [])]),
    buildPacemaker([resource('sap', [], { starting: ['node1'] })]),
    buildPacemaker([resource('sap', ['node1'])]),
    buildPacemaker([resource('sap', [], { starting: ['node2'] })]),
  ];
  let before: ReturnType<typeof withMemory> | undefined;
  const texts = course.map((state) => {
    before = withMemory(state, before);
    const fate = managerOf(before, () => ({ notReady: [] })).services[0]?.status;
    return `${fate?.text}: ${fate?.reason}`;
  });
  expect(texts).toEqual([
    'starting: sap is being started on node1',
    'down: sap has failed on node1 (start: error)',
    'down: sap has failed on node1 (start: error)',
    'down: sap has failed on node1 (start: error), and Pacemaker tries again',
    'would run again: undefined',
    'starting: sap is being started on node2',
  ]);
});
