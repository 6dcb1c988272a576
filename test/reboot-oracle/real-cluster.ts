// Reboots a node of a real cluster, to confirm a case: real-cluster.ts CASE.xml:NODE_ID ...
// For each case, it prints the answer of may-reboot and what the reboot then did, with the
// keys of the oracle, and how both differ from the result of compare.py. It needs root and a
// build, and a package mirror for remote nodes and bundles.
import { type ChildProcess, execFileSync } from 'node:child_process';
import {
  cpSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { InterruptedService } from '../../exporter/model/reboot.ts';
import { createOptionsWithStateDir, Exporter } from '../lab/exporter.ts';
import { Lab } from '../lab/lab.ts';
import { listNamespaceProcesses } from '../lab/network.ts';
import { pollUntil, readProcFile, sendSignal } from '../lab/processes.ts';
import {
  addExternalQdevice,
  startExternalQnetd,
  startQdevice,
} from '../lab/qdevice.ts';
import {
  runMayRebootWithChecks,
  TRUST_THE_SCORES,
  writeOwnCheck,
} from '../lab/reboot-checks.ts';
import {
  createRemoteKeyDirectory,
  downloadPacemakerRemoted,
  getRemoteNodeRunDir,
  startRemoteNode,
} from '../lab/remote-node.ts';
import { startPacemakerHelper } from '../lab/services.ts';

/** An instance of a resource, as its agent has recorded it. */
interface Instance {
  readonly resource: string;
  /** The node's name. For a resource in a bundle, it is the host of the container. */
  readonly node: string;
  readonly role: string;
  /** The agent's state file. The connection to a remote node has none. */
  readonly file?: string;
}

/** What a reboot did, with the keys of the oracle. Each list has resource IDs. */
interface RebootEffects {
  readonly hangs?: boolean;
  readonly stopped?: readonly string[];
  readonly duplicated?: readonly string[];
  readonly remains_down?: readonly string[];
  /** The resources that have moved, or have had a stop or a demotion on another node. */
  readonly interrupted?: readonly string[];
}

/** The answer of may-reboot for one node, and what its reboot does. */
interface RebootResult {
  readonly yes: boolean;
  readonly reason: string;
  /** The services that the answer announces. */
  readonly services?: readonly InterruptedService[] | undefined;
  /** The resource, node and role of each instance before the reboot. */
  readonly running: readonly (readonly string[])[];
  readonly truth: RebootEffects;
}

const REMOTE_NODE = 'remote1';
const SHUTDOWN_TIMEOUT_MS = 120_000;
const AGENT_PATHS = [
  'ocf/heartbeat/podman',
  'sbin/fence_lab',
  'sbin/fence_lab_sbd',
  'ocf/lab/Service',
  'ocf/lab/Database',
  'ocf/lab/Measure',
  'ocf/lab/pgsql',
];

// As in test/lab/pacemaker.ts, but with the mock agents.
const START_SCRIPT = `
  mkdir -p "$1"/lib/{cib,pengine,cores,blackbox} "$1/log" /run/crm
  chown -R hacluster:haclient "$1" /run/crm
  mount --bind "$1/lib" /var/lib/pacemaker
  mount --bind "$1/log" /var/log/pacemaker
  mount --bind "$3" /etc/pacemaker
  mount -t overlay overlay -o "lowerdir=$2/sbin:/usr/sbin" /usr/sbin
  mount -t overlay overlay -o "lowerdir=$2/ocf:/usr/lib/ocf/resource.d" /usr/lib/ocf/resource.d
  if [ -e /proc/sysrq-trigger ]; then mount --bind /dev/null /proc/sysrq-trigger; fi
  exec setpriv --bounding-set -sys_boot -- pacemakerd -f`;

const INITIAL_CIB = `<cib crm_feature_set="3.16.0" validate-with="pacemaker-3.7" epoch="1" num_updates="0" admin_epoch="0">
<configuration><crm_config><cluster_property_set id="options"><nvpair id="fencing" name="stonith-enabled" value="false"/>
<nvpair id="deadtime" name="dc-deadtime" value="5s"/></cluster_property_set></crm_config>
<nodes/><resources/><constraints/></configuration><status/></cib>`;

async function runShell(lab: Lab, nodeid: number, command: string): Promise<string> {
  const { stdout, stderr } = await lab.exec(nodeid, 'bash', ['-c', command]);
  return (stdout + stderr).trim();
}

function startPacemaker(lab: Lab, nodeid: number): ChildProcess {
  const directories = [`node${nodeid}/pacemaker`, 'agents'].map((each) =>
    join(lab.directory, each),
  );
  directories.push(createRemoteKeyDirectory(lab));
  return lab.spawn(nodeid, 'bash', ['-ec', START_SCRIPT, 'pacemaker', ...directories], {
    stdio: 'ignore',
  });
}

/** Lists the instances whose state files are in a /run directory, or in that of a container in it. */
function readStateFiles(runDir: string, node: string): Instance[] {
  if (!existsSync(runDir)) return [];
  return readdirSync(runDir).flatMap((name) => {
    const file = join(runDir, name);
    if (name.startsWith('container-')) return readStateFiles(file, node);
    const resource = /^mock-(.*)\.state$/.exec(name)?.[1];
    return resource ? [{ resource, node, file, role: readProcFile(file).trim() }] : [];
  });
}

/** Lists what runs according to the agents' state files and the open connections. Pacemaker is not asked. */
async function listInstances(lab: Lab): Promise<Instance[]> {
  const instances = readStateFiles(getRemoteNodeRunDir(lab), REMOTE_NODE);
  for (const { runDir, name, nodeid } of lab.nodes) {
    instances.push(...readStateFiles(runDir, name));
    if (await runShell(lab, nodeid, 'ss -Htn state established dport = :3121'))
      instances.push({ resource: REMOTE_NODE, node: name, role: 'started' });
  }
  return instances;
}

/** Lists the IDs of the resources that serve clients, in alphabetical order. */
function listServing(instances: readonly Instance[]): string[] {
  const serving = instances.filter(({ role }) => role !== 'replica');
  return [...new Set(serving.map(({ resource }) => resource))].sort();
}

/** Waits until this many nodes have joined Pacemaker, and the cluster remains idle. */
async function settle(lab: Lab, nodeid: number, memberCount: number): Promise<void> {
  const query = `timeout 10 cibadmin --query --xpath //node_state --no-children
    timeout 10 crmadmin --status "$(timeout 5 crmadmin --dc_lookup --quiet 2>&1)"`;
  let idleCount = 0;
  const isSettled = async (): Promise<boolean> => {
    const output = await runShell(lab, nodeid, query);
    const members = output.match(
      /<node_state(?=[^>]*crmd="online")(?=[^>]*join="member")/g,
    );
    idleCount =
      output.includes('S_IDLE') && members?.length === memberCount ? idleCount + 1 : 0;
    return idleCount >= 3;
  };
  if (await pollUntil(isSettled, 240_000, 1_000)) return;
  const status = await runShell(
    lab,
    nodeid,
    `${query}\ncrm_simulate --live-check --run`,
  );
  throw new Error(
    `The cluster does not settle with ${memberCount} members:\n${status}`,
  );
}

async function loadCase(lab: Lab, xml: string): Promise<void> {
  writeFileSync(
    join(lab.sharedMemory, 'case.xml'),
    /<configuration>.*<\/configuration>/s.exec(xml)?.[0] ?? '',
  );
  await settle(lab, 1, lab.nodes.length);
  await runShell(
    lab,
    1,
    'cibadmin --replace --scope configuration --xml-file /dev/shm/case.xml',
  );
  await settle(lab, 1, lab.nodes.length);
  for (const [, command, failing] of xml.matchAll(
    /<step>(.*?)<\/step>|<fail resource="(.*?)"/g,
  )) {
    if (command) await runShell(lab, 1, command);
    const [instance] = (await listInstances(lab))
      .filter(({ resource }) => resource === failing)
      .sort((a, b) => a.role.localeCompare(b.role));
    if (instance?.file) {
      rmSync(instance.file);
      // The monitors run every ten seconds.
      await sleep(11_000);
    }
    await settle(lab, 1, lab.nodes.length);
  }
}

/** Runs may-reboot, and repeats it while the helpers have not finished their simulations. */
async function askMayReboot(lab: Lab, nodeid: number): Promise<string> {
  await Promise.all(lab.nodes.map((node) => startPacemakerHelper(lab, node.nodeid)));
  const exporters = await Exporter.startOnAllNodes(lab, createOptionsWithStateDir);
  const hasPredicted = ({ runDir }: { runDir: string }) =>
    readProcFile(join(runDir, 'corosync-exporter/losses.xml')) !== '';
  await pollUntil(() => lab.nodes.every(hasPredicted), 120_000);
  // An exporter sends its prediction to the others when it is scraped.
  for (const exporter of [...exporters, ...exporters]) await exporter.scrape();
  // The mock agents keep their scores true.
  const resources = await runShell(lab, nodeid, 'cibadmin --query --scope resources');
  for (const [, id = ''] of resources.matchAll(/<primitive [^>]*?\bid="([^"]+)"/g))
    writeOwnCheck(lab, id, TRUST_THE_SCORES);
  const readGeneration = (runDir: string, name: string) =>
    /<!--.*-->\s*$/.exec(
      readProcFile(join(runDir, `corosync-exporter/${name}.xml`)),
    )?.[0];
  const isSimulationPending = (): boolean =>
    lab.nodes.some(
      ({ runDir }) =>
        readGeneration(runDir, 'status') !== readGeneration(runDir, 'reasons'),
    );
  let answer = '';
  const isFinal = async (): Promise<boolean> => {
    // While a simulation is pending, the refusal can name a problem that it would overrule.
    if (isSimulationPending()) return false;
    answer = (await runMayRebootWithChecks(lab, nodeid, ['--json'])).stdout;
    if (isSimulationPending()) return false;
    return !/Try again|still running|respond|no exporter reports/.test(answer);
  };
  await pollUntil(isFinal, 60_000, 1_500);
  return answer;
}

async function reboot(
  lab: Lab,
  nodeid: number,
  pacemaker: ChildProcess,
  hasQdevice: boolean,
): Promise<RebootEffects> {
  const node = lab.node(nodeid);
  const otherId = nodeid === 1 ? 2 : 1;
  const instances = await listInstances(lab);
  const before = listServing(instances);
  const stopLog = join(lab.sharedMemory, 'mock-stops');
  writeFileSync(stopLog, '');
  const listServingNow = async () => listServing(await listInstances(lab));
  pacemaker.kill();
  if (!(await pollUntil(() => pacemaker.exitCode !== null, SHUTDOWN_TIMEOUT_MS)))
    return { hangs: true };
  const left = await listInstances(lab);
  const elsewhere = listServing(left.filter((each) => each.node !== node.name));
  const leftRunning = listServing(left).filter((each) => !elsewhere.includes(each));
  if (hasQdevice) await runShell(lab, nodeid, 'corosync-qdevice-tool -H');
  await node.stop();
  for (const pid of listNamespaceProcesses(node.namespace)) sendSignal(pid, 'SIGKILL');
  for (const name of readdirSync(node.runDir))
    if (/^(mock|container)-/.test(name))
      rmSync(join(node.runDir, name), { recursive: true });
  await settle(lab, otherId, lab.nodes.length - 1);
  const absent = await listServingNow();
  // This boot takes no time, so Pacemaker can still remember the shutdown and repeat it.
  await runShell(
    lab,
    otherId,
    `timeout 5 attrd_updater --node ${node.name} --name shutdown --delete`,
  );
  node.reboot();
  await node.start();
  if (hasQdevice) startQdevice(lab, nodeid);
  startPacemaker(lab, nodeid);
  await settle(lab, otherId, lab.nodes.length);
  const returned = await listServingNow();
  const stopped = before.filter((each) => !absent.includes(each));
  const onOthers = instances.filter((each) => each.node !== node.name);
  const stops = readFileSync(stopLog, 'utf8').split('\n');
  const interrupted = new Set([
    ...before.filter((each) => !listServing(onOthers).includes(each)),
    ...onOthers
      .filter((each) => stops.includes(`${each.resource} ${each.node}`))
      .map(({ resource }) => resource),
  ]);
  return {
    hangs: false,
    stopped,
    interrupted: [...interrupted].filter((each) => !stopped.includes(each)).sort(),
    duplicated: leftRunning.filter((each) => absent.includes(each)),
    remains_down: before.filter((each) => !returned.includes(each)),
  };
}

/** Starts the agents' environment, the quorum device and Pacemaker. Returns each node's pacemakerd. */
async function startCluster(
  lab: Lab,
  xml: string,
  hasQdevice: boolean,
): Promise<ChildProcess[]> {
  const agents = join(lab.directory, 'agents');
  for (const path of AGENT_PATHS)
    cpSync(new URL('mock-agent', import.meta.url), join(agents, path));
  if (xml.includes('<bundle '))
    cpSync(downloadPacemakerRemoted(lab), join(agents, 'sbin/pacemaker-remoted'));
  if (xml.includes('type="remote"'))
    startRemoteNode(lab, REMOTE_NODE, join(agents, 'ocf'));
  if (hasQdevice) await startExternalQnetd(lab);
  return lab.nodes.map(({ name, nodeid }) => {
    if (hasQdevice) startQdevice(lab, nodeid);
    const directory = join(lab.directory, name, 'pacemaker/lib/cib');
    mkdirSync(directory, { recursive: true });
    writeFileSync(join(directory, 'cib.xml'), INITIAL_CIB);
    return startPacemaker(lab, nodeid);
  });
}

async function rebootInLab(
  xml: string,
  nodeid: number,
): Promise<RebootResult & { readonly cib: string }> {
  const hasQdevice = xml.includes('quorum="qdevice"');
  const twoNode = xml.includes('quorum="two_node"') ? '\n  two_node: 1' : '';
  const lab = await Lab.up({
    nodes: Number(/ nodes="(\d)"/.exec(xml)?.[1]),
    configure: (text) =>
      (hasQdevice ? addExternalQdevice(text) : text)
        .replace('version: 2', '$&\n  token: 10000')
        .replace('corosync_votequorum', `$&${twoNode}`),
  });
  try {
    const pacemakers = await startCluster(lab, xml, hasQdevice);
    await loadCase(lab, xml);
    const { yes, reason, services } = JSON.parse(await askMayReboot(lab, nodeid));
    const running = (await listInstances(lab)).map(({ resource, node, role }) => [
      resource,
      node,
      role,
    ]);
    const cib = await runShell(lab, 1, 'cibadmin --query');
    const pacemaker = pacemakers[nodeid - 1] as ChildProcess;
    return {
      yes,
      reason,
      services,
      running,
      cib,
      truth: await reboot(lab, nodeid, pacemaker, hasQdevice),
    };
  } finally {
    await lab.down();
  }
}

/** Returns the result of compare.py for one node of a case. */
function simulate(xml: string, nodeid: number): RebootResult {
  // Its exit status is 1 after a wrong answer, which is a result too.
  const script =
    'cat | python3 test/reboot-oracle/compare.py --json /dev/stdin || true';
  const output = execFileSync('sh', ['-c', script], {
    input: xml,
    encoding: 'utf8',
    stdio: 'pipe',
  });
  return JSON.parse(output.split('\n')[nodeid - 1] ?? '');
}

/** Names the parts in which two results differ. After a hang, nothing else is observed. */
function listDifferences(real: RebootResult, simulated: RebootResult): string[] {
  const summarize = ({
    yes,
    services = [],
    running,
    truth,
  }: RebootResult): Record<string, unknown> => ({
    answer: yes,
    services: yes ? services.map((each) => JSON.stringify(each)) : [],
    placement: running.map(String).sort(),
    hangs: truth.hangs === true,
    ...(!real.truth.hangs && {
      stopped: truth.stopped ?? [],
      interrupted: truth.interrupted ?? [],
      duplicated: truth.duplicated ?? [],
      remains_down: truth.remains_down ?? [],
    }),
  });
  const expected = summarize(simulated);
  return Object.entries(summarize(real))
    .filter(([key, value]) => String(value) !== String(expected[key]))
    .map(([key]) => key);
}

for (const argument of process.argv.slice(2)) {
  const [file = '', id = '1'] = argument.split(':');
  const subject = { file, node: `node${id}` };
  try {
    const xml = readFileSync(file, 'utf8');
    const { cib, ...real } = await rebootInLab(xml, Number(id));
    let simulated = simulate(xml, Number(id));
    // Timing decides between equal scores, so the real cluster can start from another placement.
    const startsFromRealCib = listDifferences(real, simulated).includes('placement');
    if (startsFromRealCib)
      simulated = simulate(`${/<case .*?>/.exec(xml)?.[0]}${cib}</case>`, Number(id));
    const differences = listDifferences(real, simulated);
    console.log(
      JSON.stringify({ ...subject, differences, startsFromRealCib, real, simulated }),
    );
  } catch (error) {
    process.exitCode = 1;
    console.log(JSON.stringify({ ...subject, error: String(error) }));
  }
}
