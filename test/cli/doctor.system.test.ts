import { afterAll, beforeAll, expect, test } from 'vitest';
import { EXPORTER_PATH } from '../lab/exporter.ts';
import { Lab } from '../lab/lab.ts';

let lab: Lab;
beforeAll(async () => (lab = await Lab.up({ nodes: 2, links: 2 })));
afterAll(() => lab?.down());

/** Runs a command on a node. Returns its exit status, followed by its output. */
async function run(nodeid: number, ...args: string[]): Promise<string> {
  const stateDirectory = `STATE_DIRECTORY=${lab.node(nodeid).stateDir}`;
  const { code, stdout } = await lab.exec(nodeid, 'env', [
    stateDirectory,
    EXPORTER_PATH,
    ...args,
  ]);
  return `${code} ${stdout}`;
}

test('doctor and check NODE fail while a link is down', async () => {
  await expect.poll(() => run(1, 'doctor')).toMatch(/^0 /);
  lab.setLink(2, 1, 'down');
  await expect.poll(() => run(1, 'doctor')).toMatch(/^1 .*^FAIL +CorosyncLinkDown: /ms);
  expect(await run(1, 'check', 'node2')).toMatch(/^1 WARNING - .*\[CorosyncLinkDown\]/);
  lab.setLink(2, 1, 'up');
  await expect.poll(() => run(1, 'doctor')).toMatch(/^0 /);
});
