import type { ChildProcess } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import type { Lab } from './lab.ts';
import { readProcFile, sendSignal } from './processes.ts';

const LIBRARY_PATH = fileURLToPath(new URL('../../dist/src/index.js', import.meta.url));
const DEVICES = ['/dev/disk1', '/dev/disk2', '/dev/disk3'];

/** A wrapper command under which /etc/default/sbd lists three devices. The host is not changed. */
export const SBD_CONFIG_WRAPPER: readonly string[] = [
  'sh',
  '-c',
  `mount -t tmpfs tmpfs /etc/default && echo 'SBD_DEVICE="${DEVICES.join(';')}"' >/etc/default/sbd && exec "$0" "$@"`,
];

/** Perl that forks one idle process per device, with the title of an sbd watcher. */
const WATCHERS_SCRIPT = `
  open $file, ">", "/run/sbd.pid"; print $file "$$\\n"; close $file;
  for $device (@ARGV) { next if fork; $0 = "sbd: watcher: $device - slot: 0"; select undef, undef, undef, 0.5 while 1 }
  1 while wait > 0`;
/** JavaScript that joins the CPG group of sbd. */
const CPG_MEMBER_SCRIPT = `
  const { Cpg, DispatchMode } = await import(process.argv[1]);
  const cpg = await Cpg.connect();
  await cpg.join('sbd:cluster');
  await cpg.dispatchWaiting(DispatchMode.CS_DISPATCH_BLOCKING);`;

/**
 * Simulates sbd on a node, with a member of its CPG group and a watcher process for each
 * of three devices.
 */
export class Sbd {
  readonly #cpgMember: ChildProcess;
  readonly #inquisitor: ChildProcess;

  constructor(lab: Lab, nodeid: number) {
    const args = ['--input-type=module', '-e', CPG_MEMBER_SCRIPT, LIBRARY_PATH];
    this.#cpgMember = lab.spawn(nodeid, process.execPath, args, { stdio: 'ignore' });
    this.#inquisitor = lab.spawn(nodeid, 'perl', ['-e', WATCHERS_SCRIPT, ...DEVICES], {
      stdio: 'ignore',
    });
  }

  /** Makes the first `count` devices hang, by suspending their watchers. */
  hangDevices(count: number): void {
    for (const pid of this.#watcherPids.slice(0, count)) sendSignal(pid, 'SIGSTOP');
  }

  /** Makes all devices respond again. */
  resumeDevices(): void {
    for (const pid of this.#watcherPids) sendSignal(pid, 'SIGCONT');
  }

  /** Kills all of its processes. */
  kill(): void {
    for (const pid of [this.#cpgMember.pid, this.#inquisitor.pid, ...this.#watcherPids])
      sendSignal(Number(pid), 'SIGKILL');
  }

  get #watcherPids(): number[] {
    const { pid } = this.#inquisitor;
    return readProcFile(`/proc/${pid}/task/${pid}/children`)
      .split(' ')
      .filter(Boolean)
      .map(Number);
  }
}
