import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import {
  decodeLockGroupMessage,
  encodeLockGroupMessage,
  type LockGroupMessage,
} from '../../exporter/formats/lock-messages.ts';
import {
  appendSendTime,
  decodePeerGroupMessage,
  encodePeerGroupMessage,
  splitSendTime,
} from '../../exporter/formats/peer-messages.ts';
import type { NodeReportSharedWithPeers } from '../../exporter/model/peers.ts';
import type { FailoverBlocker } from '../../exporter/model/service.ts';
import { readRecordedList } from '../contracts/golden/recordings.ts';
import { scaleRuns } from '../support/quick-run.ts';
import { LATEST_RELEASE } from '../support/releases.ts';

const SEEDED = { seed: 1, numRuns: scaleRuns(500) };

/** Release 2.0.0 sends these in each report, but reads none of them. */
const CONSTANT_KEYS = /,("stays":\[\]|"dryRun":true|"paced":true)/g;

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
  position: fc.nat(),
  representative: nodeId,
  members: fc.array(nodeId),
  quorate: fc.boolean(),
  nodeId,
  bootId: text,
  startedAt: fc.nat(),
  durationMs: fc.nat(),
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
  configVersion: optional(fc.nat()),
  isStateDirWritable: optional(fc.boolean()),
  pendingChanges: optional(texts),
  boot: optional(text),
  clockSteps: optional(fc.nat()),
});
const peerMessage = fc.oneof(
  fc.record({
    kind: fc.constant('report' as const),
    report: peerReport,
    predictionId: optional(text),
  }),
  fc.record({
    kind: fc.constant('prediction' as const),
    prediction: fc.record({
      blockedResources: optional(texts),
      failoverBlockers: optional(fc.array(failoverBlocker)),
    }),
  }),
  fc.record({
    kind: fc.constant('history' as const),
    history: fc.record({
      events: fc.array(pauseEvent),
      records: fc.array(membershipRecord, { maxLength: 3 }),
      bootId: optional(text),
      clockSteps: optional(fc.nat()),
    }),
  }),
);
const lockMessage: fc.Arbitrary<LockGroupMessage> = fc.oneof(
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

test('every message of the report group survives encoding and decoding', async () => {
  await fc.assert(
    fc.property(peerMessage, (message) => {
      expect(decodePeerGroupMessage(encodePeerGroupMessage(message))).toEqual(message);
    }),
    SEEDED,
  );
});

test('the send time can be split off a message again', async () => {
  await fc.assert(
    fc.property(peerMessage, fc.nat(), (message, sentAtMs) => {
      const content = encodePeerGroupMessage(message);
      const sent = appendSendTime(content, sentAtMs);
      expect(splitSendTime(sent)).toEqual({ content, sentAtMs });
      expect(JSON.parse(sent).clock).toBe(sentAtMs);
    }),
    SEEDED,
  );
});

test('every message that the latest release has sent is encoded again with the same bytes', () => {
  const contents = readRecordedList(LATEST_RELEASE, 'peer-messages').map(
    (sent) => splitSendTime(sent).content,
  );
  expect(contents.length).toBeGreaterThan(50);
  for (const content of contents)
    expect(encodePeerGroupMessage(decodePeerGroupMessage(content))).toBe(
      content.replaceAll(CONSTANT_KEYS, ''),
    );
  for (const sent of readRecordedList(LATEST_RELEASE, 'lock-messages')) {
    const encoded = encodeLockGroupMessage(decodeLockGroupMessage(sent));
    // The keys of a verdict and of a claim have no fixed order, and decoding adds defaults.
    if (/^\{"(verdict|claims)"/.test(sent))
      expect(JSON.parse(encoded)).toMatchObject(JSON.parse(sent));
    else expect(encoded).toBe(sent);
  }
});

test('a report with values of any type is rejected, or decodes to a valid report', async () => {
  const keys = 'quorate down notReady losses age hash canWrite unread steps ahead boot';
  let accepted = 0;
  await fc.assert(
    fc.property(objectWithKeys(keys.split(' ')), (values) => {
      const message = decodePeerGroupMessage(
        JSON.stringify({ quorate: true, ...values }),
      );
      if (message?.kind !== 'report') return;
      const { report } = message;
      accepted += 1;
      expect(report.quorate).toBeTypeOf('boolean');
      for (const name of [
        ...(report.blockedResources ?? []),
        ...(report.pendingChanges ?? []),
      ])
        expect(name).toBeTypeOf('string');
      for (const links of Object.values(report.downLinks ?? {}))
        expect(links.every(Number.isInteger)).toBe(true);
      expect(decodePeerGroupMessage(encodePeerGroupMessage(message))).toBeDefined();
    }),
    SEEDED,
  );
  expect(accepted).toBeGreaterThan(0.1 * SEEDED.numRuns);
  expect(accepted).toBeLessThan(0.9 * SEEDED.numRuns);
});

test('arbitrary text is neither a report nor a lock message', async () => {
  await fc.assert(
    fc.property(fc.oneof(text, fc.json()), (message) => {
      expect(decodePeerGroupMessage(message)).toBeUndefined();
      expect(decodeLockGroupMessage(message)).toBeUndefined();
    }),
    SEEDED,
  );
});

test('every lock message survives encoding and decoding', async () => {
  await fc.assert(
    fc.property(lockMessage, (message) => {
      expect(decodeLockGroupMessage(encodeLockGroupMessage(message))).toEqual(message);
    }),
    SEEDED,
  );
});

test('a lock message with values of any type is rejected, or decodes to a valid message', async () => {
  await fc.assert(
    fc.property(objectWithKeys(['question', 'reboot', 'reason', 'over']), (values) => {
      const message = decodeLockGroupMessage(
        JSON.stringify({ question: 'id', ...values }),
      );
      if (message === undefined) return;
      expect(message.requestId).toBeTypeOf('string');
      expect(decodeLockGroupMessage(encodeLockGroupMessage(message))).toEqual(message);
    }),
    SEEDED,
  );
});

test.each<[LockGroupMessage, string]>([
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
])('the lock message %j has its released encoding', (message, encoded) => {
  expect(encodeLockGroupMessage(message)).toBe(encoded);
});
