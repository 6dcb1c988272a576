import { existsSync, mkdirSync, renameSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { Lab } from './lab.ts';

const BUILT_HELPER = fileURLToPath(
  new URL('../../dist/helpers/proxmox-status', import.meta.url),
);

/** A guest's entry in the HA manager's status. */
interface Guest {
  readonly node: string;
  readonly state: string;
  readonly running?: number;
}

/**
 * Simulates /etc/pve and the HA manager of Proxmox VE, with one guest on each node and
 * node1 as the master. The real proxmox-status reads the files.
 */
export class HaManager {
  /** The HA state of each node, such as "online", by node name. */
  readonly nodes: Record<string, string> = {};
  /** The guests by service ID, such as "vm:101". */
  readonly guests: Record<string, Guest> = {};
  /**
   * The QEMU state of each virtual machine, such as "running" or "io-error", by VMID.
   * The file .rrd is written only if there is an entry.
   */
  readonly conditions: Record<number, string> = {};
  /** Whether the HA manager keeps updating its status file. */
  alive = true;
  readonly #directory: string;

  constructor(lab: Lab) {
    this.#directory = join(lab.directory, 'pve');
    const nodelist = Object.fromEntries(
      lab.nodes.map(({ nodeid, name }) => [name, { id: nodeid }]),
    );
    this.write('.members', { cluster: { quorate: 1 }, nodelist });
    for (const { nodeid, name } of lab.nodes) {
      this.nodes[name] = 'online';
      this.guests[`vm:${100 + nodeid}`] = { node: name, state: 'started', running: 1 };
      lab.spawn(nodeid, 'sh', [
        '-c',
        `mkdir -p "$1" && exec "$0" "$1" "$2"`,
        BUILT_HELPER,
        '/run/corosync-exporter',
        this.#directory,
      ]);
    }
    const timer = setInterval(
      () =>
        existsSync(lab.directory) ? this.#writeStatusFiles() : clearInterval(timer),
      5_000,
    );
    this.#writeStatusFiles();
  }

  /** Changes a guest. The status file shows the change within five seconds. */
  set(guest: string, change: Partial<Guest>): void {
    this.guests[guest] = { ...(this.guests[guest] as Guest), ...change };
  }

  /** Replaces a file in the simulated /etc/pve atomically. Objects become JSON. */
  write(name: string, content: string | object): void {
    const file = join(this.#directory, name);
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(
      `${file}.new`,
      typeof content === 'string' ? content : JSON.stringify(content),
    );
    renameSync(`${file}.new`, file);
  }

  #writeStatusFiles(): void {
    const timestamp = Math.floor(Date.now() / 1000);
    if (this.alive) {
      const status = {
        master_node: 'node1',
        timestamp,
        node_status: this.nodes,
        service_status: this.guests,
      };
      this.write('ha/manager_status', status);
    }
    for (const [name, state] of Object.entries(this.nodes)) {
      const mode = state === 'maintenance' ? state : 'active';
      if (/^(online|maintenance)$/.test(state))
        this.write(`nodes/${name}/lrm_status`, { state: mode, mode, timestamp });
    }
    if (Object.keys(this.conditions).length > 0) this.#writeRrd(timestamp);
  }

  #writeRrd(timestamp: number): void {
    const vmlist = Object.entries(this.guests).map(([id, { node }]) => [
      id.slice('vm:'.length),
      { node, type: 'qemu', version: 1 },
    ]);
    this.write('.vmlist', { version: 1, ids: Object.fromEntries(vmlist) });
    const nodes = Object.keys(this.nodes).map(
      (name) => `pve-node-9.0/${name}:5000::${timestamp}:0.1`,
    );
    const guests = Object.entries(this.conditions).map(
      ([id, condition]) => `pve-vm-9.0/${id}:50:guest:${condition}:0:${timestamp}:2`,
    );
    this.write('.rrd', `${[...nodes, ...guests].join('\n')}\n`);
  }
}
