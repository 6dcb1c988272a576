import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { MembershipTracker } from '../../exporter/corosync/membership.ts';
import { EventHistory } from '../../exporter/history/history.ts';
import { PeerMessageReceiver } from '../../exporter/peers/receiver.ts';
import { log } from '../../exporter/util/log.ts';
import { changes, cluster, corosync, pass, read } from '../support/simulation.ts';

// Vitest fails the run on an unhandled rejection, such as that of the poll loop.

beforeEach(() => {
  for (const level of ['error', 'info'] as const)
    vi.spyOn(log, level).mockReturnValue();
});
afterEach(() => void vi.restoreAllMocks());

function throwBug(): never {
  throw new Error('test bug');
}

const listFailedCollectors = async (): Promise<string[]> =>
  Object.keys((await read()).collectorErrors);

test('after an exception in a quorum event, the members are unknown until the next change', async () => {
  vi.spyOn(MembershipTracker.prototype, 'handle').mockImplementationOnce(throwBug);
  corosync.join([1, 2, 3, 4]);
  await pass(2);
  const state = await read();
  expect(state).toMatchObject({ up: true, syncing: false });
  expect(state.members).toBeUndefined();
  expect(state.alerts.map(({ check }) => check.id)).toEqual([
    'CorosyncExporterCollectorFailed',
  ]);
  corosync.join([1, 2, 3]);
  await pass(2);
  expect(await read()).toMatchObject({ members: [1, 2, 3] });
  expect(await listFailedCollectors()).toEqual([]);
  expect(log.error).toHaveBeenCalledOnce();
});

test('an exception in the handling of one peer message does not lose the next one', async () => {
  await read();
  vi.spyOn(PeerMessageReceiver.prototype, 'handle').mockImplementationOnce(throwBug);
  corosync.deliver(2, '{"quorate":true,"hash":2}');
  corosync.deliver(3, '{"quorate":true,"hash":3}');
  expect((await read()).peerReports[3]?.configHash).toBe(3);
  expect(log.error).toHaveBeenCalledOnce();
});

test.each([
  'applyClockCorrection',
  'recordHeartbeat',
  'reportDerivedEvents',
  'getSharedHistory',
] as const)(
  'an exception in the history (%s) loses only the history',
  async (method) => {
    const fault = vi.spyOn(EventHistory.prototype, method).mockImplementation(throwBug);
    await pass(20);
    expect(await read()).toMatchObject({ up: true, members: [1, 2, 3, 4, 5] });
    expect(await listFailedCollectors()).toEqual(['history']);
    fault.mockRestore();
    expect(await listFailedCollectors()).toEqual([]);
  },
);

test('the history records later memberships after an exception in one', async () => {
  vi.spyOn(EventHistory.prototype, 'recordMembership').mockImplementationOnce(throwBug);
  const deliver = vi.spyOn(corosync, 'deliver');
  corosync.join([1, 2, 3, 4]);
  await pass(2);
  corosync.join([1, 2, 3]);
  await pass(2);
  await pass(40);
  const stays = deliver.mock.calls.flatMap(
    ([, text]) => JSON.parse(text).history?.stays ?? [],
  );
  expect(stays.map(({ members }) => members)).toContainEqual([1, 2, 3]);
});

test('an exception in the probe fails the read, is not blamed on Corosync, and leaves the poll loop running', async () => {
  // The simulation reads the members in order to answer the probe.
  const fault = vi.spyOn(corosync, 'members', 'get').mockImplementation(throwBug);
  await pass(40);
  await expect(cluster.read()).rejects.toThrow('test bug');
  expect(log.error).toHaveBeenCalledOnce();
  fault.mockRestore();
  await pass(2);
  corosync.join([1, 2]);
  await pass(2);
  expect(changes.map(({ kind }) => kind)).toContain('quorum');
  expect(changes.map(({ kind }) => kind)).not.toContain('down');
});
