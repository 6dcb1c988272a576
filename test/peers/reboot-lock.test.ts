import { syncBuiltinESMExports } from 'node:module';
import timers from 'node:timers/promises';
import { array, assert, asyncProperty, constantFrom, nat, tuple } from 'fast-check';
import { afterAll, beforeAll, beforeEach, expect, test, vi } from 'vitest';
import { serializeHistorySync } from '../../exporter/history/legacy-sync-format.ts';
import { REBOOT_LOCK_GROUP } from '../../exporter/model/peers.ts';
import { RebootLock } from '../../exporter/peers/reboot-lock.ts';

// Three exporters on a model of CPG: messages reach all of them in the same order, but each
// exporter handles them at its own pace.

const MINUTE_MS = 60_000;
const NODE_IDS = [1, 2, 3];
const GRANTED = 'granted';

/** Everything that has been multicast, in order. */
let messages: { readonly nodeid: number; readonly text: string }[];
let bootIds: Record<number, string>;
/** The reason for which a node's exporter refuses every reboot, by node ID. */
let blockers: Record<number, string | undefined>;
let exporters: Record<number, Exporter>;

class Exporter {
  readonly lock: RebootLock;
  isFrozen = false;
  /** Messages from before the exporter started are not delivered to it. */
  #received = messages.length;

  constructor(nodeid: number) {
    this.lock = new RebootLock({
      send: async (text) => messages.push({ nodeid, text }) > 0,
      receive: () => this.receive(),
      resolveNode: (id) => ({ id, name: `node${id}` }),
      getPeerReport: (id) => ({
        quorate: true,
        ...serializeHistorySync({ events: [], records: [], bootId: bootIds[id] }),
      }),
      findRebootBlocker: async () => blockers[nodeid],
    });
  }

  receive(): void {
    while (!this.isFrozen && this.#received < messages.length) {
      const { nodeid, text } = messages[this.#received++] as (typeof messages)[number];
      const message = Buffer.from(text);
      const group = REBOOT_LOCK_GROUP;
      this.lock.handle({ kind: 'deliver', group, pid: 1, nodeid, message });
    }
  }
}

const getExporter = (id: number) => exporters[id] as Exporter;
const heldBy = (id: number) =>
  `node${id} holds the reboot lock and is about to reboot.`;

function restartExporter(id: number): void {
  exporters[id] = new Exporter(id);
}

function resetCluster(): void {
  messages = [];
  bootIds = { 1: 'a', 2: 'b', 3: 'c' };
  blockers = {};
  exporters = {};
  for (const id of NODE_IDS) restartExporter(id);
}

async function advance(durationMs: number): Promise<void> {
  for (let remainingMs = durationMs; remainingMs > 0; remainingMs -= 500) {
    await vi.advanceTimersByTimeAsync(Math.min(remainingMs, 500));
    for (const id of NODE_IDS) getExporter(id).receive();
  }
}

/** Requests the lock for a node, and returns `GRANTED` or the reason for the denial. */
async function acquire(nodeId: number, requesterId = nodeId): Promise<string> {
  let result: string | undefined;
  void getExporter(requesterId)
    .lock.acquire(nodeId, NODE_IDS)
    .then((denial) => {
      result = denial ?? GRANTED;
    });
  while (result === undefined) await advance(100);
  return result;
}

beforeAll(() => {
  vi.useFakeTimers();
  timers.setTimeout = (delay, value) =>
    new Promise((resolve) => setTimeout(resolve, delay, value as never));
  syncBuiltinESMExports();
});
afterAll(() => vi.useRealTimers());
beforeEach(resetCluster);

test('one of three concurrent requests wins, and its node can renew the lock until it reboots', async () => {
  const results = await Promise.all(NODE_IDS.map((id) => acquire(id)));
  expect(results).toEqual([GRANTED, heldBy(1), heldBy(1)]);
  await advance(9 * MINUTE_MS);
  expect(await acquire(1, 3)).toBe(GRANTED);
  await advance(9 * MINUTE_MS);
  expect(await acquire(2)).toBe(heldBy(1));
  bootIds[1] = 'd';
  expect(await acquire(2)).toBe(GRANTED);
});

test('the lock expires after ten minutes if its node does not reboot', async () => {
  expect(await acquire(1)).toBe(GRANTED);
  await advance(10 * MINUTE_MS);
  expect(await acquire(2)).toBe(GRANTED);
});

test('the lock survives restarts as long as one exporter keeps running', async () => {
  expect(await acquire(1)).toBe(GRANTED);
  restartExporter(1);
  restartExporter(2);
  expect(await acquire(2)).toBe(heldBy(1));
  expect(await acquire(1)).toBe(GRANTED);
});

test('a denied request does not hold the lock, and does not revoke an earlier grant', async () => {
  blockers[3] = 'db needs node1.';
  expect(await acquire(1)).toBe('db needs node1.');
  blockers = {};
  expect(await acquire(2)).toBe(GRANTED);
  blockers[3] = 'db needs node2.';
  expect(await acquire(2)).toBe('db needs node2.');
  expect(await acquire(1)).toBe(heldBy(2));
});

test('each of several denied requests for one node releases only its own claim', async () => {
  const requestTwice = () => Promise.all([acquire(1), acquire(1, 2)]);
  blockers[3] = 'db needs node1.';
  await requestTwice();
  blockers = {};
  expect(await acquire(2)).toBe(GRANTED);
  bootIds[2] = 'd';
  expect(await acquire(1)).toBe(GRANTED);
  blockers[3] = 'db needs node1.';
  await requestTwice();
  blockers = {};
  expect(await acquire(2)).toBe(heldBy(1));
});

test('a request is denied if an exporter does not reply', async () => {
  getExporter(3).isFrozen = true;
  expect(await acquire(1)).toMatch(
    /^Cannot acquire the reboot lock: corosync-exporter is not responding on node3/,
  );
  getExporter(3).isFrozen = false;
  expect(await acquire(2)).toBe(GRANTED);
});

test('two nodes never hold the lock at once, in any sequence of requests and restarts', async () => {
  const step = tuple(
    constantFrom('request', 'request', 'request', 'restart', 'reboot', 'block', 'wait'),
    constantFrom(...NODE_IDS),
    constantFrom(...NODE_IDS),
    nat(2 * MINUTE_MS),
  );
  let grants = 0;
  await assert(
    asyncProperty(array(step, { maxLength: 30 }), async (steps) => {
      resetCluster();
      /** When each node was granted the lock, until it reboots. */
      const grantedAt = new Map<number, number>();
      const holdersAtEachGrant: number[][] = [];
      const recordResult = (id: number, denial: string | undefined) => {
        if (denial !== undefined) return;
        grantedAt.set(id, performance.now());
        const unexpired = [...grantedAt].filter(
          ([, time]) => performance.now() - time < 9.8 * MINUTE_MS,
        );
        holdersAtEachGrant.push(unexpired.map(([holderId]) => holderId));
      };
      for (const [action, id, requesterId, durationMs] of steps) {
        if (action === 'request')
          void getExporter(requesterId)
            .lock.acquire(id, NODE_IDS)
            .then((denial) => recordResult(id, denial));
        if (action === 'block') blockers[id] = blockers[id] ? undefined : 'blocked';
        if (action === 'reboot') {
          bootIds[id] = `${messages.length} ${durationMs}`;
          grantedAt.delete(id);
        }
        // The exporter of node3 never restarts, so one exporter always knows the holder.
        if ((action === 'restart' || action === 'reboot') && id !== 3)
          restartExporter(id);
        await advance(action === 'wait' ? durationMs : durationMs % 300);
      }
      await advance(8_000);
      grants += holdersAtEachGrant.length;
      expect(holdersAtEachGrant.filter((holders) => holders.length > 1)).toEqual([]);
    }),
    { seed: 1, numRuns: 300 },
  );
  expect(grants).toBeGreaterThan(100);
});
