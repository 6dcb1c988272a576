import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { Exporter } from '../lab/exporter.ts';
import { Lab } from '../lab/lab.ts';
import { Prometheus } from '../lab/prometheus.ts';

let lab: Lab;
let prometheus: Prometheus;
/** What somebody's telephone has received. */
let messages = '';
const phone = `require('http').createServer((request, response) => {
  request.pipe(process.stdout, { end: false });
  request.on('end', () => response.end());
}).listen(9099, '127.0.0.1')`;

beforeAll(async () => {
  lab = await Lab.up({ nodes: 3 });
  await Exporter.onAll(lab);
  const config = join(lab.folder, 'alertmanager.yml');
  const example = /# (webhook_configs: .* url: )'.*'/;
  writeFileSync(
    config,
    readFileSync('config/alertmanager.yml', 'utf8').replace(
      example,
      "$1'http://127.0.0.1:9099'",
    ),
  );
  lab.spawnOutside('node', ['-e', phone]).stdout?.on('data', (data) => {
    messages += data;
  });
  const flags = [
    `--config.file=${config}`,
    `--storage.path=${lab.folder}/alertmanager`,
    '--web.listen-address=127.0.0.1:9093',
    '--cluster.listen-address=',
  ];
  lab.spawnOutside('prometheus-alertmanager', flags, { stdio: 'ignore' });
  prometheus = new Prometheus(lab, { interval: '5s' });
});
afterAll(() => lab?.down());

const received = () => messages;

test('the test in the manual goes all the way, from the nodes to somebody', async () => {
  await expect.poll(() => prometheus.query('corosync_up')).toHaveLength(3);
  const manual = readFileSync('docs/install.md', 'utf8');
  const [, rule = ''] = /alerts-test.yml <<'END'\n(.*?) {4}END/s.exec(manual) ?? [];
  const folder = readdirSync(lab.folder).find((name) => name.startsWith('prometheus-'));
  writeFileSync(join(lab.folder, `${folder}`, 'alerts-test.yml'), rule);
  prometheus.process.kill('SIGHUP');
  await expect
    .poll(received, { timeout: 120_000 })
    .toContain('"summary":"test: 3 nodes answer"');
});

test('a loss of quorum reaches somebody', async () => {
  lab.partition([1], [2], [3]);
  await expect
    .poll(received, { timeout: 180_000 })
    .toMatch(/"summary":"production: node\d has no quorum"/);
});
