import { syncBuiltinESMExports } from 'node:module';
import timers from 'node:timers/promises';
import { array, assert, boolean, constantFrom, nat, property, tuple } from 'fast-check';
import { afterAll, beforeAll, beforeEach, expect, test, vi } from 'vitest';
import type { ActiveAndReleasedLockClaims } from '../../exporter/formats/lock-messages.ts';
import { REBOOT_LOCK_CPG_GROUP } from '../../exporter/model/peers.ts';
import { RebootLock } from '../../exporter/reboot/lock/reboot-lock.ts';
import type { RebootLockStore } from '../../exporter/reboot/lock/store.ts';
import { scaleRuns } from '../support/quick-run.ts';

// Three exporters on a model of CPG: messages reach all of them in the same order, but each
// exporter handles them at its own pace.

const MINUTE_MS = 60_000;
const NODE_IDS = [1, 2, 3];
const GRANTED = 'granted';

/** Everything that has happened in the group, in order. No text means that the node joined. */
let messages: { readonly nodeid: number; readonly text?: string }[];
let bootIds: Record<number, string>;
let offlineIds: Set<number>;
/** The reason for which a node's exporter refuses every reboot, by node ID. */
let blockers: Record<number, string | undefined>;
let exporters: Record<number, Exporter>;
/** What each node's exporter has saved, and when, by node ID. */
let files: Record<number, ActiveAndReleasedLockClaims & { readonly savedAt: number }>;
/** How long it takes to save the lock. Undefined if the exporters have no state directory. */
let saveDurationMs: number | undefined;

class Exporter {
  readonly lock: RebootLock;
  isFrozen = false;
  isRunning = true;
  /** Messages from before the exporter started are not delivered to it. */
  #received = messages.length;

  constructor(nodeid: number) {
    messages.push({ nodeid });
    this.lock = new RebootLock({
      store: saveDurationMs === undefined ? undefined : this.#createStore(nodeid),
      send: async (text) => {
        if (this.isRunning) messages.push({ nodeid, text });
        return true;
      },
      receive: () => this.receive(),
      resolveNode: (id) => ({ id, name: `node${id}` }),
      isOffline: (id) => offlineIds.has(id),
      getPeerReport: (id) =>
        exporters[id]?.isRunning
          ? {
              quorate: true,
              boot: bootIds[id],
            }
          : undefined,
      judge: async () => {
        const reason = blockers[nodeid];
        return reason === undefined
          ? { kind: 'safe', services: [] }
          : {
              kind: 'harmful',
              code: 'Test',
              reason,
              permanent: false,
              nextStep: 'Wait.',
            };
      },
    });
  }

  receive(): void {
    while (this.isRunning && !this.isFrozen && this.#received < messages.length) {
      const { nodeid, text } = messages[this.#received++] as (typeof messages)[number];
      const group = REBOOT_LOCK_CPG_GROUP;
      if (text === undefined) {
        const joined = [{ nodeid, pid: 1, reason: 1 }];
        this.lock.handle({ kind: 'confchg', group, members: [], left: [], joined });
      } else {
        const message = Buffer.from(text);
        this.lock.handle({ kind: 'deliver', group, pid: 1, nodeid, message });
      }
    }
  }

  /** Exits as on SIGTERM. */
  stop(): void {
    this.receive();
    void this.lock.handOver();
    this.isRunning = false;
  }

  #createStore(nodeid: number): RebootLockStore {
    return {
      load: () => {
        const file = files[nodeid];
        if (file === undefined) return undefined;
        const elapsedMs = performance.now() - file.savedAt;
        const claims = file.claims.map((claim) => ({
          ...claim,
          remainingMs: claim.remainingMs - elapsedMs,
        }));
        return { ...file, claims };
      },
      save: async (getState) => {
        await timers.setTimeout(saveDurationMs);
        if (this.isRunning)
          files[nodeid] = { ...getState(), savedAt: performance.now() };
      },
    };
  }
}

const getExporter = (id: number) => exporters[id] as Exporter;
const heldBy = (id: number) =>
  `node${id} holds the reboot lock and is about to reboot.`;

const listMembers = () => NODE_IDS.filter((id) => !offlineIds.has(id));
const listHolders = () => NODE_IDS.map((id) => getExporter(id).lock.holder?.id);

function restartExporter(id: number): void {
  exporters[id]?.stop();
  exporters[id] = new Exporter(id);
}

/** Restarts an exporter after SIGKILL, so that it hands over nothing. */
function killAndRestartExporter(id: number): void {
  getExporter(id).isRunning = false;
  exporters[id] = new Exporter(id);
}

function shutDownNode(id: number): void {
  getExporter(id).stop();
  offlineIds.add(id);
}

function bootNode(id: number): void {
  bootIds[id] += '+';
  offlineIds.delete(id);
  restartExporter(id);
}

function resetCluster(newSaveDurationMs?: number): void {
  for (const exporter of Object.values(exporters ?? {})) exporter.isRunning = false;
  saveDurationMs = newSaveDurationMs;
  files = {};
  messages = [];
  bootIds = { 1: 'a', 2: 'b', 3: 'c' };
  offlineIds = new Set();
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

/** Lets time pass until a promise has resolved. */
async function settle<T>(promise: Promise<T>): Promise<T> {
  let isSettled = false;
  void promise.finally(() => {
    isSettled = true;
  });
  while (!isSettled) await advance(100);
  return promise;
}

/** Requests the lock for a node, and returns `GRANTED` or the reason for the denial. */
const acquire = async (nodeId: number, requesterId = nodeId): Promise<string> =>
  (await settle(getExporter(requesterId).lock.acquire(nodeId, listMembers())))
    ?.reason ?? GRANTED;

const dryRun = async (nodeId: number): Promise<string> =>
  (await settle(getExporter(nodeId).lock.dryRun(nodeId, listMembers())))?.reason ??
  GRANTED;

async function release(requesterId: number, force = false, nodeId?: number) {
  const result = await settle(getExporter(requesterId).lock.release(nodeId, force));
  await advance(100);
  return result;
}

beforeAll(() => {
  vi.useFakeTimers();
  timers.setTimeout = (delay, value) =>
    new Promise((resolve) => setTimeout(resolve, delay, value as never));
  syncBuiltinESMExports();
});
afterAll(() => vi.useRealTimers());
beforeEach(() => resetCluster());

test('a request that waits for a reply, and is then denied, never shows as the holder', async () => {
  getExporter(3).isFrozen = true;
  const request = getExporter(1).lock.acquire(3, NODE_IDS);
  for (let second = 0; second < 15; second++) {
    // A join makes every exporter hand over its claims.
    if (second === 2) messages.push({ nodeid: 3 });
    await advance(1_000);
    expect(listHolders()).toEqual([undefined, undefined, undefined]);
  }
  expect(await request).toMatchObject({ code: 'ExporterSilent' });
});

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

test.each([
  ['the lock is released', () => release(2)],
  ['its node reboots', () => Object.assign(bootIds, { 1: 'd' })],
])(
  'a request that all approve is denied if %s before the last reply',
  async (_, interrupt) => {
    getExporter(3).isFrozen = true;
    const request = getExporter(1).lock.acquire(1, NODE_IDS);
    await advance(500);
    await interrupt();
    getExporter(3).isFrozen = false;
    expect((await settle(request))?.reason).toMatch(
      /node1 rebooted during the request, or the lock was released/,
    );
    expect(await acquire(2)).toBe(GRANTED);
  },
);

test('a rolling restart of all exporters neither loses nor extends the lock', async () => {
  expect(await acquire(1)).toBe(GRANTED);
  await advance(8 * MINUTE_MS);
  for (const id of NODE_IDS) restartExporter(id);
  expect(await acquire(2)).toBe(heldBy(1));
  expect(listHolders()).toEqual([1, 1, 1]);
  await advance(2 * MINUTE_MS + 1_000);
  expect(await acquire(2)).toBe(GRANTED);
});

test('an exporter that is killed has already handed over the lock, which still ends with the reboot', async () => {
  expect(await acquire(1)).toBe(GRANTED);
  for (const id of NODE_IDS) {
    getExporter(id).isRunning = false;
    restartExporter(id);
    await advance(1_000);
  }
  expect(await acquire(2)).toBe(heldBy(1));
  bootNode(1);
  expect(await acquire(2)).toBe(GRANTED);
});

test('an exporter saves a claim before it approves, so the lock survives SIGKILL of all exporters', async () => {
  resetCluster(1_000);
  expect(await acquire(1)).toBe(GRANTED);
  for (const id of NODE_IDS) killAndRestartExporter(id);
  expect(await acquire(2)).toBe(heldBy(1));
  await advance(10 * MINUTE_MS);
  expect(await acquire(2)).toBe(GRANTED);
});

test('a hanging disk does not prevent an approval', async () => {
  resetCluster(60 * MINUTE_MS);
  expect(await acquire(1)).toBe(GRANTED);
});

test('an exporter that missed a release does not bring the lock back from its file', async () => {
  resetCluster(10);
  expect(await acquire(1)).toBe(GRANTED);
  getExporter(3).stop();
  expect(await release(1)).toMatchObject({ yes: true });
  await advance(100);
  for (const id of NODE_IDS) killAndRestartExporter(id);
  await advance(1_000);
  expect(listHolders()).toEqual([undefined, undefined, undefined]);
});

test('a late handover does not bring back a lock that was released', async () => {
  expect(await acquire(1)).toBe(GRANTED);
  getExporter(3).isFrozen = true;
  restartExporter(2);
  await advance(100);
  expect(await release(1)).toMatchObject({ yes: true });
  getExporter(3).isFrozen = false;
  await advance(1_000);
  expect(listHolders()).toEqual([undefined, undefined, undefined]);
});

test('a lock that expires during a slow shutdown does not let another node reboot', async () => {
  expect(await acquire(1)).toBe(GRANTED);
  // The exporter stops first. Corosync stays a member while the resources stop.
  getExporter(1).stop();
  await advance(11 * MINUTE_MS);
  expect(getExporter(2).lock.holder).toBeUndefined();
  for (const ask of [acquire, dryRun])
    expect(await ask(2)).toMatch(/corosync-exporter is not responding on node1/);
});

test('a node that was approved while offline keeps the lock when it returns, until it reboots', async () => {
  shutDownNode(1);
  expect(await acquire(1, 2)).toBe(GRANTED);
  restartExporter(3);
  bootNode(1);
  expect(await acquire(2)).toBe(heldBy(1));
  shutDownNode(1);
  bootNode(1);
  await advance(100);
  expect(listHolders()).toEqual([undefined, undefined, undefined]);
});

test('the only member cannot prove that an offline node holds no lock of its own', async () => {
  shutDownNode(2);
  shutDownNode(3);
  const { lock } = getExporter(1);
  expect(await settle(lock.acquire(2, [1]))).toMatchObject({ kind: 'unknown' });
  expect(await settle(lock.acquire(2, [1], { acceptsUnknown: true }))).toBeUndefined();
});

test('a release succeeds although the next node takes the lock at once', async () => {
  expect(await acquire(1)).toBe(GRANTED);
  const released = getExporter(2).lock.release(undefined, false);
  const acquired = getExporter(3).lock.acquire(3, NODE_IDS);
  expect(await settle(released)).toMatchObject({ yes: true });
  expect(await settle(acquired)).toBeUndefined();
});

test('a release that does not arrive advises a retry for the same node only', async () => {
  expect(await acquire(1)).toBe(GRANTED);
  getExporter(2).isFrozen = true;
  expect((await release(2)).reason).toMatch(/--release node1$/);
});

test('an exporter that restores a lapsed claim from its file is told that it has ended', async () => {
  resetCluster(1);
  expect(await acquire(1)).toBe(GRANTED);
  const file = files[3] as (typeof files)[number];
  getExporter(3).stop();
  await advance(11 * MINUTE_MS);
  // After a boot, the downtime is unknown.
  files[3] = { ...file, savedAt: performance.now() };
  restartExporter(3);
  await advance(2_000);
  expect(listHolders()).toEqual([undefined, undefined, undefined]);
});

test('a node that returns without a reboot keeps the lock that it was granted while online', async () => {
  expect(await acquire(1)).toBe(GRANTED);
  shutDownNode(1);
  expect(await acquire(1, 2)).toBe(GRANTED);
  offlineIds.delete(1);
  restartExporter(1);
  expect(await acquire(2)).toBe(heldBy(1));
});

test('a dry run asks every exporter and respects the lock, but never takes it', async () => {
  expect(await Promise.all(NODE_IDS.map(dryRun))).toEqual([GRANTED, GRANTED, GRANTED]);
  expect(listHolders()).toEqual([undefined, undefined, undefined]);
  blockers[3] = 'db needs node1.';
  expect(await dryRun(1)).toBe('db needs node1.');
  blockers = {};
  expect(await acquire(2)).toBe(GRANTED);
  expect(await dryRun(1)).toBe(heldBy(2));
});

test('a release for one node leaves the lock of another node alone', async () => {
  expect(await acquire(1)).toBe(GRANTED);
  expect(await release(2, false, 2)).toMatchObject({ yes: true });
  expect(listHolders()).toEqual([1, 1, 1]);
});

test.each([
  ['node', () => shutDownNode(1)],
  ['exporter', () => getExporter(1).stop()],
])("a release needs force while the holder's %s is offline", async (_, stop) => {
  expect(await acquire(1)).toBe(GRANTED);
  stop();
  expect(await release(2)).toMatchObject({ yes: false });
  expect(getExporter(3).lock.holder?.id).toBe(1);
  expect(await release(2, true)).toMatchObject({ yes: true });
  expect(getExporter(3).lock.holder).toBeUndefined();
});

test('a granted lock survives any sequence of restarts and SIGKILLs, whenever the events are handled', async () => {
  const step = tuple(
    constantFrom('kill', 'kill', 'kill', 'restart', 'handle events', 'wait'),
    constantFrom(...NODE_IDS),
  );
  await assert(
    property(array(step, { maxLength: 12 }), async (steps) => {
      resetCluster(50);
      expect(await acquire(1)).toBe(GRANTED);
      for (const [action, id] of steps) {
        if (action === 'kill') killAndRestartExporter(id);
        else if (action === 'restart') restartExporter(id);
        else if (action === 'handle events') getExporter(id).receive();
        else await vi.advanceTimersByTimeAsync(100);
      }
      expect(await acquire(2)).toContain(heldBy(1));
    }),
    { seed: 1, numRuns: scaleRuns(150) },
  );
});

test('without state directories, two nodes never hold the lock at once, in any sequence of restarts that leaves one exporter running', {
  timeout: 300_000,
}, async () => {
  const step = tuple(
    constantFrom(
      ...['request', 'request', 'request', 'restart', 'restart', 'restart', 'kill'],
      ...['stop', 'reboot', 'block', 'dry run', 'wait'],
    ),
    constantFrom(...NODE_IDS),
    constantFrom(...NODE_IDS),
    nat(2 * MINUTE_MS),
    boolean(),
  );
  const leavesExporter = (stoppingId: number) =>
    NODE_IDS.some((id) => id !== stoppingId && getExporter(id).isRunning);
  let grants = 0;
  await assert(
    property(array(step, { maxLength: 40, size: 'max' }), async (steps) => {
      resetCluster();
      /** When each node was granted the lock, until it reboots. */
      const grantedAt = new Map<number, number>();
      const holdersAtEachGrant: number[][] = [];
      const request = async (id: number, requester: Exporter) => {
        const denial = await requester.lock.acquire(id, NODE_IDS);
        if (denial !== undefined || !requester.isRunning) return;
        grantedAt.set(id, performance.now());
        const unexpired = [...grantedAt].filter(
          ([, time]) => performance.now() - time < 9.8 * MINUTE_MS,
        );
        holdersAtEachGrant.push(unexpired.map(([holderId]) => holderId));
      };
      for (const [action, id, requesterId, durationMs, isImmediate] of steps) {
        const requester = getExporter(requesterId);
        if (action === 'request') void request(id, requester);
        else if (action === 'dry run') void requester.lock.dryRun(id, NODE_IDS);
        else if (action === 'block')
          blockers[id] = blockers[id] ? undefined : 'blocked';
        else if (action === 'wait') await advance(durationMs);
        else if (leavesExporter(id)) {
          if (action === 'kill') {
            // It is killed only after it has noticed who joined: see the design document.
            getExporter(id).receive();
            getExporter(id).isRunning = false;
          }
          if (action === 'reboot') {
            grantedAt.delete(id);
            bootNode(id);
          } else if (action === 'stop') getExporter(id).stop();
          else restartExporter(id);
        }
        if (!isImmediate) await advance(durationMs % 300);
      }
      await advance(8_000);
      grants += holdersAtEachGrant.length;
      expect(holdersAtEachGrant.filter((holders) => holders.length > 1)).toEqual([]);
    }),
    { seed: 1, numRuns: scaleRuns(400) },
  );
  expect(grants).toBeGreaterThan(scaleRuns(100));
});
