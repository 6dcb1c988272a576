import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { allowForDelay } from '../lab/processes.ts';
import { AdministeredCluster } from './administered-cluster.ts';
import { SHORT_SEQUENCE, sequences } from './operations.ts';

// Runs each operation on a cluster without exporters and on one with them, and compares both.

/** Corosync looks at the tracked statistics every 1.5 seconds. */
const STATS_INTERVAL_MS = 1600;
/** Corosync and Pacemaker can each need half a minute for a change of the membership. */
const SETTLE_TIMEOUT_MS = allowForDelay(60);

for (const [name, operations] of Object.entries(sequences))
  describe(name, { tags: name === SHORT_SEQUENCE ? [] : 'soak/harm' }, () => {
    const clusters: AdministeredCluster[] = [];
    beforeAll(async () => {
      for (const hasExporters of [false, true])
        clusters.push(await AdministeredCluster.up(hasExporters));
      await clusters[1]?.waitForExporters();
    });
    afterAll(() => Promise.all(clusters.map(({ lab }) => lab.down())));

    const listCrashes = () => clusters.map((cluster) => cluster.listCrashes());

    /** Observes both clusters until they agree on the effect, or Corosync has crashed. */
    async function observeEffect(shows: RegExp) {
      for (const deadline = Date.now() + SETTLE_TIMEOUT_MS; ; await sleep(500)) {
        const views = await Promise.all(clusters.map((cluster) => cluster.observe()));
        const [without, withExporters] = views.map((lines) => lines?.join('\n') ?? '');
        const agree = without === withExporters && shows.test(without ?? '');
        if (agree || Date.now() > deadline || listCrashes().flat().length > 0)
          return { without, withExporters };
      }
    }

    test.for(operations)('$title', async ({ actions, shows }) => {
      await Promise.all(
        clusters.map(async (cluster) => {
          cluster.beginOperation();
          for (const act of actions) await act(cluster);
        }),
      );
      await sleep(STATS_INTERVAL_MS);
      expect(listCrashes()).toEqual([[], []]);
      await clusters[1]?.waitForExporters();
      const { without, withExporters } = await observeEffect(shows);
      expect(listCrashes()).toEqual([[], []]);
      expect(without).toMatch(shows);
      expect(withExporters).toBe(without);
    });
  });
