import { beforeEach, describe, expect, test, vi } from 'vitest';
import { createDemoCorosync } from '../../exporter/demo/scenario.ts';
import type { SimulatedCorosync } from '../../exporter/demo/simulated-corosync.ts';
import { ClusterMonitor } from '../../exporter/monitor/cluster-monitor.ts';
import { CpgReason, CsError } from '../../src/index.ts';
import { createScraper } from '../support/expose-text.ts';
import { member, pass, read, scrape as scrapeFrom } from '../support/simulation.ts';

// The monitor in these tests has no poll loop, so events stay queued until the next scrape.

const ALL = [1, 2, 3, 4, 5];
/** The codes of quorum_dispatch(3) and cpg_dispatch(3), except CS_ERR_LIBRARY. */
const TEMPORARY_CODES = [
  'CS_ERR_TRY_AGAIN',
  'CS_ERR_INVALID_PARAM',
  'CS_ERR_ACCESS',
  'CS_ERR_INTERRUPT',
  'CS_ERR_NOT_SUPPORTED',
  'CS_ERR_MESSAGE_ERROR',
  'CS_ERR_NO_MEMORY',
] as const;
const QUORUM_LOSSES = 'corosync_quorum_transitions_total{to="inquorate"}';
const countedFor = (counter: string, id: number) =>
  `corosync_membership_node_${counter}_total{node_id="${id}",node="node${id}"}`;

let corosync: SimulatedCorosync;
let monitor: ClusterMonitor;
let expose: () => Promise<string>;
const scrape = () => scrapeFrom(expose);

beforeEach(async () => {
  // This stops the shared monitor, which these tests do not use.
  vi.clearAllTimers();
  corosync = createDemoCorosync();
  monitor = new ClusterMonitor({ corosync, joinsGroups: true });
  expose = createScraper(monitor);
  await scrape();
  await scrape();
});

test('one scrape counts a whole burst of membership changes, and shows the last one', async () => {
  for (let round = 0; round < 20; round += 1) {
    corosync.join([1, 2]);
    corosync.join(ALL);
  }
  corosync.join([1, 2, 3]);
  const value = await scrape();
  expect(value(QUORUM_LOSSES)).toBe(20);
  expect(value('corosync_quorum_losses_total')).toBe(20);
  expect(value('corosync_quorum_transitions_total{to="quorate"}')).toBe(20);
  expect(value(countedFor('leaves', 5))).toBe(21);
  expect(value(countedFor('joins', 5))).toBe(20);
  expect(value('corosync_cpg_confchg_total{reason="nodedown"}')).toBe(62);
  expect(value('corosync_quorum_quorate')).toBe(1);
  expect(ALL.map((id) => value(member(id)))).toEqual([1, 1, 1, 0, 0]);
});

test('a restart of Corosync is a transition, but no loss of quorum', async () => {
  corosync.condition = 'stopped';
  await scrape();
  corosync.join([1]);
  corosync.condition = 'running';
  await pass(2);
  const value = await scrape();
  expect(value('corosync_quorum_quorate')).toBe(0);
  expect([value(QUORUM_LOSSES), value('corosync_quorum_losses_total')]).toEqual([1, 0]);
});

describe.each(['quorum', 'cpg'])('%s_dispatch', (library) => {
  const errors = (code: string) =>
    `corosync_dispatch_errors_total{library="${library}",code="${code}"}`;
  const connects = `corosync_library_connects_total{library="${library}"}`;

  test.each(TEMPORARY_CODES)(
    '%s is counted each time, and the connection is kept',
    async (code) => {
      for (const count of [1, 2]) {
        corosync.failNextDispatch(library, CsError[code]);
        const value = await scrape();
        expect(TEMPORARY_CODES.map((each) => value(errors(each)))).toEqual(
          TEMPORARY_CODES.map((each) => (each === code ? count : 0)),
        );
        expect(value(`corosync_library_connected{library="${library}"}`)).toBe(1);
        expect([value(connects), value('corosync_up')]).toEqual([1, 1]);
      }
    },
  );

  test.each(['CS_ERR_LIBRARY', 'CS_ERR_BAD_HANDLE'] as const)(
    '%s is counted, and the connection is replaced',
    async (code) => {
      corosync.failNextDispatch(library, CsError[code]);
      expect((await scrape())(errors(code))).toBe(1);
      await pass(2);
      const value = await scrape();
      expect([value(errors(code)), value(connects)]).toEqual([1, 2]);
      expect(value('corosync_quorum_quorate')).toBe(1);
    },
  );

  test('an error in the middle of a burst neither loses nor repeats an event', async () => {
    corosync.join([1, 2]);
    corosync.join(ALL);
    corosync.failNextDispatch(library, CsError.CS_ERR_INTERRUPT, { afterEvents: 2 });
    await scrape();
    const value = await scrape();
    expect(value(QUORUM_LOSSES)).toBe(1);
    expect(value('corosync_cpg_confchg_total{reason="nodedown"}')).toBe(3);
    expect(value('corosync_membership_members')).toBe(5);
  });
});

test('a loss of quorum is reported although a failed dispatch holds back its event', async () => {
  corosync.join([1, 2]);
  corosync.failNextDispatch('quorum', CsError.CS_ERR_TRY_AGAIN);
  expect((await scrape())('corosync_quorum_quorate')).toBe(0);
  expect((await scrape())('corosync_quorum_quorate')).toBe(0);
});

test('the members are omitted while a failed dispatch can hold back their change', async () => {
  corosync.join([1, 2, 3, 4]);
  corosync.failNextDispatch('quorum', CsError.CS_ERR_MESSAGE_ERROR);
  expect((await scrape())('corosync_membership_members')).toBeUndefined();
  expect((await scrape())('corosync_membership_members')).toBe(4);
});

test('a node whose exporter left the CPG group first is not a failure, even in one burst', async () => {
  corosync.stopExporter(5, CpgReason.CPG_REASON_LEAVE);
  corosync.join([1, 2, 3, 4]);
  corosync.join([1, 2, 3]);
  await scrape();
  const value = await scrape();
  expect([4, 5].map((id) => value(countedFor('losses', id)))).toEqual([1, 0]);
});

test('after a loss of quorum, the gauges show the votes and the time of the loss', async () => {
  corosync.join([1, 2]);
  const value = await scrape();
  expect(
    ['expected', 'highest_expected', 'total', 'quorum'].map((name) =>
      value(`corosync_votequorum_${name}_votes`),
    ),
  ).toEqual([5, 5, 2, 3]);
  expect(value('corosync_quorum_last_transition_timestamp_seconds')).toBeCloseTo(
    Date.now() / 1000,
    -1,
  );
});

test('after Corosync has stopped, the connections are down and its state is omitted', async () => {
  corosync.condition = 'stopped';
  const value = await scrape();
  for (const library of ['quorum', 'votequorum', 'cpg', 'cmap', 'cmap_stats'])
    expect(value(`corosync_library_connected{library="${library}"}`), library).toBe(0);
  expect(value('corosync_sync_in_progress')).toBeUndefined();
  expect(value('corosync_votequorum_total_votes')).toBeUndefined();
});

test('the alert of a node without quorum fires after 20 seconds, and not before', async () => {
  const readStateAfter = async (seconds: number) => {
    await pass(seconds);
    const { alerts = [] } = await read(monitor);
    return alerts.find(({ check }) => check.id === 'CorosyncNodeWithoutQuorum')?.state;
  };
  corosync.join([1, 2]);
  await scrape();
  expect(await readStateAfter(15)).toBe('pending');
  expect(await readStateAfter(6)).toBe('firing');
});
