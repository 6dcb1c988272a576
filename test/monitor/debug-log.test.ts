import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { createDemoCorosync } from '../../exporter/demo/scenario.ts';
import {
  createReading,
  NOT_INSTALLED,
  UNKNOWN_COMPONENT,
} from '../../exporter/model/component.ts';
import { ClusterMonitor } from '../../exporter/monitor/cluster-monitor.ts';
import { log } from '../../exporter/util/log.ts';
import { corosync, pass, read, scrape } from '../support/simulation.ts';
import { buildPacemaker } from '../support/states.ts';

let lines = [];
const select = (fields) =>
  lines.filter((line) =>
    Object.entries(fields).every(([key, value]) => line[key] === value),
  );

beforeEach(async () => {
  vi.spyOn(process.stderr, 'write').mockImplementation((text) =>
    lines.push(JSON.parse(text)),
  );
  log.configure('debug', 'json');
  await pass(60);
  lines = [];
});
afterEach(() => {
  log.configure('info', 'logfmt');
  vi.restoreAllMocks();
});

async function splitAndHeal() {
  corosync.join([1, 2]);
  await pass(60);
  corosync.join([1, 2, 3, 4, 5]);
  await pass(20);
}

test('a partition is logged with its rings, its members and the states of its check', async () => {
  await splitAndHeal();
  const ring = expect.stringMatching(/^1\.[0-9a-f]+$/);
  expect(select({ library: 'quorum' })).toMatchObject([
    { kind: 'nodelist', ring, members: '1,2', left: '3,4,5' },
    { kind: 'quorum', ring, members: '1,2', quorate: false },
    { kind: 'nodelist', ring, members: '1,2,3,4,5', joined: '3,4,5' },
    { kind: 'quorum', ring, members: '1,2,3,4,5', quorate: true },
  ]);
  const states = select({ check: 'CorosyncNodeWithoutQuorum' }).map(
    ({ state }) => state,
  );
  expect(states).toEqual(['pending', 'firing', 'ok']);
});

test('a message is logged without its payload', async () => {
  await splitAndHeal();
  const fields = new Set(select({ kind: 'deliver' }).flatMap(Object.keys));
  expect([...fields].join(' ')).toBe('time level msg library kind group sender bytes');
});

test('a restart of Corosync is logged with its codes and attempts, and passes no check', async () => {
  corosync.join([1, 2, 3, 4]);
  await pass(20);
  lines = [];
  corosync.condition = 'stopped';
  await pass(400);
  expect(select({ state: 'ok', check: 'CorosyncNodeMissing' })).toEqual([]);
  expect(
    select({ state: 'unknown or inhibited', check: 'CorosyncNodeMissing' }),
  ).toHaveLength(1);
  expect(select({ msg: 'Checks became unknown' })).toHaveLength(1);
  corosync.condition = 'running';
  await pass(5);
  const steps = select({ library: 'quorum' }).map(({ msg, code = '' }) =>
    `${msg} ${code}`.trim(),
  );
  expect([...new Set(steps)]).toEqual([
    'Dispatch failed CS_ERR_LIBRARY',
    'Connecting to Corosync',
    'Call failed CS_ERR_LIBRARY',
    'Connected to Corosync',
    'Event dispatched',
  ]);
  expect(select({ msg: 'Checks are no longer unknown' })).not.toEqual([]);
});

test("only the changes of a helper's output are logged", async () => {
  const usable = createReading(buildPacemaker([]));
  const silent = createReading('silent');
  const readings = [
    NOT_INSTALLED,
    UNKNOWN_COMPONENT,
    usable,
    usable,
    silent,
    silent,
    usable,
  ];
  const monitor = new ClusterMonitor({
    corosync: createDemoCorosync(),
    joinsGroups: false,
    readers: [
      { name: 'pacemaker', report: () => ({ state: { pacemaker: readings.shift() } }) },
    ],
  });
  while (readings.length > 0) await read(monitor);
  expect(select({ collector: 'pacemaker' })).toMatchObject([
    { msg: 'Helper output is usable' },
    { msg: 'Helper output is unusable', reason: expect.stringContaining('stale') },
    { msg: 'Helper output is usable' },
  ]);
});

test('an idle cluster adds less than one line per scrape', async () => {
  for (let count = 0; count < 40; count += 1) {
    await scrape();
    await pass(15);
  }
  expect(lines.length).toBeLessThan(40);
});

test('the level info has none of these lines', async () => {
  log.configure('info', 'json');
  await splitAndHeal();
  corosync.condition = 'stopped';
  await pass(20);
  expect(lines).toEqual([]);
});
