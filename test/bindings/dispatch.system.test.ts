import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { CsError } from '../../src/index.ts';
import { Lab } from '../lab/lab.ts';
import { runOnNode } from '../lab/run-on-node.ts';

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

test('a blocking dispatch does not keep the process from exiting', async () => {
  const task = runOnNode(lab, 1, async ({ Quorum }) => {
    void (await Quorum.connect()).dispatchWaiting(3);
    setTimeout(() => process.exit(3), 100);
    await new Promise(() => {});
  });
  await expect(task).rejects.toThrow('exit status 3');
});
