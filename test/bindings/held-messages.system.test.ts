import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest';
import { CsError } from '../../src/index.ts';
import { Lab } from '../lab/lab.ts';
import { runOnNode, waitUntilReady } from '../lab/run-on-node.ts';

// While node2 is frozen, node1 has no token. Its queue fills up, and it holds back messages.

let lab: Lab;
beforeAll(async () => {
  lab = await Lab.up({
    nodes: 2,
    configure: (text) => text.replace('version: 2', 'version: 2\n  token: 20000'),
  });
});
afterAll(() => lab?.down());
beforeEach(() =>
  expect.poll(async () => (await lab.readMembership(1))?.members).toEqual([1, 2]),
);

test('close() beside a waiting dispatch waits for a Corosync that holds back messages', async () => {
  const received = runOnNode(lab, 1, async ({ Cpg }) => {
    const cpg = await Cpg.connect();
    await cpg.join('held');
    ready();
    let count = 0;
    for await (const event of cpg.events()) {
      if (event.kind === 'confchg' && event.left.length > 0) break;
      if (event.kind === 'deliver') count += 1;
    }
    return count;
  });
  await waitUntilReady(lab, 1);
  const { accepted, ...closing } = await runOnNode(
    lab,
    1,
    async ({ Cpg, FlowControl }, peer) => {
      const flowControl = await FlowControl.connect();
      const cpg = await Cpg.connect();
      await cpg.join('held');
      await cpg.dispatchWaiting(1);
      void cpg.dispatchWaiting(3, () => {});
      process.kill(peer, 'SIGSTOP');
      let accepted = 0;
      while (!flowControl.isHoldingRequests)
        accepted += await cpg.mcastJoined(Buffer.alloc(5_000)).then(
          () => 1,
          () => 0,
        );
      let hasWaited = false;
      // A frozen Corosync would have been given up by then.
      setTimeout(() => (hasWaited = process.kill(peer, 'SIGCONT')), 7_000);
      const code = await cpg.close();
      return { accepted, code, hasWaited };
    },
    lab.node(2).pid as number,
  );
  expect(closing).toEqual({ code: CsError.CS_OK, hasWaited: true });
  expect(await received).toBe(accepted);
});

test('mcastJoined() fails with CS_ERR_LIBRARY if Corosync is killed while it holds back messages', async () => {
  const codes = await runOnNode(
    lab,
    1,
    async ({ Cpg, CsError, FlowControl }, corosync, peer) => {
      const { setTimeout: sleep } = process.getBuiltinModule('node:timers/promises');
      const flowControl = await FlowControl.connect();
      const cpg = await Cpg.connect();
      await cpg.join('held');
      await cpg.dispatchWaiting(1);
      const send = () =>
        cpg.mcastJoined(Buffer.alloc(50_000)).catch(({ code }) => code);
      process.kill(peer, 'SIGSTOP');
      while (!flowControl.isHoldingRequests) await send();
      const whileHolding = await send();
      process.kill(corosync, 'SIGKILL');
      process.kill(peer, 'SIGCONT');
      for (let i = 0; i < 200 && (await send()) === CsError.CS_ERR_TRY_AGAIN; i += 1)
        await sleep(100);
      return [whileHolding, await send(), await cpg.close()];
    },
    lab.node(1).pid as number,
    lab.node(2).pid as number,
  );
  const { CS_ERR_TRY_AGAIN, CS_ERR_LIBRARY } = CsError;
  expect(codes).toEqual([CS_ERR_TRY_AGAIN, CS_ERR_LIBRARY, CS_ERR_LIBRARY]);
});
