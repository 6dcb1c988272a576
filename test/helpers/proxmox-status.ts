import { spawn } from 'node:child_process';
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { afterEach, expect } from 'vitest';
import { ProxmoxReader } from '../../exporter/collectors/proxmox/reader.ts';
import { type Files, file, run } from '../collectors/proxmox/pve.ts';
import { tempDir } from '../support/temp-dir.ts';

export const pve = join(tempDir, 'pve');
export const replication = join(tempDir, 'replication.json');
export const write = (files: Files) => {
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(pve, name)), { recursive: true });
    writeFileSync(join(pve, name), text);
  }
};

const withoutPause = `import sys, time
pause = time.sleep
time.sleep = lambda seconds: pause(0.02)
del sys.argv[0]
exec(compile(open(sys.argv[0]).read(), sys.argv[0], 'exec'))`;

/** Starts proxmox-status, which mostly does not pause for ten seconds then. */
export function start(files: Files, options = ['-c', withoutPause]): ProxmoxReader {
  for (const each of [run, pve]) rmSync(each, { recursive: true, force: true });
  mkdirSync(run);
  write(files);
  const paths = ['helpers/proxmox_status.py', run, pve, replication];
  const service = spawn('python3', [...options, ...paths], { stdio: 'inherit' });
  stop = () => service.kill();
  pid = service.pid ?? 0;
  return new ProxmoxReader(file);
}
export let stop = () => true;
export let pid = 0;
afterEach(() => void stop());
export const read = (proxmox: ProxmoxReader) =>
  expect.poll(() => proxmox.read([1, 2, 3]));

/** Some storages and devices, with secrets. */
export const settings: Files = {
  'storage.cfg':
    'rbd: ceph\n\tusername secret\n\nzfspool: tank\n\tpool secret\n\ndir: größe\n\nlvmthin: thin\n\tshared 1\n\nnfs: nas\n\tserver secret\n\nnfs: some\n\tnodes node3\n\tserver secret\n\nnfs: off\n\tdisable\n',
  'mapping/pci.cfg':
    'gpu\n\tmap id=secret,node=node3,path=secret\n\nnic\n\tmap node=node1,path=secret\n\tmap node=node3\n',
  'mapping/directory.cfg':
    'share\n\tmap node=node3,path=secret\n\tdescription secret\n',
  'ha/fence.cfg': 'device one fence_apc password="secret"\n',
};

/** .vmlist with guests from 100 on, and the node of each. */
export const places = (...nodes: string[]) =>
  JSON.stringify({
    version: 1,
    ids: Object.fromEntries(
      nodes.map((node, i) => [100 + i, { node, type: 'qemu', version: 1 }]),
    ),
  });
