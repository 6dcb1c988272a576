import { writeFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { findGuestProblems } from '../../../exporter/collectors/proxmox/checks/guests.ts';
import { predictGuestFailovers } from '../../../exporter/collectors/proxmox/failover.ts';
import { ProxmoxHaStatusReader } from '../../../exporter/collectors/proxmox/reader.ts';
import type { ProxmoxState } from '../../../exporter/collectors/proxmox/state.ts';
import {
  buildContext,
  buildPinRule,
  type Files,
  file,
  formatHelperOutput,
  readState,
  seconds,
  started,
  status,
  THREE_GUESTS,
} from './pve.ts';

test('the prediction is reused while only timestamps change, and follows other changes', () => {
  const reader = new ProxmoxHaStatusReader(file);
  let now = seconds();
  const predict = (files: Files, keepsQuorum = true) => {
    now += 1;
    writeFileSync(file, formatHelperOutput(files, now));
    const state = reader.read([1, 2, 3]) as ProxmoxState;
    return predictGuestFailovers(state, buildContext(state, keepsQuorum));
  };
  const buildStatus = (overrides = {}) =>
    status(THREE_GUESTS, { timestamp: now, ...overrides });
  const first = predict(buildStatus());
  expect(predict(buildStatus())).toBe(first);

  const findCause = (files: Files, keepsQuorum?: boolean) =>
    predict(files, keepsQuorum).blockers.get('vm:100')?.cause;
  expect(findCause(buildStatus())).toBeUndefined();
  expect(findCause(buildStatus(), false)).toMatch('quorum');
  expect(findCause({ ...buildStatus(), ...buildPinRule('vm:100', 'node1') })).toMatch(
    'rule pin',
  );
  expect(findCause(buildStatus({ disarm: {} }))).toMatch('disarmed');
  const failed = { ...THREE_GUESTS, 'vm:100': { node: 'node1', state: 'error' } };
  expect(findCause(status(failed))).toMatch('state error');
});

test.each([
  [[], { check: { id: 'ProxmoxFailoverUnknown' }, forSeconds: Infinity }],
  [
    ['vm:100'],
    {
      check: { id: 'ProxmoxFailoverNotReady' },
      cause: 'node2 reports an outdated replica, or that quorum needs its vote',
    },
  ],
])(
  'unknown votes raise no alert, and hide no outdated replica of %j',
  (ids, problem) => {
    const state = readState({
      ...status({ 'vm:100': started('node2') }),
      'storage.cfg': 'zfspool: tank\n',
      'replication.cfg':
        'local: 100-0\n\ttarget node1\n\nlocal: 100-1\n\ttarget node3\n',
      '100.conf': 'scsi0: tank:',
    });
    const prediction = predictGuestFailovers(state, {
      keepsQuorumWithout: new Map(),
      reportedNotReady: new Map([['node2', ids]]),
    });
    expect(findGuestProblems(prediction)).toMatchObject([problem]);
  },
);
