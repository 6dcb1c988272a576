import { expect, test } from 'vitest';
import { StatusChangeDetector } from '../../exporter/collectors/pacemaker/reading/status-changes.ts';
import type {
  PacemakerNode,
  PacemakerState,
} from '../../exporter/collectors/pacemaker/state.ts';
import { listStatusChanges as listProxmoxChanges } from '../../exporter/collectors/proxmox/events.ts';
import { EventHistory } from '../../exporter/history/history.ts';
import { describeEvent } from '../../exporter/model/event-text.ts';
import { readState, started, status } from '../collectors/proxmox/pve.ts';
import {
  buildPacemaker,
  buildPacemakerNode,
  buildResource,
} from '../support/states.ts';
import { exchange } from './builders.ts';

/** Returns what the last of some consecutive statuses has changed. */
function listPacemakerChanges(...states: PacemakerState[]) {
  const detector = new StatusChangeDetector();
  return states.map((state) => detector.update(state, 1)).at(-1);
}

test.each<[Partial<PacemakerNode>, Partial<PacemakerNode>, string[]]>([
  [{}, { shutdown: true }, ['shutdownRequested']],
  [{}, { standby: true }, ['standbyOn']],
  [{ maintenance: true }, {}, ['maintenanceOff']],
  [{}, { standby: true, standbyOnFail: true }, []],
  [{ standby: true, pending: true }, {}, []],
  [{ standby: true }, { online: false }, []],
])(
  'a Pacemaker node that changes from %j to %j yields %j',
  (before, after, actions) => {
    const build = (node: Partial<PacemakerNode>) =>
      buildPacemaker([], { nodes: [buildPacemakerNode(1, node)] });
    expect(listPacemakerChanges(build(before), build(after))).toMatchObject(
      actions.map((action) => ({ action, node: 'node1' })),
    );
  },
);

test('a resource is recorded as down once the simulation has confirmed it, and as back', () => {
  const running = buildPacemaker([buildResource('web', ['node1'])]);
  const cause = { kind: 'standby', nodes: ['node1'] } as const;
  const down = buildPacemaker([buildResource('web', [], { cause })]);
  const stopped = buildPacemaker([buildResource('web', [])], {
    isSimulationPending: true,
  });
  expect(listPacemakerChanges(running, stopped)).toEqual([]);
  expect(listPacemakerChanges(down)).toMatchObject([{ kind: 'unavailable' }]);
  expect(listPacemakerChanges(down, { ...down })).toEqual([]);
  const events = [
    { kind: 'started', time: 0, resource: 'web', node: 'node1' },
  ] as const;
  expect(listPacemakerChanges(down, { ...down, events })).toMatchObject([
    { kind: 'unavailable' },
  ]);
  expect(listPacemakerChanges(down, running)).toMatchObject([{ kind: 'available' }]);
});

test.each([
  ['is unmanaged', { managed: false }],
  ['waits for an unmanaged one', { cause: { kind: 'unmanaged', name: 'db' } }],
] as const)(
  'a resource that %s is not recorded as down after a refresh',
  (_, details) => {
    const running = buildPacemaker([buildResource('web', ['node1'])]);
    const unprobed = buildPacemaker([buildResource('web', [], details)]);
    expect(listPacemakerChanges(running, unprobed)).toEqual([]);
  },
);

test('an unmanaged resource that has stopped is dated by its fail count', () => {
  const failures = [
    { resource: 'web', node: 'node1', count: 1, threshold: 0, lastFailureAt: -5_000 },
  ];
  const web = buildResource('web', [], { managed: false });
  expect(
    listPacemakerChanges(
      buildPacemaker([web], { failures, isSimulationPending: true }),
    ),
  ).toMatchObject([{ kind: 'unavailable', time: -5_000 }]);
});

test('a resource that is found to be down is listed only if no operation says when', () => {
  const history = new EventHistory();
  history.recordServiceEvents([{ kind: 'stopped', time: 1, resource: 'a', node: 'n' }]);
  for (const resource of ['a', 'b'])
    history.record({ kind: 'unavailable', time: 90_000, resource, node: '' });
  expect(history.timeline).toMatchObject([{ resource: 'b' }, { kind: 'stopped' }]);
});

test('maintenance mode and a guest that has exited are recorded in Proxmox VE', () => {
  const before = readState(status({ 'vm:100': started('node1') }));
  const node_status = { node1: 'online', node2: 'maintenance', node3: 'online' };
  const after = readState(
    status({ 'vm:100': started('node1', { running: undefined }) }, { node_status }),
  );
  expect(listProxmoxChanges(before, after, 1)).toMatchObject([
    { action: 'maintenanceOn', node: 'node2' },
    { kind: 'unavailable', resource: 'vm:100' },
  ]);
});

test('a frozen guest that is reported as stopped is recorded in Proxmox VE', () => {
  const before = readState(status({ 'vm:100': { node: 'node1', state: 'freeze' } }));
  const guests = before.guests.map((guest) => ({ ...guest, running: false }));
  expect(listProxmoxChanges(before, { ...before, guests }, 1)).toMatchObject([
    { kind: 'unavailable', resource: 'vm:100' },
  ]);
});

test('a standby is named only for the next absence, because it can end with a reboot', () => {
  const history = new EventHistory();
  history.record({ kind: 'operator', action: 'standbyOn', node: 'node1', time: 1 });
  for (const time of [1e6, 2e6])
    history.record({
      kind: 'loss',
      node: { id: 1, name: 'node1' },
      resources: [],
      time,
    });
  expect(history.timeline.slice(0, 2).map(({ evidence }) => evidence?.mode)).toEqual([
    undefined,
    'standby',
  ]);
});

test('an action that two exporters saw is listed once, and again if it is repeated', () => {
  const [local, peer] = [new EventHistory(), new EventHistory()];
  const event = { kind: 'operator', action: 'standbyOn', node: 'node1' } as const;
  const now = Date.now();
  for (const ageMs of [30_000, 10_000]) {
    peer.record({ ...event, time: now - ageMs });
    local.record({ ...event, time: now - ageMs + 2_000 });
  }
  exchange(local, { 2: exchange(peer) });
  expect(local.timeline.map(({ time }) => now - time)).toEqual([10_000, 30_000]);
});

test.each([undefined, { kind: 'noNode' } as const])(
  'a stopped resource with the cause %j is recorded only if that lasts, and not during a move',
  (cause) => {
    const stopped = buildPacemaker([buildResource('web', [], cause && { cause })]);
    const moved = buildPacemaker([buildResource('web', ['node2'])]);
    const play = (...steps: [seconds: number, state: PacemakerState][]) => {
      const detector = new StatusChangeDetector();
      return steps.flatMap(([seconds, state]) =>
        detector.update(state, 1000 * seconds),
      );
    };
    expect(play([1, stopped], [20, stopped], [21, moved], [60, stopped])).toEqual([]);
    expect(play([1, stopped], [31, stopped], [40, stopped])).toMatchObject([
      { kind: 'unavailable', time: 1000 },
    ]);
  },
);

test('every node says which one has found a resource to be down, because that can be one side of a split', () => {
  const [first, second] = [1, 2].map((localId) => {
    const history = new EventHistory({
      resolveNode: (id) => ({ id, name: `node${id}` }),
    });
    history.setLocalNodeId(localId);
    return history;
  }) as [EventHistory, EventHistory];
  first.record({ kind: 'unavailable', time: Date.now(), resource: 'web', node: '' });
  exchange(second, { 1: exchange(first) }, Date.now());
  for (const { timeline } of [first, second])
    expect(timeline.map((event) => describeEvent(event)[0])).toEqual([
      'web was found to be down by node1',
    ]);
});
