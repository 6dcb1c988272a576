import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import type { Lab } from './lab.ts';
import { listNamespaceProcesses } from './network.ts';
import { getPacemakerDirectory, Pacemaker } from './pacemaker.ts';
import { allowForDelay, pollUntil, readProcFile } from './processes.ts';
import { currentBuild } from './releases.ts';

/** A new cluster waits for dc-deadtime, 20 s by default, before it elects its controller. */
const START_TIMEOUT_MS = allowForDelay(20);

/**
 * After a node has joined or left, as in every new cluster, the helper postpones the simulation of
 * a reboot for two minutes. It notices their end up to ten seconds later.
 */
export const PREDICTION_TIMEOUT_MS: number = allowForDelay(130);

/** Starts Pacemaker on all nodes, with the group `web`, which prefers node1, and a clone. */
export async function startPacemakerWithResources(lab: Lab): Promise<Pacemaker[]> {
  const pacemakers = lab.nodes.map(({ nodeid }) => new Pacemaker(lab, nodeid));
  const primitive = (id: string) =>
    `<primitive id="${id}" class="ocf" provider="pacemaker" type="Dummy"/>`;
  const create = (scope: string, xml: string) =>
    `cibadmin --create --scope ${scope} --xml-text '${xml}'`;
  const commands = [
    'crm_attribute --name stonith-enabled --update false',
    create(
      'resources',
      `<group id="web">${primitive('vip')}${primitive('nginx')}</group>`,
    ),
    create('resources', `<clone id="everywhere">${primitive('ping')}</clone>`),
    create(
      'constraints',
      '<rsc_location id="prefer" rsc="web" node="node1" score="100"/>',
    ),
  ];
  // The commands fail until Pacemaker has started.
  for (const command of commands) {
    const succeeds = async (): Promise<boolean> =>
      (await lab.exec(1, 'sh', ['-c', command])).code === 0;
    if (!(await pollUntil(succeeds, START_TIMEOUT_MS, 1_000)))
      throw new Error(`Pacemaker did not accept: ${command}`);
  }
  return pacemakers;
}

/** Waits until the group `web` is running, and the clone is running on every node. */
export async function waitForResources(lab: Lab): Promise<void> {
  const countInstances = async (resource: string): Promise<number> => {
    const { stdout } = await lab.exec(1, 'crm_resource', [
      '--locate',
      '--resource',
      resource,
    ]);
    return stdout.split('\n').filter((line) => line.includes('is running on')).length;
  };
  const areRunning = async (): Promise<boolean> =>
    (await countInstances('nginx')) === 1 &&
    (await countInstances('everywhere')) === lab.nodes.length;
  if (await pollUntil(areRunning, START_TIMEOUT_MS, 1_000)) return;
  const { stdout, stderr } = await lab.exec(1, 'sh', [
    '-c',
    `crm_mon --one-shot --inactive
    grep -E '(error|crit):' "$0"/*/pacemaker/log/pacemaker.log --max-count=10`,
    lab.directory,
  ]);
  throw new Error(`Pacemaker did not start the resources:\n${stdout}${stderr}`);
}

/**
 * Starts the pacemaker-status helper on a node, with the privileges that its systemd
 * unit gives it. `prefix` is a wrapper command, and `script` the helper's path.
 */
export async function startPacemakerHelper(
  lab: Lab,
  nodeid: number,
  prefix: readonly string[] = [],
  script = currentBuild.pacemakerHelper,
): Promise<ChildProcess> {
  const installArguments = [
    '--directory',
    '--owner=hacluster',
    '--group=nogroup',
    '--mode=750',
    '/run/corosync-exporter',
  ];
  await lab.exec(nodeid, 'install', installArguments);
  // The package gives the helper's group access to Corosync in the same two ways.
  await lab.exec(nodeid, 'sh', [
    '-c',
    `printf 'uidgid {\\n  gid: 65534\\n}\\n' >/etc/corosync/uidgid.d/helper
    timeout 5 corosync-cmapctl -s uidgid.gid.65534 u8 1`,
  ]);
  const credentials = ['--reuid=hacluster', '--regid=nogroup', '--groups=haclient'];
  // As on a real node, the helper sees the CIB that its Pacemaker has saved.
  const mountCib = [
    'sh',
    '-c',
    'mkdir -p "$0" && mount --bind "$0" /var/lib/pacemaker && exec "$@"',
    join(getPacemakerDirectory(lab, nodeid), 'lib'),
  ];
  const [command = '', ...args] = [
    ...mountCib,
    ...prefix,
    'setpriv',
    ...credentials,
    script,
  ];
  return lab.spawn(nodeid, command, args, { stdio: 'ignore' });
}

/** Stops the helper with SIGTERM, as systemd does, and waits for it to exit. */
export async function stopPacemakerHelper(service: ChildProcess): Promise<void> {
  const ended = once(service, 'exit');
  service.kill();
  await ended;
}

/** Returns the PIDs of pacemaker-status and of the processes that it has started. */
export function listPacemakerHelperPids(lab: Lab, nodeid: number): number[] {
  // Nothing else runs in the group nogroup.
  return listNamespaceProcesses(lab.node(nodeid).namespace).filter((pid) =>
    /^Gid:\s+65534/m.test(readProcFile(`/proc/${pid}/status`)),
  );
}
