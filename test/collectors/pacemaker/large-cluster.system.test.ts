// @module-tag soak/timing

import { afterAll, beforeAll, expect, test } from 'vitest';
import type { RebootAnswer } from '../../../exporter/model/reboot.ts';
import {
  createOptionsWithStateDir,
  EXPORTER_PATH,
  Exporter,
} from '../../lab/exporter.ts';
import { Lab } from '../../lab/lab.ts';
import { Pacemaker } from '../../lab/pacemaker.ts';
import { pollUntil, readProcFile } from '../../lab/processes.ts';
import { startPacemakerHelper } from '../../lab/services.ts';
import { buildLargeCib } from '../../support/large-cib.ts';

const RESOURCE_COUNT = 300;

let lab: Lab;
let exporters: Exporter[];
beforeAll(async () => {
  lab = await Lab.up({
    nodes: 3,
    configure: (text) => text.replace('version: 2', '$&\n  token: 10000'),
  });
  // All nodes share one machine, whose load must neither slow Pacemaker nor come from monitors.
  const options = {
    'load-threshold': '10000%',
    'node-action-limit': 8,
    'dc-deadtime': '5s',
  };
  const pairs = Object.entries(options).map(
    ([name, value]) => `<nvpair id="${name}" name="${name}" value="${value}"/>`,
  );
  const cib = buildLargeCib({ resourceCount: RESOURCE_COUNT })
    .replace(/<status>.*<\/status>/s, '<status/>')
    .replace('</cluster_property_set>', `${pairs.join('')}$&`)
    .replaceAll('interval="10s"', 'interval="1h"');
  for (const { nodeid } of lab.nodes) new Pacemaker(lab, nodeid, cib);
  const countMonitors = async (): Promise<number> =>
    (await lab.exec(1, 'cibadmin', ['--query'])).stdout.match(
      /op-status="0" interval="3600000"/g,
    )?.length ?? 0;
  const areRunning = async () => (await countMonitors()) === RESOURCE_COUNT;
  expect(await pollUntil(areRunning, 500_000, 3_000)).toBe(true);
  await Promise.all(lab.nodes.map(({ nodeid }) => startPacemakerHelper(lab, nodeid)));
  exporters = await Exporter.startOnAllNodes(lab, createOptionsWithStateDir);
});
afterAll(() => lab?.down());

const readReasons = (nodeid: number): string =>
  readProcFile(`${lab.node(nodeid).runDir}/corosync-exporter/reasons.xml`);

test('a request proves the reboot of a cluster with 300 resources within a minute', async () => {
  for (const exporter of exporters)
    await exporter.scrapeUntil(({ body }) =>
      body.includes('pacemaker_failover_ready{'),
    );
  expect(readReasons(1)).toContain('<proof node="node1" state="deferred"');

  let result = { stdout: '', stderr: '' };
  let seconds = 0;
  // A busy machine can make Corosync's checks fail for a while. That starts no simulation.
  const ask = async (): Promise<string> => {
    const startedAt = performance.now();
    result = await lab.exec(1, 'env', [
      `STATE_DIRECTORY=${lab.node(1).stateDir}`,
      EXPORTER_PATH,
      'may-reboot',
      '--json',
    ]);
    seconds = (performance.now() - startedAt) / 1000;
    console.log(
      `after ${seconds.toFixed(1)} s: ${result.stderr}${result.stdout.slice(0, 300)}`,
    );
    return result.stdout;
  };
  await expect.poll(ask, { interval: 5_000 }).not.toContain('"harmful"');

  const answer: RebootAnswer = JSON.parse(result.stdout);
  expect(answer, answer.reason).toMatchObject({ yes: true, verdict: 'safe' });
  // Which of the simulations is running at each question depends on the timing.
  expect(result.stderr).toContain('Pacemaker is simulating');
  expect(seconds).toBeLessThan(60);
  const { stdout: status } = await lab.exec(1, 'crm_mon', ['--one-shot']);
  const local = [...status.matchAll(/(service\d+)\s.*Started node1/g)];
  expect(local.length).toBeGreaterThan(0);
  expect(
    answer.services?.map(({ name, effect }) => `${name} ${effect}`).sort(),
  ).toEqual(local.map(([, name]) => `${name} moves`).sort());
});
