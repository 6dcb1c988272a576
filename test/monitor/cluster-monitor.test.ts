import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { expect, test, vi } from 'vitest';
import { createDemoCorosync } from '../../exporter/demo/scenario.ts';
import { ClusterMonitor } from '../../exporter/monitor/cluster-monitor.ts';
import { waitUntil } from '../../exporter/util/deadline.ts';
import { type CmapMap, CsError } from '../../src/index.ts';
import { createScraper } from '../support/expose-text.ts';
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
  'the exporter reconnects after a Corosync restart of %i s, and counts it',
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

test('a frozen Corosync is reported as down, and its state is omitted', async () => {
  await pass(10);
  corosync.condition = 'frozen';
  const begin = performance.now();
  const value = await scrape();
  expect(performance.now() - begin).toBeLessThan(1_100);
  expect(value('corosync_up')).toBe(0);
  expect(value('corosync_quorum_quorate')).toBeUndefined();
  expect(value(member(2))).toBeUndefined();
  expect(value('corosync_config_version')).toBeUndefined();
  // Measured from its last response.
  expect(value('corosync_down_seconds')).toBeGreaterThan(10);
  await pass(60);
  expect((await read()).outage).toBe('frozen');
  corosync.condition = 'running';
  await pass(6);
  expect((await scrape())(member(2))).toBe(1);
});

test('Corosync is reported as down if it stops during a read', async () => {
  corosync.delayMs = 100;
  await pass(3);
  const reading = cluster.read();
  await pass(0.2);
  corosync.condition = 'stopped';
  expect(await whileTimePasses(reading)).toMatchObject({
    up: false,
    outage: 'stopped',
  });
});

test('handling an event leaves no timer behind', async () => {
  await pass(60);
  const before = vi.getTimerCount();
  corosync.join([1, 2, 3, 4]);
  await pass(2);
  expect(vi.getTimerCount()).toBe(before);
});

test('the downtime of a stopped Corosync counts from its exit, not from its last response', async () => {
  await pass(14);
  corosync.condition = 'stopped';
  await pass(2);
  expect((await scrape())('corosync_down_seconds')).toBeCloseTo(2, 0);
});

test('a scrape takes less than three seconds, even with slow responses and all statistics', async () => {
  const exposeAll = createScraper(
    new ClusterMonitor({ corosync, joinsGroups: false, statsPattern: /./ }),
  );
  expect((await scrape(exposeAll))('corosync_stats_srp_mtt_rx_token')).toBe(40);
  for (const delay of [200, 400, 600, 900]) {
    corosync.delayMs = delay;
    await scrape(exposeAll);
    await pass(5);
  }
});

test.each(['has no quorum provider', 'denies access', 'has no shared memory left'])(
  'the poll loop rarely wakes up if Corosync %s',
  async (situation) => {
    const other = createDemoCorosync();
    const connect = other.quorum.bind(other);
    if (situation === 'denies access')
      other.refusals.set('quorum', CsError.CS_ERR_ACCESS);
    else if (situation === 'has no shared memory left')
      other.refusals.set('quorum', CsError.CS_ERR_NO_SPACE);
    else other.quorum = async () => ({ ...(await connect()), provider: false });
    const idle = new ClusterMonitor({ corosync: other, joinsGroups: false });
    const [reads, waits] = [
      vi.spyOn(idle, 'read'),
      vi.spyOn(other, 'waitUntilReadable'),
    ];
    void idle.watch();
    await pass(60);
    expect(reads).toHaveBeenCalled();
    expect(waits.mock.calls.length).toBeLessThan(10);
  },
);

test('regular scrapes of a quiet cluster do not restart the wait for events', async () => {
  await pass(20);
  const waits = vi.spyOn(corosync, 'waitUntilReadable');
  for (let scrapes = 0; scrapes < 8; scrapes++) {
    await scrape();
    await pass(15);
  }
  expect(waits.mock.calls.length).toBeLessThanOrEqual(2);
});

test('after a restart of Corosync, a loss of quorum is noticed without a scrape', async () => {
  await pass(20);
  corosync.condition = 'stopped';
  await pass(5);
  corosync.condition = 'running';
  await pass(3);
  changes.length = 0;
  corosync.join([1]);
  await pass(2);
  expect(changes).toContainEqual(
    expect.objectContaining({ kind: 'quorum', quorate: false }),
  );
});

test('slow responses are not mistaken for a membership change, and lose only their own data', async () => {
  corosync.delayMs = 900;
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
  'a connection error %s is reported as the outage "%s"',
  async (code, problem) => {
    corosync.refusals.set('quorum', CsError[code]);
    corosync.condition = 'stopped';
    corosync.condition = 'running';
    await pass(2);
    expect(await read()).toMatchObject({ up: false, outage: problem });
  },
);

test('a denied connection is retried twice a minute, and logged once', async () => {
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

test('concurrent scrapes share one read', async () => {
  const report = vi.fn(() => ({}));
  const readers = [{ name: 'pacemaker', report }];
  const expose = createScraper(
    new ClusterMonitor({ corosync, joinsGroups: false, readers }),
  );
  await whileTimePasses(Promise.all(Array.from({ length: 8 }, expose)));
  expect(report).toHaveBeenCalledOnce();
});

test.each([
  ['a change of membership', () => corosync.join([1, 2, 3]), 1, 3],
  ['the exit of Corosync', () => (corosync.condition = 'stopped'), 0, undefined],
])('a scrape does not share a read from before %s', async (_, change, up, members) => {
  const report = vi.fn(() => new Promise((resolve) => setTimeout(resolve, 500, {})));
  const readers = [{ name: 'pacemaker', report }];
  const expose = createScraper(
    new ClusterMonitor({ corosync, joinsGroups: false, readers }),
  );
  await scrape(expose);
  report.mockClear();
  const earlier = expose();
  await pass(0.2);
  change();
  const later = Array.from({ length: 8 }, expose);
  const value = await scrape(expose);
  expect(value('corosync_up')).toBe(up);
  expect(value('corosync_membership_members')).toBe(members);
  expect(await earlier).toMatch(/^corosync_membership_members 5$/m);
  expect(new Set(await Promise.all(later)).size).toBe(1);
  expect(report).toHaveBeenCalledTimes(2);
});

test.each([0, 1.4])(
  'a scrape that begins %f s after Corosync froze in the middle of a read reports it as down',
  async (seconds) => {
    await pass(3);
    corosync.delayMs = 100;
    const earlier = cluster.read();
    await pass(0.25);
    corosync.condition = 'frozen';
    await pass(seconds);
    const value = await scrape();
    expect(value('corosync_up')).toBe(0);
    expect(value(member(2))).toBeUndefined();
    await whileTimePasses(earlier);
  },
);

test.each([
  ['the probe', 'votequorum', 'getinfo'],
  ['a detail', 'cmap', 'get'],
] as const)(
  'a read does not use the response to %s that Corosync gave before the read began',
  async (_, service, method) => {
    const other = createDemoCorosync();
    const connect = other[service].bind(other);
    /** How long a response takes to reach the exporter. */
    let delayMs = 0;
    other[service] = async (map?: CmapMap) => {
      const connection = (await connect(map ?? 0)) as never;
      const call: (argument: unknown) => Promise<unknown> = connection[method];
      const delayed = async (argument: unknown) => {
        const response = await call(argument);
        if (delayMs > 0 && (method === 'getinfo' || /mtt_rx_token/.test(`${argument}`)))
          await new Promise((resolve) => setTimeout(resolve, delayMs));
        return response;
      };
      return Object.assign(connection, { [method]: delayed }) as never;
    };
    const monitor = new ClusterMonitor({ corosync: other, joinsGroups: false });
    await read(monitor);
    delayMs = 900;
    const earlier = monitor.read();
    await pass(0.1);
    delayMs = 0;
    other.setStats({ 'stats.srp.mtt_rx_token': 77 });
    if (service === 'votequorum') other.condition = 'frozen';
    const value = await scrape(createScraper(monitor));
    expect([
      value('corosync_up'),
      value('corosync_totem_token_interval_seconds'),
    ]).toEqual(service === 'votequorum' ? [0, undefined] : [1, 0.077]);
    await whileTimePasses(earlier);
  },
);

test('a read ends in time if Corosync dies at its end, and the disk hangs', async () => {
  const other = createDemoCorosync();
  other.readChangeTime = async () => 1;
  const hang = () => new Promise<never>(() => {});
  const monitor = new ClusterMonitor({
    corosync: other,
    joinsGroups: false,
    readOfflineNode: async (until = Number.POSITIVE_INFINITY) => {
      await waitUntil(Math.min(until, performance.now() + 300), hang());
      return { name: 'node1' };
    },
  });
  void monitor.watch();
  await pass(3);
  other.delayMs = 950;
  other.readChangeTime = hang;
  const startedAt = performance.now();
  const reading = monitor.read();
  await pass(2.5);
  other.condition = 'stopped';
  expect(await whileTimePasses(reading)).toMatchObject({ up: false });
  // The last 200 ms are for formatting the response.
  expect(performance.now() - startedAt).toBeLessThanOrEqual(2_820);
});

test('if shared memory runs out for one connection, the others work and the outage is reported', async () => {
  corosync.refusals.set('cmap_stats', CsError.CS_ERR_NO_SPACE);
  const { outage, members, links, connected } = await new ClusterMonitor({
    corosync,
    joinsGroups: false,
  }).read();
  expect({ outage, links, connected }).toEqual({
    outage: 'full',
    connected: ['quorum', 'votequorum', 'cpg', 'cmap'],
  });
  expect(members).toHaveLength(5);
});

test('Corosync 2 provides totem statistics and faulty rings without the stats map', async () => {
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
  const text = createScraper(new ClusterMonitor({ corosync, joinsGroups: false }))();
  await pass(1);
  expect(await text).toMatch(
    /^corosync_ring_faulty\{ring="0"\} 0\ncorosync_ring_faulty\{ring="1"\} 1$/m,
  );
  expect(await text).toMatch(/^corosync_totem_token_losses_total 3$/m);
  expect(await text).toContain('transport="udp",crypto_cipher="aes256"');
  expect(await text).not.toMatch(/^corosync_(config_reload_failed|link_connected)/m);
  expect(await text).not.toContain('Nan');
});

test('each scheduling delay is counted once, even across a reconnect', async () => {
  const pause = (i: number, time: bigint) => ({
    [`stats.schedmiss.${i}.timestamp`]: time,
    [`stats.schedmiss.${i}.delay`]: 900,
  });
  const readPauses = async () => {
    await pass(2);
    const { schedulingDelayCount: pauses, lastSchedulingDelaySeconds: lastPause } =
      await read();
    return [pauses, lastPause];
  };
  expect(await readPauses()).toEqual([0, undefined]);
  corosync.setStats(pause(0, 5n));
  expect(await readPauses()).toEqual([1, 0.9]);
  expect(changes.at(-1)).toMatchObject({ kind: 'pause', seconds: 0.9 });
  corosync.condition = 'stopped';
  await pass(1);
  corosync.condition = 'running';
  expect(await readPauses()).toEqual([1, 0.9]);
  corosync.setStats({ ...pause(0, 7n), ...pause(1, 5n) });
  expect(await readPauses()).toEqual([2, 0.9]);
  // A restarted Corosync has an empty list of scheduling delays.
  corosync.setStats({
    'stats.schedmiss.0.timestamp': undefined,
    'stats.schedmiss.1.timestamp': undefined,
  });
  expect(await readPauses()).toEqual([2, undefined]);
});

test('reading a frozen Corosync does not leak memory', { tags: 'slow' }, async () => {
  setFlagsFromString('--expose-gc');
  const collect = runInNewContext('gc');
  const heapAfter = async (reads: number) => {
    for (let i = 0; i < reads; i += 1) await read();
    collect();
    return process.memoryUsage().heapUsed;
  };
  corosync.condition = 'frozen';
  // The heap grows during the first thousand reads, while V8 compiles the code.
  const before = await heapAfter(1_000);
  expect((await heapAfter(1_000)) - before).toBeLessThan(400_000);
});

test('events queued before Corosync died are handled when a read notices the failure first', async () => {
  // Without a poll loop, only reads dispatch events.
  const dying = createDemoCorosync();
  const expose = createScraper(
    new ClusterMonitor({ corosync: dying, joinsGroups: true }),
  );
  await scrape(expose);
  dying.join([1, 2]);
  dying.condition = 'stopped';
  const value = await scrape(expose);
  expect(value('corosync_up')).toBe(0);
  expect(value('corosync_quorum_transitions_total{to="inquorate"}')).toBe(1);
  expect(value('corosync_cpg_confchg_total{reason="nodedown"}')).toBe(3);
  for (const library of ['quorum', 'cpg']) {
    const labels = `library="${library}",code="CS_ERR_LIBRARY"`;
    expect(value(`corosync_dispatch_errors_total{${labels}}`), library).toBe(1);
  }
});
