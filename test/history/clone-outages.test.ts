import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { summarizePacemakerServicesAndNodes } from '../../exporter/collectors/pacemaker/services/services.ts';
import type { PacemakerResource } from '../../exporter/collectors/pacemaker/state.ts';
import { EventHistory } from '../../exporter/history/history.ts';
import { groupEventsIntoIncidents } from '../../exporter/history/incidents/incidents.ts';
import { HistoryStore } from '../../exporter/history/storing/store.ts';
import type { ResourceManagerState } from '../../exporter/model/service.ts';
import { buildPacemaker, buildResource } from '../support/states.ts';

beforeEach(() => vi.useFakeTimers({ toFake: ['Date'], now: 0 }));
afterEach(() => vi.useRealTimers());

function buildManager(
  nodes: string[],
  status = 'runs',
  options: Partial<PacemakerResource> = {},
): ResourceManagerState {
  const starting = status === 'starting' ? ['node1'] : [];
  const resources = [
    buildResource('proxy', nodes, { clone: 'proxy-clone', starting, ...options }),
  ];
  return summarizePacemakerServicesAndNodes(
    buildPacemaker(resources, { isSimulationPending: status !== 'runs' }),
    [{ name: 'proxy', resources, nodes, promoted: [], status: { kind: 'ready' } }],
    [],
  );
}

/**
 * Plays steps of the form "SECOND WHAT NODES". `monitor` and `start` are operations that fail,
 * `runs` is a status, and `starting` and `unprobed` are statuses that the simulation has not confirmed.
 * `exporter` starts a new exporter on that node.
 */
function play(script: string) {
  const store = new HistoryStore();
  let history = new EventHistory({ store });
  let manager = buildManager(['node1', 'node2']);
  for (const step of script.split(', ')) {
    const [second, what = '', ...ids] = step.split(' ');
    const time = 1000 * Number(second);
    const nodes = ids.map((id) => `node${id}`);
    const event = { time, resource: 'proxy', node: `${nodes[0]}` };
    vi.setSystemTime(time);
    if (['runs', 'starting', 'unprobed'].includes(what)) {
      manager = buildManager(nodes, what);
      history.setResourceManager(manager);
    } else if (what === 'exporter') {
      history = new EventHistory({ store });
      history.setLocalNodeId(Number(ids[0]));
    } else if (what === 'inquorate') {
      store.putEvent({ time, kind: 'quorum', quorate: false });
    } else if (what === 'lost') {
      const node = { id: Number(ids[0]), name: event.node };
      history.record({
        time,
        kind: 'loss',
        node,
        resources: [],
        evidence: { detectionMs: 0 },
      });
    } else if (what === 'started' || what === 'stopped')
      history.recordServiceEvents([{ ...event, kind: what }]);
    else
      history.recordServiceEvents([
        { ...event, kind: 'failed', task: what, reason: what },
      ]);
  }
  const state = { time: Date.now(), events: history.timeline };
  return { store, history, state, incidents: groupEventsIntoIncidents(state, manager) };
}

const STARTED = '1 started 1, 1 started 2';
const DOWN = `${STARTED}, 50 monitor 1, 51 stopped 1, 60 monitor 2, 61 stopped 2, 62 start 2, 63 stopped 2, 64 start 3, 65 runs`;
const OVER = `${DOWN}, 70 runs, 122 started 1, 125 started 2, 126 runs 1 2`;

test.each([
  ['fails everywhere', OVER, 'proxy down for 62 s'],
  [
    'restarts slowly',
    '10 monitor 1, 12 monitor 2, 13 starting, 72 started 1',
    'proxy down for 60 s',
  ],
  ['is still down', `${DOWN}, 100 runs`, 'proxy down for 40 s'],
  [
    'fails everywhere twice',
    `${DOWN}, 70 started 1, 80 monitor 1, 81 runs, 90 started 2, 91 runs 2`,
    'proxy down for 20 s',
  ],
  [
    'is found running without a start',
    `${DOWN}, 100 runs 1 2, 400 stopped 1, 410 started 1`,
    'downtime of proxy unknown',
  ],
  [
    'loses its last node',
    `${STARTED}, 10 stopped 1, 60 lost 2, 65 runs, 80 started 1`,
    'proxy down for at most 20 s',
  ],
  [
    'loses a node on which it was stopped',
    `${STARTED}, 10 stopped 1, 50 stopped 2, 60 lost 1, 65 runs, 80 started 2`,
    'proxy down for 30 s',
  ],
  ['fails on one node', `${STARTED}, 50 monitor 1, 51 runs 2, 60 started 1`, ''],
  [
    'is restarted on one node at a time',
    '10 stopped 1, 11 runs 2, 50 started 1, 60 stopped 2, 61 runs 1, 90 started 2',
    '',
  ],
  ['is refreshed', '10 stopped 1, 50 unprobed, 52 runs 2, 90 started 1', ''],
  ['is created after the loss of a node', '10 lost 2, 90 starting, 99 started 1', ''],
  [
    'is stopped before a node is lost twice',
    `${STARTED}, 10 stopped 1, 10 stopped 2, 900 lost 2, 950 lost 2, 990 starting, 999 started 1`,
    '',
  ],
  ['loses a node on which it may have run', '10 stopped 1, 60 lost 2, 65 runs', ''],
  [
    'restarts long after another instance has stopped',
    '10 stopped 2, 11 runs 1, 9000 starting, 9010 started 1',
    '',
  ],
  [
    'is refreshed on one node while it starts on another',
    '10 stopped 1, 11 runs 2, 50 starting, 58 started 1',
    '',
  ],
  [
    'is stopped after a restart by hand',
    '10 monitor 1, 20 runs 1, 90 stopped 1, 91 runs, 120 started 1',
    '',
  ],
  [
    'ends unseen long after another instance',
    '10 stopped 1, 60 runs 2, 70 start 2, 71 runs, 99 started 1',
    '',
  ],
  [
    'fails again after an instance has ended unseen',
    `${STARTED}, 10 stopped 1, 20 runs, 30 started 1, 31 runs 1, 80 monitor 1, 81 runs, 90 started 1`,
    'proxy down for 10 s',
  ],
  [
    'fails long before a status shows it',
    '25 runs 1, 10 monitor 1, 26 runs, 70 started 1',
    'proxy down for 60 s',
  ],
  [
    'fails, as a peer reports first',
    '10 monitor 1, 12 runs 1, 13 runs, 70 started 1',
    'proxy down for 60 s',
  ],
  [
    'is listed on a lost node until its fencing',
    '1 started 2, 60 lost 2, 99 runs 2, 100 runs, 110 started 1',
    'proxy down for at most 50 s',
  ],
  [
    'stops, as a peer reports long before the status',
    '10 stopped 1, 25 runs 1, 26 runs, 70 started 1',
    'proxy down for 60 s',
  ],
  [
    'loses power with the local node',
    '1 started 1, 60 lost 1, 99 exporter 1, 100 runs, 110 started 1',
    'proxy down for at most 50 s',
  ],
  [
    'loses another node before the exporter starts',
    '1 started 1, 60 lost 1, 99 exporter 2, 100 runs, 110 started 1',
    '',
  ],
  [
    'stops without quorum',
    '5 runs 1 2, 9 inquorate, 10 stopped 1, 60 runs, 70 started 1',
    'proxy down for 60 s',
  ],
  ['stops unseen on its last node', `${STARTED}, 10 stopped 1, 90 runs`, ''],
  [
    'fails on a node with a fast clock',
    '10 stopped 1, 62 monitor 2, 60 runs, 72 runs',
    'proxy down for 10 s',
  ],
])('the downtime of a clone that %s', (_, script, impact) => {
  expect(
    play(script)
      .incidents.map((each) => each.impact)
      .join(''),
  ).toBe(impact);
});

test('a clone serves while one instance has failed, and a stopping one does not count as working', () => {
  const active = [
    { node: 'node1', promoted: false, failed: true },
    { node: 'node2', promoted: false, stopping: true },
    { node: 'node3', promoted: false },
  ];
  expect(buildManager([], 'runs', { active }).services[0]?.parts).toMatchObject([
    { cloneState: 'serving', workingNodes: ['node3'] },
  ]);
});

test('the start that ends an outage is listed, also after the clone is deleted', () => {
  const { incidents, state } = play(OVER);
  expect(incidents[0]?.entries.map(({ text }) => text).slice(-2)).toEqual([
    'proxy failed on node3',
    'proxy started on node1',
  ]);
  expect(groupEventsIntoIncidents(state, { services: [] })).toEqual(incidents);
});

test('an outage is stored once, and is not sent to peers', () => {
  const { store, history } = play(OVER);
  expect(store.events.filter(({ isLate }) => isLate)).toHaveLength(1);
  expect(JSON.stringify(history.getSharedHistory())).not.toContain('available');
});
