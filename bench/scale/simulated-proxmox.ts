import { join } from 'node:path';
import { listIntegers, replaceFile } from './fixtures.ts';
import type { ScaleScenarioRun } from './scenario.ts';
import { createHelperStepFunction } from './stepped-helper.ts';

const FIRST_VMID = 100;
const VERSIONED_FILES = [
  ...['ha/resources', 'ha/groups', 'ha/rules', 'storage', 'replication'],
  ...['mapping/pci', 'mapping/usb', 'mapping/directory'],
].map((name) => `${name}.cfg`);

/** The size and the configuration of a generated Proxmox VE cluster. */
export interface SimulatedProxmoxOptions {
  /** The node directory of the exporter. */
  readonly directory: string;
  readonly nodeCount: number;
  readonly guestCount: number;
  /** Every guest has a node affinity rule, and a fifth of them are in pairs that stay apart. */
  readonly hasAffinityRules?: boolean;
  /** The disks are on local storage instead of Ceph, so that no guest can fail over. */
  readonly hasLocalDisks?: boolean;
}

/** A generated /etc/pve with HA guests, which the real proxmox-status reads. */
export class SimulatedProxmoxCluster {
  /** The node of each guest, by VMID. At first, the guests are spread evenly. */
  readonly nodeByVmid = new Map<number, string>();
  /** Keys that replace those of a guest's entry in the HA manager's status, by VMID. */
  readonly statusOverrides = new Map<number, object>();
  /** The names of the nodes that have failed. */
  readonly failedNodes = new Set<string>();
  readonly #options: SimulatedProxmoxOptions;
  readonly #nodes: readonly string[];
  readonly #stepHelper: () => Promise<void>;
  #vmlistVersion = 1;

  constructor(run: ScaleScenarioRun, options: SimulatedProxmoxOptions) {
    const { directory, nodeCount, guestCount, hasAffinityRules } = options;
    this.#options = options;
    this.#nodes = listIntegers(nodeCount, 1).map((id) => `node${id}`);
    const vmids = listIntegers(guestCount, FIRST_VMID);
    for (const vmid of vmids) this.moveGuest(vmid, this.#getNode(vmid));
    this.#write(
      'storage.cfg',
      'rbd: ceph\n\tpool vms\n\nlvmthin: local-lvm\n\tvgname pve\n',
    );
    const resources = vmids.map((vmid) => `vm: ${vmid}\n\tstate started\n`);
    this.#write('ha/resources.cfg', resources.join('\n'));
    this.#write('ha/rules.cfg', hasAffinityRules ? this.#renderRules(vmids) : '');
    const args = ['run', 'pve', 'replication'].map((name) => join(directory, name));
    this.#stepHelper = createHelperStepFunction(run, 'proxmox-status', args);
  }

  /** Lists the VMIDs of the guests on a node. */
  listGuests(node: string): number[] {
    return [...this.nodeByVmid].filter(([, at]) => at === node).map(([vmid]) => vmid);
  }

  /** Puts a guest and its configuration on a node. */
  moveGuest(vmid: number, node: string): void {
    const storage = this.#options.hasLocalDisks ? 'local-lvm' : 'ceph';
    this.nodeByVmid.set(vmid, node);
    this.#vmlistVersion += 1;
    this.#write(
      `nodes/${node}/qemu-server/${vmid}.conf`,
      `cores: 2\nide2: none,media=cdrom\nmemory: 4096\nname: guest${vmid}\nnet0: virtio=BC:24:11:00:00:01,bridge=vmbr0\nscsi0: ${storage}:vm-${vmid}-disk-0,size=32G\n`,
    );
  }

  /** Writes the status files as the daemons would, and lets proxmox-status publish them. */
  publish(): Promise<void> {
    const timestamp = Math.floor(Date.now() / 1000);
    const online = this.#nodes.filter((name) => !this.failedNodes.has(name));
    const guests = [...this.nodeByVmid];
    const version = this.#vmlistVersion;
    this.#write('.version', {
      starttime: 1,
      vmlist: version,
      ...Object.fromEntries(
        [...VERSIONED_FILES, 'corosync.conf'].map((name) => [name, 1]),
      ),
    });
    this.#write('.members', {
      nodename: 'node1',
      cluster: { quorate: 1 },
      nodelist: Object.fromEntries(this.#nodes.map((name, i) => [name, { id: i + 1 }])),
    });
    const vmlist = guests.map(([vmid, node]) => [
      vmid,
      { node, type: 'qemu', version: 1 },
    ]);
    this.#write('.vmlist', { version, ids: Object.fromEntries(vmlist) });
    this.#write('.rrd', this.#renderRrd(online, timestamp));
    const services = guests.map(([vmid, node]) => {
      const uid = `${vmid}`.padStart(22, 'u');
      const status = { node, state: 'started', running: 1, uid };
      return [`vm:${vmid}`, { ...status, ...this.statusOverrides.get(vmid) }];
    });
    this.#write('ha/manager_status', {
      master_node: 'node1',
      timestamp,
      node_status: Object.fromEntries(
        this.#nodes.map((name) => [name, online.includes(name) ? 'online' : 'unknown']),
      ),
      service_status: Object.fromEntries(services),
    });
    for (const name of online)
      this.#write(`nodes/${name}/lrm_status`, {
        state: 'active',
        mode: 'active',
        timestamp,
      });
    return this.#stepHelper();
  }

  #getNode(index: number): string {
    return this.#nodes[index % this.#nodes.length] as string;
  }

  #write(name: string, content: string | object): void {
    replaceFile(join(this.#options.directory, 'pve', name), content);
  }

  #renderRules(vmids: readonly number[]): string {
    const nodeRules = this.#nodes.map((node, i) => {
      const nodes = `${node}:2,${this.#getNode(i + 1)}:1,${this.#getNode(i + 2)}:1`;
      const resources = this.listGuests(node).map((vmid) => `vm:${vmid}`);
      return `node-affinity: prefer-${node}\n\tnodes ${nodes}\n\tresources ${resources}\n`;
    });
    const pairRules = vmids
      .filter((vmid) => vmid % 10 === 0)
      .map(
        (vmid) =>
          `resource-affinity: apart${vmid}\n\taffinity negative\n\tresources vm:${vmid},vm:${vmid + 1}\n`,
      );
    return [...nodeRules, ...pairRules].join('\n');
  }

  #renderRrd(online: readonly string[], timestamp: number): string {
    const nodeLines = online.flatMap((name) => [
      `pve-node-9.0/${name}:5000::${timestamp}:0.1`,
      `pve-storage-9.0/${name}/ceph:${timestamp}:1:1`,
      `pve-storage-9.0/${name}/local-lvm:${timestamp}:1:1`,
    ]);
    const guestLines = [...this.nodeByVmid.keys()].map(
      (vmid) => `pve-vm-9.0/${vmid}:50000:guest${vmid}:running:0:${timestamp}:2:0.01`,
    );
    return [...nodeLines, ...guestLines].join('\n');
  }
}
