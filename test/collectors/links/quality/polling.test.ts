import { expect, test, vi } from 'vitest';
import {
  setSimulatedLinkState,
  simulateLinkPings,
} from '../../../../exporter/demo/scenario.ts';
import { corosync, pass, read, scrape } from '../../../support/simulation.ts';

const LABELS = '{node_id="2",node="node2",link="0"}';
const PEER_IDS = [2, 3, 4, 5];

async function ping(sent: number, lost: number): Promise<void> {
  simulateLinkPings(corosync, 2, 0, { sent, lost });
  await pass(20);
}

function setAllLinks(ids: readonly number[], connected: boolean): void {
  for (const id of ids)
    for (const link of [0, 1]) setSimulatedLinkState(corosync, id, link, connected);
}

test('the metrics have the recent latency, loss and MTU, and a restart of Corosync clears them', async () => {
  await ping(10, 0);
  await ping(20, 5);
  const value = await scrape();
  expect(value(`corosync_link_recent_latency_seconds${LABELS}`)).toBe(0.0002);
  expect(value(`corosync_link_recent_loss_ratio${LABELS}`)).toBe(0.25);
  expect(value(`corosync_link_mtu_bytes${LABELS}`)).toBe(1397);
  corosync.condition = 'stopped';
  await pass(2);
  corosync.condition = 'running';
  await pass(30);
  expect((await read()).links?.[0]?.quality?.lossEpisodes).toBe(0);
});

test('a link that is down has no loss ratio, instead of its last one', async () => {
  await ping(10, 0);
  await ping(10, 0);
  const readLossRatio = async () =>
    (await scrape())(`corosync_link_recent_loss_ratio${LABELS}`);
  expect(await readLossRatio()).toBe(0);
  setAllLinks([2], false);
  await pass(2);
  expect(await readLossRatio()).toBeUndefined();
});

test('frequent scrapes read the counters of a link once in ten seconds', async () => {
  await ping(10, 0);
  const get = vi.spyOn(corosync.statistics, 'get');
  for (let second = 0; second < 30; second++) {
    await read();
    await pass(1);
  }
  const key = 'stats.knet.node2.link0.tx_ping_packets';
  expect(get.mock.calls.filter(([each]) => each === key).length).toBeLessThanOrEqual(4);
});

test('pings that are answered between the reads of two counters are not losses', async () => {
  await ping(10, 0);
  const { statistics } = corosync;
  let pingsDuringRead = 0;
  const get = vi.spyOn(statistics, 'get').mockImplementation((key) => {
    if (key === 'stats.knet.node2.link0.tx_ping_packets') {
      pingsDuringRead += 1;
      for (const counter of [key, 'stats.knet.node2.link0.rx_pong_packets'])
        statistics.set(
          counter,
          Number(Map.prototype.get.call(statistics, counter)) + pingsDuringRead,
        );
    }
    return Map.prototype.get.call(statistics, key);
  });
  await pass(90);
  expect(get).toHaveBeenCalledWith('stats.knet.node2.link0.tx_ping_packets');
  expect((await read()).links?.[0]?.quality?.lossEpisodes).toBe(0);
});

test('pings that knet had to retry, and has counted twice, are not losses', async () => {
  await ping(10, 0);
  corosync.setStats({ 'stats.knet.node2.link0.tx_ping_retries': 4 });
  await ping(14, 4);
  expect((await read()).links?.[0]?.quality).toMatchObject({
    lossEpisodes: 0,
    lossRatio: 0,
  });
});

test('the pings that an absent peer misses are not losses', async () => {
  await ping(10, 0);
  corosync.join([1, 3, 4, 5]);
  for (let i = 0; i < 3; i++) await ping(10, 10);
  corosync.join([1, 2, 3, 4, 5]);
  await ping(10, 0);
  expect((await read()).links?.[0]?.quality?.lossEpisodes).toBe(0);
});

test.each([
  ['its links fail', 1, PEER_IDS, PEER_IDS, false],
  ['a minority leaves', 0, [4, 5], [4, 5], false],
  ['its links stay up, as in a suspended virtual machine', 0, PEER_IDS, [], false],
  ['it is excluded because of the bad link of another node', 0, PEER_IDS, [5], false],
  ['its Corosync was not scheduled', 0, PEER_IDS, PEER_IDS, true],
])(
  'if %s, the node counts %i network isolations',
  async (_name, count, lostIds, unreachableIds, isPaused) => {
    await pass(20);
    setAllLinks(unreachableIds, false);
    if (isPaused)
      corosync.setStats({
        'stats.schedmiss.0.timestamp': 5n,
        'stats.schedmiss.0.delay': 9_000,
      });
    corosync.join([1, ...PEER_IDS.filter((id) => !lostIds.includes(id))]);
    await pass(40);
    setAllLinks(unreachableIds, true);
    corosync.join([1, ...PEER_IDS]);
    await pass(40);
    expect((await read()).peerReports[1]?.linkQuality?.networkIsolations).toBe(count);
  },
);

test('a node behind a lossy link is critical only after it has been unresponsive for two minutes', async () => {
  const readSeverity = async () =>
    (await read()).alerts.find(({ check }) => check.id === 'CorosyncNodeUnresponsive')
      ?.severity;
  await ping(10, 0);
  await ping(10, 1);
  setAllLinks([2], false);
  await pass(5);
  expect(await readSeverity()).toBe('warning');
  await pass(125);
  expect(await readSeverity()).toBe('critical');
});

test('a link without losses or a change of latency costs four calls to Corosync per reading', async () => {
  await ping(10, 0);
  const get = vi.spyOn(corosync.statistics, 'get');
  const prefix = 'stats.knet.node2.link0.';
  simulateLinkPings(corosync, 2, 0, { sent: 10 });
  get.mockClear();
  await pass(20);
  const keys = get.mock.calls
    .filter(([key]) => key.startsWith(prefix))
    .map(([key]) => key.slice(prefix.length));
  expect(new Set(keys)).toEqual(
    new Set(['latency_ave', 'mtu', 'rx_pong_packets', 'tx_ping_packets']),
  );
});

test('when the average latency changes, the estimate uses the current number of samples', async () => {
  await ping(10, 0);
  await ping(10, 0);
  simulateLinkPings(corosync, 2, 0, { sent: 10 });
  corosync.setStats({
    'stats.knet.node2.link0.latency_ave': 300,
    'stats.knet.node2.link0.latency_samples': 100,
  });
  await pass(20);
  // Ten of 100 samples have raised the average from 200 to 300 microseconds.
  expect((await read()).links?.[0]?.quality?.recentLatencySeconds).toBe(0.0012);
});

test('a long round trip is not blamed on the network if local calls take even longer', async () => {
  const readLatency = async () =>
    (await read()).links?.[0]?.quality?.recentLatencySeconds;
  corosync.setStats({ 'stats.knet.node2.link0.latency_ave': 8_000 });
  for (let i = 0; i < 3; i++) await ping(10, 0);
  expect(await readLatency()).toBe(0.008);
  corosync.delayMs = 20;
  await ping(10, 0);
  expect(await readLatency()).toBeUndefined();
});

test('a change of the MTU is noticed without polling it', async () => {
  await ping(10, 0);
  corosync.setStats({ 'stats.knet.node2.link0.mtu': 1100 });
  await pass(60);
  expect((await scrape())(`corosync_link_mtu_bytes${LABELS}`)).toBe(1100);
});
