import { spawn } from 'node:child_process';
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { afterEach, expect } from 'vitest';
import { ProxmoxHaStatusReader } from '../../exporter/collectors/proxmox/reader.ts';
import { type Files, file, run } from '../collectors/proxmox/pve.ts';
import { tempDir } from '../support/temp-dir.ts';
import { FAST_LOOP_ARGUMENTS } from './fast-loop.ts';

/** The directory that stands in for /etc/pve. */
export const pveDirectory = join(tempDir, 'pve');
/** The file that stands in for pve-replication-state.json. */
export const replicationStateFile = join(tempDir, 'replication.json');
/** Writes files into the simulated /etc/pve. */
export const writePveFiles = (files: Files) => {
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(pveDirectory, name)), { recursive: true });
    writeFileSync(join(pveDirectory, name), text);
  }
};

/**
 * Starts proxmox-status on a new /etc/pve with these files, and returns a reader of its
 * output. `options` are arguments for python3.
 */
export function startProxmoxHelper(
  files: Files,
  options = FAST_LOOP_ARGUMENTS,
): ProxmoxHaStatusReader {
  for (const each of [run, pveDirectory])
    rmSync(each, { recursive: true, force: true });
  mkdirSync(run);
  writePveFiles(files);
  const paths = ['helpers/proxmox_status.py', run, pveDirectory, replicationStateFile];
  const service = spawn('python3', [...options, ...paths], { stdio: 'inherit' });
  stopProxmoxHelper = () => service.kill();
  pid = service.pid ?? 0;
  return new ProxmoxHaStatusReader(file);
}
/** Stops the most recently started proxmox-status. */
export let stopProxmoxHelper = () => true;
/** The PID of the most recently started proxmox-status. */
export let pid = 0;
afterEach(() => void stopProxmoxHelper());
/** Starts an assertion that polls the state which the exporter reads. */
export const expectState = (proxmox: ProxmoxHaStatusReader) =>
  expect.poll(() => proxmox.read([1, 2, 3]));

/** Storage, mapping and fence configurations. The word "secret" marks private values. */
export const configsWithSecrets: Files = {
  'storage.cfg':
    'rbd: ceph\n\tusername secret\n\nzfspool: tank\n\tpool secret\n\ndir: größe\n\nlvmthin: thin\n\tshared 1\n\nnfs: nas\n\tserver secret\n\nnfs: some\n\tnodes node3\n\tserver secret\n\nnfs: off\n\tdisable\n',
  'mapping/pci.cfg':
    'gpu\n\tmap id=secret,node=node3,path=secret\n\nnic\n\tmap node=node1,path=secret\n\tmap node=node3\n',
  'mapping/directory.cfg':
    'share\n\tmap node=node3,path=secret\n\tdescription secret\n',
  'ha/fence.cfg': 'device one fence_apc password="secret"\n',
};

/** Returns a .vmlist with one guest on each of the given nodes, from VMID 100 up. */
export const buildVmlist = (...nodes: string[]) =>
  JSON.stringify({
    version: 1,
    ids: Object.fromEntries(
      nodes.map((node, i) => [100 + i, { node, type: 'qemu', version: 1 }]),
    ),
  });
