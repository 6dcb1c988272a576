import { expect, test } from 'vitest';
import { explainCause } from '../../../exporter/collectors/pacemaker/causes.ts';
import {
  readReasons,
  withReasons,
} from '../../../exporter/collectors/pacemaker/parse/simulation.ts';
import {
  isDown,
  isStarting,
  whyDown,
} from '../../../exporter/collectors/pacemaker/resource-status.ts';
import type { PacemakerState } from '../../../exporter/collectors/pacemaker/state.ts';
import { buildPacemaker, resource } from '../../support/states.ts';
import { find } from './situation.ts';

const down = (state: PacemakerState) =>
  state.resources.filter((each) => isDown(each, state)).map(({ id }) => id);
const told = (state: PacemakerState, ...reasons: string[]) =>
  withReasons(state, readReasons(reasons.map((each) => `<reason ${each}/>`).join('')));

test('what the scheduler says, in words', () => {
  const state = told(
    buildPacemaker([resource('db', []), resource('app', [])]),
    'resource="db" kind="ban" name="db" nodes="node2 node1" effects="starts db and app on node1, stops test"',
    'resource="app" kind="ban" name="db" nodes="node1 node2"',
  );
  expect(explainCause(whyDown(find(state, 'db'), state))).toEqual({
    text: 'a ban keeps db away from node1 and node2',
    command:
      'crm_resource --clear --resource db   # starts db and app on node1, stops test',
  });
  expect(explainCause(whyDown(find(state, 'app'), state)).text).toMatch(
    /^waiting for db \(a ban/,
  );
});

test('what is meant to be stopped is not down, and neither is what starts', () => {
  const ids = ['base', 'app', 'vip', 'hana', 'mail'];
  const state = told(
    buildPacemaker(ids.map((id) => resource(id, id === 'mail' ? ['node1'] : []))),
    'resource="base" kind="disabled" name="base"',
    'resource="app" kind="disabled" name="base"',
    'resource="hana" kind="soon"',
    // It runs meanwhile.
    'resource="mail" kind="disabled" name="mail"',
  );
  expect(down(state)).toEqual(['vip']);
  expect(
    state.resources.filter(({ disabled }) => disabled).map(({ id }) => id),
  ).toEqual(['base', 'app']);
  expect(isStarting(find(state, 'hana'))).toBe(true);
  expect(down({ ...state, settling: true })).toEqual([]);
});

test('Pacemaker does not know the role of what it does not manage', () => {
  const db = (managed: boolean) =>
    resource('db', ['node1', 'node2'], { promotable: true, managed });
  expect(down(buildPacemaker([db(true)]))).toEqual(['db']);
  expect(down(buildPacemaker([db(false)], { maintenance: true }))).toEqual([]);
});

test('until the scheduler was asked, the last failure is the reason, unless it has started since', () => {
  const db = resource('db', ['node1', 'node2'], { promotable: true });
  const event = { resource: 'db', node: 'node1' };
  const events = [
    { ...event, kind: 'failed', time: 2, reason: 'promote: error' },
    { ...event, kind: 'started', time: 1 },
  ] as const;
  expect(explainCause(whyDown(db, buildPacemaker([db], { events }))).text).toBe(
    'db has failed on node1 (promote: error)',
  );
  const later = [{ ...event, kind: 'started', time: 3 } as const, ...events];
  expect(whyDown(db, buildPacemaker([db], { events: later })).kind).toBe('noNode');
});
