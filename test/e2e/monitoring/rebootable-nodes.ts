import { existsSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import {
  createOptionsWithStateDir,
  EXPORTER_PATH,
  Exporter,
} from '../../lab/exporter.ts';
import type { Lab } from '../../lab/lab.ts';
import { listNamespaceProcesses } from '../../lab/network.ts';
import { Pacemaker } from '../../lab/pacemaker.ts';
import { pollUntil, sendSignal } from '../../lab/processes.ts';
import {
  startPacemakerHelper,
  startPacemakerWithResources,
} from '../../lab/services.ts';

// Imitates the installed package in a private mount namespace. The package's user is in the
// group that can read the helper's files. `shutdown` only asks the test for a reboot, and
// the capability to reset the machine is dropped. Root gets another home directory, because
// a killed shell could leave lock files in the real one.
const INSTALL_SCRIPT = `
  mount -t tmpfs none /mnt && cp -a /etc/. /mnt && mount --move /mnt /etc
  sed -i 's/^root:.*/root:x:0:0::\\/run:\\/bin\\/sh/' /etc/passwd
  echo 'corosync-exporter:x:15405:65534::/:/usr/sbin/nologin' >>/etc/passwd
  echo "127.0.0.1 $(hostname)" >>/etc/hosts
  mkdir -p /run/bin /run/etc /run/sbin /run/sshd && cp -r /run/etc/. /etc
  ln -sf "$1" /run/bin/corosync-exporter
  install /dev/stdin /run/sbin/shutdown <<<$'#!/bin/sh\\ntouch /run/reboot'
  mount -t overlay -o lowerdir=/run/bin:/usr/bin overlay /usr/bin
  mount -t overlay -o lowerdir=/run/sbin:/usr/sbin overlay /usr/sbin
  shift && exec setpriv --bounding-set -sys_boot -- "$@"`;

/** Arguments for bash that run the following command as if the package were installed. */
export const WITH_PACKAGE = [
  '-ec',
  INSTALL_SCRIPT,
  'installed',
  EXPORTER_PATH,
] as const;

/** Lab nodes with Pacemaker, the exporter and sshd, on which `shutdown -r` simulates a reboot. */
export class RebootableNodes {
  /** The names of the nodes that were shut down, in order. */
  readonly reboots: string[] = [];
  /** The name of a node that does not boot again after its shutdown. */
  unbootableNode?: string;
  readonly #lab: Lab;
  readonly #pacemakers: Pacemaker[];

  private constructor(lab: Lab, pacemakers: Pacemaker[]) {
    this.#lab = lab;
    this.#pacemakers = pacemakers;
  }

  static async start(lab: Lab): Promise<RebootableNodes> {
    const key = join(lab.directory, 'key');
    await lab.exec(1, 'ssh-keygen', ['-q', '-t', 'ed25519', '-N', '', '-f', key]);
    const nodes = new RebootableNodes(lab, await startPacemakerWithResources(lab));
    for (const { nodeid } of lab.nodes) {
      await nodes.#startDaemons(nodeid);
      void nodes.#handleRebootRequests(nodeid);
    }
    // sshd writes this file once it listens.
    for (const { runDir } of lab.nodes)
      await pollUntil(() => existsSync(join(runDir, 'sshd.pid')), 60_000);
    return nodes;
  }

  /** The environment variables with which Ansible reaches the nodes from outside. */
  get ansibleEnvironment(): Record<string, string> {
    const { directory } = this.#lab;
    return {
      HOME: directory,
      ANSIBLE_HOST_KEY_CHECKING: 'False',
      ANSIBLE_PIPELINING: 'True',
      ANSIBLE_PRIVATE_KEY_FILE: join(directory, 'key'),
      ANSIBLE_REMOTE_TMP: '/run/ansible',
      ANSIBLE_REMOTE_USER: 'root',
      ANSIBLE_SSH_COMMON_ARGS: '-F none -o UserKnownHostsFile=/dev/null',
    };
  }

  async #startDaemons(nodeid: number): Promise<void> {
    await startPacemakerHelper(this.#lab, nodeid);
    new Exporter(this.#lab, nodeid, createOptionsWithStateDir(this.#lab, nodeid));
    const key = join(this.#lab.directory, 'key');
    const options = [
      'UsePAM=no',
      'StrictModes=no',
      'Subsystem=sftp internal-sftp',
      `AuthorizedKeysFile=${key}.pub`,
      `SetEnv=STATE_DIRECTORY=${this.#lab.node(nodeid).stateDir}`,
    ];
    const sshd = ['/usr/sbin/sshd', '-D', '-f', '/dev/null', '-h', key];
    this.#lab.spawn(
      nodeid,
      'bash',
      [...WITH_PACKAGE, ...sshd, ...options.flatMap((option) => ['-o', option])],
      { stdio: 'ignore' },
    );
  }

  /** Simulates a reboot each time `shutdown` is run on the node. */
  async #handleRebootRequests(nodeid: number): Promise<void> {
    const node = this.#lab.node(nodeid);
    const request = join(node.runDir, 'reboot');
    while (await pollUntil(() => existsSync(request), 3_600_000)) {
      rmSync(request);
      this.reboots.push(node.name);
      await this.#pacemakers[nodeid - 1]?.stop();
      await node.stop();
      for (const pid of listNamespaceProcesses(node.namespace))
        sendSignal(pid, 'SIGKILL');
      if (node.name === this.unbootableNode) return;
      node.reboot();
      await node.start();
      this.#pacemakers[nodeid - 1] = new Pacemaker(this.#lab, nodeid);
      await this.#startDaemons(nodeid);
    }
  }
}
