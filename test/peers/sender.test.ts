import { createHash } from 'node:crypto';
import { beforeEach, expect, test } from 'vitest';
import {
  createDemoCorosync,
  setSimulatedLinkState,
  simulateLinkPings,
} from '../../exporter/demo/scenario.ts';
import { DatagramReassembler } from '../../exporter/formats/datagrams.ts';
import type { FailoverBlocker } from '../../exporter/model/service.ts';
import { ClusterMonitor } from '../../exporter/monitor/cluster-monitor.ts';
import { listProblems } from '../support/evaluate.ts';
import { createScraper } from '../support/expose-text.ts';
import { pass, read, corosync as receiver, scrape } from '../support/simulation.ts';

// The exporter under test has a Corosync of its own, with one simulated peer. Its messages
// also reach the exporter of the simulation, as those of node2.

const PEER_REPORT = '{"quorate":true,"boot":"b"}';

let corosync: ReturnType<typeof createDemoCorosync>;
let monitor: ClusterMonitor;
let peerReport: string;
let blockers: readonly FailoverBlocker[];
let lostPings: number;
/** The CPG messages that the exporter has sent, with their times in seconds. */
let sent: { readonly text: string; readonly at: number }[];

beforeEach(async () => {
  [peerReport, blockers, lostPings, sent] = [PEER_REPORT, [], 0, []];
  corosync = createDemoCorosync();
  for (const id of [3, 4, 5]) corosync.stopExporter(id, 2);
  corosync.onMulticast = (text, group) => {
    sent.push({ text, at: performance.now() / 1000 });
    receiver.deliver(2, text, group);
  };
  const report = () => ({
    failoverBlockers: blockers,
    blockedResources: blockers.flatMap(({ resources }) => resources),
  });
  monitor = new ClusterMonitor({
    corosync,
    joinsGroups: true,
    readers: [{ name: 'pacemaker', report }],
  });
  corosync.deliver(2, peerReport);
  void monitor.watch();
  await run(60);
  sent = [];
});

/** Lets time pass in steps, with a scrape in each, while the peer keeps reporting. */
async function run(seconds: number, stepSeconds = 15, onStep = (_: number) => {}) {
  for (let step = 0; step < seconds / stepSeconds; step += 1) {
    onStep(step);
    corosync.deliver(2, peerReport);
    simulateLinkPings(corosync, 2, 0, { sent: 20, lost: lostPings });
    void monitor.read();
    await pass(stepSeconds);
  }
}

function listMessages() {
  const reassembler = new DatagramReassembler();
  return sent
    .flatMap(({ text }) => reassembler.add(1, text) ?? [])
    .map((json) => JSON.parse(json));
}
const listSentPauses = () =>
  listMessages()
    .flatMap((each) => each.history?.news ?? [])
    .filter(({ kind }) => kind === 'pause');

/** Makes Corosync report a scheduling delay, which becomes an event of the history. */
const pause = () =>
  corosync.setStats({
    'stats.schedmiss.0.timestamp': Date.now(),
    'stats.schedmiss.0.delay': 2_000,
  });

const buildBlockers = (
  count: number,
  formatCause = (i: number) => `pin-${i} allows прокси-${i} only on node2`,
) =>
  Array.from({ length: count }, (_, i) => ({
    resources: [`прокси-${i}`],
    cause: formatCause(i),
    command: `pcs constraint config   # look for pin-${i}`,
  }));

const listLimitProblems = async () =>
  listProblems(await read(monitor)).filter(
    ({ check }) => check.id === 'CorosyncExporterLimitExceeded',
  );

test.each([
  [3_600, 60, 12],
  [600, 2, 2],
])(
  'in %i idle seconds with a scrape every %i, the report is only repeated',
  { tags: 'slow' },
  async (seconds, step, count) => {
    await run(seconds, step);
    expect(sent.length).toBeGreaterThanOrEqual(count - 1);
    expect(sent.length).toBeLessThanOrEqual(count);
    expect((await read()).peerReports[2]?.boot).toBeDefined();
  },
);

test('a repetition that is nearly due follows the message of a peer at once', {
  tags: 'slow',
}, async () => {
  setSimulatedLinkState(corosync, 3, 1, false);
  await pass(2);
  sent = [];
  const deliverAndCount = async () => {
    corosync.deliver(2, peerReport);
    await pass(0.1);
    return sent.length;
  };
  await pass(260);
  expect(await deliverAndCount()).toBe(0);
  await pass(15);
  expect(await deliverAndCount()).toBe(1);
  expect(await deliverAndCount()).toBe(1);
});

test('a changed report is sent at once, and once', async () => {
  setSimulatedLinkState(corosync, 3, 1, false);
  await pass(2);
  expect((await read()).peerReports[2]?.downLinks).toEqual({ 3: [1] });
  await run(120);
  expect(listMessages().filter((each) => 'quorate' in each)).toHaveLength(1);
});

test('an exporter that joins gets the report at the next read, and the history after 20 s', async () => {
  peerReport = PEER_REPORT.replace('"b"', '"c"');
  corosync.startExporter(2);
  await run(15, 5);
  expect(listMessages()).toMatchObject([{ quorate: true }]);
  await run(15, 5);
  expect(listMessages()).toMatchObject([
    { quorate: true },
    { history: { stays: [{ by: 1 }] } },
  ]);
});

test('under packet loss, history waits and trickles, and all of it is sent once afterwards', {
  tags: 'slow',
}, async () => {
  lostPings = 2;
  await run(30);
  await run(120, 2, pause);
  expect(listSentPauses()).toEqual([]);
  await run(60);
  expect(sent.length).toBeLessThanOrEqual(5);
  expect(listSentPauses().length).toBeGreaterThan(0);
  expect(listSentPauses().length).toBeLessThan(60);
  lostPings = 0;
  await run(120);
  expect(listSentPauses()).toHaveLength(60);
  expect((await read()).events.filter(({ kind }) => kind === 'pause')).toHaveLength(60);
  const value = await scrape(createScraper(monitor));
  expect(
    value('corosync_exporter_send_deferrals_total{kind="history"}'),
  ).toBeGreaterThan(50);
});

test('after a membership change, history waits until pings have shown that the links are good', async () => {
  corosync.join([1, 3, 4, 5]);
  await pass(5);
  corosync.join([1, 2, 3, 4, 5]);
  pause();
  await pass(35);
  lostPings = 1;
  await run(120);
  expect(listSentPauses()).toEqual([]);
  lostPings = 0;
  await run(60);
  expect(listSentPauses()).toHaveLength(1);
});

test('history waits while Totem retransmits', async () => {
  await run(60, 15, (step) => {
    corosync.setStats({ 'stats.srp.mcast_retx': step + 1 });
    pause();
  });
  expect(listSentPauses()).toEqual([]);
  await run(30);
  expect(listSentPauses()).toHaveLength(4);
});

test('what a peer was sent shortly before its node left is sent again', async () => {
  await run(15, 15, pause);
  corosync.join([1, 3, 4, 5]);
  await pass(5);
  corosync.join([1, 2, 3, 4, 5]);
  await run(45);
  expect(listSentPauses()).toHaveLength(2);
});

test.each([
  ['calm', 0, 8 + 60],
  ['troubled', 2, 8 + 2],
])(
  'a report that changes all the time stays within the budget of a %s network',
  { tags: 'slow' },
  async (_, lost, limit) => {
    lostPings = lost;
    await run(30);
    sent = [];
    await run(120, 1, (step) => {
      blockers = buildBlockers(1, () => `${step}`);
    });
    expect(sent.length).toBeLessThanOrEqual(limit);
    expect(sent.length).toBeGreaterThan(limit - 4);
    await run(150);
    expect((await read()).peerReports[2]?.failoverBlockers?.[0]?.cause).toBe('119');
  },
);

test('with an empty budget, a limited number of joins still get the report at once', async () => {
  lostPings = 2;
  await run(30);
  await run(12, 1, (step) => {
    blockers = buildBlockers(1, () => `${step}`);
  });
  sent = [];
  await run(8, 1, () => corosync.startExporter(2));
  expect(listMessages().filter((each) => 'quorate' in each)).toHaveLength(8);
  await run(20, 1, () => corosync.startExporter(2));
  expect(sent.length).toBeLessThanOrEqual(9);
});

test('the report is sent again when a second exporter on the node leaves', async () => {
  corosync.stopExporter(1, 2);
  receiver.stopExporter(2, 2);
  await run(5, 5);
  expect((await read()).peerReports[2]?.boot).toBeDefined();
});

test('a large prediction arrives whole in small datagrams, and is unknown while it is outdated', async () => {
  blockers = buildBlockers(500);
  await run(60);
  expect((await read()).peerReports[2]?.failoverBlockers).toEqual(blockers);
  expect(
    Math.max(...sent.map(({ text }) => Buffer.byteLength(text))),
  ).toBeLessThanOrEqual(800);
  lostPings = 2;
  await run(30);
  blockers = buildBlockers(501);
  await run(30);
  const report = (await read()).peerReports[2];
  expect(report?.quorate).toBe(true);
  expect(report?.blockedResources).toBeUndefined();
  lostPings = 0;
  await run(120);
  expect((await read()).peerReports[2]?.blockedResources).toHaveLength(501);
  expect(listMessages().filter((each) => 'prediction' in each)).toHaveLength(2);
});

test.each([
  ['before', buildBlockers(9_000)],
  [
    'after',
    buildBlockers(2_000, (i) => createHash('sha512').update(`${i}`).digest('hex')),
  ],
])(
  'a prediction that is too large %s compression is unknown, and raises an alert',
  async (_, large) => {
    blockers = large;
    await run(15);
    const report = (await read()).peerReports[2];
    expect(report?.quorate).toBe(true);
    expect(report?.blockedResources).toBeUndefined();
    expect(await listLimitProblems()).toMatchObject([
      { severity: 'warning', labels: { input: 'peer report' } },
    ]);
  },
);

test('nothing is sent or requested during a membership change, whatever the scrape rate', async () => {
  corosync.condition = 'syncing';
  await run(60, 1);
  expect((await read(monitor)).syncing).toBe(true);
  expect(sent).toEqual([]);
  corosync.condition = 'running';
  await pass(1);
  expect((await read(monitor)).syncing).toBe(false);
});

test('a flood of reboot requests stays within the budget of the lock, and is refused', {
  tags: 'slow',
}, async () => {
  const multicast = corosync.onMulticast;
  corosync.onMulticast = (text, group) =>
    multicast?.(text, group.replace('questions', 'none'));
  const answers = Array.from({ length: 100 }, () =>
    monitor.reboots.decide({ node: 'node1', dryRun: true }),
  );
  await pass(10);
  expect(sent.length).toBeGreaterThan(30);
  expect(sent.length).toBeLessThanOrEqual(60 + 10);
  await pass(5);
  expect((await Promise.all(answers)).at(-1)).toMatchObject({
    yes: false,
    reason: expect.stringContaining('too many'),
  });
});

test('the metrics count every message and byte', async () => {
  const total = async (name: string) => {
    const value = await scrape(createScraper(monitor));
    return ['report', 'history', 'prediction', 'lock'].reduce(
      (sum, kind) =>
        sum + Number(value(`corosync_exporter_sent_${name}_total{kind="${kind}"}`)),
      0,
    );
  };
  const [messages, bytes] = [await total('messages'), await total('bytes')];
  blockers = buildBlockers(100);
  await run(60, 15, pause);
  expect((await total('messages')) - messages).toBe(sent.length);
  expect((await total('bytes')) - bytes).toBe(
    Buffer.byteLength(sent.map(({ text }) => text).join('')),
  );
});
