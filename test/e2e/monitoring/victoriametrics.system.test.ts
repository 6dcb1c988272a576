import { readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { findTextDefects } from '../../fault-injection/alert-text.ts';
import { Alertmanager, type DeliveredAlert } from '../../lab/alertmanager.ts';
import { Exporter } from '../../lab/exporter.ts';
import { Lab } from '../../lab/lab.ts';
import { collectOutput, PIPED_SPAWN_OPTIONS } from '../../lab/processes.ts';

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

test('vmalert notifies a loss of quorum with the shipped rules', async () => {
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
  await expect.poll(findAlert).toBeDefined();
  const alert = findAlert() as DeliveredAlert;
  expect(alert.annotations.summary).toBe('production: quorum lost');
  expect(alert.annotations.description).toMatch(
    / Cause: .+\. Next step, on node\d: \S/,
  );
  expect(findTextDefects(alert)).toEqual([]);
});
