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
import type { LinkQualityPeerReport } from '../../exporter/model/link-quality.ts';
import type { MembershipRecord } from '../../exporter/model/membership-record.ts';
import type { NodeReportSharedWithPeers } from '../../exporter/model/peers.ts';
import { SERVICE_EFFECTS } from '../../exporter/model/reboot.ts';
import type { FailoverBlocker } from '../../exporter/model/service.ts';
import { readRecordedList } from '../contracts/golden/recordings.ts';
import { scaleRuns } from '../support/quick-run.ts';
import { LATEST_RELEASE } from '../support/releases.ts';
import { removeConstantKeys } from './constant-keys.ts';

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
const flag = optional(fc.constant(true));
const byNodeId = <T>(value: fc.Arbitrary<T>) =>
  fc.dictionary(nodeId.map(String), value, { maxKeys: 3, noNullPrototype: true });

const membershipRecord = fc.record<MembershipRecord>({
  position: fc.nat(),
  representative: nodeId,
  members: fc.array(nodeId),
  memberNames: optional(byNodeId(text)),
  quorate: fc.boolean(),
  nodeId,
  bootId: text,
  journalBootId: optional(text),
  startedAt: fc.nat(),
  durationMs: fc.nat(),
  clockCorrections: optional(fc.nat()),
  startMissed: optional(fc.boolean()),
  corosyncRestarted: optional(fc.boolean()),
  exitedForShutdown: optional(fc.boolean()),
  corosyncStopped: optional(fc.boolean()),
  watchdogSeconds: optional(fc.nat()),
  detectionMs: optional(fc.nat()),
  departures: optional(
    byNodeId(
      fc.record({
        shutdownSignal: optional(fc.constantFrom('corosync', 'exporter')),
        approvedForMs: optional(fc.nat()),
        services: optional(texts),
      }),
    ),
  ),
  services: optional(texts),
  pressure: optional(fc.record({ cpu: fc.nat(100), io: fc.nat(100) })),
  startUptimeSeconds: optional(fc.nat()),
  shutdownCount: optional(fc.nat()),
});
const failoverBlocker = fc.record<FailoverBlocker>({
  resources: texts,
  cause: text,
  command: text,
  fenceDevice: optional(text),
  isIntentional: optional(fc.boolean()),
  isCauseUnknown: flag,
  isQuorumUnknown: flag,
  mayPass: flag,
});
const linkQuality = fc.record<LinkQualityPeerReport>({
  largestMtuBytesByLink: fc.dictionary(fc.nat(7).map(String), fc.nat()),
  conspicuousLinks: fc.array(
    fc.record({
      peerId: nodeId,
      link: fc.nat(7),
      recentLatencySeconds: optional(fc.nat()),
      sustainedLatencySeconds: optional(fc.nat()),
      lossRatio: optional(fc.nat(1)),
      lossEpisodes: fc.nat(2),
      isLossRecurring: fc.boolean(),
      mtuBytes: optional(fc.nat()),
    }),
    { maxLength: 2 },
  ),
  networkIsolations: fc.nat(),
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
  clockLeads: optional(byNodeId(fc.nat())),
  linkQuality: optional(linkQuality),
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
const announcement = {
  services: fc.array(
    fc.record({
      name: text,
      effect: fc.constantFrom(...SERVICE_EFFECTS),
      node: optional(text),
    }),
    { maxLength: 2 },
  ),
  assumptions: texts,
  notChecked: texts,
  notRejoining: optional(texts),
  unmanagedGuests: optional(fc.nat()),
  unmanagedGuestIds: optional(texts),
};
const refusal = {
  ...announcement,
  code: text,
  reason: text,
  nextStep: text,
  permanent: fc.boolean(),
  procedure: optional(texts),
};
const unproven = fc.record({
  kind: fc.constant('unknown' as const),
  ...refusal,
  unproven: texts,
  progress: optional(text),
});
const verdict = fc.oneof(
  fc.record({ kind: fc.constant('safe' as const), ...announcement }),
  unproven,
  fc.record({
    kind: fc.constant('harmful' as const),
    ...refusal,
    withheldBy: optional(unproven),
  }),
);
const claim = fc.record({
  requestId: text,
  nodeId,
  bootId: optional(text),
  remainingMs: fc.nat(),
});
const lockMessage: fc.Arbitrary<LockGroupMessage> = fc.oneof(
  fc.record({ kind: fc.constant('request' as const), requestId: text, nodeId }),
  fc.record({
    kind: fc.constant('reply' as const),
    requestId: text,
    refusal: optional(text.filter((reason) => reason !== '')),
    permanent: flag,
  }),
  fc.record({ kind: fc.constant('release' as const), requestId: text }),
  fc.record({ kind: fc.constant('dryRun' as const), requestId: text, nodeId }),
  fc.record({ kind: fc.constant('verdict' as const), requestId: text, verdict }),
  fc.record({
    kind: fc.constant('handover' as const),
    claims: fc.array(claim, { maxLength: 2 }),
    releasedIds: texts,
  }),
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
      removeConstantKeys(content),
    );
  for (const sent of readRecordedList(LATEST_RELEASE, 'lock-messages')) {
    const encoded = encodeLockGroupMessage(decodeLockGroupMessage(sent));
    // The keys of a verdict have no fixed order, and decoding adds defaults.
    if (sent.startsWith('{"verdict"'))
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

const REFUSAL = '"code":"C","reason":"R","nextStep":"N"';

test.each([
  ['a kind of a later release', `"kind":"later",${REFUSAL},"unproven":[]`],
  ['no list of what is unproven', `"kind":"unknown",${REFUSAL}`],
])('a verdict with %s cannot be overridden', (_, keys) => {
  expect(decodeLockGroupMessage(`{"verdict":"a",${keys}}`)).toMatchObject({
    verdict: { kind: 'harmful', permanent: false },
  });
});

test('a stop command in a verdict is neither sent nor received', () => {
  const services = [{ name: 'web', effect: 'down', stopCommand: 'reboot' }] as const;
  const verdict = { kind: 'safe', services } as const;
  const received = decodeLockGroupMessage(JSON.stringify({ verdict: 'a', ...verdict }));
  expect(received).toMatchObject({ verdict: { services: [{ name: 'web' }] } });
  expect(JSON.stringify(received)).not.toContain('reboot');
  expect(
    encodeLockGroupMessage({ kind: 'verdict', requestId: 'a', verdict }),
  ).not.toContain('reboot');
});

test.each([
  '{"question":"a","over":1}',
  '{"question":"a","reboot":1.5}',
  '{"question":"a","claims":[],"released":[]}',
  '{"verdict":"a","dryRun":"a","nodeId":1}',
  '{"verdict":"a","kind":"safe","services":[{"name":"web","effect":"later"}]}',
  `{"verdict":"a","kind":"harmful",${REFUSAL},"withheldBy":{"kind":"safe"}}`,
  '{"claims":[]}',
])('the malformed lock message %s is ignored', (message) => {
  expect(decodeLockGroupMessage(message)).toBeUndefined();
});

test.each([
  '"down":{"node1":[0]}',
  '"down":{"1":[0.5]}',
  '"ahead":{"1":"3"}',
  '"losses":[{"resources":[],"why":"W"}]',
  '"links":{"mtu":{"8":1397},"paths":[],"isolations":0}',
  '"links":{"mtu":{},"paths":[{"to":2,"link":0,"rtt":-1}],"isolations":0}',
  '"complete":1',
])('a report with %s is ignored', (key) => {
  expect(decodePeerGroupMessage(`{"quorate":true,${key}}`)).toBeUndefined();
});

test('a malformed claim, event, record or flag is skipped, and the rest is used', () => {
  expect(
    decodeLockGroupMessage('{"claims":[{"nodeId":1}],"released":[1,"a"]}'),
  ).toEqual({
    kind: 'handover',
    claims: [],
    releasedIds: ['a'],
  });
  expect(
    decodePeerGroupMessage(
      '{"history":{"stays":[{"ring":1}],"news":[{"kind":"up"},{"kind":"up","time":1}]}}',
    ),
  ).toEqual({
    kind: 'history',
    history: { records: [], events: [{ kind: 'up', time: 1 }] },
  });
  expect(
    decodePeerGroupMessage(
      '{"prediction":{"losses":[{"resources":[],"why":"W","command":"C","mayPass":1}]}}',
    ),
  ).toEqual({
    kind: 'prediction',
    prediction: { failoverBlockers: [{ resources: [], cause: 'W', command: 'C' }] },
  });
});
