import { expect, test } from 'vitest';
import { isCephOkToStopResult } from '../../exporter/model/ceph.ts';
import {
  type CephRebootRequest,
  findCephRebootRefusal,
} from '../../exporter/reboot/ceph/blocker.ts';

const approval = { daemons: ['mon.a', 'osd.0'] };

const findBlocker = (request: Partial<CephRebootRequest>) =>
  findCephRebootRefusal({
    nodeName: 'node1',
    target: 'local',
    localDaemons: [
      { type: 'mon', id: 'a' },
      { type: 'osd', id: '0' },
    ],
    ...request,
  });

test.each(['local', 'peer', 'legacy-peer', 'offline'] as const)(
  'an exporter without Ceph daemons does not refuse a %s node',
  (target) => {
    expect(findBlocker({ target, localDaemons: [] })).toBeUndefined();
  },
);

test("a node with Ceph daemons may reboot with Ceph's approval", () => {
  expect(findBlocker({ decision: approval })).toBeUndefined();
});

test('a request without a decision, as over HTTP, is refused with the way to get one', () => {
  expect(findBlocker({})).toEqual({
    reason:
      'Do not reboot node1. It runs Ceph (mon.a and osd.0), and the exporter has no key to ask Ceph. Run as root on node1: corosync-exporter may-reboot',
    isPermanent: true,
  });
});

test.each(['osd.1 is down.', ''])(
  'the refusal "%s" is passed on as temporary',
  (refusal) => {
    expect(findBlocker({ decision: { ...approval, refusal } })).toEqual({
      reason: `Do not reboot node1. ${refusal}`,
      isPermanent: false,
    });
  },
);

test('an approval must cover every daemon that runs now', () => {
  expect(findBlocker({ decision: { daemons: ['mon.a'] } })).toEqual({
    reason: expect.stringContaining('osd.0'),
    isPermanent: false,
  });
});

test('a current peer answers for its own node', () => {
  const decision = { ...approval, refusal: 'This is about the local daemons.' };
  expect(findBlocker({ target: 'peer', decision })).toBeUndefined();
});

test.each([
  ['legacy-peer', true],
  ['offline', false],
] as const)(
  'a %s node cannot answer for itself, and is refused',
  (target, isPermanent) => {
    expect(findBlocker({ target, decision: approval })).toMatchObject({ isPermanent });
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
