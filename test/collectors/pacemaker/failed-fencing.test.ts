import { expect, test } from 'vitest';
import { findFencingObstacle } from '../../../exporter/collectors/pacemaker/services/fencing.ts';
import type { PacemakerState } from '../../../exporter/collectors/pacemaker/state.ts';
import { decideReboot } from '../../support/reboot.ts';
import { buildCluster } from '../../support/states.ts';
import { assess, expectedStatus, findStatus } from './assess.ts';
import { loadStateWithConfiguration } from './situation.ts';

// The device `power` has failed to fence node1, and the operator has confirmed that by hand.
// node1 is back, and db runs on node2.
const recorded = loadStateWithConfiguration('failed-fencing');
const failedAt =
  recorded.events.find(({ kind }) => kind === 'fencingFailed')?.time ?? 0;

const listUncertainNodes = (state: PacemakerState): string[] =>
  ['node1', 'node2'].filter(
    (node) => findFencingObstacle(node, state)?.kind === 'fencingFailed',
  );

test('failover and reboot are unknown after a fencing that was only confirmed by hand', () => {
  expect(findStatus(assess(recorded), 'db')).toMatchObject(
    expectedStatus('failoverUnknown', {
      kind: 'fencingFailed',
      name: 'node1',
      detail: 'node2',
    }),
  );
  expect(decideReboot(buildCluster({ pacemaker: recorded }), 'node2')).toMatchObject({
    verdict: 'unknown',
    permanent: true,
    nextStep: expect.stringContaining('stonith_admin --cleanup --history node1'),
  });
});

test.each([
  ['node1', -1000, ['node1', 'node2']],
  ['node1', 0, []],
  ['node1', 1000, []],
  ['node2', -1000, ['node1', 'node2']],
  ['node2', 1000, ['node1']],
])(
  'a fencing of %s, %i ms after the failure, leaves %j uncertain',
  (node, ms, nodes) => {
    const success = { kind: 'fenced', node, by: 'node3', time: failedAt + ms } as const;
    expect(
      listUncertainNodes({ ...recorded, events: [...recorded.events, success] }),
    ).toEqual(nodes);
  },
);

test('a failure does not concern a node that has another fence device', () => {
  const nodes = recorded.nodes.map((node) =>
    node.id === 2 ? { ...node, fencedBy: [['power'], ['ipmi']] } : node,
  );
  expect(listUncertainNodes({ ...recorded, nodes })).toEqual(['node1']);
});

test('a confirmation by hand is no success, even if it is the last entry', () => {
  const events = recorded.events.map((event) =>
    event.kind === 'fenced' ? { ...event, time: failedAt + 1000 } : event,
  );
  expect(listUncertainNodes({ ...recorded, events })).toEqual(['node1', 'node2']);
});
