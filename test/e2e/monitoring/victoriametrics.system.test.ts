// @module-tag soak/integrations

import { readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { findTextDefects } from '../../fault-injection/alert-text.ts';
import { Alertmanager, type DeliveredAlert } from '../../lab/alertmanager.ts';
import { Exporter } from '../../lab/exporter.ts';
import { Lab } from '../../lab/lab.ts';
import {
  allowForDelay,
  collectOutput,
  PIPED_SPAWN_OPTIONS,
} from '../../lab/processes.ts';
import { readRules } from '../alerts/promtool.ts';

const ADDRESS = '127.0.0.1:8428';

let lab: Lab;
let errorLog = '';

beforeAll(async () => {
  lab = await Lab.up({ nodes: 3 });
  await Exporter.startOnAllNodes(lab);
  const config = join(lab.directory, 'victoriametrics.yml');
  const shipped = readFileSync('config/victoriametrics.yml', 'utf8');
  writeFileSync(config, shipped.replace('interval: 15s', 'interval: 5s'));
  const flags = [
    `-promscrape.config=${config}`,
    `-storageDataPath=${lab.directory}/victoria-metrics`,
    `-httpListenAddr=${ADDRESS}`,
    '-search.latencyOffset=5s',
    '-loggerLevel=ERROR',
  ];
  const server = lab.spawnOutside('victoria-metrics', flags, PIPED_SPAWN_OPTIONS);
  server.stderr?.on('data', (text) => {
    errorLog += text;
  });
});
afterAll(() => lab?.down());

/** Lists the targets as "node1 up". The list is empty until VictoriaMetrics responds. */
async function listTargets(): Promise<string[]> {
  const args = ['-sf', '--max-time', '10', `http://${ADDRESS}/api/v1/targets`];
  const { code, stdout } = await collectOutput(lab.spawnOutside('curl', args));
  const targets: readonly { labels: { instance: string }; health: string }[] =
    code === 0 ? JSON.parse(stdout).data.activeTargets : [];
  return targets.map(({ labels, health }) => `${labels.instance} ${health}`).sort();
}

test('VictoriaMetrics accepts the shipped configuration, and scrapes each node once', async () => {
  await expect.poll(listTargets).toEqual(['node1 up', 'node2 up', 'node3 up']);
  expect(errorLog).not.toContain('duplicate');
});

async function post(path: string, body: string): Promise<string> {
  const args = ['-s', '--data-binary', body, `http://${ADDRESS}/api/v1/${path}`];
  return (await collectOutput(lab.spawnOutside('curl', args))).stdout;
}

test('old losses of quorum raise no alert after a gap in the scrapes', async () => {
  // Older than any range of the rules, so that the next test does not see this cluster.
  const resumedAt = Math.floor(Date.now() / 1000) - 3 * 86_400;
  const lines = [];
  for (let second = -1800; second <= 120; second += 15)
    if (second < -1200 || second >= 0)
      for (const [cluster, losses] of [
        ['calm', 3],
        ['flapping', 3 + Math.max(0, second / 15)],
      ])
        for (const sample of [
          `up{cluster="${cluster}"} 1`,
          `corosync_up{cluster="${cluster}"} 1`,
          `corosync_quorum_losses_total{cluster="${cluster}"} ${losses}`,
          `corosync_quorum_transitions_total{cluster="${cluster}",to="inquorate"} ${losses}`,
          `corosync_quorum_quorate{cluster="${cluster}"} 1`,
        ])
          lines.push(`${sample} ${1000 * (resumedAt + second)}`);
  await post('import/prometheus', lines.join('\n'));
  const listClusters = async (query: string) => {
    const parameters = new URLSearchParams({
      query,
      time: `${resumedAt + 90}`,
      step: '5m',
      nocache: '1',
    });
    return JSON.parse(await post('query', `${parameters}`)).data.result.map(
      ({ metric }) => metric.cluster,
    );
  };
  await expect
    .poll(() => listClusters('{cluster=~"calm|flapping"}'), { interval: 1_000 })
    .toHaveLength(10);

  const firing = [];
  for (const { alert, expr } of readRules('config/alerts.yml'))
    for (const cluster of await listClusters(expr)) firing.push(`${alert} ${cluster}`);
  expect(firing).toEqual([
    'CorosyncQuorumFlapping flapping',
    'CorosyncQuorumInterrupted flapping',
  ]);
});

test('vmalert notifies a loss of quorum, and then the interruption', async () => {
  const alertmanager = new Alertmanager(lab);
  const flags = [
    `-rule=${resolve('config/alerts.yml')}`,
    `-datasource.url=http://${ADDRESS}`,
    '-notifier.url=http://127.0.0.1:9093',
    '-evaluationInterval=5s',
    '-httpListenAddr=127.0.0.1:8880',
  ];
  lab.spawnOutside('vmalert', flags, { stdio: 'ignore' });
  lab.partition([1], [2], [3]);

  const findAlert = () => alertmanager.findDelivery('CorosyncQuorumLost');
  await expect.poll(findAlert, { timeout: allowForDelay(45) }).toBeDefined();
  const alert = findAlert() as DeliveredAlert;
  expect(alert.annotations.summary).toBe('production: quorum lost');
  expect(alert.annotations.description).toMatch(
    / Cause: .+\. Next step, on node\d: \S/,
  );
  expect(findTextDefects(alert)).toEqual([]);

  lab.heal();
  await expect
    .poll(() => alertmanager.findDelivery('CorosyncQuorumInterrupted')?.annotations)
    .toMatchObject({ summary: 'production: each node has lost quorum' });
});
