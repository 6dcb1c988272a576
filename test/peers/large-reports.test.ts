import { createHash } from 'node:crypto';
import { deflateRawSync } from 'node:zlib';
import fc from 'fast-check';
import { expect, test, vi } from 'vitest';
import { createDemoCorosync } from '../../exporter/demo/scenario.ts';
import { listProblems } from '../../exporter/health/evaluate.ts';
import type { FailoverBlocker } from '../../exporter/model/service.ts';
import { ClusterMonitor } from '../../exporter/monitor/cluster-monitor.ts';
import {
  decodeCompressedReportMessage,
  encodeCompressedReportMessage,
} from '../../exporter/peers/compressed-report.ts';
import { MAX_PEER_REPORT_BYTES } from '../../exporter/peers/legacy-protocol.ts';
import { corosync, pass, read } from '../support/simulation.ts';

const buildBlockers = (
  count: number,
  formatCause = (i: number) =>
    `the constraint pin-${i} allows прокси-${i} only on node2`,
): FailoverBlocker[] =>
  Array.from({ length: count }, (_, i) => ({
    resources: [`прокси-${i}`],
    cause: formatCause(i),
    command: `pcs constraint config   # look for pin-${i}`,
    isIntentional: true,
  }));

/** Creates an exporter with its own Corosync, whose messages can be passed on as node2's. */
function createSender(initialBlockers: readonly FailoverBlocker[]) {
  const ownCorosync = createDemoCorosync();
  const deliver = vi.spyOn(ownCorosync, 'deliver');
  const sender = {
    corosync: ownCorosync,
    blockers: initialBlockers,
    /** Reads the cluster, and returns the messages that this has caused. */
    async send(): Promise<string[]> {
      deliver.mockClear();
      await read(monitor);
      await pass(1);
      return deliver.mock.calls.map(([, text]) => text);
    },
    listLimitProblems: async () =>
      listProblems(await read(monitor)).filter(
        ({ check }) => check.id === 'CorosyncExporterLimitExceeded',
      ),
  };
  const report = () => ({
    failoverBlockers: sender.blockers,
    blockedResources: sender.blockers.flatMap(({ resources }) => resources),
  });
  const monitor = new ClusterMonitor({
    corosync: ownCorosync,
    joinsGroups: true,
    readers: [{ name: 'pacemaker', report }],
  });
  return sender;
}

async function receive(messages: readonly string[]) {
  for (const text of messages) corosync.deliver(2, text);
  return (await read()).peerReports[2];
}

const countCompressed = (messages: readonly string[]): number =>
  messages.filter(decodeCompressedReportMessage).length;

test('a report above 16 KB arrives completely, and is compressed only once', async () => {
  const sender = createSender(buildBlockers(3_000));
  expect((await receive(await sender.send()))?.failoverBlockers).toEqual(
    sender.blockers,
  );
  // The second read handles the exporter's own join.
  await sender.send();
  const repetition = await sender.send();
  expect(repetition).toHaveLength(1);
  expect(await receive(repetition)).toMatchObject({
    blockedResources: { length: 3_000 },
    clock: expect.any(Number),
  });
});

test('an older exporter finds a valid shortened report, and nothing else', async () => {
  const accepted = (await createSender(buildBlockers(500)).send())
    .filter((text) => Buffer.byteLength(text) <= MAX_PEER_REPORT_BYTES)
    .map((text) => JSON.parse(text))
    .filter((message) => 'quorate' in message);
  expect(accepted).toMatchObject([
    { quorate: true, notReady: { length: 500 }, stays: {} },
  ]);
});

test('an exporter that joins later gets the complete report too', async () => {
  const sender = createSender(buildBlockers(500));
  await sender.send();
  sender.corosync.announceMembers([1, 2, 3, 4]);
  sender.corosync.join([1, 2, 3, 4, 5]);
  const messages = await sender.send();
  expect(countCompressed(messages)).toBe(1);
  expect((await receive(messages))?.failoverBlockers).toHaveLength(500);
});

test('a complete report is not used for a later shortened or small one', async () => {
  const sender = createSender(buildBlockers(500));
  await receive(await sender.send());
  sender.blockers = buildBlockers(501);
  const shortened = await receive((await sender.send()).slice(-1));
  expect(shortened?.blockedResources).toHaveLength(501);
  expect(shortened?.failoverBlockers).toBeUndefined();
  sender.blockers = buildBlockers(1);
  expect((await receive(await sender.send()))?.failoverBlockers).toHaveLength(1);
});

test('the sender reports that older exporters get a shortened report, without an alert', async () => {
  const sender = createSender(buildBlockers(500));
  const announceSupport = (id: number) =>
    sender.corosync.deliver(id, '{"quorate":true,"stays":[],"dryRun":true}');
  for (const id of [2, 4, 5]) announceSupport(id);
  await sender.send();
  expect(await sender.listLimitProblems()).toMatchObject([
    { severity: 'info', cause: expect.stringContaining('on node3 ') },
  ]);
  announceSupport(3);
  expect(await sender.listLimitProblems()).toEqual([]);
});

test.each([
  ['before', buildBlockers(9_000)],
  [
    'after',
    buildBlockers(3_500, (i) => createHash('sha512').update(`${i}`).digest('hex')),
  ],
])('a report that is too large %s compression raises an alert', async (_, blockers) => {
  const sender = createSender(blockers);
  const report = await receive(await sender.send());
  expect(report).toMatchObject({ quorate: true, answersDryRun: true });
  expect(report?.blockedResources).toBeUndefined();
  expect(await sender.listLimitProblems()).toMatchObject([
    { severity: 'warning', labels: { input: 'peer report', node: 'node1' } },
  ]);
});

test('any text survives compression, and arbitrary or expanding data is rejected', () => {
  fc.assert(
    fc.property(fc.string({ unit: 'grapheme' }), fc.jsonValue(), (text, deflated) => {
      expect(
        decodeCompressedReportMessage(`${encodeCompressedReportMessage(text)}`),
      ).toBe(text);
      expect(decodeCompressedReportMessage(JSON.stringify({ deflated })) ?? '').toBe(
        '',
      );
    }),
    { seed: 1, numRuns: 100 },
  );
  const deflated = deflateRawSync(Buffer.alloc(2 ** 20 + 1)).toString('base64');
  expect(decodeCompressedReportMessage(JSON.stringify({ deflated }))).toBeUndefined();
});
