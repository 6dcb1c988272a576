// @module-tag soak/history

import { setTimeout as sleep } from 'node:timers/promises';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import {
  bootNodes,
  type ClusterStack,
  cutPower,
  startClusterStack,
} from '../lab/cluster-stack.ts';
import type { Exporter } from '../lab/exporter.ts';
import { Lab } from '../lab/lab.ts';
import { dropIncomingPackets } from '../lab/link-faults.ts';
import { isFailure } from '../support/history-lines.ts';
import {
  EXCHANGE_TIMEOUT_MS,
  readDepartures,
  readEvents,
  readHistoryFile,
  readIncidentTitles,
  waitUntilRingIsStored,
} from './lab-history.ts';

// Scenarios whose point is the passing of real time.
describe('on a real cluster', { timeout: 1_800_000 }, () => {
  const ALL = [1, 2, 3];
  let lab: Lab;
  let site: ClusterStack;
  beforeEach(async () => {
    lab = await Lab.up({ nodes: 3, links: 2 });
    site = await startClusterStack(lab, { clocks: true });
    await waitUntilRingIsStored(lab, ALL, ALL);
  });
  afterEach(() => lab?.down());
  const getExporter = (nodeid: number) => site.exporters[nodeid - 1] as Exporter;
  const readFailures = async (nodeid: number) =>
    (await readDepartures(getExporter(nodeid))).filter(isFailure);

  test('an outage keeps its time and its worst fact, and one eight minutes later is another incident', async () => {
    lab.setLink(2, 1, 'down');
    await expect.poll(() => getExporter(1).logLines.join()).toContain('Link down');
    lab.setLink(2, 1, 'up');
    await getExporter(2).stop('SIGTERM');
    await lab.node(2).stop();
    await waitUntilRingIsStored(lab, [1, 3], [1, 3]);
    const failedAt = Date.now();
    await cutPower(site, 3);
    await waitUntilRingIsStored(lab, [1], [1]);
    const noticedAt = Date.now();
    await sleep(70_000);
    await bootNodes(site, 2);
    await expect
      .poll(() => readIncidentTitles(getExporter(2)), { timeout: EXCHANGE_TIMEOUT_MS })
      .toEqual(['node3 left unexpectedly, quorum lost']);
    const [failure] = await readFailures(2);
    expect(failure?.time).toBeGreaterThan(failedAt);
    expect(failure?.time).toBeLessThan(noticedAt + 5_000);
    // node1 has sent its old link events, which must not be logged as new.
    const events = await readEvents(getExporter(2));
    expect(
      events.some(({ text }) => /^Link 1 (from|between) .*node1.* down$/.test(text)),
    ).toBe(true);
    expect(
      getExporter(2).logLines.filter((line) => /Link down.*observer=node1/.test(line)),
    ).toEqual([]);

    await bootNodes(site, 3);
    await waitUntilRingIsStored(lab, ALL, ALL);
    await sleep(Math.max(90_000, failedAt + 8 * 60_000 - Date.now()));
    for (const id of [2, 3]) {
      await cutPower(site, id);
      await waitUntilRingIsStored(
        lab,
        [1],
        ALL.filter((other) => other !== id),
      );
      await bootNodes(site, id);
      await waitUntilRingIsStored(lab, ALL, ALL);
    }
    for (const id of ALL)
      await expect
        .poll(() => readIncidentTitles(getExporter(id)), {
          timeout: EXCHANGE_TIMEOUT_MS,
        })
        .toEqual([
          'node2 and node3 probably crashed or lost power one after another',
          'node3 probably crashed or lost power, quorum lost',
        ]);
  });

  test('both ends of a link date its failure alike, although one clock is 20 s ahead', async () => {
    lab.node(3).setClock(20_000);
    await sleep(2_000);
    lab.setLink(3, 1, 'down');
    for (const id of [1, 3]) {
      // The line of a link covers all of its reports that are less than 10 s apart.
      const readLines = async () =>
        (await readEvents(getExporter(id))).filter(({ text }) =>
          /^Link 1 .* down$/.test(text),
        );
      for (const observer of ALL.filter((other) => other !== id))
        await expect
          .poll(() => readHistoryFile(lab, id), { timeout: EXCHANGE_TIMEOUT_MS })
          .toMatch(new RegExp(`"kind":"links".*"from":\\{"id":${observer},`));
      expect(await readLines()).toHaveLength(1);
    }
  });

  test('after all nodes were isolated twice, the node that rejoins 20 s late is not blamed', async () => {
    for (let i = 0; i < 2; i += 1) {
      lab.partition([1], [2], [3]);
      for (const id of ALL) await waitUntilRingIsStored(lab, [id], [id]);
      lab.partition([1, 2], [3]);
      await waitUntilRingIsStored(lab, [1, 2], [1, 2]);
      await sleep(20_000);
      expect((await getExporter(1).scrape()).body).not.toContain(
        'check="CorosyncNodeVanished"',
      );
      lab.heal();
      await waitUntilRingIsStored(lab, ALL, ALL);
    }
    for (const id of ALL) {
      await expect
        .poll(() => readIncidentTitles(getExporter(id)), {
          timeout: EXCHANGE_TIMEOUT_MS,
        })
        .toEqual([expect.stringMatching(/^Quorum lost/)]);
      expect(await readFailures(id)).toEqual([]);
    }
  });

  test('packet loss on one link is an incident on every node', async () => {
    await dropIncomingPackets(lab, { nodeid: 2, link: 1 }, 10);
    for (const id of ALL)
      await expect
        .poll(() => readIncidentTitles(getExporter(id)), {
          timeout: EXCHANGE_TIMEOUT_MS,
        })
        .toContainEqual(expect.stringMatching(/unstable/));
  });
});
