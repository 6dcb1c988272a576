import { createHash } from 'node:crypto';
import { expect, test } from 'vitest';
import type { NodeReportSharedWithPeers } from '../../exporter/model/peers.ts';
import { CpgReason } from '../../src/index.ts';
import { cluster, corosync, pass, read, scrape } from '../support/simulation.ts';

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

test('event kinds of a later version are skipped, and the rest of the message is kept', async () => {
  const pause = { time: 1, kind: 'pause', seconds: 2 };
  corosync.deliver(
    2,
    JSON.stringify({ history: { news: [{ time: 1, kind: 'later' }, pause] } }),
  );
  expect((await read()).events).toMatchObject([pause]);
});

test('a report is dropped when its node fails', async () => {
  expect(await listReportingNodes()).toBe('1,2,3,4,5');
  corosync.join([1, 2, 3]);
  expect(await listReportingNodes()).toBe('1,2,3');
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
  await read();
  // The second message is the local exporter's own report, for the exporter that has joined.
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

test('a report lasts beyond its repetition, and expires if it hangs', async () => {
  await pass(60);
  corosync.deliver(2, '{"quorate":true}');
  await pass(340);
  expect(await listReportingNodes()).toBe('1,2');
  await pass(40);
  expect(await listReportingNodes()).toBe('1');
});

test('a prediction that is sent apart counts while the report names it', async () => {
  const prediction = '{"prediction":{"notReady":["vip"]}}';
  const id = createHash('sha256').update(prediction).digest('hex').slice(0, 16);
  corosync.deliver(2, prediction);
  corosync.deliver(2, `{"quorate":true,"complete":"${id}","clock":1}`);
  expect((await read()).peerReports[2]?.blockedResources).toEqual(['vip']);
  corosync.deliver(2, '{"quorate":true,"complete":"0123456789abcdef"}');
  expect((await read()).peerReports[2]?.blockedResources).toBeUndefined();
});

test('a late message does not make the clock of its sender look slow, until the sender confirms it', async () => {
  const send = async (lagMs: number, steps: number) => {
    const clock = Date.now() - lagMs;
    const news = [
      { kind: 'pause', time: clock, seconds: 2, id: `${clock}`, clock: 'b' },
    ];
    corosync.deliver(2, JSON.stringify({ history: { news, boot: 'b', steps }, clock }));
    const { events } = await read();
    return Number(events.find(({ id }) => id === `${clock}`)?.time) - clock;
  };
  expect(await send(0, 0)).toBe(0);
  await pass(300);
  expect(await send(10_000, 0)).toBe(0);
  expect(await send(11_000, 1)).toBe(0);
  const report = { quorate: true, boot: 'b', steps: 1, ahead: { 1: 11 } };
  corosync.deliver(2, JSON.stringify({ ...report, clock: Date.now() - 11_000 }));
  expect(await send(11_100, 1)).toBeCloseTo(11_000, -3);
});

test('a node failure waits for the history of the peers, which may show a clean shutdown', async () => {
  const getDelay = async () =>
    (await read()).alerts.find(({ check }) => check.id === 'CorosyncNodeVanished')
      ?.forSeconds;
  corosync.deliver(2, '{"quorate":true}');
  corosync.join([1, 2, 3, 4]);
  await pass(2);
  expect(await getDelay()).toBe(90);
  const news = [{ kind: 'pause', time: Date.now(), seconds: 2 }];
  corosync.deliver(2, JSON.stringify({ history: { news } }));
  await read();
  expect(await getDelay()).toBe(10);
});

test('a released reboot request is handed over only while its claim could still be held', async () => {
  const group = 'corosync-exporter-questions';
  const sent: string[] = [];
  corosync.onMulticast = (text, to) => void (to === group && sent.push(text));
  corosync.deliver(2, '{"question":"a","over":true}', group);
  await cluster.prepareExit();
  expect(sent).toEqual(['{"claims":[],"released":["a"]}']);
  await pass(600);
  await cluster.prepareExit();
  expect(sent).toHaveLength(1);
});
