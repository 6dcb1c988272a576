import { expect, test } from 'vitest';
import { explainObstacleWithNextStep } from '../../../exporter/collectors/pacemaker/causes.ts';
import {
  attachObstaclesToResources,
  parseSimulatedObstacles,
} from '../../../exporter/collectors/pacemaker/parse/simulation.ts';
import {
  findWhyResourceIsDown,
  isResourceConfirmedDown,
  isResourceStarting,
} from '../../../exporter/collectors/pacemaker/resource-status.ts';
import type { PacemakerState } from '../../../exporter/collectors/pacemaker/state.ts';
import { buildPacemaker, buildResource } from '../../support/states.ts';
import { getResource } from './situation.ts';

const listDown = (state: PacemakerState) =>
  state.resources
    .filter((each) => isResourceConfirmedDown(each, state))
    .map(({ id }) => id);
const simulate = (state: PacemakerState, ...reasons: string[]) =>
  attachObstaclesToResources(
    state,
    parseSimulatedObstacles(reasons.map((each) => `<reason ${each}/>`).join('')),
  );

test('a simulated cause is explained with its fix and the effects of that fix', () => {
  const state = simulate(
    buildPacemaker([buildResource('db', []), buildResource('app', [])]),
    'resource="db" kind="ban" name="db" nodes="node2 node1" effects="starts db and app on node1, stops test"',
    'resource="app" kind="ban" name="db" nodes="node1 node2"',
  );
  expect(
    explainObstacleWithNextStep(findWhyResourceIsDown(getResource(state, 'db'), state)),
  ).toEqual({
    text: 'db is banned from node1 and node2',
    command:
      'crm_resource --clear --resource db   # starts db and app on node1, stops test',
  });
  expect(
    explainObstacleWithNextStep(findWhyResourceIsDown(getResource(state, 'app'), state))
      .text,
  ).toMatch(/^waiting for db \(db is banned/);
});

test('a resource that is stopped intentionally, or is starting, is not down', () => {
  const ids = ['base', 'app', 'vip', 'hana', 'mail'];
  const state = simulate(
    buildPacemaker(ids.map((id) => buildResource(id, id === 'mail' ? ['node1'] : []))),
    'resource="base" kind="disabled" name="base"',
    'resource="app" kind="disabled" name="base"',
    'resource="hana" kind="soon"',
    // The resource has started since the simulation.
    'resource="mail" kind="disabled" name="mail"',
  );
  expect(listDown(state)).toEqual(['vip']);
  expect(
    state.resources.filter(({ disabled }) => disabled).map(({ id }) => id),
  ).toEqual(['base', 'app']);
  expect(isResourceStarting(getResource(state, 'hana'))).toBe(true);
  expect(listDown({ ...state, isSimulationPending: true })).toEqual([]);
});

test('an unmanaged resource is not down for being unpromoted, because its role is unknown', () => {
  const db = (managed: boolean) =>
    buildResource('db', ['node1', 'node2'], { promotable: true, managed });
  expect(listDown(buildPacemaker([db(true)]))).toEqual(['db']);
  expect(listDown(buildPacemaker([db(false)], { maintenance: true }))).toEqual([]);
});

test('without a simulated cause, the last failure is the cause, unless a start has followed', () => {
  const db = buildResource('db', ['node1', 'node2'], { promotable: true });
  const event = { resource: 'db', node: 'node1' };
  const events = [
    { ...event, kind: 'failed', time: 2, reason: 'promote: error' },
    { ...event, kind: 'started', time: 1 },
  ] as const;
  expect(
    explainObstacleWithNextStep(
      findWhyResourceIsDown(db, buildPacemaker([db], { events })),
    ).text,
  ).toBe('db failed on node1 (promote: error)');
  const later = [{ ...event, kind: 'started', time: 3 } as const, ...events];
  expect(findWhyResourceIsDown(db, buildPacemaker([db], { events: later })).kind).toBe(
    'noNode',
  );
});

test('a resource with a kind of cause from a newer helper is down, with a read-only command', () => {
  const state = simulate(
    buildPacemaker([buildResource('db', [])]),
    'resource="db" kind="future"',
  );
  expect(listDown(state)).toEqual(['db']);
  expect(
    explainObstacleWithNextStep(findWhyResourceIsDown(getResource(state, 'db'), state)),
  ).toEqual(explainObstacleWithNextStep({ kind: 'noNode' }));
});

test('a failed remote connection is named as such, and the next step is on the remote node', () => {
  const connection = buildResource('compute1', [], { agent: 'ocf:pacemaker:remote' });
  const failure = {
    kind: 'failed',
    resource: 'compute1',
    node: 'node1',
    time: 1,
    reason: 'start: Timed Out',
  } as const;
  const unsimulated = buildPacemaker([connection], { events: [failure] });
  const simulated = simulate(
    unsimulated,
    'resource="compute1" kind="failed" name="compute1" nodes="node1"',
  );
  for (const state of [unsimulated, simulated]) {
    expect(
      explainObstacleWithNextStep(
        findWhyResourceIsDown(getResource(state, 'compute1'), state),
      ),
    ).toEqual({
      text: 'the connection to remote node compute1 failed on node1 (start: Timed Out)',
      command: {
        host: 'compute1',
        command: expect.stringMatching(/^systemctl status pacemaker_remote {3}#/),
      },
    });
  }
});

test.each([
  [true, 'node2 runs Corosync, but has not joined Pacemaker'],
  [false, 'node2 is offline'],
])('if the node that a resource waits for has pending=%s, %s', (pending, text) => {
  const base = buildPacemaker([buildResource('db', [])]);
  const nodes = base.nodes.map((node) =>
    node.name === 'node2' ? { ...node, pending, online: pending } : node,
  );
  const state = simulate(
    { ...base, nodes },
    'resource="db" kind="offline" name="node2" nodes="node2"',
  );
  const obstacle = findWhyResourceIsDown(getResource(state, 'db'), state);
  expect(explainObstacleWithNextStep(obstacle).text).toBe(text);
});
