// @module-tag soak/releases

import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { readDepartures } from '../history/lab-history.ts';
import { createOptionsWithStateDir, Exporter, seesAllPeers } from '../lab/exporter.ts';
import { Lab } from '../lab/lab.ts';
import { buildRelease } from '../lab/releases.ts';
import { isFailure } from '../support/history-lines.ts';
import { hasGitHistory, LATEST_RELEASE } from '../support/releases.ts';

const RELEASES = ['current', 'current', LATEST_RELEASE, LATEST_RELEASE] as const;
const NODE_IDS = [1, 2, 3, 4];
const WAIT = { timeout: 150_000, interval: 1_000 };

let lab: Lab;
let exporters: Exporter[];

const getExporter = (id: number) => exporters[id - 1] as Exporter;
const getRelease = (id: number) => RELEASES[id - 1] ?? 'current';

/** Reads a path on every node, as Prometheus or a browser would. */
const readOnAllNodes = (path: string): Promise<string[]> =>
  Promise.all(exporters.map(async (exporter) => (await exporter.scrape(path)).body));

/** Counts how often each node lists that a node has failed. */
async function countFailures(nodeId: number): Promise<number[]> {
  const departures = await Promise.all(exporters.map((each) => readDepartures(each)));
  return departures.map(
    (each) =>
      each.filter(isFailure).filter(({ node }) => node === `node${nodeId}`).length,
  );
}

/** Runs `may-reboot` of the node's own release. Returns the exit status and the output. */
async function runMayReboot(id: number, ...args: string[]): Promise<string> {
  const variable = `STATE_DIRECTORY=${lab.node(id).stateDir}`;
  const { exporter } = buildRelease(getRelease(id));
  const { code, stdout } = await lab.exec(id, 'env', [
    variable,
    exporter,
    'may-reboot',
    ...args,
  ]);
  return `${code} ${stdout.trim()}`;
}

describe.runIf(hasGitHistory())(`beside release ${LATEST_RELEASE}`, () => {
  beforeAll(async () => {
    lab = await Lab.up({ nodes: 4, links: 2 });
    exporters = await Exporter.startOnAllNodes(
      lab,
      createOptionsWithStateDir,
      RELEASES,
    );
  }, 300_000);
  afterAll(() => lab?.down());

  test('each release gets the lock, and keeps it from all others', async () => {
    for (const holder of [1, 3]) {
      await expect.poll(() => runMayReboot(holder), WAIT).toMatch(/^0 /);
      for (const other of NODE_IDS.filter((id) => id !== holder))
        expect(await runMayReboot(other)).toMatch(new RegExp(`^1 .*node${holder}`));
      expect(await runMayReboot(2, '--release')).toMatch(/^0 .* no longer holds/);
    }
  }, 300_000);

  test.each([
    [3, 1],
    [1, 3],
  ])(
    'node%i does not get the lock while the exporter of node%i, of the other release, is silent',
    async (id, silentId) => {
      getExporter(silentId).process.kill('SIGSTOP');
      try {
        expect(await runMayReboot(id)).toMatch(
          new RegExp(`^1 .*not responding on node${silentId}`),
        );
      } finally {
        getExporter(silentId).process.kill('SIGCONT');
      }
      await expect.poll(() => runMayReboot(id, '--dry-run'), WAIT).toMatch(/^0 /);
    },
  );

  test('every page locates a failed link, which takes the reports of the other nodes', async () => {
    for (const id of [2, 3]) {
      lab.setLink(id, 1, 'down');
      await expect
        .poll(
          async () =>
            (await readOnAllNodes('/')).map((page) =>
              page.toLowerCase().includes(`link 1 of node${id} is down`),
            ),
          WAIT,
        )
        .toEqual([true, true, true, true]);
      lab.setLink(id, 1, 'up');
    }
  }, 300_000);

  test.each([
    ['the older exporters learn of an incident from the current ones', [3, 4], 2],
    ['the current exporters learn of an incident from the older ones', [1, 2], 3],
  ])(
    '%s',
    async (_, stoppedIds, isolatedId) => {
      const others = NODE_IDS.filter((id) => id !== isolatedId);
      for (const id of stoppedIds) await getExporter(id).stop('SIGTERM');
      lab.partition(others, [isolatedId]);
      await lab.waitForMembership(others[0] as number, others);
      lab.heal();
      await lab.waitForMembership(1, NODE_IDS);
      for (const id of stoppedIds) {
        const options = createOptionsWithStateDir(lab, id);
        exporters[id - 1] = new Exporter(lab, id, options, [], getRelease(id));
      }
      for (const id of stoppedIds) await getExporter(id).scrapeUntil(seesAllPeers(lab));
      await expect.poll(() => countFailures(isolatedId), WAIT).toEqual([1, 1, 1, 1]);
    },
    300_000,
  );
});
