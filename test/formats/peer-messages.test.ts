import fc from 'fast-check';
import { expect, test } from 'vitest';
import { serializePeerReportsV1 } from '../../exporter/compat/state-v1/state.ts';
import { encodeUnpacedReport } from '../../exporter/compat/unpaced-report.ts';
import {
  appendSendTimeToReport,
  decodeHistoryMessage,
  decodePeerReport,
  decodePredictionMessage,
  decodeRebootLockMessage,
  encodeHistoryMessage,
  encodePeerReport,
  encodePredictionMessage,
  encodeRebootLockMessage,
  MAX_PEER_REPORT_BYTES,
  type RebootLockMessage,
  splitSendTimeFromReport,
} from '../../exporter/formats/peer-messages.ts';
import {
  LOCAL_CAPABILITIES,
  type NodeReportSharedWithPeers,
} from '../../exporter/model/peers.ts';
import type { FailoverBlocker } from '../../exporter/model/service.ts';
import { scaleRuns } from '../support/quick-run.ts';

const SEEDED = { seed: 1, numRuns: scaleRuns(500) };

const optional = <T>(value: fc.Arbitrary<T>) => fc.option(value, { nil: undefined });
/** Includes pieces of the wire format, which must not confuse the decoder. */
const text = fc.oneof(
  fc.string({ unit: 'grapheme' }),
  fc.constantFrom('"news":', ',"clock":1}', '}', '\\'),
);
const texts = fc.array(text, { maxLength: 4 });
const nodeId = fc.integer({ min: 1, max: 2 ** 31 - 1 });

const pauseEvent = fc.record({
  kind: fc.constant('pause' as const),
  time: fc.nat(),
  seconds: fc.nat(),
});
const membershipRecord = fc.record({
  ring: fc.nat(),
  former: nodeId,
  members: fc.array(nodeId),
  quorate: fc.boolean(),
  by: nodeId,
  boot: text,
  from: fc.nat(),
  lasted: fc.nat(),
});
const failoverBlocker = fc.record<FailoverBlocker>({
  resources: texts,
  cause: text,
  command: text,
  fenceDevice: optional(text),
  isIntentional: optional(fc.boolean()),
});
const peerReport = fc.record<NodeReportSharedWithPeers>({
  quorate: fc.boolean(),
  downLinks: optional(fc.dictionary(nodeId.map(String), fc.array(fc.nat(7)))),
  blockedResources: optional(texts),
  failoverBlockers: optional(fc.array(failoverBlocker, { maxLength: 3 })),
  uptimeAtJoinSeconds: optional(fc.nat()),
  configHash: optional(fc.nat()),
  knownKeysHash: optional(fc.nat()),
  isStateDirWritable: optional(fc.boolean()),
  pendingChanges: optional(texts),
  news: optional(fc.array(pauseEvent)),
  stays: optional(fc.array(membershipRecord, { maxLength: 3 })),
  boot: optional(text),
  isPaced: optional(fc.boolean()),
  clockSteps: optional(fc.nat()),
});
const lockMessage: fc.Arbitrary<RebootLockMessage> = fc.oneof(
  fc.record({ kind: fc.constant('request' as const), requestId: text, nodeId }),
  fc.record({
    kind: fc.constant('reply' as const),
    requestId: text,
    refusal: optional(text.filter((reason) => reason !== '')),
  }),
  fc.record({ kind: fc.constant('release' as const), requestId: text }),
);

/** JSON objects that have the given keys, with values of any type. */
const objectWithKeys = (keys: readonly string[]) =>
  fc.dictionary(fc.constantFrom(...keys), fc.jsonValue({ maxDepth: 2 }), {
    maxKeys: 2,
  });

test('every peer report survives encoding and decoding', () => {
  fc.assert(
    fc.property(peerReport, (report) => {
      const hasRecords = report.stays && true;
      expect(decodePeerReport(encodePeerReport(report) ?? '')).toEqual({
        ...report,
        keepsMembershipRecords: hasRecords,
        answersLockRequests: hasRecords,
        provesReboots: report.isPaced,
      });
    }),
    SEEDED,
  );
});

test('a prediction and a history message survive encoding, and are no reports', () => {
  fc.assert(
    fc.property(peerReport, (report) => {
      const {
        blockedResources,
        failoverBlockers,
        stays = [],
        news,
        boot,
        clockSteps,
      } = report;
      const [prediction, history] = [
        encodePredictionMessage(report),
        encodeHistoryMessage(report),
      ];
      expect(decodePredictionMessage(prediction)).toEqual({
        blockedResources,
        failoverBlockers,
      });
      expect(decodeHistoryMessage(history)).toEqual({ stays, news, boot, clockSteps });
      expect([prediction, history].map(decodePeerReport)).toEqual([
        undefined,
        undefined,
      ]);
    }),
    SEEDED,
  );
});

test('the send time can be split off a report again', () => {
  fc.assert(
    fc.property(peerReport, fc.nat(), (report, now) => {
      const content = encodePeerReport(report) ?? '';
      const message = appendSendTimeToReport(content, now);
      const sentAtMs = now;
      expect(splitSendTimeFromReport(message)).toEqual({ content, sentAtMs });
      expect(JSON.parse(message).clock).toBe(sentAtMs);
    }),
    SEEDED,
  );
});

test('a report with values of any type is rejected, or decodes to a valid report', () => {
  const keys =
    'quorate down notReady losses age hash canWrite unread news stays clock boot';
  let accepted = 0;
  fc.assert(
    fc.property(objectWithKeys(keys.split(' ')), (values) => {
      const report = decodePeerReport(JSON.stringify({ quorate: true, ...values }));
      if (report === undefined) return;
      accepted += 1;
      expect(report.quorate).toBeTypeOf('boolean');
      for (const name of [
        ...(report.blockedResources ?? []),
        ...(report.pendingChanges ?? []),
      ])
        expect(name).toBeTypeOf('string');
      for (const links of Object.values(report.downLinks ?? {}))
        expect(links.every(Number.isInteger)).toBe(true);
      expect(decodePeerReport(encodePeerReport(report) ?? '')).toBeDefined();
    }),
    SEEDED,
  );
  expect(accepted).toBeGreaterThan(0.1 * SEEDED.numRuns);
  expect(accepted).toBeLessThan(0.9 * SEEDED.numRuns);
});

test('arbitrary text is neither a report nor a lock message', () => {
  fc.assert(
    fc.property(fc.oneof(text, fc.json()), (message) => {
      expect(decodePeerReport(message)).toBeUndefined();
      expect(decodeRebootLockMessage(message)).toBeUndefined();
    }),
    SEEDED,
  );
});

test('an oversized report drops its blockers, then its resources, then its pending changes', () => {
  const large = 'x'.repeat(MAX_PEER_REPORT_BYTES);
  const encodeWithLarge = (part: 'none' | 'blocker' | 'resource' | 'drift') => {
    const pick = (name: string) => (part === name ? large : 'small');
    const report: NodeReportSharedWithPeers = {
      quorate: true,
      failoverBlockers: [{ resources: [], cause: pick('blocker'), command: '' }],
      blockedResources: [pick('resource')],
      pendingChanges: [pick('drift')],
      stays: [],
    };
    const message = encodeUnpacedReport(report, undefined, {});
    return Object.keys(JSON.parse(message)).join(' ');
  };
  expect(encodeWithLarge('none')).toBe('quorate notReady losses stays unread');
  expect(encodeWithLarge('blocker')).toBe('quorate notReady stays unread');
  expect(encodeWithLarge('resource')).toBe('quorate stays unread');
  expect(encodeWithLarge('drift')).toBe('quorate stays');
});

test.each([
  ['0.5.0', '{"quorate":true}', ''],
  [
    '0.6.0',
    '{"quorate":true,"stays":[]}',
    'keepsMembershipRecords answersLockRequests',
  ],
  [
    '0.7.0',
    '{"quorate":true,"stays":[],"dryRun":true}',
    'keepsMembershipRecords answersLockRequests answersDryRun checksCeph',
  ],
  [
    'this release',
    encodePeerReport({ quorate: true, ...LOCAL_CAPABILITIES }),
    Object.keys(LOCAL_CAPABILITIES).join(' '),
  ],
])('a report of %s shows the capabilities of its sender', (_, message, expected) => {
  const report = Object(decodePeerReport(message));
  const capabilities = Object.keys(LOCAL_CAPABILITIES).filter((name) => report[name]);
  expect(capabilities.join(' ')).toBe(expected);
});

test('/api/v1/state shows each report as it was sent, without the membership records', () => {
  fc.assert(
    fc.property(peerReport, (report) => {
      const { stays, paced, steps, knownHash, ...sent } = JSON.parse(
        encodePeerReport(report) ?? '',
      );
      expect(serializePeerReportsV1({ 2: report })).toEqual({ 2: sent });
    }),
    SEEDED,
  );
});

test('every lock message survives encoding and decoding', () => {
  fc.assert(
    fc.property(lockMessage, (message) => {
      expect(decodeRebootLockMessage(encodeRebootLockMessage(message))).toEqual(
        message,
      );
    }),
    SEEDED,
  );
});

test('a lock message with values of any type is rejected, or decodes to a valid message', () => {
  fc.assert(
    fc.property(objectWithKeys(['question', 'reboot', 'reason', 'over']), (values) => {
      const message = decodeRebootLockMessage(
        JSON.stringify({ question: 'id', ...values }),
      );
      if (message === undefined) return;
      expect(message.requestId).toBeTypeOf('string');
      expect(decodeRebootLockMessage(encodeRebootLockMessage(message))).toEqual(
        message,
      );
    }),
    SEEDED,
  );
});

test.each<[RebootLockMessage, string]>([
  [{ kind: 'request', requestId: 'a', nodeId: 2 }, '{"question":"a","reboot":2}'],
  [
    { kind: 'reply', requestId: 'a', refusal: undefined },
    '{"question":"a","reason":""}',
  ],
  [
    { kind: 'reply', requestId: 'a', refusal: 'No.' },
    '{"question":"a","reason":"No."}',
  ],
  [{ kind: 'release', requestId: 'a' }, '{"question":"a","over":true}'],
])('the lock message %j has the encoding of version 0.6.0', (message, encoded) => {
  expect(encodeRebootLockMessage(message)).toBe(encoded);
});
