import { afterAll, beforeAll, expect, test } from 'vitest';
import { Exporter, program, withStateDir } from '../lab/exporter.ts';
import { Lab } from '../lab/lab.ts';

let lab: Lab;
let exporters: Exporter[];
beforeAll(async () => {
  lab = await Lab.up({ nodes: 3 });
  exporters = await Exporter.onAll(lab, withStateDir);
});
afterAll(() => lab?.down());

const ids = [1, 2, 3];
/** What the command on a node prints, and its exit status. */
async function ask(id: number, ...args: string[]): Promise<string> {
  const folder = `STATE_DIRECTORY=${lab.node(id).stateDir}`;
  const command = [folder, program, 'may-reboot', ...args];
  const { code, stdout } = await lab.exec(id, 'env', command);
  return `${code} ${stdout.trim()}`;
}
const yes = (id: number) => `0 The other nodes can do without node${id}.`;

test('of three nodes that ask at the same moment, one hears yes, and the others for whom they wait', async () => {
  for (let i = 0; i < 10; i++) {
    const answers = await Promise.all(ids.map((id) => ask(id)));
    const first = ids.filter((id) => answers[id - 1] === yes(id));
    expect(first).toHaveLength(1);
    const [id = 0] = first;
    for (const other of ids.filter((each) => each !== id))
      expect(answers[other - 1]).toBe(`1 node${id} is about to reboot.`);
    // It has rebooted.
    lab.node(id).reboot();
    await exporters[id - 1]?.end('SIGTERM');
    exporters[id - 1] = new Exporter(lab, id, withStateDir(lab, id));
    for (const other of ids)
      await expect
        .poll(() => ask(other, 'node9'), { interval: 100, timeout: 30_000 })
        .toMatch(/No node/);
  }
}, 300_000);
