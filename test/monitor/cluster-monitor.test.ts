import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { expect, test, vi } from 'vitest';
import { ManagedConnection } from '../../exporter/corosync-client/connection.ts';
import { createDemo } from '../../exporter/demo/scenario.ts';
import { ClusterMonitor } from '../../exporter/monitor/cluster-monitor.ts';
import { CsError } from '../../src/index.ts';
import { exposeText } from '../support/expose-text.ts';
import {
  changes,
  cluster,
  corosync,
  member,
  pass,
  read,
  scrape,
  whileTimePasses,
} from '../support/simulation.ts';

test.each([2, 0])(
  'a restart of corosync that takes %i s is noticed, counted and survived',
  async (seconds) => {
    corosync.condition = 'stopped';
    if (seconds > 0) await pass(seconds);
    corosync.condition = 'running';
    await pass(2);
    const value = await scrape();
    expect(value('corosync_up')).toBe(1);
    for (const library of ['quorum', 'votequorum', 'cpg', 'cmap', 'cmap_stats']) {
      expect(
        value(`corosync_library_connects_total{library="${library}"}`),
        library,
      ).toBe(2);
    }
    expect(value('corosync_quorum_transitions_total{to="inquorate"}')).toBe(1);
    const joins = (id: number) =>
      value(`corosync_membership_node_joins_total{node_id="${id}",node="node${id}"}`);
    expect([joins(1), joins(2)]).toEqual([0, 1]);
    expect(changes.map(({ kind }) => kind)).toEqual(['up', 'down', 'up', 'quorum']);
  },
);

test('a frozen corosync is down, and nothing about its state is shown', async () => {
  await pass(10);
  corosync.condition = 'frozen';
  const begin = performance.now();
  const value = await scrape();
  expect(performance.now() - begin).toBeLessThan(1_100);
  expect(value('corosync_up')).toBe(0);
  expect(value('corosync_quorum_quorate')).toBeUndefined();
  expect(value(member(2))).toBeUndefined();
  expect(value('corosync_config_version')).toBeUndefined();
  // Since its last answer.
  expect(value('corosync_down_seconds')).toBeGreaterThan(10);
  await pass(60);
  expect((await read()).problem).toBe('frozen');
  corosync.condition = 'running';
  await pass(6);
  expect((await scrape())(member(2))).toBe(1);
});

test('corosync that stops during a read is down', async () => {
  corosync.delay = 100;
  await pass(3);
  const reading = cluster.read();
  await pass(0.2);
  corosync.condition = 'stopped';
  expect(await whileTimePasses(reading)).toMatchObject({
    up: false,
    problem: 'stopped',
  });
});

test('an event leaves no timer behind that wakes the exporter later', async () => {
  await pass(60);
  const before = vi.getTimerCount();
  corosync.join([1, 2, 3, 4]);
  await pass(2);
  expect(vi.getTimerCount()).toBe(before);
});

test('a call that never returns after corosync has died ends the process', async () => {
  const dispatch = () => ({ code: CsError.CS_ERR_LIBRARY, events: [] });
  const endDispatch = () => {};
  const channel = new ManagedConnection('cpg', {
    connect: async () => ({
      dispatch,
      close: async () => 0,
      fdGet: () => 0,
      endDispatch,
    }),
  });
  void channel.use(() => new Promise(() => {}));
  await pass(1);
  channel.drain();
  await expect(pass(6)).rejects.toThrow('never returned');
});

test('the outage of a stopped corosync begins with its end, not with its last answer', async () => {
  await pass(14);
  corosync.condition = 'stopped';
  await pass(2);
  expect((await scrape())('corosync_down_seconds')).toBeCloseTo(2, 0);
});

test('with slow answers and all statistics, a scrape still takes less than three seconds', async () => {
  const greedy = exposeText(new ClusterMonitor({ corosync, join: false, stats: /./ }));
  expect((await scrape(greedy))('corosync_stats_srp_mtt_rx_token')).toBe(40);
  for (const delay of [200, 400, 600, 900]) {
    corosync.delay = delay;
    await scrape(greedy);
    await pass(5);
  }
});

test.each(['has no quorum provider', 'refuses it', 'has no memory for it'])(
  'if corosync %s, an exporter wakes up rarely',
  async (situation) => {
    const other = createDemo();
    const connect = other.quorum.bind(other);
    if (situation === 'refuses it') other.refusals.set('quorum', CsError.CS_ERR_ACCESS);
    else if (situation === 'has no memory for it')
      other.refusals.set('quorum', CsError.CS_ERR_NO_SPACE);
    else other.quorum = async () => ({ ...(await connect()), provider: false });
    const idle = new ClusterMonitor({ corosync: other, join: false });
    const [reads, waits] = [vi.spyOn(idle, 'read'), vi.spyOn(other, 'readable')];
    void idle.watch();
    await pass(60);
    expect(reads).toHaveBeenCalled();
    expect(waits.mock.calls.length).toBeLessThan(10);
  },
);

test('slow answers are no membership change, and take only themselves away', async () => {
  corosync.delay = 900;
  await pass(10);
  const { links, ...state } = await read();
  expect(state).toMatchObject({
    syncing: false,
    members: [1, 2, 3, 4, 5],
    quorum: { quorate: true },
  });
  expect(links).toBeUndefined();
});

test.each([
  ['CS_ERR_ACCESS', 'refused'],
  ['CS_ERR_NOT_EXIST', 'isolated'],
  ['CS_ERR_NO_SPACE', 'full'],
  ['CS_ERR_NO_MEMORY', 'full'],
  ['CS_ERR_LIBRARY', 'stopped'],
] as const)(
  'a connection that fails with %s has the reason %s',
  async (code, problem) => {
    corosync.refusals.set('quorum', CsError[code]);
    corosync.condition = 'stopped';
    corosync.condition = 'running';
    await pass(2);
    expect(await read()).toMatchObject({ up: false, problem });
  },
);

test('corosync that refuses the user is asked twice a minute, and the log says so once', async () => {
  corosync.refusals.set('quorum', CsError.CS_ERR_ACCESS);
  corosync.condition = 'stopped';
  corosync.condition = 'running';
  await pass(60);
  const refusals =
    'corosync_call_errors_total{library="quorum",call="quorum_initialize",code="CS_ERR_ACCESS"}';
  expect((await scrape())(refusals)).toBe(2);
  expect(
    changes.filter((change) => change.kind === 'down' && change.problem === 'refused'),
  ).toHaveLength(1);
  corosync.refusals.clear();
  await pass(31);
  expect((await scrape())('corosync_up')).toBe(1);
});

test('scrapes at the same time share one read', async () => {
  const drains = 'corosync_dispatches_total{library="cpg"}';
  const before = Number((await scrape())(drains));
  await Promise.all(Array.from({ length: 8 }, scrape));
  expect((await scrape())(drains)).toBe(before + 2);
});

test('without room for all connections, the exporter shows what it gets, and says why the rest is missing', async () => {
  corosync.refusals.set('cmap_stats', CsError.CS_ERR_NO_SPACE);
  const { problem, members, links, connected } = await new ClusterMonitor({
    corosync,
    join: false,
  }).read();
  expect({ problem, links, connected }).toEqual({
    problem: 'full',
    connected: ['quorum', 'votequorum', 'cpg', 'cmap'],
  });
  expect(members).toHaveLength(5);
});

test('Corosync 2 has votes, members, statistics of totem and faulty rings', async () => {
  corosync.refusals.set('cmap_stats', CsError.CS_ERR_NOT_SUPPORTED);
  const totem = 'runtime.totem.pg.mrp';
  corosync.configure({
    'runtime.config.totem.knet_pmtud_interval': undefined,
    'runtime.services.cfg.4.tx': undefined,
    [`${totem}.rrp.0.faulty`]: 0,
    [`${totem}.rrp.1.faulty`]: 1,
    [`${totem}.srp.operational_token_lost`]: 3n,
    [`${totem}.srp.mcast_retx`]: 4n,
    [`${totem}.srp.consensus_timeouts`]: 0n,
    [`${totem}.srp.mtt_rx_token`]: 20,
    [`${totem}.srp.firewall_enabled_or_nic_failure`]: 0,
  });
  const text = exposeText(new ClusterMonitor({ corosync, join: false }))();
  await pass(1);
  expect(await text).toMatch(
    /^corosync_ring_faulty\{ring="0"\} 0\ncorosync_ring_faulty\{ring="1"\} 1$/m,
  );
  expect(await text).toMatch(/^corosync_totem_token_losses_total 3$/m);
  expect(await text).toContain('transport="udp",crypto_cipher="aes256"');
  expect(await text).not.toMatch(/^corosync_(config_reload_failed|link_connected)/m);
  expect(await text).not.toContain('Nan');
});

test('each pause of corosync is counted once, also after a connection broke', async () => {
  const pause = (i: number, time: bigint) => ({
    [`stats.schedmiss.${i}.timestamp`]: time,
    [`stats.schedmiss.${i}.delay`]: 900,
  });
  const seen = async () => {
    await pass(2);
    const { pauses, lastPause } = await read();
    return [pauses, lastPause];
  };
  expect(await seen()).toEqual([0, undefined]);
  corosync.count(pause(0, 5n));
  expect(await seen()).toEqual([1, 0.9]);
  expect(changes.at(-1)).toMatchObject({ kind: 'pause', seconds: 0.9 });
  corosync.condition = 'stopped';
  await pass(1);
  corosync.condition = 'running';
  expect(await seen()).toEqual([1, 0.9]);
  corosync.count({ ...pause(0, 7n), ...pause(1, 5n) });
  expect(await seen()).toEqual([2, 0.9]);
  // A restarted corosync has forgotten them.
  corosync.count({
    'stats.schedmiss.0.timestamp': undefined,
    'stats.schedmiss.1.timestamp': undefined,
  });
  expect(await seen()).toEqual([2, undefined]);
});

test('a scrape of a frozen corosync leaves nothing in memory', async () => {
  setFlagsFromString('--expose-gc');
  const collect = runInNewContext('gc');
  const heapAfter = async (reads: number) => {
    for (let i = 0; i < reads; i += 1) await read();
    collect();
    return process.memoryUsage().heapUsed;
  };
  corosync.condition = 'frozen';
  const before = await heapAfter(100);
  expect((await heapAfter(1_000)) - before).toBeLessThan(800_000);
});
