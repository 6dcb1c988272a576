import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { CsError } from '../../src/index.ts';
import { Lab } from '../lab/lab.ts';
import { runOnNode, waitUntilReady } from '../lab/run-on-node.ts';

const { CS_OK, CS_ERR_LIBRARY, CS_ERR_TRY_AGAIN, CS_ERR_INVALID_PARAM } = CsError;

let lab: Lab;
beforeAll(async () => (lab = await Lab.up({ nodes: 1 })));
afterAll(() => lab?.down());

describe.each(['Quorum', 'Cpg'] as const)('%s', (service) => {
  const first = service === 'Quorum' ? ['nodelist', 'quorum'] : ['confchg', 'deliver'];

  test('the non-blocking modes return the queued events, and report an empty queue', async () => {
    const seen = await runOnNode(
      lab,
      1,
      async ({ Quorum, Cpg, DispatchMode }, service) => {
        /** Opens a connection with two queued events. */
        const open = async () => {
          if (service === 'Quorum') {
            const quorum = await Quorum.connect();
            await quorum.trackstart(2);
            return quorum;
          }
          const cpg = await Cpg.connect();
          await cpg.join(`modes-${Math.random()}`);
          await cpg.mcastJoined(Buffer.from('hello'));
          // Messages are ordered: once a later one has arrived, so has the earlier one.
          const later = await Cpg.connect();
          await later.join(`later-${Math.random()}`);
          await later.dispatchWaiting(1);
          await later.close();
          return cpg;
        };
        const { CS_DISPATCH_ALL, CS_DISPATCH_ONE_NONBLOCKING } = DispatchMode;
        const results = [];
        const modes = [
          CS_DISPATCH_ALL,
          CS_DISPATCH_ALL,
          CS_DISPATCH_ONE_NONBLOCKING,
        ] as const;
        const connection = await open();
        for (const mode of modes) results.push(connection.dispatch(mode));
        await connection.close();
        const another = await open();
        for (let i = 0; i < 3; i += 1)
          results.push(another.dispatch(CS_DISPATCH_ONE_NONBLOCKING));
        results.push(another.dispatch(5 as 2));
        await another.close();
        results.push(another.dispatch(CS_DISPATCH_ALL));
        return results.map(({ code, events }) => [
          code,
          ...events.map(({ kind }) => kind),
        ]);
      },
      service,
    );
    expect(seen).toEqual([
      [CS_OK, ...first],
      [CS_OK],
      [CS_ERR_TRY_AGAIN],
      [CS_OK, first[0]],
      [CS_OK, first[1]],
      [CS_ERR_TRY_AGAIN],
      [CS_ERR_INVALID_PARAM],
      [CsError.CS_ERR_BAD_HANDLE],
    ]);
  });

  test('CS_DISPATCH_ONE waits for an event, CS_DISPATCH_BLOCKING until it is ended', async () => {
    const seen = await runOnNode(
      lab,
      1,
      async ({ Quorum, Cpg, DispatchMode }, service) => {
        const sleep = (milliseconds: number) =>
          new Promise<'waits'>((resolve) => setTimeout(resolve, milliseconds, 'waits'));
        const connection =
          service === 'Quorum' ? await Quorum.connect() : await Cpg.connect();
        const provoke = () =>
          connection instanceof Quorum
            ? connection.trackstart(2)
            : connection.join('waiting');
        const one = connection.dispatchWaiting(DispatchMode.CS_DISPATCH_ONE);
        const early = await Promise.race([one, sleep(200)]);
        await provoke();
        const { code, events } = await one;

        const kinds: string[] = [];
        const all = connection.dispatchWaiting(
          DispatchMode.CS_DISPATCH_BLOCKING,
          ({ kind }) => kinds.push(kind),
        );
        let second = '';
        try {
          connection.dispatch(DispatchMode.CS_DISPATCH_ALL);
        } catch (error) {
          second = (error as Error).message;
        }
        while (service === 'Quorum' && kinds.length === 0) await sleep(10);
        const still = await Promise.race([all, sleep(300)]);
        connection.endDispatch();
        const end = await all;
        await connection.close();
        return {
          early,
          one: [code, events.map(({ kind }) => kind)],
          kinds,
          second,
          still,
          end,
        };
      },
      service,
    );
    expect(seen).toEqual({
      early: 'waits',
      one: [CS_OK, [first[0]]],
      kinds: service === 'Quorum' ? ['quorum'] : [],
      second: 'A dispatch is already waiting on this connection',
      still: 'waits',
      end: { code: CS_ERR_LIBRARY, events: [] },
    });
  });

  test.each([1, 3] as const)(
    'an exception in the listener rejects the dispatch in mode %i',
    async (mode) => {
      const message = await runOnNode(
        lab,
        1,
        async ({ Quorum, Cpg }, service, mode) => {
          const connection =
            service === 'Quorum' ? await Quorum.connect() : await Cpg.connect();
          if (connection instanceof Quorum) await connection.trackstart(2);
          else await connection.join('exception');
          const dispatched = connection.dispatchWaiting(mode, () => {
            throw new Error('not now');
          });
          return dispatched.then(
            () => 'nothing',
            (error: Error) => error.message,
          );
        },
        service,
        mode,
      );
      expect(message).toBe('not now');
    },
  );
});

/** Sends 20 messages to each of 16 blocking dispatches, and then closes their connections. */
const runManyDispatches = () =>
  runOnNode(lab, 1, async ({ Cpg }) => {
    const { readFile } = process.getBuiltinModule('node:fs/promises');
    const members = [];
    for (let i = 0; i < 16; i += 1) {
      const cpg = await Cpg.connect();
      await cpg.join(`many-${i}`);
      const received: (number | undefined)[] = [];
      const ended = cpg.dispatchWaiting(3, (event) => {
        if (event.kind === 'deliver') received.push(event.message[0]);
      });
      members.push({ cpg, received, ended });
    }
    for (let i = 0; i < 20; i += 1)
      for (const { cpg } of members) await cpg.mcastJoined(Uint8Array.of(i));
    do await readFile('/etc/hosts');
    while (members.some(({ received }) => received.length < 20));
    const results = [];
    const startedAt = performance.now();
    for (const { cpg, received, ended } of members) {
      await cpg.close();
      results.push({ received, code: (await ended).code });
    }
    return { results, closeMs: (performance.now() - startedAt) / members.length };
  });

test('16 blocking dispatches get their events in order, beside file access and requests', async () => {
  const { results } = await runManyDispatches();
  const received = [...Array(20).keys()];
  expect(results).toEqual(Array(16).fill({ received, code: CS_ERR_LIBRARY }));
});

test('closing a connection ends its blocking dispatch at once', {
  tags: 'soak/timing',
}, async () => {
  expect((await runManyDispatches()).closeMs).toBeLessThan(500);
});

test('a dispatch that begins while another is waiting gets its event at once', {
  tags: 'soak/timing',
}, async () => {
  const fastestMs = await runOnNode(lab, 1, async ({ Quorum }) => {
    const [idle, active] = [await Quorum.connect(), await Quorum.connect()];
    const pause = () => new Promise((resolve) => setTimeout(resolve, 20));
    void idle.dispatchWaiting(3);
    const durationsMs = [];
    for (let i = 0; i < 5; i += 1) {
      await pause();
      const startedAt = performance.now();
      await Promise.all([
        active.dispatchWaiting(1),
        pause().then(() => active.trackstart(1)),
      ]);
      durationsMs.push(performance.now() - startedAt);
      active.dispatch(2);
    }
    await idle.close();
    return Math.min(...durationsMs);
  });
  expect(fastestMs).toBeLessThan(500);
});

test.each([
  'while no event is due',
  'while an event is due',
  'in the listener',
] as const)('process.exit() ends a blocking dispatch %s', async (when) => {
  const task = runOnNode(
    lab,
    1,
    async ({ Quorum }, when) => {
      const quorum = await Quorum.connect();
      const ended = quorum.dispatchWaiting(3, () => process.exit(3));
      await new Promise((resolve) => setTimeout(resolve, 100));
      if (when !== 'while no event is due') void quorum.trackstart(2);
      if (when === 'in the listener') return ended;
      // The event arrives while the main thread is busy.
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 300);
      process.exit(3);
    },
    when,
  );
  await expect(task).rejects.toThrow('exit status 3');
});

test('an abort ends events() while calls to a frozen Corosync block the thread pool', async () => {
  const result = await runOnNode(
    lab,
    1,
    async ({ Cmap, Quorum }, corosync) => {
      const { getEventListeners } = process.getBuiltinModule('node:events');
      const { setTimeout: sleep } = process.getBuiltinModule('node:timers/promises');
      const maps = await Promise.all([1, 2, 3, 4].map(() => Cmap.connect()));
      const quorum = await Quorum.connect();
      process.kill(corosync, 'SIGSTOP');
      for (const cmap of maps) void cmap.get('totem.version');
      const signal = AbortSignal.timeout(100);
      const ended = await Promise.race([
        quorum
          .events({ signal })
          .next()
          .catch(({ name }) => name),
        sleep(20_000, 'still waits', { ref: false }),
      ]);
      process.kill(corosync, 'SIGCONT');
      return [ended, getEventListeners(signal, 'abort').length];
    },
    lab.node(1).pid as number,
  );
  expect(result).toEqual(['TimeoutError', 0]);
});

test('a waiting dispatch of each service returns CS_ERR_LIBRARY when Corosync dies', async () => {
  const codes = runOnNode(lab, 1, async ({ Quorum, Cpg, Cmap, Votequorum }) => {
    const dispatches = [];
    for (const service of [Quorum, Cpg, Cmap, Votequorum])
      for (const mode of [1, 3] as const)
        dispatches.push((await service.connect()).dispatchWaiting(mode));
    ready();
    return (await Promise.all(dispatches)).map(({ code }) => code);
  });
  await waitUntilReady(lab, 1);
  await lab.node(1).kill();
  expect(await codes).toEqual(Array(8).fill(CS_ERR_LIBRARY));
});
