import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { Exporter, type Scrape } from '../../lab/exporter.ts';
import { Lab } from '../../lab/lab.ts';
import { getLinkAddress } from '../../lab/network.ts';
import { allowForDelay } from '../../lab/processes.ts';
import { Prometheus } from '../../lab/prometheus.ts';

let lab: Lab;
let exporters: Exporter[];
const getExporter = (nodeid: number) => exporters[nodeid - 1] as Exporter;
beforeAll(async () => {
  lab = await Lab.up({ nodes: 3, links: 2 });
  exporters = await Exporter.startOnAllNodes(lab);
});
afterAll(() => lab?.down());

/** Edits corosync.conf on one node, or on all. */
function edit(change: (text: string) => string, nodes = lab.nodes): void {
  for (const node of nodes) node.configure(change);
}

const reload = (nodeid: number) => lab.exec(nodeid, 'corosync-cfgtool', ['-R']);

test('the configuration hash differs between nodes until their files are equal again', async () => {
  const hashes = async () => {
    const scrapes = await Promise.all(exporters.map((exporter) => exporter.scrape()));
    return new Set(
      scrapes.map(({ value }) => value('corosync_config_hash') ?? 'unknown'),
    ).size;
  };
  const setVersion = (text: string) =>
    text.replace('version: 2', 'version: 2\n  config_version: 5');
  await expect.poll(hashes).toBe(1);
  edit(setVersion, [lab.node(2)]);
  await reload(2);
  await getExporter(2).scrapeUntil(
    ({ value }) => value('corosync_config_version') === 5,
  );
  await expect.poll(hashes).toBe(2);
  edit(setVersion, [lab.node(1), lab.node(3)]);
  await reload(1);
  await expect.poll(hashes).toBe(1);
});

test.each([
  ['cannot read', 'nodelist {', 'nodelist'],
  ['cannot apply', 'crypto_cipher: none', 'crypto_cipher: aes256'],
])(
  'a file that Corosync %s is reported until a reload succeeds',
  async (_, right, wrong) => {
    edit((text) => text.replace(right, wrong), [lab.node(2)]);
    expect((await reload(2)).code).not.toBe(0);
    await getExporter(2).scrapeUntil(
      ({ value }) => value('corosync_config_reload_failed') === 1,
    );
    edit((text) => text.replace(wrong, right), [lab.node(2)]);
    expect((await reload(2)).code).toBe(0);
    await getExporter(2).scrapeUntil(
      ({ value }) => value('corosync_config_reload_failed') === 0,
    );
  },
);

test.each([
  ['one nodeid is missing', 'nodeid: 2', 'node_id: 2'],
  [
    'the address of a link is missing',
    /ring1_addr: (\S+)\.3\n/,
    'ring1_address: $1.3\n',
  ],
  [
    'a node is missing and a value is invalid',
    /\n {2}node \{\n {4}nodeid: 3[^}]*\}/,
    '\n  node {\n    ring0_addr: x\n  }',
  ],
])(
  'nodes, links and targets remain after a reload that is rejected because %s',
  async (_, right, wrong) => {
    const before = lab.nodes.map(({ configFile }) => readFileSync(configFile, 'utf8'));
    edit((text) => text.replace(right, wrong));
    expect((await reload(1)).code).not.toBe(0);
    const isIntact = ({ value, body }: Scrape) =>
      value('corosync_config_reload_failed') === 1 &&
      value('corosync_membership_members') === 3 &&
      body.match(/^corosync_membership_member\{.*\} 1$/gm)?.length === 3 &&
      body.match(/^corosync_link_connected\{.*\} 1$/gm)?.length === 4;
    await getExporter(1).scrapeUntil(isIntact);
    const targets = JSON.parse(
      (await getExporter(1).scrape('/http_sd?link=0')).body,
    ).flatMap((each: { targets: string[] }) => each.targets);
    expect(targets).toEqual(
      [1, 2, 3].map((nodeid) => `${getLinkAddress(nodeid, 0)}:15405`),
    );
    for (const [i, { configFile }] of lab.nodes.entries())
      writeFileSync(configFile, before[i] as string);
    expect((await reload(1)).code).toBe(0);
    await getExporter(1).scrapeUntil(
      ({ value }) => value('corosync_config_reload_failed') === 0,
    );
  },
);

test('a reload that is rejected for a new address names the address still in use', async () => {
  const [old, next] = [getLinkAddress(3, 1), getLinkAddress(33, 1)];
  edit((text) => text.replace(old, next));
  expect((await reload(1)).code).not.toBe(0);
  const readStatus = async () => (await getExporter(1).scrape('/api/v1/status')).body;
  await expect
    .poll(readStatus)
    .toContain(`still uses ${old} for node3 instead of ${next}`);
  edit((text) => text.replace(next, old));
  expect((await reload(1)).code).toBe(0);
  await expect.poll(readStatus).not.toContain('still uses');
});

test('the crypto_cipher label shows the configured cipher, or "default"', async () => {
  const key = randomBytes(1024);
  for (const { configFile } of lab.nodes)
    writeFileSync(join(dirname(configFile), 'authkey'), key, { mode: 0o400 });
  const plain = / {2}secauth: off\n {2}crypto_cipher: none\n {2}crypto_hash: none\n/;
  const none = '  secauth: off\n  crypto_cipher: none\n  crypto_hash: none\n';
  const aes = '  crypto_cipher: aes256\n  crypto_hash: sha256\n';
  const shows = (cipher: string) =>
    getExporter(1).scrapeUntil(({ body }) =>
      body.includes(`crypto_cipher="${cipher}"`),
    );
  await shows('none');
  edit((text) => text.replace(plain, aes));
  await reload(1);
  await shows('aes256');
  edit((text) => text.replace(aes, ''));
  await reload(1);
  await shows('default');
  edit((text) => text.replace('version: 2\n', `version: 2\n${none}`));
  await reload(1);
});

/** The dashboard queries that must have a result in a healthy cluster. */
const panels: string[] = [];
for (const name of ['cluster', 'clusters']) {
  JSON.parse(readFileSync(`dashboards/corosync-${name}.json`, 'utf8'), (key, value) => {
    const mayBeEmpty =
      /link_downs|_errors_total|qdevice|last_transition|last_loss|ALERTS|pacemaker/.test(
        value,
      );
    if (key === 'expr' && !mayBeEmpty) {
      panels.push(
        value
          .replaceAll('$cluster', 'production')
          .replaceAll('$__interval_ms', '60000')
          .replaceAll(/\$__(range|interval)/g, '1m'),
      );
    }
    return value;
  });
}

test('Prometheus discovers the cluster and a new node, and alerts after a restart with all nodes down', async () => {
  const options = { interval: '1s', refresh: '2s' };
  const prometheus = new Prometheus(lab, options);
  const targets = async () =>
    (await prometheus.query('up'))
      .map(({ labels, value }) => `${labels.instance} ${value}`)
      .sort();
  await expect.poll(targets).toEqual(['node1 1', 'node2 1', 'node3 1']);
  const emptyPanels = async () => {
    const results = await Promise.all(panels.map((panel) => prometheus.query(panel)));
    // An empty timeline has one row with a negative value.
    return panels.filter((_, i) => results[i]?.every(({ value }) => value < 0));
  };
  await expect.poll(emptyPanels).toEqual([]);

  const four = `  node {\n    nodeid: 4\n    name: node4\n    ring0_addr: ${getLinkAddress(4, 0)}\n    ring1_addr: ${getLinkAddress(4, 1)}\n  }\n`;
  edit((text) => text.replace('nodelist {\n', `nodelist {\n${four}`));
  await reload(1);
  await expect.poll(targets).toEqual(['node1 1', 'node2 1', 'node3 1', 'node4 0']);

  // These two nodes serve the service discovery.
  for (const nodeid of [1, 2]) await getExporter(nodeid).stop('SIGKILL');
  await expect.poll(targets).toEqual(['node1 0', 'node2 0', 'node3 1', 'node4 0']);

  await getExporter(3).stop('SIGKILL');
  prometheus.process.kill();
  await once(prometheus.process, 'exit');
  const restarted = new Prometheus(lab, options);
  await expect
    .poll(() => restarted.firing(), { timeout: allowForDelay(60) })
    .toContain('CorosyncSilent');
});
