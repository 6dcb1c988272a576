// The encoders of release 2.0.0 have written these texts from these messages, which together have
// every field of that release. Never record them again from the current code.

import { expect, test } from 'vitest';
import {
  decodeLockGroupMessage,
  encodeLockGroupMessage,
  type LockGroupMessage,
} from '../../exporter/formats/lock-messages.ts';
import {
  decodePeerGroupMessage,
  encodePeerGroupMessage,
  type PeerGroupMessage,
} from '../../exporter/formats/peer-messages.ts';
import { removeConstantKeys } from './constant-keys.ts';

const prediction = {
  blockedResources: ['web'],
  failoverBlockers: [
    {
      resources: ['web'],
      cause: 'W',
      command: 'C',
      fenceDevice: 'ipmi',
      isIntentional: false,
      isCauseUnknown: true,
      isQuorumUnknown: true,
      mayPass: true,
    },
  ],
};
const report = {
  quorate: true,
  boot: 'b',
  clockSteps: 1,
  clockLeads: { 2: 3 },
  downLinks: { 3: [0, 1] },
  linkQuality: {
    largestMtuBytesByLink: { 0: 1397 },
    conspicuousLinks: [
      {
        peerId: 2,
        link: 1,
        recentLatencySeconds: 0.2,
        sustainedLatencySeconds: 0.1,
        lossRatio: 0.5,
        lossEpisodes: 4,
        isLossRecurring: true,
        mtuBytes: 1200,
      },
      { peerId: 3, link: 0, lossEpisodes: 0, isLossRecurring: false },
    ],
    networkIsolations: 5,
  },
  ...prediction,
  uptimeAtJoinSeconds: 6,
  isStateDirWritable: false,
  configHash: 7,
  knownKeysHash: 8,
  pendingChanges: ['token'],
};
const record = {
  position: 12,
  representative: 1,
  members: [1, 2],
  memberNames: { 1: 'node1' },
  quorate: true,
  nodeId: 2,
  bootId: 'b',
  journalBootId: 'j',
  startedAt: 1000,
  durationMs: 20,
  clockCorrections: 3,
  startMissed: true,
  corosyncRestarted: false,
  exitedForShutdown: true,
  corosyncStopped: false,
  watchdogSeconds: 60,
  departures: {
    3: { shutdownSignal: 'corosync', approvedForMs: 40, services: ['db'] },
  },
  services: ['web'],
  pressure: { cpu: 50 },
  startUptimeSeconds: 70,
  shutdownCount: 8,
} as const;
const event = { time: 1, kind: 'pause', seconds: 2, id: 'x', later: true } as const;
const announcement = {
  services: [{ name: 'web', effect: 'moves', node: 'node2' }],
  assumptions: ['A'],
  notChecked: ['N'],
} as const;
const refusal = {
  code: 'C',
  permanent: true,
  reason: 'R',
  nextStep: 'S',
  ...announcement,
};
const unproven = {
  kind: 'unknown',
  ...refusal,
  unproven: ['U'],
  progress: 'P',
} as const;

test.each<[PeerGroupMessage, string]>([
  [
    { kind: 'report', report: { quorate: false } },
    '{"quorate":false,"stays":[],"dryRun":true,"paced":true}',
  ],
  [
    { kind: 'report', report, predictionId: 'p' },
    '{"quorate":true,"down":{"3":[0,1]},"notReady":["web"],"losses":[{"resources":["web"],"why":"W","command":"C","device":"ipmi","isMeant":false,"isCauseUnknown":true,"isQuorumUnknown":true,"mayPass":true}],"stays":[],"boot":"b","age":6,"hash":7,"knownHash":8,"canWrite":false,"unread":["token"],"dryRun":true,"links":{"mtu":{"0":1397},"paths":[{"to":2,"link":1,"rtt":0.2,"minRtt":0.1,"loss":0.5,"episodes":4,"recurring":true,"mtu":1200},{"to":3,"link":0}],"isolations":5},"paced":true,"steps":1,"ahead":{"2":3},"complete":"p"}',
  ],
  [
    { kind: 'prediction', prediction },
    '{"prediction":{"notReady":["web"],"losses":[{"resources":["web"],"why":"W","command":"C","device":"ipmi","isMeant":false,"isCauseUnknown":true,"isQuorumUnknown":true,"mayPass":true}]}}',
  ],
  [
    { kind: 'history', history: { records: [], events: [] } },
    '{"history":{"stays":[]}}',
  ],
  [
    {
      kind: 'history',
      history: { records: [record], events: [event], bootId: 'b', clockSteps: 1 },
    },
    '{"history":{"stays":[{"ring":12,"former":1,"members":[1,2],"quorate":true,"by":2,"boot":"b","journal":"j","from":1000,"lasted":20,"corrected":3,"late":true,"restarted":false,"left":{"3":{"goodbye":"corosync","approved":40,"services":["db"]}},"services":["web"],"pressure":{"cpu":50},"names":{"1":"node1"},"uptime":70,"stops":8,"ended":true,"stopped":false,"watchdog":60}],"news":[{"time":1,"kind":"pause","seconds":2,"id":"x","later":true}],"boot":"b","steps":1}}',
  ],
])(
  'peer message %# has the bytes of the release, in both directions',
  (message, text) => {
    expect(encodePeerGroupMessage(message)).toBe(removeConstantKeys(text));
    expect(decodePeerGroupMessage(text)).toEqual(message);
  },
);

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
  [
    { kind: 'reply', requestId: 'a', refusal: 'No.', permanent: true },
    '{"question":"a","reason":"No.","permanent":true}',
  ],
  [{ kind: 'release', requestId: 'a' }, '{"question":"a","over":true}'],
  [{ kind: 'dryRun', requestId: 'a', nodeId: 2 }, '{"dryRun":"a","nodeId":2}'],
  [
    {
      kind: 'handover',
      claims: [{ requestId: 'a', nodeId: 2, bootId: 'b', remainingMs: 3 }],
      releasedIds: ['r'],
    },
    '{"claims":[{"requestId":"a","nodeId":2,"bootId":"b","remainingMs":3}],"released":["r"]}',
  ],
  [
    {
      kind: 'verdict',
      requestId: 'a',
      verdict: {
        kind: 'safe',
        ...announcement,
        notRejoining: ['db'],
        unmanagedGuests: 1,
        unmanagedGuestIds: ['vm:200'],
      },
    },
    '{"verdict":"a","kind":"safe","services":[{"name":"web","effect":"moves","node":"node2"}],"assumptions":["A"],"notChecked":["N"],"notRejoining":["db"],"unmanagedGuests":1,"unmanagedGuestIds":["vm:200"]}',
  ],
  [
    { kind: 'verdict', requestId: 'a', verdict: unproven },
    '{"verdict":"a","kind":"unknown","code":"C","permanent":true,"reason":"R","nextStep":"S","services":[{"name":"web","effect":"moves","node":"node2"}],"assumptions":["A"],"notChecked":["N"],"unproven":["U"],"progress":"P"}',
  ],
  [
    {
      kind: 'verdict',
      requestId: 'a',
      verdict: { kind: 'harmful', ...refusal, procedure: ['1'], withheldBy: unproven },
    },
    '{"verdict":"a","kind":"harmful","code":"C","permanent":true,"reason":"R","nextStep":"S","services":[{"name":"web","effect":"moves","node":"node2"}],"assumptions":["A"],"notChecked":["N"],"procedure":["1"],"withheldBy":{"kind":"unknown","code":"C","permanent":true,"reason":"R","nextStep":"S","services":[{"name":"web","effect":"moves","node":"node2"}],"assumptions":["A"],"notChecked":["N"],"unproven":["U"],"progress":"P"}}',
  ],
])(
  'lock message %# has the bytes of the release, in both directions',
  (message, text) => {
    expect(encodeLockGroupMessage(message)).toBe(text);
    expect(decodeLockGroupMessage(text)).toEqual(message);
  },
);
