// @module-tag soak/history

import { setTimeout as sleep } from 'node:timers/promises';
import { afterEach, describe, expect, test } from 'vitest';
import type {
  HistoryJsonV1,
  IncidentJsonV1,
} from '../../exporter/http/api/history-v1.ts';
import {
  bootNodes,
  type ClusterStack,
  type ClusterStackOptions,
  cutPower,
  startClusterStack,
} from '../lab/cluster-stack.ts';
import {
  createOptionsWithStateDir,
  EXPORTER_PATH,
  Exporter,
  isUp,
} from '../lab/exporter.ts';
import { Lab } from '../lab/lab.ts';
import { LATEST_RELEASE } from '../support/releases.ts';
import { readHistoryFile, waitUntilRingIsStored } from './lab-history.ts';

// Cases in which it is easy to conclude more than was observed.

const ALL = [1, 2, 3];
const POLL = { interval: 2_000, timeout: 240_000 };
let lab: Lab;
let site: ClusterStack;
afterEach(() => lab.down());

async function start(options?: ClusterStackOptions): Promise<void> {
  lab = await Lab.up({ nodes: 3, links: 2 });
  site = await startClusterStack(lab, options);
  await waitUntilRingIsStored(lab, ALL, ALL);
}
const getExporter = (id: number) => site.exporters[id - 1] as Exporter;
async function readIncidents(id: number): Promise<readonly IncidentJsonV1[]> {
  const { body } = await getExporter(id).scrape('/api/v1/history');
  return (JSON.parse(body) as HistoryJsonV1).incidents;
}
const readText = async (id: number) => JSON.stringify(await readIncidents(id));
const waitForText = (id: number, text: string | RegExp) =>
  expect.poll(() => readText(id), POLL).toMatch(text);
async function shutDown(id: number): Promise<void> {
  await getExporter(id).stop('SIGTERM');
  await lab.node(id).stop();
}

test('a read-only or full disk is reported, and its repair needs no restart', async () => {
  lab = await Lab.up({ nodes: 1 });
  const mount = 'mount -t tmpfs -o ro,size=64k tmpfs "$STATE_DIRECTORY"; exec "$@"';
  const exporter = new Exporter(lab, 1, createOptionsWithStateDir(lab, 1), [
    'sh',
    '-ec',
    mount,
    'sh',
  ]);
  const { stateDir } = lab.node(1);
  const run = async (command: string) =>
    (
      await lab.exec(1, 'nsenter', [
        '-m',
        '-t',
        `${exporter.process.pid}`,
        'sh',
        '-c',
        `STATE_DIRECTORY=${stateDir} ${command}`,
      ])
    ).stdout;
  const waitForSuccess = (value: number) =>
    expect
      .poll(async () => (await exporter.scrape()).body, POLL)
      .toContain(`collector_success{collector="history"} ${value}`);
  await exporter.scrapeUntil(isUp);
  await waitForSuccess(0);
  expect(await run(`${EXPORTER_PATH} doctor`)).toMatch(/FAIL .* history .*\n.*EROFS/);
  await run(`mount -o remount,rw ${stateDir}; cat /dev/zero >${stateDir}/ballast`);
  await expect.poll(() => run(`${EXPORTER_PATH} history`), POLL).toContain('ENOSPC');
  expect(await run(`${EXPORTER_PATH} doctor`)).toMatch(/FAIL .* history .*\n.*ENOSPC/);
  await run(`rm ${stateDir}/ballast`);
  await waitForSuccess(1);
  expect(await run(`cat ${stateDir}/story`)).toContain('"members":[1]');
});

describe('on a real cluster', { timeout: 1_800_000 }, () => {
  test('a node that boots while cut off is dated at its isolation, and adds no downtime', async () => {
    await start({
      pacemaker: true,
      releases: ['current', LATEST_RELEASE, 'current'],
    });
    lab.partition([1, 2], [3]);
    await waitUntilRingIsStored(lab, [3], [3]);
    const isolatedAt = Date.now();
    await sleep(180_000);
    await cutPower(site, 3);
    await bootNodes(site, 3);
    await waitForText(3, 'node3 has no quorum');
    await expect
      .poll(async () => (await getExporter(3).scrape()).body, POLL)
      .toMatch(/^pacemaker_up 1$/m);
    await sleep(20_000);
    lab.heal();
    await waitForText(1, 'node3 has no quorum');
    await site.run(1, 'crm_resource --move --resource web --node node2');
    for (const id of ALL) {
      await waitForText(id, 'nginx started on node2');
      const downtimes = (await readIncidents(id)).flatMap((each) => each.downtimes);
      expect(
        downtimes.filter(({ service, seconds }) => service === 'web' && seconds > 20),
      ).toEqual([]);
    }
    for (const id of [1, 3]) {
      const entries = (await readIncidents(id))
        .flatMap(({ events }) => events)
        .filter(({ text }) => text.includes('isolated'));
      expect(
        entries.map(({ time }) => Math.abs(Date.parse(time) - isolatedAt) < 10_000),
      ).toEqual([true]);
    }
  });

  test('nodes that restart in turn without quorum have not stopped the cluster', async () => {
    await start();
    for (const id of [3, 2]) await shutDown(id);
    lab.partition([1], [2], [3]);
    await bootNodes(site, 2);
    await waitUntilRingIsStored(lab, [2], [2]);
    await shutDown(1);
    lab.heal();
    await bootNodes(site, 1, 3);
    for (const id of ALL) {
      await waitForText(id, /Corosync stopped on[^"]* node1/);
      await expect
        .poll(() => readText(id), POLL)
        .not.toMatch(/cluster was stopped|all 3/i);
    }
  });

  test('a spare that stays off does not make a cluster stopped, and keeps its name when removed', async () => {
    await start();
    await expect.poll(() => readHistoryFile(lab, 1), POLL).toContain('"3":"node3"');
    for (const id of [3, 2, 1]) await shutDown(id);
    await bootNodes(site, 1, 2);
    await waitForText(1, 'node1 and node2 joined');
    const { body } = await getExporter(1).scrape('/api/v1/status');
    expect(body).toContain('Corosync stopped on node3');
    expect(body).not.toContain('cluster was stopped');
    await shutDown(1);
    lab.node(1).configure((text) => text.replace(/node \{\s+nodeid: 3[^}]*\}/, ''));
    await bootNodes(site, 1);
    await getExporter(1).scrapeUntil(isUp);
    expect(await readText(1)).toMatch(/Corosync stopped on[^"]* node3/);
  });

  test('a Corosync that exits over an outdated file is not called a shutdown', async () => {
    await start();
    await shutDown(3);
    for (const id of ALL)
      lab
        .node(id)
        .configure((text) =>
          text.replace('totem {', `totem {\n  config_version: ${id === 3 ? 1 : 2}`),
        );
    await site.run(1, 'corosync-cfgtool -R');
    lab.partition([1, 2], [3]);
    await bootNodes(site, 3);
    await waitUntilRingIsStored(lab, [3], [3]);
    lab.heal();
    await expect.poll(() => lab.node(3).pid, POLL).toBeUndefined();
    await lab.waitForMembership(1, [1, 2]);
    await waitForText(3, 'Cannot connect to Corosync');
    for (const id of ALL)
      expect(await readText(id)).not.toContain('node3 was shut down');
  });

  test('a link that flaps for all nodes is one entry, also in a mixed cluster', async () => {
    await start({ releases: ['current', LATEST_RELEASE, 'current'] });
    const readAlerts = async (id: number) =>
      (await readIncidents(id))
        .flatMap(({ events }) => events)
        .filter(({ text }) => text === 'Link 1 of node3 is unstable');
    const countCopies = () =>
      readHistoryFile(lab, 1).split('Link 1 of node3 is unstable').length - 1;
    for (let i = 0; i < 12 && countCopies() === 0; i += 1)
      for (const state of ['down', 'up'] as const) {
        lab.setLink(3, 1, state);
        await sleep(10_000);
      }
    await expect.poll(countCopies, POLL).toBeGreaterThanOrEqual(3);
    for (const id of [1, 3]) expect(await readAlerts(id)).toHaveLength(1);
  });
});
