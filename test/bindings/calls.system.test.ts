import { afterAll, beforeAll, expect, test } from 'vitest';
import { CsError } from '../../src/index.ts';
import { Lab } from '../lab/lab.ts';
import { runOnNode, waitUntilReady } from '../lab/run-on-node.ts';

let lab: Lab;
beforeAll(async () => (lab = await Lab.up({ nodes: 1 })));
afterAll(() => lab?.down());

/**
 * Joins a group in a process of its own, and lists the messages until another member leaves.
 * A message is listed as its first five characters, its length, and whether the rest repeats them.
 */
async function startReceiver(group: string): Promise<{ received: Promise<string[]> }> {
  const received = runOnNode(
    lab,
    1,
    async ({ Cpg }, group) => {
      const cpg = await Cpg.connect();
      await cpg.join(group);
      ready();
      const received: string[] = [];
      for await (const event of cpg.events()) {
        if (event.kind === 'confchg' && event.left.length > 0) break;
        if (event.kind !== 'deliver') continue;
        const message = Buffer.from(event.message);
        const name = message.toString('utf8', 0, 5);
        const isWhole = message.equals(Buffer.alloc(message.length, name));
        received.push(`${name} ${message.length} ${isWhole}`);
      }
      return received;
    },
    group,
  );
  await waitUntilReady(lab, 1);
  return { received };
}

test('each of 3,000 concurrent messages arrives once, whole and in order, or is refused', async () => {
  const { received } = await startReceiver('concurrent');
  const { accepted, codes } = await runOnNode(lab, 1, async ({ Cpg }) => {
    const cpg = await Cpg.connect();
    await cpg.join('concurrent');
    void cpg.dispatchWaiting(3, () => {});
    const reused = Buffer.alloc(1_500_000);
    const sends = Array.from({ length: 3_000 }, async (_, i) => {
      const name = `${10_000 + i}`;
      const size = i % 500 === 1 ? reused.length : ([5, 700, 20_000][i % 3] as number);
      await cpg.mcastJoined(size === 5 ? name : reused.subarray(0, size).fill(name));
      return `${name} ${size} true`;
    });
    const [results] = await Promise.all([Promise.allSettled(sends), cpg.close()]);
    return {
      accepted: results.flatMap((each) => ('value' in each ? each.value : [])),
      codes: results.flatMap((each) => ('reason' in each ? each.reason.code : [])),
    };
  });
  expect(codes.filter((code) => code !== CsError.CS_ERR_TRY_AGAIN)).toEqual([]);
  expect(accepted.length).toBeGreaterThan(1);
  expect(await received).toEqual(accepted);
});

test('close() beside a waiting dispatch loses no message that Corosync has not read yet', async () => {
  const { received } = await startReceiver('closing');
  const codes = await runOnNode(
    lab,
    1,
    async ({ Cpg }, corosync) => {
      const cpg = await Cpg.connect();
      await cpg.join('closing');
      await cpg.dispatchWaiting(1);
      const ended = cpg.dispatchWaiting(3, () => {});
      process.kill(corosync, 'SIGSTOP');
      for (let i = 0; i < 10; i += 1) await cpg.mcastJoined('adieu');
      const closed = cpg.close();
      const { code } = await ended;
      process.kill(corosync, 'SIGCONT');
      return [code, await closed];
    },
    lab.node(1).pid as number,
  );
  expect(codes).toEqual([CsError.CS_ERR_LIBRARY, CsError.CS_OK]);
  expect(await received).toEqual(Array(10).fill('adieu 5 true'));
});

test.each(['close', 'dispose'] as const)(
  '%s delivers the messages of a completely full buffer',
  async (ending) => {
    const { received } = await startReceiver(`full-${ending}`);
    const accepted = await runOnNode(
      lab,
      1,
      async ({ Cpg }, corosync, ending) => {
        const cpg = await Cpg.connect();
        await cpg.join(`full-${ending}`);
        await cpg.dispatchWaiting(1);
        process.kill(corosync, 'SIGSTOP');
        const accepted: string[] = [];
        for (const size of [60_000, 1_000, 100, 5]) {
          const message = Buffer.alloc(size, 'adieu');
          while (
            await cpg.mcastJoined(message).then(
              () => true,
              () => false,
            )
          )
            accepted.push(`adieu ${size} true`);
        }
        // Without a waiting dispatch, closing outlasts a freeze of any length.
        setTimeout(() => process.kill(corosync, 'SIGCONT'), 3_500);
        await (ending === 'close' ? cpg.close() : cpg[Symbol.asyncDispose]());
        return accepted;
      },
      lab.node(1).pid as number,
      ending,
    );
    expect(accepted.length).toBeGreaterThan(17);
    expect(await received).toEqual(accepted);
  },
);

test('closing beside a waiting dispatch gives up on a frozen Corosync, and says so', async () => {
  const results = await runOnNode(
    lab,
    1,
    async ({ Cpg }, corosync) => {
      const { setTimeout: sleep } = process.getBuiltinModule('node:timers/promises');
      const open = async (group: string) => {
        const cpg = await Cpg.connect();
        await cpg.join(group);
        void cpg.dispatchWaiting(3, () => {});
        return cpg;
      };
      const [idle, full, disposed] = [
        await open('a'),
        await open('b'),
        await open('c'),
      ];
      process.kill(corosync, 'SIGSTOP');
      for (const size of [60_000, 1_000, 100, 1])
        while (
          await full.mcastJoined(Buffer.alloc(size)).then(
            () => true,
            () => false,
          )
        );
      const results = await Promise.race([
        Promise.all([idle.close(), full.close(), disposed[Symbol.asyncDispose]()]),
        sleep(15_000, 'still waits', { ref: false }),
      ]);
      process.kill(corosync, 'SIGCONT');
      return results;
    },
    lab.node(1).pid as number,
  );
  expect(results).toEqual([CsError.CS_ERR_LIBRARY, CsError.CS_ERR_LIBRARY, undefined]);
});

test('a worker thread waits for events without a warning', async () => {
  const stderr = await runOnNode(lab, 1, async () => {
    const { Worker } = process.getBuiltinModule('node:worker_threads');
    const { text } = process.getBuiltinModule('node:stream/consumers');
    const source = `import { Quorum } from 'file://${process.argv[1]}';
      const quorum = await Quorum.connect();
      const signal = AbortSignal.timeout(200);
      await quorum.events({ signal }).next().catch(({ name }) => console.error(name));
      await quorum.close();`;
    const url = new URL(`data:text/javascript,${encodeURIComponent(source)}`);
    return text(new Worker(url, { stderr: true }).stderr);
  });
  expect(stderr).toBe('TimeoutError\n');
});

test('close() returns after the calls that waited for a Corosync that is then killed', async () => {
  const results = await runOnNode(
    lab,
    1,
    async ({ Cpg }, corosync) => {
      const cpg = await Cpg.connect();
      process.kill(corosync, 'SIGSTOP');
      const calls = Array.from({ length: 100 }, () =>
        cpg.localGet().catch(({ code }) => code),
      );
      const closed = cpg.close();
      process.kill(corosync, 'SIGKILL');
      return Promise.all([...calls, closed]);
    },
    lab.node(1).pid as number,
  );
  expect(results).toEqual(Array(101).fill(CsError.CS_ERR_LIBRARY));
});
