// Reboots a node of a real cluster, to confirm a case: real-cluster.ts CASE.xml:NODE_ID ...
// For each case, it prints the answer of may-reboot and what the reboot then did, with the
// keys of the oracle. It needs root, and a build. The lab has no remote nodes or containers,
// and its quorum server would run on a cluster node, so such cases are rejected.
import type { ChildProcess } from 'node:child_process';
import {
  cpSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { createOptionsWithStateDir, EXPORTER_PATH, Exporter } from '../lab/exporter.ts';
import { Lab } from '../lab/lab.ts';
import { listNamespaceProcesses } from '../lab/network.ts';
import { pollUntil, readProcFile, sendSignal } from '../lab/processes.ts';
import { startPacemakerHelper } from '../lab/services.ts';

const AGENT_PATHS = [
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
  return lab.spawn(nodeid, 'bash', ['-ec', START_SCRIPT, 'pacemaker', ...directories], {
    stdio: 'ignore',
  });
}

/** Lists what runs according to the agents' state files. Pacemaker is not asked. */
const listInstances = (lab: Lab) =>
  lab.nodes.flatMap(({ runDir, nodeid }) =>
    readdirSync(runDir).flatMap((name) => {
      const resource = /^mock-(.*)\.state$/.exec(name)?.[1];
      const file = join(runDir, name);
      return resource
        ? [{ resource, nodeid, file, role: readProcFile(file).trim() }]
        : [];
    }),
  );

const listServing = (lab: Lab): string[] =>
  listInstances(lab)
    .filter(({ role }) => role !== 'replica')
    .map(({ resource }) => resource);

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
  if (!(await pollUntil(isSettled, 120_000, 700)))
    throw new Error('The cluster does not settle');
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
    const [instance] = listInstances(lab)
      .filter(({ resource }) => resource === failing)
      .sort((a, b) => a.role.localeCompare(b.role));
    if (instance) {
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
  const command = `STATE_DIRECTORY=${lab.node(nodeid).stateDir} ${EXPORTER_PATH} may-reboot`;
  const isSimulationPending = async (): Promise<boolean> => {
    const states = await Promise.all(
      exporters.map((each) => each.scrape('/api/v1/state')),
    );
    return states.some(({ body }) => /"settling": ?true/.test(body));
  };
  let answer = '';
  const isFinal = async (): Promise<boolean> => {
    // While a simulation is pending, the refusal can name a problem that it would overrule.
    if (await isSimulationPending()) return false;
    answer = await runShell(lab, nodeid, command);
    if (await isSimulationPending()) return false;
    return !/Try again|still running|respond|no exporter reports/.test(answer);
  };
  await pollUntil(isFinal, 60_000, 1_500);
  return answer;
}

async function reboot(
  lab: Lab,
  nodeid: number,
  pacemaker: ChildProcess,
): Promise<object> {
  const node = lab.node(nodeid);
  const otherId = nodeid === 1 ? 2 : 1;
  const before = new Set(listServing(lab));
  const listLost = () =>
    [...before].filter((each) => !listServing(lab).includes(each)).sort();
  pacemaker.kill();
  if (!(await pollUntil(() => pacemaker.exitCode !== null, 45_000)))
    return { hangs: true };
  await node.stop();
  for (const pid of listNamespaceProcesses(node.namespace)) sendSignal(pid, 'SIGKILL');
  for (const instance of listInstances(lab))
    if (instance.nodeid === nodeid) rmSync(instance.file);
  await settle(lab, otherId, lab.nodes.length - 1);
  const stopped = listLost();
  // This boot takes no time, so Pacemaker can still remember the shutdown and repeat it.
  await runShell(
    lab,
    otherId,
    `timeout 5 attrd_updater --node ${node.name} --name shutdown --delete`,
  );
  node.reboot();
  await node.start();
  startPacemaker(lab, nodeid);
  await settle(lab, otherId, lab.nodes.length);
  return { hangs: false, stopped, remains_down: listLost() };
}

async function confirmCase(xml: string, nodeid: number): Promise<object> {
  if (/quorum="qdevice"|<bundle |type="remote"/.test(xml))
    throw new Error('The lab cannot run this case');
  const twoNode = xml.includes('quorum="two_node"') ? '\n  two_node: 1' : '';
  const lab = await Lab.up({
    nodes: Number(/ nodes="(\d)"/.exec(xml)?.[1]),
    configure: (text) =>
      text
        .replace('version: 2', '$&\n  token: 10000')
        .replace('corosync_votequorum', `$&${twoNode}`),
  });
  try {
    for (const path of AGENT_PATHS)
      cpSync(
        new URL('mock-agent', import.meta.url),
        join(lab.directory, 'agents', path),
      );
    const pacemakers = lab.nodes.map((node) => {
      const directory = join(lab.directory, node.name, 'pacemaker/lib/cib');
      mkdirSync(directory, { recursive: true });
      writeFileSync(join(directory, 'cib.xml'), INITIAL_CIB);
      return startPacemaker(lab, node.nodeid);
    });
    await loadCase(lab, xml);
    const answer = await askMayReboot(lab, nodeid);
    const running = listInstances(lab).map(
      (each) => `${each.resource} node${each.nodeid} ${each.role}`,
    );
    return {
      answer,
      running,
      ...(await reboot(lab, nodeid, pacemakers[nodeid - 1] as ChildProcess)),
    };
  } finally {
    await lab.down();
  }
}

for (const argument of process.argv.slice(2)) {
  const [file = '', nodeid = '1'] = argument.split(':');
  const result = await confirmCase(readFileSync(file, 'utf8'), Number(nodeid)).catch(
    (error: unknown) => {
      process.exitCode = 1;
      return { error: String(error) };
    },
  );
  console.log(JSON.stringify({ file, node: `node${nodeid}`, ...result }));
}
