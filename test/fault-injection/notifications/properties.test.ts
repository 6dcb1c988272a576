import { expect, test } from 'vitest';
import type { Notification } from '../../lab/alertmanager.ts';
import { checkProperties, type Situation } from './properties.ts';

/** A message to the chat about an alert of node3 that has changed at that second. */
const notify = (
  second: number,
  alertname: string,
  status: 'firing' | 'resolved' = 'firing',
): Notification => {
  const time = new Date(1000 * second).toISOString();
  const labels = { alertname, node: 'node3' };
  return {
    receiver: 'operators',
    groupKey: alertname,
    receivedAtMs: 1000 * second,
    alerts: [
      {
        labels,
        annotations: {},
        status,
        fingerprint: alertname,
        startsAt: time,
        endsAt: time,
      },
    ],
  };
};

const AWAY: Situation = { kind: 'node away', node: 'node3' };
const VANISHED = notify(110, 'CorosyncNodeVanished');
const VANISHED_ENDS = notify(130, 'CorosyncNodeVanished', 'resolved');

test.for<[Situation, Notification[], string[]]>([
  [AWAY, [VANISHED, notify(120, 'CorosyncNodeMissing'), VANISHED_ENDS], []],
  [
    AWAY,
    [VANISHED, VANISHED_ENDS, notify(140, 'CorosyncNodeMissing')],
    ['no alert about node3 was open after 30 s'],
  ],
  [AWAY, [notify(110, 'CorosyncLinkDown')], ['no alert about node3 was delivered']],
  [AWAY, [VANISHED, notify(120, 'CorosyncNodeVanished')], ['nothing was new']],
  [
    { kind: 'quorum lost', pagedWithinSeconds: 75 },
    [notify(176, 'CorosyncQuorumLost')],
    ['opened a page never', 'reached the chat after 76 s'],
  ],
  [
    { kind: 'missing data' },
    [notify(50, 'CorosyncNodeVanished'), VANISHED_ENDS],
    ['missing data caused operators: CorosyncNodeVanished node3 resolved'],
  ],
  [{ kind: 'planned work' }, [VANISHED], ['planned work caused']],
])(
  'the checks of the notifications find the violations of case %#',
  ([situation, notifications, expected]) => {
    // An incident that was open before the loss of quorum wakes nobody.
    const listIncidents = () => [{ key: 'old', title: 'quorum lost', openedAtMs: 0 }];
    const findings = checkProperties('shipped', { notifications, listIncidents }, [
      { ...situation, fromMs: 100_000, untilMs: 200_000 },
    ]);
    expect(
      findings.filter(({ isViolation }) => isViolation).map(({ text }) => text),
    ).toEqual(expected.map((text) => expect.stringContaining(text)));
  },
);
