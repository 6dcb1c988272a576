import { existsSync, mkdirSync, renameSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { Lab } from './lab.ts';

const script = fileURLToPath(
  new URL('../../dist/helpers/proxmox-status', import.meta.url),
);

interface Guest {
  readonly node: string;
  readonly state: string;
  readonly running?: number;
}

/**
 * Plays /etc/pve and the HA manager of Proxmox VE, with a guest on each node. The real
 * proxmox-status reads it.
 */
export class HaManager {
  /** What the manager knows. It runs on node1. */
  readonly nodes: Record<string, string> = {};
  readonly guests: Record<string, Guest> = {};
  /**
   * What QEMU says of a virtual machine, by its number: running, or io-error. Each node
   * reports that if there are any.
   */
  readonly conditions: Record<number, string> = {};
  alive = true;
  readonly #folder: string;

  constructor(lab: Lab) {
    this.#folder = join(lab.folder, 'pve');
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
        script,
        '/run/corosync-exporter',
        this.#folder,
      ]);
    }
    const timer = setInterval(
      () => (existsSync(lab.folder) ? this.#work() : clearInterval(timer)),
      5_000,
    );
    this.#work();
  }

  set(guest: string, change: Partial<Guest>): void {
    this.guests[guest] = { ...(this.guests[guest] as Guest), ...change };
  }

  write(name: string, content: string | object): void {
    const file = join(this.#folder, name);
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(
      `${file}.new`,
      typeof content === 'string' ? content : JSON.stringify(content),
    );
    renameSync(`${file}.new`, file);
  }

  #work(): void {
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
    if (Object.keys(this.conditions).length > 0) this.#report(timestamp);
  }

  #report(timestamp: number): void {
    const places = Object.entries(this.guests).map(([id, { node }]) => [
      id.slice('vm:'.length),
      { node, type: 'qemu', version: 1 },
    ]);
    this.write('.vmlist', { version: 1, ids: Object.fromEntries(places) });
    const nodes = Object.keys(this.nodes).map(
      (name) => `pve-node-9.0/${name}:5000::${timestamp}:0.1`,
    );
    const guests = Object.entries(this.conditions).map(
      ([id, condition]) => `pve-vm-9.0/${id}:50:guest:${condition}:0:${timestamp}:2`,
    );
    this.write('.rrd', `${[...nodes, ...guests].join('\n')}\n`);
  }
}
