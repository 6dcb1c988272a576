import { type ChildProcess, execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { appendFileSync, existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Lab } from './lab.ts';
import { MONITORING_ADDRESS } from './network.ts';

// Pacemaker Remote reboots its host after a fatal error, so it must be unable to.
const START_SCRIPT = `
  mount --bind "$1" /run
  mount --bind "$2" /dev/shm
  mount --bind "$3" /etc/pacemaker
  if [ -e /proc/sysrq-trigger ]; then mount --bind /dev/null /proc/sysrq-trigger; fi
  if [ -n "$5" ]; then mount -t overlay overlay -o "lowerdir=$5:/usr/lib/ocf/resource.d" /usr/lib/ocf/resource.d; fi
  mkdir -p /run/crm
  PCMK_logfile=/run/remote.log exec setpriv --bounding-set -sys_boot -- "$4"`;

/**
 * Downloads Debian's pacemaker-remoted into a lab's directory, and returns its path. Its
 * package conflicts with the package pacemaker, so it cannot be installed. This needs a
 * package mirror, so tests in CI must not call it.
 */
export function downloadPacemakerRemoted(lab: Lab): string {
  const cwd = join(lab.directory, 'pacemaker-remote');
  const executable = join(cwd, 'usr/sbin/pacemaker-remoted');
  if (existsSync(executable)) return executable;
  mkdirSync(cwd);
  const script = `version=$(dpkg-query --show pacemaker | cut -f2)
    apt-get download "pacemaker-remote=$version" && dpkg-deb --extract ./*.deb .`;
  execFileSync('sh', ['-c', script], { cwd, stdio: 'pipe' });
  return executable;
}

/**
 * Creates a lab's key for Pacemaker Remote unless it exists, and returns its directory. That
 * directory must be mounted on /etc/pacemaker for Pacemaker on each cluster node.
 */
export function createRemoteKeyDirectory(lab: Lab): string {
  const directory = join(lab.directory, 'pacemaker-key');
  if (existsSync(directory)) return directory;
  mkdirSync(directory);
  writeFileSync(join(directory, 'authkey'), randomBytes(256), { mode: 0o644 });
  return directory;
}

/** Returns the directory that a lab's remote node sees as /run. */
export const getRemoteNodeRunDir = (lab: Lab): string =>
  join(lab.directory, 'remote-run');

/**
 * Starts Pacemaker Remote on the lab's management host, which the cluster nodes then reach
 * as `hostname`. A lab can have one remote node. `extraAgentsDir` holds additional OCF
 * providers.
 */
export function startRemoteNode(
  lab: Lab,
  hostname: string,
  extraAgentsDir = '',
): ChildProcess {
  const runDir = getRemoteNodeRunDir(lab);
  mkdirSync(runDir, { recursive: true });
  appendFileSync(join(lab.directory, 'hosts'), `${MONITORING_ADDRESS} ${hostname}\n`);
  const args = [
    runDir,
    lab.sharedMemory,
    createRemoteKeyDirectory(lab),
    downloadPacemakerRemoted(lab),
    extraAgentsDir,
  ];
  return lab.spawnOutside('bash', ['-ec', START_SCRIPT, 'remote', ...args], {
    stdio: 'ignore',
  });
}
