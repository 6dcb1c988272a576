import * as fc from 'fast-check';
import { beforeEach, describe, expect, test, vi } from 'vitest';
import { QuorumStateTracker } from '../../exporter/corosync/quorum-state.ts';
import { countSpareVotes } from '../../exporter/corosync/votequorum.ts';
import { createDemoCorosync } from '../../exporter/demo/scenario.ts';
import type { SimulatedCorosync } from '../../exporter/demo/simulated-corosync.ts';
import { ClusterMonitor } from '../../exporter/monitor/cluster-monitor.ts';
import { CorosyncError, CpgReason, CsError } from '../../src/index.ts';
import { createScraper } from '../support/expose-text.ts';
import { pass, read, scrape as scrapeFrom } from '../support/simulation.ts';

const ALL = [1, 2, 3, 4, 5];
const FAILED = 'CorosyncExporterCollectorFailed';

let corosync: SimulatedCorosync;
let monitor: ClusterMonitor;
/** The result code of each method that fails, by a name such as `cpg_dispatch`. */
const faults = new Map<string, number>();
const fail = (call: string, code: number = CsError.CS_ERR_MESSAGE_ERROR) =>
  faults.set(call, code);
const scrape = () => scrapeFrom(createScraper(monitor));

function addFaults(service: string, connection: object) {
  const methods = Object.entries(connection).filter(
    ([, each]) => each instanceof Function,
  );
  for (const [name, method] of methods)
    connection[name] = (...args: unknown[]) => {
      const code = faults.get(`${service}_${name}`);
      if (code === undefined) return method(...args);
      if (name === 'dispatch') return { code, events: [] };
      return Promise.reject(new CorosyncError(`${service}_${name}`, code));
    };
  return connection;
}

beforeEach(async () => {
  vi.clearAllTimers();
  faults.clear();
  corosync = createDemoCorosync();
  for (const service of ['quorum', 'votequorum', 'cpg', 'cmap']) {
    const connect = corosync[service].bind(corosync);
    corosync[service] = async (map) => addFaults(service, await connect(map));
  }
  monitor = new ClusterMonitor({ corosync, joinsGroups: true });
  void monitor.watch();
  await watch(15);
});

/** Reads every five seconds, and returns the cause of the alert in each read. */
async function watch(seconds: number) {
  const causes: (string | undefined)[] = [];
  for (let second = 0; second < seconds; second += 5) {
    await pass(5);
    const { alerts } = await read(monitor);
    causes.push(alerts.find(({ check }) => check.id === FAILED)?.cause);
  }
  return causes;
}
const expectNoAlert = async (seconds: number) =>
  expect((await watch(seconds)).filter(Boolean)).toEqual([]);

async function restartCorosync() {
  corosync.condition = 'stopped';
  await expectNoAlert(60);
  corosync.condition = 'running';
}

describe('the alert about a failing library', () => {
  test.each([
    ['quorum_dispatch', 'CS_ERR_MESSAGE_ERROR'],
    ['cpg_dispatch', 'CS_ERR_NO_MEMORY'],
    ['cpg_dispatch', 'CS_ERR_LIBRARY'],
    ['cmap_dispatch', 'CS_ERR_ACCESS'],
    ['votequorum_getinfo', 'CS_ERR_MESSAGE_ERROR'],
    ['votequorum_getinfo', 'CS_ERR_LIBRARY'],
    ['cpg_membershipGet', 'CS_ERR_MESSAGE_ERROR'],
    ['cmap_get', 'CS_ERR_MESSAGE_ERROR'],
  ])(
    'fires once %s has returned %s for 30 s, and ends when it works',
    async (call, code) => {
      fail(call, CsError[code]);
      await expectNoAlert(25);
      await watch(10);
      for (const cause of await watch(60))
        expect(cause).toContain(`${call} returns ${code}`);
      faults.clear();
      await watch(10);
      await expectNoAlert(60);
    },
  );

  test('ends if Corosync then refuses the connection', async () => {
    fail('cpg_dispatch', CsError.CS_ERR_LIBRARY);
    await watch(40);
    corosync.refusals.set('cpg', CsError.CS_ERR_ACCESS);
    await watch(10);
    await expectNoAlert(60);
  });

  test('stays during a membership change', async () => {
    fail('quorum_dispatch');
    await watch(40);
    corosync.condition = 'syncing';
    expect(await watch(20)).not.toContain(undefined);
  });

  test('does not fire for failures that a successful read separates', async () => {
    for (let round = 0; round < 10; round += 1) {
      fail('votequorum_getinfo');
      await expectNoAlert(5);
      faults.clear();
      await expectNoAlert(5);
    }
  });

  test.each(['stopped', 'frozen', 'syncing'] as const)(
    'does not count the time in which Corosync is %s',
    async (condition) => {
      fail('cmap_dispatch');
      await expectNoAlert(5);
      corosync.condition = condition;
      await expectNoAlert(120);
      corosync.condition = 'running';
      await expectNoAlert(15);
    },
  );

  test.each([
    ['Corosync 2 has no stats map', 'cmap_stats', CsError.CS_ERR_NOT_SUPPORTED],
    ['the provider is not votequorum', 'votequorum', CsError.CS_ERR_LIBRARY],
    ['Corosync is too busy for a new client', 'cpg', CsError.CS_ERR_TRY_AGAIN],
    ['Corosync refuses a connection', 'cpg', CsError.CS_ERR_ACCESS],
  ])('does not fire if %s', async (_, service, code) => {
    corosync.refusals.set(service, code);
    await restartCorosync();
    await expectNoAlert(120);
  });
});

describe('while quorum_dispatch fails', () => {
  const listChecks = async () =>
    (await read(monitor)).alerts
      .map(({ check }) => check.id)
      .filter((id) => id.startsWith('Corosync'))
      .sort();
  const countFailures = async () =>
    (await read(monitor)).membershipStats.map(({ failures }) => failures);
  beforeEach(async () => {
    fail('quorum_dispatch');
    await watch(40);
  });

  test('the alert about quorum begins and ends, and the history dates the loss by the probes', async () => {
    const lostAt = Date.now();
    corosync.join([1, 2]);
    await watch(60);
    expect(await listChecks()).toEqual([FAILED, 'CorosyncNodeWithoutQuorum']);
    corosync.join(ALL);
    await watch(5);
    expect(await listChecks()).toEqual([FAILED]);
    await watch(900);
    faults.clear();
    await watch(10);
    const { events, quorumLosses } = await read(monitor);
    expect(quorumLosses).toBe(1);
    expect(
      events
        .filter(({ kind }) => kind === 'quorum')
        .map(({ time }) => Math.round((time - lostAt) / 1000)),
    ).toEqual([65, 5]);
    expect(events.filter(({ kind }) => kind === 'down' || kind === 'loss')).toEqual([]);
  });

  test('the counters of the members are omitted, and the reason for that is the true one', async () => {
    expect(
      (await scrape())(
        'corosync_membership_node_leaves_total{node_id="2",node="node2"}',
      ),
    ).toBeUndefined();
    const { problems } = await read(monitor);
    expect(
      problems.find(({ check }) => check.id === 'CorosyncMembershipUnknown'),
    ).toMatchObject({
      cause: expect.stringContaining('quorum events'),
      rebootRefusal: { permanent: false },
    });
  });

  test('two announced shutdowns remain clean, and the crash after them is a failure', async () => {
    corosync.configure({ 'runtime.services.cfg.2.rx': 2 });
    for (const absent of [5, 4, 3]) {
      corosync.join(ALL.filter((id) => id !== absent));
      corosync.join(ALL);
    }
    faults.clear();
    await watch(60);
    expect(await countFailures()).toEqual([0, 0, 1, 0, 0]);
  });

  test('a shutdown that only the exporter has announced remains clean', async () => {
    corosync.stopExporter(5, CpgReason.CPG_REASON_LEAVE);
    corosync.join([1, 2, 3, 4]);
    await watch(120);
    faults.clear();
    await watch(60);
    expect(await countFailures()).toEqual([0, 0, 0, 0, 0]);
  });
});

test('each loss of quorum is counted once, whenever the dispatch fails and the probes run', async () => {
  const steps = fc.array(fc.constantFrom('change', 'event', 'probe', 'dispatch'), {
    size: 'large',
  });
  const property = fc.property(steps, (sequence) => {
    const tracker = new QuorumStateTracker(() => {});
    tracker.handleEvent(true, false);
    const queue: boolean[] = [];
    let [quorate, losses, hasFailed] = [true, 0, false];
    for (const step of [...sequence, 'dispatch']) {
      if (step === 'change') [losses, quorate] = [losses + Number(quorate), !quorate];
      if (step === 'change' || step === 'event') queue.push(quorate);
      else if (step === 'probe') {
        hasFailed = true;
        tracker.handleProbe(quorate);
        expect(tracker.quorate).toBe(quorate);
      } else {
        for (const event of queue.splice(0)) tracker.handleEvent(event, hasFailed);
        hasFailed = false;
        expect(tracker.getSnapshot(quorate)).toMatchObject({
          quorum: { quorate },
          quorumLosses: losses,
        });
      }
    }
  });
  await fc.assert(property, { seed: 1 });
});

test('while cmap_dispatch fails, the configuration and the links are omitted, except the local node', async () => {
  const series = [
    'corosync_config_hash',
    'corosync_config_file_unknown',
    'corosync_link_connected{node_id="2",node="node2",link="0"}',
    'corosync_node_info{node_id="2",node="node2",local="false"}',
  ];
  expect(series.map(await scrape())).not.toContain(undefined);
  fail('cmap_dispatch');
  const value = await scrape();
  expect(series.filter((each) => value(each) !== undefined)).toEqual([]);
  expect(value('corosync_node_info{node_id="1",node="node1",local="true"}')).toBe(1);
  expect((await read(monitor)).peerReports[1]?.knownKeysHash).toBeUndefined();
});

test("while cpg_dispatch fails, the peers' reports and the counters of the group are omitted", async () => {
  expect(Object.keys((await read(monitor)).peerReports)).toHaveLength(5);
  fail('cpg_dispatch');
  expect(Object.keys((await read(monitor)).peerReports)).toEqual(['1']);
  expect((await scrape())('corosync_cpg_deliveries_total')).toBeUndefined();
});

test("without the peers' reports, their checks are unknown, and so are the spare votes", async () => {
  const before = await read(monitor);
  fail('cpg_dispatch');
  const states = [before, await read(monitor)];
  expect(states.map((each) => each.unknownChecks.has('CorosyncCannotWrite'))).toEqual([
    false,
    true,
  ]);
  expect(states.map(countSpareVotes)).toEqual([2, undefined]);
});
