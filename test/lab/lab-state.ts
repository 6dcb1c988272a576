import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import {
  chmodSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { listLabProcesses, removeNetwork } from './network.ts';
import { readProcessStat, sendSignal } from './processes.ts';

/** Describes a lab, so that any process can control it. It is stored beside the lab's directory. */
export interface LabState {
  readonly id: string;
  readonly name: string;
  /** The temporary directory with the files of all nodes. */
  readonly directory: string;
  /** The number of nodes. */
  readonly nodes: number;
  /** The number of knet links. */
  readonly links: number;
  /** The process with whose exit the lab is removed. A lab from the command line has none. */
  readonly owner?: { readonly pid: number; readonly started?: string };
}

const PREFIX = 'corosync-lab-';

/** Returns the directory that a lab's processes see as /dev/shm. */
export const getSharedMemoryPath = (id: string): string => `/dev/shm/${PREFIX}${id}`;

/** The labs that are removed when this process exits, unless it is killed with SIGKILL. */
const ownedLabs = new Map<string, LabState>();
const removeOwnedLabs = (): void => ownedLabs.forEach(removeLab);
process.on('exit', removeOwnedLabs);
for (const name of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) {
  process.on(name, function onSignal() {
    removeOwnedLabs();
    // A handler disables the signal's default action, so raise the signal again without it.
    process.off(name, onSignal).kill(process.pid, name);
  });
}

/** Creates the directories and the state file of a new lab, which this process owns. */
export function createLabState({
  nodes,
  links,
  name,
}: {
  nodes: number;
  links: number;
  name?: string;
}): LabState {
  const id = randomBytes(4).toString('hex');
  const state: LabState = {
    id,
    name: name ?? id,
    directory: mkdtempSync(join(tmpdir(), PREFIX)),
    nodes,
    links,
    owner: { pid: process.pid, ...readProcessStat(process.pid) },
  };
  ownedLabs.set(id, state);
  writeLabState(state);
  mkdirSync(getSharedMemoryPath(id));
  chmodSync(getSharedMemoryPath(id), 0o1777);
  return state;
}

/** Removes a lab's owner, so that the lab keeps running after this process exits. */
export function detachLab({ owner: _, ...state }: LabState): void {
  ownedLabs.delete(state.id);
  writeLabState(state);
}

/** Reads the state files of all labs on this machine. */
export function listLabStates(): LabState[] {
  return readdirSync(tmpdir())
    .filter((entry) => entry.startsWith(PREFIX) && entry.endsWith('.json'))
    .flatMap((entry) => {
      try {
        return JSON.parse(readFileSync(join(tmpdir(), entry), 'utf8'));
      } catch {
        // Another process is creating or removing this lab.
        return [];
      }
    });
}

/** Removes the labs whose owner was killed before it could clean up. */
export function removeOrphanedLabs(): void {
  for (const state of listLabStates()) {
    const { owner } = state;
    if (owner === undefined || readProcessStat(owner.pid)?.started === owner.started)
      continue;
    try {
      removeLab(state);
    } catch {
      // Another process is removing it.
    }
  }
}

/**
 * Kills a lab's processes, and removes its network and files, even if it is incomplete. It
 * is synchronous, so that an exit handler can call it.
 */
export function removeLab(state: LabState): void {
  const { id } = state;
  const deadline = Date.now() + 10_000;
  for (let pids = listLabProcesses(id); pids.length > 0; pids = listLabProcesses(id)) {
    if (Date.now() > deadline)
      throw new Error(`Processes of lab ${id} did not exit after SIGKILL`);
    for (const pid of pids) sendSignal(pid, 'SIGKILL');
  }
  removeNetwork(id);
  unmountBelow(state.directory);
  // The state file goes last, so that another process can finish an interrupted removal.
  for (const path of [
    getSharedMemoryPath(id),
    state.directory,
    `${state.directory}.json`,
  ])
    rmSync(path, { recursive: true, force: true });
  ownedLabs.delete(id);
}

/** Unmounts the file systems that an interrupted test has left in a directory. */
function unmountBelow(directory: string): void {
  const mounts = readFileSync('/proc/self/mounts', 'utf8').split('\n');
  for (const mount of mounts.reverse()) {
    const [, target = ''] = mount.split(' ');
    if (target.startsWith(`${directory}/`)) execFileSync('umount', ['--lazy', target]);
  }
}

function writeLabState(state: LabState): void {
  writeFileSync(`${state.directory}.json`, JSON.stringify(state));
}
