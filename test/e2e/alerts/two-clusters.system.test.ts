// @module-tag soak/integrations

import { afterAll, beforeAll, expect, test } from 'vitest';
import { Alertmanager } from '../../lab/alertmanager.ts';
import { createOptionsWithStateDir, Exporter } from '../../lab/exporter.ts';
import { Lab } from '../../lab/lab.ts';
import { runMayRebootOnNode } from '../../lab/may-reboot.ts';
import { allowForDelay, pollUntil } from '../../lab/processes.ts';
import { Prometheus } from '../../lab/prometheus.ts';
import { ruleFiles } from '../../support/rule-files.ts';
import { expectFiring, parseExposition, type Series } from './promtool.ts';

// Tests the rules on what the exporters of two real clusters serve, while node3 holds the reboot
// lock. Each cluster has its own job, and `instance` is host:port.

const CLUSTERS = { berlin: [1, 2, 3], munich: [4, 5, 6] };
const LOCK = 'corosync_exporter_reboot_lock_expiry_timestamp_seconds';

let lab: Lab;
const expositions = new Map<number, string>();

beforeAll(async () => {
  lab = await Lab.up({ nodes: 6 });
  await Promise.all(lab.nodes.map((node) => node.kill()));
  for (const [name, ids] of Object.entries(CLUSTERS)) {
    const others = new RegExp(` {2}node {\\s+nodeid: [^${ids.join('')}][^}]*}\n`, 'g');
    for (const id of ids) {
      lab
        .node(id)
        .configure((text) =>
          text.replace(others, '').replace('name: lab', `name: ${name}`),
        );
      await lab.node(id).start();
    }
    for (const id of ids) await lab.waitForMembership(id, ids);
  }
  const exporters = lab.nodes.map(
    ({ nodeid }) => new Exporter(lab, nodeid, createOptionsWithStateDir(lab, nodeid)),
  );
  const isApproved = async () => (await runMayRebootOnNode(lab, 3)).startsWith('0 ');
  expect(await pollUntil(isApproved, 300_000, 3_000)).toBe(true);
  for (const exporter of exporters) {
    const awaited = exporter.nodeid <= 3 ? `${LOCK}{` : 'corosync_quorum_quorate 1';
    const { body } = await exporter.scrapeUntil(({ body }) =>
      body.includes(`\n${awaited}`),
    );
    // A busy machine can make a check fail.
    expositions.set(
      exporter.nodeid,
      body.replace(/^corosync_(health|exporter_alert).*\n/gm, ''),
    );
  }
});
afterAll(() => lab?.down());

/** Returns the series of some nodes. Those in `silent` stop answering after two minutes. */
function scrape(
  ids: number[],
  labels: string,
  { silent = [] as number[], edit = (text: string) => text } = {},
): Series {
  return Object.fromEntries(
    ids.flatMap((id) =>
      Object.entries(
        parseExposition(edit(`${expositions.get(id)}`), `192.0.2.${id}:15405`, labels),
      ).map(([name, value]) => [
        name,
        (second: number) =>
          second < 120 || !silent.includes(id)
            ? value
            : name.startsWith('up{')
              ? 0
              : 'stale',
      ]),
    ),
  );
}

const BERLIN = 'job="ha-berlin",cluster="berlin"';
const MUNICH = 'job="ha-munich",cluster="munich"';

test('neither the rebooting holder of the lock nor a target of another exporter raises an alert', () => {
  const series = {
    ...scrape(CLUSTERS.berlin, BERLIN, { silent: [3] }),
    ...scrape(CLUSTERS.munich, MUNICH),
    [`up{${BERLIN},instance="192.0.2.1:9100"}`]: 0,
    'up{job="node",instance="db:9100"}': 0,
  };
  expectFiring(ruleFiles, series, {}, 10);
});

test('a holder that stays silent for ten minutes is reported, even if its lock lasts', () => {
  const series = scrape(CLUSTERS.berlin, BERLIN, { silent: [3] });
  expectFiring(ruleFiles, series, { CorosyncExporterDown: 1 }, 13);
});

test('the alerts about dead targets outlast the ranges of their rules', () => {
  const series = {
    ...scrape(CLUSTERS.berlin, BERLIN, { silent: [2] }),
    ...scrape(CLUSTERS.munich, MUNICH, { silent: CLUSTERS.munich }),
  };
  expectFiring(ruleFiles, series, { CorosyncExporterDown: 4, CorosyncSilent: 1 }, 70);
});

const useBerlinsName = (text: string) => text.replace('"munich"', '"berlin"');
const useBerlinsIds = (text: string) =>
  useBerlinsName(text).replace(/(?<=node_id=")\d/g, (id) => `${Number(id) - 3}`);
const useBerlinsNodes = (text: string) =>
  useBerlinsIds(text).replace(/(?<=node="node)\d/g, (id) => `${Number(id) - 3}`);

test.each([
  ['share the label', 'job="ha",cluster="eu"', undefined],
  ['lack the label, and have the same name', 'job="ha"', useBerlinsIds],
  ['differ only in their addresses', 'job="ha"', useBerlinsNodes],
])('two clusters that %s are reported', (_, labels, edit) => {
  const series = {
    ...scrape(CLUSTERS.berlin, labels),
    ...scrape(CLUSTERS.munich, labels, { edit }),
  };
  expectFiring(ruleFiles, series, { CorosyncClusterLabelAmbiguous: 1 });
});

test('a cluster that two jobs scrape is one cluster', () => {
  expectFiring(
    ruleFiles,
    { ...scrape(CLUSTERS.berlin, 'job="a"'), ...scrape(CLUSTERS.berlin, 'job="b"') },
    {},
  );
});

const createJob = (name: keyof typeof CLUSTERS, labels: object) => ({
  job_name: `ha-${name}`,
  static_configs: [{ targets: CLUSTERS[name].map((id) => `node${id}:15405`), labels }],
});

let alertmanager: Alertmanager;
let prometheus: Prometheus;

test('a crash under the lock and a loss of quorum in the other cluster are both notified', async () => {
  alertmanager = new Alertmanager(lab);
  prometheus = new Prometheus(lab, { interval: '5s' });
  await prometheus.setScrapeConfigs([
    createJob('berlin', { cluster: 'berlin' }),
    createJob('munich', {}),
  ]);
  await expect
    .poll(() => prometheus.query(`${LOCK}{cluster="berlin"}`))
    .toHaveLength(3);
  await lab.node(3).kill();
  lab.partition([1, 2, 3, 4], [5], [6]);

  const findSummary = (name: string) => () =>
    alertmanager.findDelivery(name)?.annotations.summary;
  await expect
    .poll(findSummary('CorosyncDown'), { timeout: allowForDelay(60) })
    .toBe('berlin: Corosync on node3 is not responding');
  expect(await prometheus.query(`${LOCK}{cluster="berlin"}`)).not.toEqual([]);
  await expect
    .poll(findSummary('CorosyncQuorumLost'), { timeout: allowForDelay(60) })
    .toBe('quorum lost');
});

test('a shared label is notified', async () => {
  const labels = { cluster: 'berlin' };
  await prometheus.setScrapeConfigs([
    createJob('berlin', labels),
    createJob('munich', labels),
  ]);
  await expect
    .poll(
      () =>
        alertmanager.findDelivery('CorosyncClusterLabelAmbiguous')?.annotations.summary,
      { timeout: 500_000 },
    )
    .toBe('berlin: several clusters share this label');
});
