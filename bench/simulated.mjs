// An exporter on a cluster that does not exist: simulated.mjs MAIN PORT NODES RESOURCES. MAIN is dist/exporter/main.js of the
// version to measure. Without nodes, express sends a constant text, which is the least that a scrape can cost.
import { mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { setFlagsFromString } from 'node:v8';
import express from 'express';

// As main.js does.
setFlagsFromString('--predictable');
const [main, ...numbers] = process.argv.slice(2);
const [port, nodes, resources] = numbers.map(Number);
const load = (path) => import(new URL(path, pathToFileURL(main)));
const ids = Array.from({ length: nodes }, (_, i) => i + 1);

const { createWebServer } = await load('web/server.js');
createWebServer(nodes > 0 ? await exporter() : constant()).listen(port);

function constant() {
  const text = 'corosync_up 1\n'.repeat(1_500);
  return express()
    .disable('etag')
    .get('/metrics', (_, response) => response.type('text').send(text));
}

async function exporter() {
  const { Cluster } = await load('cluster/cluster.js');
  const { createApp } = await load('web/app.js');
  const sources = resources > 0 ? [await pacemaker()] : [];
  const cluster = new Cluster({ corosync: await corosync(), sources, join: true });
  void cluster.watch();
  return createApp(cluster, port, { users: new Map(), headers: [] });
}

async function corosync() {
  const { createDemo, nodeKeys, setLink } = await load('demo/demo.js');
  const simulated = createDemo();
  // The demo has five nodes.
  for (const id of [4, 5])
    for (const key of Object.keys(nodeKeys(id)))
      simulated.configure({ [key]: undefined });
  simulated.groups.set('corosync-exporter', new Map(ids.map((id) => [id, 1])));
  for (const id of ids.slice(1)) {
    simulated.configure(nodeKeys(id));
    for (const link of [0, 1]) setLink(simulated, id, link, true);
    // The others repeat their views, or these would be forgotten.
    const view = JSON.stringify({ quorate: true, down: {}, notReady: [] });
    simulated.deliver(id, view);
    setInterval(() => simulated.deliver(id, view), 15_000);
  }
  simulated.join(ids);
  return simulated;
}

/** It reads the files that pacemaker-status would write. */
async function pacemaker() {
  const { answersIn } = await load('pacemaker/answers.js');
  const { Pacemaker } = await load('pacemaker/pacemaker.js');
  const folder = mkdtempSync(join(tmpdir(), 'answers-'));
  const write = (name, text) => writeFileSync(join(folder, name), `${text}<!-- 1 -->`);
  write('status.xml', statusOn(ids));
  // The prediction for version 0.5.0.
  write('failover.xml', statusOn(ids.slice(1)));
  for (const name of ['configuration', 'reasons', 'losses']) write(`${name}.xml`, '');
  const sign = () => writeFileSync(join(folder, 'alive'), '\n');
  sign();
  setInterval(sign, 15_000);
  return new Pacemaker(answersIn(folder));
}

function statusOn(online) {
  const node = (id) =>
    `<node name="node${id}" id="${id}" type="member" online="${online.includes(id)}" is_dc="${id === 2}"/>`;
  const resource = (_, i) =>
    `<resource id="service${i}" resource_agent="ocf:pacemaker:Dummy" role="Started" active="true" orphaned="false" blocked="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="1">
<node name="node${online[i % online.length]}" cached="true"/></resource>`;
  return `<pacemaker-result><summary><cluster_options stonith-enabled="false" no-quorum-policy="stop"/></summary>
<nodes>${ids.map(node).join('')}</nodes>
<resources>${Array.from({ length: resources }, resource).join('\n')}</resources></pacemaker-result>`;
}
