// Runs the real daemon on a simulated Corosync: daemon.mjs MAIN OPTIONS_JSON
// MAIN is dist/exporter/main.js. Only the Corosync client and the paths of the helpers' files
// are replaced. exporter-process.ts starts this file, and defines its options and messages.
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';

const PEER_GROUP = 'corosync-exporter';
const [main, optionsJson] = process.argv.slice(2);
const { directory, nodeCount, localId, earlierRingCount, args } =
  JSON.parse(optionsJson);
const runDirectory = join(directory, 'run');
const procDrbd = join(directory, 'proc-drbd');
const nodeIds = Array.from({ length: nodeCount }, (_, i) => i + 1);
const load = (path) => import(new URL(`${path}.js`, pathToFileURL(main)));

const demo = await load('demo/scenario');
const corosync = demo.createDemoCorosync();
const client = (await load('monitor/native-client')).nativeCorosyncClient;
await redirectHelperFiles();
for (const name of Object.keys(client))
  if (corosync[name]) client[name] = corosync[name].bind(corosync);
configureCluster();

const deliver = corosync.deliver.bind(corosync);
const listPeers = () => corosync.members.filter((id) => id !== localId);
corosync.deliver = (id, text, group = PEER_GROUP) => {
  deliver(id, text, group);
  if (group === PEER_GROUP) return;
  // The peers approve every reboot.
  const { question, reboot, dryRun } = JSON.parse(text);
  const approval = JSON.stringify({ question: dryRun ?? question, reason: '' });
  if (reboot || dryRun) for (const peer of listPeers()) deliver(peer, approval, group);
};
sendPeerMessages();
setInterval(sendPeerMessages, 15_000);

process.on('disconnect', () => process.exit());
process.on('message', (command) => {
  if (command.members) corosync.join(command.members);
  if (command.corosyncDelayMs !== undefined) corosync.delayMs = command.corosyncDelayMs;
  if (command.cmapKeys) corosync.configure(command.cmapKeys);
  // Unlike a signal, this lets --cpu-prof write its file.
  if (command.exit) process.exit();
  process.send([]);
});
process.argv.splice(1, Infinity, main, ...args);
await load('main');
process.send([]);

function sendPeerMessages() {
  const healthy = { quorate: true, down: {}, notReady: [] };
  for (const id of listPeers()) deliver(id, JSON.stringify(healthy));
}

function configureCluster() {
  corosync.localId = localId;
  // The demo has five nodes.
  for (const id of [4, 5])
    for (const key of Object.keys(demo.buildDemoNodeCmapKeys(id)))
      corosync.configure({ [key]: undefined });
  corosync.groups.set(PEER_GROUP, new Map(nodeIds.map((id) => [id, 1])));
  for (const id of nodeIds) {
    corosync.configure(demo.buildDemoNodeCmapKeys(id));
    if (id !== localId)
      for (const link of [0, 1]) demo.setSimulatedLinkState(corosync, id, link, true);
  }
  for (let i = 0; i < earlierRingCount; i++) corosync.announceMembers([]);
  corosync.join(nodeIds);
}

async function redirectHelperFiles() {
  const { createStatusFileReader } = await load(
    'collectors/pacemaker/reading/helper-client',
  );
  const { PacemakerStatusReader } = await load('collectors/pacemaker/reading/reader');
  const { WITHOUT_SBD } = await load('demo/simulated-pacemaker');
  const { ProxmoxHaStatusReader } = await load('collectors/proxmox/reader');
  const { DrbdStatusReader } = await load('collectors/drbd/reader');
  const factories = {
    pacemaker: ({ onChange, shownAttributes }) =>
      new PacemakerStatusReader(
        createStatusFileReader(runDirectory, onChange, shownAttributes),
        undefined,
        undefined,
        () => WITHOUT_SBD,
      ),
    proxmox: ({ onChange }) =>
      new ProxmoxHaStatusReader(join(runDirectory, 'proxmox'), onChange),
    drbd: ({ onChange }) =>
      new DrbdStatusReader(join(runDirectory, 'drbd'), procDrbd, onChange),
  };
  for (const collector of (await load('collectors/index')).collectors)
    if (collector.name in factories) collector.createReader = factories[collector.name];
}
