import { expect, test, vi } from 'vitest';
import { ClusterMonitor } from '../../exporter/monitor/cluster-monitor.ts';
import { CpgReason } from '../../src/index.ts';
import { corosync, pass, read, scrape } from '../support/simulation.ts';

/** The nodes whose exporters this one knows. */
const known = async () => Object.keys((await read()).views).join();

test('what an exporter says about its node arrives as it was sent', async () => {
  const view = {
    quorate: false,
    down: { 3: [1], 12: [0, 1] },
    notReady: ['vip', 'прокси'],
  };
  corosync.deliver(2, JSON.stringify(view));
  expect((await read()).views[2]).toEqual(view);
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
])('a message of a stranger is ignored: %j', async (message) => {
  const { views } = await read();
  corosync.deliver(2, typeof message === 'string' ? message : JSON.stringify(message));
  expect((await read()).views).toEqual(views);
});

test('an exporter of a later version can tell of more than this one knows', async () => {
  const pause = { time: 1, kind: 'pause', seconds: 2 };
  corosync.deliver(
    2,
    JSON.stringify({ quorate: true, news: [{ time: 1, kind: 'later' }, pause] }),
  );
  expect((await read()).views[2]).toEqual({ quorate: true, news: [pause] });
});

test('exporters are forgotten when their node fails, or when they are silent', async () => {
  expect(await known()).toBe('1,2,3,4,5');
  corosync.join([1, 2, 3]);
  expect(await known()).toBe('1,2,3');
  await pass(30);
  corosync.deliver(2, JSON.stringify({ quorate: true }));
  await pass(30);
  expect(await known()).toBe('1,2');
});

test('after a restart of Corosync, only the exporters that it still reaches are known', async () => {
  corosync.condition = 'stopped';
  await pass(2);
  corosync.condition = 'running';
  corosync.join([1, 2]);
  await pass(2);
  expect(await known()).toBe('1,2');
});

test('exporters that come and go are counted, and so are their messages', async () => {
  const messages = async () =>
    Number((await scrape())('corosync_cpg_deliveries_total'));
  const before = await messages();
  corosync.join([1, 2, 3]);
  corosync.join([1, 2, 3, 4]);
  corosync.deliver(4, 'hello');
  // The second one is its own.
  expect(await messages()).toBe(before + 2);
  const {
    CPG_REASON_JOIN: join,
    CPG_REASON_NODEDOWN: nodedown,
    CPG_REASON_NODEUP: nodeup,
  } = CpgReason;
  expect((await read()).peers?.confchg).toEqual({
    [join]: 1,
    [nodedown]: 2,
    [nodeup]: 1,
  });
});

test('a change reaches the others at once, and without one they hear of a living exporter before they forget it', async () => {
  const deliver = vi.spyOn(corosync, 'deliver');
  corosync.count({ 'stats.knet.node2.link0.connected': 0 });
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

test('many readers do not make it send more than once a second', async () => {
  const deliver = vi.spyOn(corosync, 'deliver');
  for (let i = 0; i < 50; i += 1) {
    void read();
    await pass(0.1);
  }
  expect(deliver.mock.calls.length).toBeLessThanOrEqual(6);
});

test.each([
  ['reach the others', 1, ['прокси-0']],
  ['are left out if one message cannot hold them', 900, undefined],
])('services that would not run again %s', async (_, count, received) => {
  const notReady = Array.from({ length: count }, (_, i) => `прокси-${i}`);
  const sources = [{ report: () => ({ notReady }) }];
  const deliver = vi.spyOn(corosync, 'deliver');
  await read(new ClusterMonitor({ corosync, join: true, sources }));
  await pass(1);
  corosync.deliver(2, String(deliver.mock.lastCall?.[1]));
  const view = (await read()).views[2];
  expect(view).toMatchObject({ quorate: true, down: {} });
  expect(view?.notReady).toEqual(received);
});
