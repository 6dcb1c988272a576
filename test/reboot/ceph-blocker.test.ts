import { expect, test } from 'vitest';
import {
  type CephDaemon,
  type CephOkToStopResult,
  isCephOkToStopResult,
} from '../../exporter/model/ceph.ts';
import { cephBlocker } from '../../exporter/reboot/ceph/blocker.ts';
import { buildRebootQuestion } from '../support/reboot.ts';
import { buildCluster } from '../support/states.ts';

const approval = { daemons: ['mon.a', 'osd.0'] };
const NODE_NAMES = {
  local: 'node1',
  peer: 'node2',
  silent: 'node3',
  offline: 'node4',
};

interface CephCase {
  readonly target?: keyof typeof NODE_NAMES;
  readonly localDaemons?: readonly CephDaemon[];
  readonly decision?: CephOkToStopResult;
}

function findBlocker({
  target = 'local',
  localDaemons = [
    { type: 'mon', id: 'a' },
    { type: 'osd', id: '0' },
  ],
  decision,
}: CephCase) {
  const state = buildCluster({
    nodes: 4,
    absent: [4],
    peerReports: { 2: { quorate: true } },
  });
  const question = buildRebootQuestion(state, NODE_NAMES[target], {
    ceph: decision,
    listCephDaemons: () => localDaemons,
  });
  const verdict = cephBlocker.judge(state, question);
  return verdict.kind === 'safe' ? undefined : verdict;
}

test.each(['local', 'peer', 'silent', 'offline'] as const)(
  'an exporter without Ceph daemons does not refuse a %s node',
  (target) => {
    expect(findBlocker({ target, localDaemons: [] })).toBeUndefined();
  },
);

test("a node with Ceph daemons may reboot with Ceph's approval", () => {
  expect(findBlocker({ decision: approval })).toBeUndefined();
});

test('a request without a decision, as over HTTP, is refused with the way to get one', () => {
  expect(findBlocker({})).toMatchObject({
    reason:
      'Do not reboot node1. It runs Ceph (mon.a and osd.0), and the exporter has no key to ask Ceph.',
    nextStep: 'Run as root on node1: corosync-exporter may-reboot',
    permanent: true,
  });
});

test.each(['osd.1 is down.', ''])(
  'the refusal "%s" is passed on as temporary',
  (refusal) => {
    expect(findBlocker({ decision: { ...approval, refusal } })).toMatchObject({
      reason: `Do not reboot node1. ${refusal}`,
      permanent: false,
    });
  },
);

test('an approval must cover every daemon that runs now', () => {
  expect(findBlocker({ decision: { daemons: ['mon.a'] } })).toMatchObject({
    reason: expect.stringContaining('osd.0'),
    permanent: false,
  });
});

test('a peer answers for its own node', () => {
  const decision = { ...approval, refusal: 'This is about the local daemons.' };
  expect(findBlocker({ target: 'peer', decision })).toBeUndefined();
});

test.each(['silent', 'offline'] as const)(
  'a %s node cannot answer for itself, and is refused',
  (target) => {
    expect(findBlocker({ target, decision: approval })).toMatchObject({
      kind: 'unknown',
    });
  },
);

test('only well-formed decisions are accepted', () => {
  expect([approval, { daemons: [], refusal: 'No.' }].every(isCephOkToStopResult)).toBe(
    true,
  );
  const malformed = [
    undefined,
    null,
    true,
    {},
    { daemons: [0] },
    { ...approval, refusal: 1 },
  ];
  expect(malformed.filter(isCephOkToStopResult)).toEqual([]);
});
