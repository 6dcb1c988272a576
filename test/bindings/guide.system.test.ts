import { afterAll, beforeAll, expect, test } from 'vitest';
import { CpgReason } from '../../src/index.ts';
import { Lab } from '../lab/lab.ts';
import { runOnNode, waitUntilReady } from '../lab/run-on-node.ts';
import { compileGuideProgram, compileProgram, startProgram } from './guide-programs.ts';

let lab: Lab;
beforeAll(async () => (lab = await Lab.up({ nodes: 2 })));
afterAll(() => lab?.down());

test('the program that exchanges messages prints the documented output, and leaves on SIGTERM', async () => {
  const { file, lines } = compileGuideProgram('Exchange messages');
  const first = startProgram(lab, 1, file);
  await expect.poll(first.readLines).not.toEqual([]);
  const second = startProgram(lab, 2, file);
  await expect
    .poll(() => first.readLines().length)
    .toBeGreaterThanOrEqual(lines.length);
  expect(first.readLines().sort()).toEqual(lines);

  const reasons = runOnNode(lab, 1, async ({ Cpg }) => {
    const cpg = await Cpg.connect();
    await cpg.join('example');
    await cpg.dispatchWaiting(1);
    ready();
    const reasons: number[] = [];
    for await (const event of cpg.events()) {
      if (event.kind === 'confchg')
        reasons.push(...event.left.map(({ reason }) => reason));
      if (reasons.length === 2) await cpg.close();
    }
    return reasons;
  });
  await waitUntilReady(lab, 1);
  expect([await first.stop(), await second.stop()]).toEqual([0, 0]);
  expect(await reasons).toEqual(Array(2).fill(CpgReason.CPG_REASON_LEAVE));
});

test('the program that watches quorum prints the documented output', async () => {
  const { file, lines } = compileGuideProgram('Watch quorum');
  const program = startProgram(lab, 1, file);
  await expect.poll(program.readLines).not.toEqual([]);
  await lab.node(2).stop();
  await expect.poll(program.readLines).toContain(lines.at(-1));
  // Corosync can report the same state again.
  expect([...new Set(program.readLines())]).toEqual(lines);
  await program.stop();
});

test('`await using` closes a FlowControl', async () => {
  const source = `import { readdirSync } from 'node:fs';
    import { FlowControl } from 'corosync-exporter';
    async function countWhileOpen(): Promise<number> {
      await using _flowControl = await FlowControl.connect();
      return readdirSync('/proc/self/fd').length;
    }
    console.log((await countWhileOpen()) - readdirSync('/proc/self/fd').length);`;
  const options = { target: 'es2022', types: ['node'], skipLibCheck: true };
  const file = compileProgram(source, options);
  expect(await lab.exec(1, process.execPath, [file])).toMatchObject({ stdout: '1\n' });
});

test.each([
  { target: 'es2015', lib: ['es2015'], types: [] },
  { target: 'es2020', lib: ['es2020'], types: ['node'] },
  { target: 'esnext', lib: ['esnext'], types: [] },
])('a program written for the release compiles with %j', (options) => {
  const source = `import { Cpg, type CpgEvent, DispatchMode } from 'corosync-exporter';
    export async function run(listener: (event: CpgEvent) => void): Promise<number> {
      const cpg = await Cpg.connect();
      await cpg.mcastJoined(new Uint8Array(1));
      await cpg.dispatchWaiting(DispatchMode.CS_DISPATCH_BLOCKING, listener);
      return cpg.close();
    }`;
  expect(() => compileProgram(source, options)).not.toThrow();
});
