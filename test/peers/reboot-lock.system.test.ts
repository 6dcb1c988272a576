import { afterAll, beforeAll, expect, test } from 'vitest';
import { createOptionsWithStateDir, EXPORTER_PATH, Exporter } from '../lab/exporter.ts';
import { Lab } from '../lab/lab.ts';

const NODE_IDS = [1, 2, 3];

let lab: Lab;
let exporters: Exporter[];
beforeAll(async () => {
  lab = await Lab.up({ nodes: 3 });
  exporters = await Exporter.startOnAllNodes(lab, createOptionsWithStateDir);
});
afterAll(() => lab?.down());

/** Runs `may-reboot` on a node, and returns its exit status followed by its output. */
async function runMayReboot(id: number, ...args: string[]): Promise<string> {
  const variable = `STATE_DIRECTORY=${lab.node(id).stateDir}`;
  const command = [variable, EXPORTER_PATH, 'may-reboot', ...args];
  const { code, stdout } = await lab.exec(id, 'env', command);
  return `${code} ${stdout.trim()}`;
}

test('exactly one of three concurrent requests is granted, and the denials name the holder', async () => {
  for (let round = 0; round < 10; round++) {
    const results = await Promise.all(NODE_IDS.map((id) => runMayReboot(id)));
    const granted = NODE_IDS.filter(
      (id) => results[id - 1] === `0 node${id} may reboot.`,
    );
    expect(granted, results.join('\n')).toHaveLength(1);
    const [holder = 0] = granted;
    for (const other of NODE_IDS.filter((id) => id !== holder))
      expect(results[other - 1]).toMatch(
        new RegExp(`^1 .*node${holder} holds the reboot lock`),
      );
    // A new boot ID releases the lock.
    lab.node(holder).reboot();
    await exporters[holder - 1]?.stop('SIGTERM');
    exporters[holder - 1] = new Exporter(
      lab,
      holder,
      createOptionsWithStateDir(lab, holder),
    );
    // A request for an unknown node shows that an exporter is ready, and takes no lock.
    for (const id of NODE_IDS)
      await expect
        .poll(() => runMayReboot(id, 'node9'), { interval: 100, timeout: 30_000 })
        .toMatch(/Unknown node/);
  }
}, 300_000);
