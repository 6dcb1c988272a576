import { expect, test, vi } from 'vitest';
import type { ComponentStatusReader } from '../../exporter/collectors/collector.ts';
import type { NodeReportSharedWithPeers } from '../../exporter/model/peers.ts';
import { ClusterMonitor } from '../../exporter/monitor/cluster-monitor.ts';
import { CpgReason } from '../../src/index.ts';
import { corosync, pass, read, scrape } from '../support/simulation.ts';

/** The IDs of the nodes for which the local exporter has a report. */
const listReportingNodes = async () => Object.keys((await read()).peerReports).join();

test('a peer report arrives as it was sent', async () => {
  corosync.deliver(
    2,
    '{"quorate":false,"down":{"3":[1],"12":[0,1]},"notReady":["vip","прокси"]}',
  );
  const report: NodeReportSharedWithPeers = {
    quorate: false,
    downLinks: { 3: [1], 12: [0, 1] },
    blockedResources: ['vip', 'прокси'],
  };
  expect((await read()).peerReports[2]).toEqual(report);
});

test.each([
  'hello',
  'null',
  { quorate: 'yes' },
  { quorate: true, down: { node2: [0] } },
  { quorate: true, down: { '2x': [0] } },
  { quorate: true, down: { 3: '0' } },
  { quorate: true, down: { 3: [0], 4: [0, {}] } },
  { quorate: true, notReady: 'vip' },
  { quorate: true, notReady: ['vip', 1] },
  { quorate: true, padding: 'x'.repeat(20_000) },
])('an invalid or oversized message is ignored: %j', async (message) => {
  const { peerReports } = await read();
  corosync.deliver(2, typeof message === 'string' ? message : JSON.stringify(message));
  expect((await read()).peerReports).toEqual(peerReports);
});

test('event kinds of a later version are skipped, and the rest of the report is kept', async () => {
  const pause = { time: 1, kind: 'pause', seconds: 2 };
  corosync.deliver(
    2,
    JSON.stringify({ quorate: true, news: [{ time: 1, kind: 'later' }, pause] }),
  );
  expect((await read()).peerReports[2]).toEqual({ quorate: true, news: [pause] });
});

test('a report is dropped when its node fails, or when it is not repeated', async () => {
  expect(await listReportingNodes()).toBe('1,2,3,4,5');
  corosync.join([1, 2, 3]);
  expect(await listReportingNodes()).toBe('1,2,3');
  await pass(30);
  corosync.deliver(2, JSON.stringify({ quorate: true }));
  await pass(30);
  expect(await listReportingNodes()).toBe('1,2');
});

test('after a restart of Corosync, only the reports of reachable nodes remain', async () => {
  corosync.condition = 'stopped';
  await pass(2);
  corosync.condition = 'running';
  corosync.join([1, 2]);
  await pass(2);
  expect(await listReportingNodes()).toBe('1,2');
});

test('joins, leaves and messages in the CPG group are counted', async () => {
  const messages = async () =>
    Number((await scrape())('corosync_cpg_deliveries_total'));
  const before = await messages();
  corosync.join([1, 2, 3]);
  corosync.join([1, 2, 3, 4]);
  corosync.deliver(4, 'hello');
  // The second message is the local exporter's own report.
  expect(await messages()).toBe(before + 2);
  const {
    CPG_REASON_JOIN: join,
    CPG_REASON_NODEDOWN: nodedown,
    CPG_REASON_NODEUP: nodeup,
  } = CpgReason;
  expect((await read()).peerGroupStats?.confchg).toEqual({
    [join]: 1,
    [nodedown]: 2,
    [nodeup]: 1,
  });
});

test('a changed report is sent at once, and an unchanged one is repeated before it expires', async () => {
  const deliver = vi.spyOn(corosync, 'deliver');
  corosync.setStats({ 'stats.knet.node2.link0.connected': 0 });
  await pass(2);
  expect(JSON.parse(String(deliver.mock.lastCall?.[1]))).toMatchObject({
    quorate: true,
    down: { 2: [0] },
  });
  deliver.mockClear();
  await pass(44);
  expect(deliver.mock.calls.length).toBeGreaterThan(0);
  expect(deliver.mock.calls.length).toBeLessThan(4);
});

test('frequent reads repeat the report at most once a second', async () => {
  const deliver = vi.spyOn(corosync, 'deliver');
  for (let i = 0; i < 50; i += 1) {
    void read();
    await pass(0.1);
  }
  expect(deliver.mock.calls.length).toBeLessThanOrEqual(6);
});

test.each([
  ['are sent to the peers', 1, ['прокси-0']],
  ['are left out if they do not fit into one message', 900, undefined],
])('resources that cannot fail over %s', async (_, count, received) => {
  const notReady = Array.from({ length: count }, (_, i) => `прокси-${i}`);
  const readers: ComponentStatusReader[] = [
    { name: 'pacemaker', report: () => ({ blockedResources: notReady }) },
  ];
  const deliver = vi.spyOn(corosync, 'deliver');
  await read(new ClusterMonitor({ corosync, joinsGroups: true, readers }));
  await pass(1);
  corosync.deliver(2, String(deliver.mock.lastCall?.[1]));
  const report = (await read()).peerReports[2];
  expect(report?.quorate).toBe(true);
  expect(report?.downLinks).toEqual({});
  expect(report?.blockedResources).toEqual(received);
});
