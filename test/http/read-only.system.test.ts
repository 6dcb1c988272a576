import { readdirSync, readFileSync } from 'node:fs';
import { METHODS } from 'node:http';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import type { StatusJsonV1 } from '../../exporter/http/api/status-v1.ts';
import { createOptionsWithStateDir, EXPORTER_PATH, Exporter } from '../lab/exporter.ts';
import { Lab } from '../lab/lab.ts';
import { collectOutput } from '../lab/processes.ts';
import { listRoutes } from '../support/routes.ts';

const REMAINING_IDS = [1, 2];

let lab: Lab;
let exporters: Exporter[];
beforeAll(async () => {
  lab = await Lab.up({ nodes: 3 });
  exporters = await Exporter.startOnAllNodes(lab, createOptionsWithStateDir);
});
afterAll(() => lab?.down());

const readJson = async (nodeid: number, path: string) =>
  JSON.parse(`${(await exporters[nodeid - 1]?.scrape(path))?.body}`);

/** Returns the lock, the alerts and the stored data of a node, without what only time changes. */
async function readState(nodeid: number) {
  const { rebootLock, checks }: StatusJsonV1 = await readJson(nodeid, '/api/v1/status');
  const { stateDir } = lab.node(nodeid);
  const files = readdirSync(stateDir, { withFileTypes: true })
    // The alert timers are saved periodically. `checks` has their values.
    .filter((entry) => entry.isFile() && !/^problems|\.new$/.test(entry.name))
    .map(({ name }) => {
      const lines = readFileSync(join(stateDir, name), 'utf8').split('\n');
      // The heartbeat repeats the current membership record.
      return [name, lines.filter((line) => !line.startsWith('{"stay":'))];
    });
  return {
    rebootLock,
    alerts: checks.flatMap(({ id, firesAt }) =>
      firesAt ? { id, firesAt: Date.parse(firesAt) } : [],
    ),
    files: Object.fromEntries(files),
  };
}

test('no method on any route of a default exporter changes the lock, the alerts or the stored data', async () => {
  // A lock for a node that has shut down would defer its alert.
  await exporters[2]?.stop('SIGTERM');
  await lab.node(3).stop();
  await expect
    .poll(async () => (await readJson(1, '/api/v1/reboot-check?node=node3')).yes, {
      interval: 5_000,
    })
    .toBe(true);
  // The peers send their events once the network has been calm for a while.
  await expect
    .poll(async () => (await readState(1)).files.story.join(), { interval: 1_000 })
    .toContain('"from":{"id":2');
  await expect
    .poll(async () => (await readState(2)).files.story.join(), { interval: 1_000 })
    .toContain('"from":{"id":1');
  const before = await Promise.all(REMAINING_IDS.map(readState));
  expect(before[0]?.alerts).toContainEqual(
    expect.objectContaining({ id: 'CorosyncNodeMissing' }),
  );

  const routes = listRoutes();
  expect(routes).toContain('/api/v1/may-reboot');
  const urls = routes.flatMap((path) => [
    '-o',
    '/dev/null',
    `http://node1:15405${path}?node=node3`,
  ]);
  const accepted = new Set<string>();
  for (const method of METHODS) {
    const flags = ['-s', '--noproxy', '*', '-m', '30', '-w', '%{http_code}\n'];
    flags.push(...(method === 'HEAD' ? ['--head'] : ['-X', method]));
    const { stdout } = await collectOutput(
      lab.spawnOutside('curl', [...flags, ...urls]),
    );
    if (/^2/m.test(stdout)) accepted.add(method);
  }

  expect(await Promise.all(REMAINING_IDS.map(readState))).toEqual(
    before.map((state) => ({
      ...state,
      alerts: state.alerts.map(({ id, firesAt }) => ({
        id,
        firesAt: expect.closeTo(firesAt, -3.5),
      })),
    })),
  );
  expect([...accepted]).toEqual(['GET', 'HEAD']);
});

test('the command still takes the lock, and the other node shows it at once', async () => {
  const directory = `STATE_DIRECTORY=${lab.node(1).stateDir}`;
  const { code } = await lab.exec(1, 'env', [
    directory,
    EXPORTER_PATH,
    'may-reboot',
    'node3',
  ]);
  expect(code).toBe(0);
  await expect
    .poll(async () => (await readState(2)).rebootLock, { timeout: 8_000 })
    .toMatchObject({ node: 'node3' });
});
