// Runs an exporter on a simulated cluster: simulated-exporter.mjs MAIN PORT NODES RESOURCES
// MAIN is dist/exporter/main.js of the version to measure. With 0 nodes, Express sends a
// constant response, which shows the minimum cost of a scrape.
import { existsSync, mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { setFlagsFromString } from 'node:v8';
import express from 'express';
import { loadLegacyModules } from './legacy-modules.mjs';

// main.js sets the same flag.
setFlagsFromString('--predictable');
const [main, ...numbers] = process.argv.slice(2);
const [port, nodeCount, resourceCount] = numbers.map(Number);
const nodeIds = Array.from({ length: nodeCount }, (_, i) => i + 1);
const load = (path) => import(new URL(path, pathToFileURL(main)));

const isLegacy = !existsSync(join(main, '../monitor'));
const modules = await (isLegacy ? loadLegacyModules(load) : loadModules());
modules
  .createWebServer(nodeCount > 0 ? await createExporterApp() : createConstantApp())
  .listen(port);

async function loadModules() {
  const { ClusterMonitor } = await load('monitor/cluster-monitor.js');
  const { createStatusFileReader } = await load(
    'collectors/pacemaker/helper-client.js',
  );
  const { PacemakerStatusReader } = await load('collectors/pacemaker/reader.js');
  return {
    ...(await load('demo/scenario.js')),
    ...(await load('http/server.js')),
    ...(await load('http/app.js')),
    createPacemakerReader: (directory) =>
      new PacemakerStatusReader(createStatusFileReader(directory)),
    createClusterMonitor: (corosync, readers) =>
      new ClusterMonitor({ corosync, readers, joinsGroups: true }),
  };
}

function createConstantApp() {
  const text = 'corosync_up 1\n'.repeat(1_500);
  return express()
    .disable('etag')
    .get('/metrics', (_, response) => response.type('text').send(text));
}

function createExporterApp() {
  const readers =
    resourceCount > 0 ? [modules.createPacemakerReader(writeHelperFiles())] : [];
  const monitor = modules.createClusterMonitor(simulateCorosync(), readers);
  void monitor.watch();
  return modules.createExpressApp(monitor, { port, users: new Map(), headers: [] });
}

function simulateCorosync() {
  const { createDemoCorosync, buildDemoNodeCmapKeys, setSimulatedLinkState } = modules;
  const corosync = createDemoCorosync();
  // The demo has five nodes.
  for (const id of [4, 5])
    for (const key of Object.keys(buildDemoNodeCmapKeys(id)))
      corosync.configure({ [key]: undefined });
  corosync.groups.set('corosync-exporter', new Map(nodeIds.map((id) => [id, 1])));
  for (const id of nodeIds.slice(1)) {
    corosync.configure(buildDemoNodeCmapKeys(id));
    for (const link of [0, 1]) setSimulatedLinkState(corosync, id, link, true);
    // The peers repeat their reports, which would otherwise expire.
    const report = JSON.stringify({ quorate: true, down: {}, notReady: [] });
    corosync.deliver(id, report);
    setInterval(() => corosync.deliver(id, report), 15_000);
  }
  corosync.join(nodeIds);
  return corosync;
}

/** Writes the files that pacemaker-status would write, and returns their directory. */
function writeHelperFiles() {
  const directory = mkdtempSync(join(tmpdir(), 'helper-'));
  const write = (name, text) =>
    writeFileSync(join(directory, name), `${text}<!-- 1 -->`);
  write('status.xml', renderStatus(nodeIds));
  // Version 0.5.0 reads its prediction from this file.
  write('failover.xml', renderStatus(nodeIds.slice(1)));
  for (const name of ['configuration', 'reasons', 'losses']) write(`${name}.xml`, '');
  const writeHeartbeat = () => writeFileSync(join(directory, 'alive'), '\n');
  writeHeartbeat();
  setInterval(writeHeartbeat, 15_000);
  return directory;
}

function renderStatus(online) {
  const renderNode = (id) =>
    `<node name="node${id}" id="${id}" type="member" online="${online.includes(id)}" is_dc="${id === 2}"/>`;
  const renderResource = (_, i) =>
    `<resource id="service${i}" resource_agent="ocf:pacemaker:Dummy" role="Started" active="true" orphaned="false" blocked="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="1">
<node name="node${online[i % online.length]}" cached="true"/></resource>`;
  return `<pacemaker-result><summary><cluster_options stonith-enabled="false" no-quorum-policy="stop"/></summary>
<nodes>${nodeIds.map(renderNode).join('')}</nodes>
<resources>${Array.from({ length: resourceCount }, renderResource).join('\n')}</resources></pacemaker-result>`;
}
