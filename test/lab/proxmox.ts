import type { ChildProcess } from 'node:child_process';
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
  /** The node of each guest outside HA, by service ID. It needs an entry in `conditions`. */
  readonly unmanagedGuests: Record<string, string> = {};
  /**
   * The QEMU state of each virtual machine, such as "running" or "io-error", by VMID.
   * The file .rrd is written only if there is an entry.
   */
  readonly conditions: Record<number, string> = {};
  /** The IDs of the storages that each node reports as active in .rrd, by node name. */
  readonly activeStorages: Record<string, readonly string[]> = {};
  /** The names of the nodes whose LRM has stopped updating its status file. */
  readonly deadLrms = new Set<string>();
  /** Whether the HA manager keeps updating its status file. */
  alive = true;
  readonly #lab: Lab;
  readonly #helpers = new Map<number, ChildProcess>();

  constructor(lab: Lab) {
    this.#lab = lab;
    const nodelist = Object.fromEntries(
      lab.nodes.map(({ nodeid, name }) => [name, { id: nodeid }]),
    );
    for (const { nodeid, name } of lab.nodes) {
      const members = { nodename: name, cluster: { quorate: 1 }, nodelist };
      this.writeOnNode(nodeid, '.members', members);
      this.nodes[name] = 'online';
      this.guests[`vm:${100 + nodeid}`] = { node: name, state: 'started', running: 1 };
      this.startHelper(nodeid);
    }
    const timer = setInterval(
      () =>
        existsSync(lab.directory) ? this.#writeStatusFiles() : clearInterval(timer),
      5_000,
    );
    this.#writeStatusFiles();
  }

  /** Starts proxmox-status on a node. Its replication state is the file `replication-state`. */
  startHelper(nodeid: number): void {
    const helper = this.#lab.spawn(nodeid, 'sh', [
      '-c',
      `mkdir -p "$1" && exec "$0" "$1" "$2" "$2/replication-state"`,
      BUILT_HELPER,
      '/run/corosync-exporter',
      this.#getDirectory(nodeid),
    ]);
    this.#helpers.set(nodeid, helper);
  }

  /** Stops proxmox-status on a node. Its output becomes stale after 30 seconds. */
  stopHelper(nodeid: number): void {
    this.#helpers.get(nodeid)?.kill();
  }

  /** Changes a guest. The status file shows the change within five seconds. */
  set(guest: string, change: Partial<Guest>): void {
    this.guests[guest] = { ...(this.guests[guest] as Guest), ...change };
  }

  /** Replaces a file in the simulated /etc/pve of all nodes atomically. Objects become JSON. */
  write(name: string, content: string | object): void {
    for (const { nodeid } of this.#lab.nodes) this.writeOnNode(nodeid, name, content);
  }

  /** Replaces a file in the simulated /etc/pve of one node. */
  writeOnNode(nodeid: number, name: string, content: string | object): void {
    const file = join(this.#getDirectory(nodeid), name);
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(
      `${file}.new`,
      typeof content === 'string' ? content : JSON.stringify(content),
    );
    renameSync(`${file}.new`, file);
  }

  #getDirectory(nodeid: number): string {
    return join(this.#lab.directory, `pve${nodeid}`);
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
    const usesHa = Object.keys(this.guests).length > 0;
    for (const name of this.#listRunningNodes()) {
      const mode = this.nodes[name] === 'maintenance' ? 'maintenance' : 'active';
      const state = usesHa ? mode : 'wait_for_agent_lock';
      if (!this.deadLrms.has(name))
        this.write(`nodes/${name}/lrm_status`, { state, mode, timestamp });
    }
    if (Object.keys(this.conditions).length > 0) this.#writeRrd(timestamp);
  }

  #listRunningNodes(): string[] {
    return Object.keys(this.nodes).filter((name) =>
      /^(online|maintenance)$/.test(`${this.nodes[name]}`),
    );
  }

  #writeRrd(timestamp: number): void {
    const placements = [
      ...Object.entries(this.guests).map(([id, { node }]) => [id, node] as const),
      ...Object.entries(this.unmanagedGuests),
    ];
    const vmlist = placements.map(([id, node]) => [
      id.slice('vm:'.length),
      { node, type: id.startsWith('ct:') ? 'lxc' : 'qemu', version: 1 },
    ]);
    this.write('.vmlist', { version: 1, ids: Object.fromEntries(vmlist) });
    const nodes = this.#listRunningNodes().flatMap((name) => [
      `pve-node-9.0/${name}:5000::${timestamp}:0.1`,
      ...(this.activeStorages[name] ?? []).map(
        (id) => `pve-storage-9.0/${name}/${id}:${timestamp}:100:1`,
      ),
    ]);
    const guests = Object.entries(this.conditions).map(
      ([id, condition]) => `pve-vm-9.0/${id}:50:guest:${condition}:0:${timestamp}:2`,
    );
    this.write('.rrd', `${[...nodes, ...guests].join('\n')}\n`);
  }
}
