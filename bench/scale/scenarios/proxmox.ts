import { listIntegers } from '../fixtures.ts';
import type { ScaleScenario } from '../scenario.ts';
import { SimulatedProxmoxCluster } from '../simulated-proxmox.ts';

const NODE_COUNT = 32;

/** The scenarios with thousands of Proxmox VE guests. Two sizes show how the cost grows. */
export const proxmoxScenarios: readonly ScaleScenario[] = [2_500, 5_000].map(
  (guestCount) => ({
    id: `guests-${guestCount}`,
    title: `${guestCount.toLocaleString('en')} guests with affinity rules`,
    method: `${NODE_COUNT} nodes. Every guest is in a node affinity rule, and a fifth of them are in pairs with negative affinity. proxmox-status writes a new file before each request. In brackets: the CPU time between that and the request. The scrape after the node failure is sent at once, so its figure includes all work.`,
    async measure(run) {
      const node = { directory: run.createNodeDirectory(), nodeCount: NODE_COUNT };
      const options = { ...node, guestCount, hasAffinityRules: true };
      const proxmox = new SimulatedProxmoxCluster(run, options);
      await proxmox.publish();
      const exporter = await run.startExporter(node);
      const measure = async (name: string, path?: string): Promise<void> => {
        const before = await exporter.measureReaction(() => proxmox.publish());
        const { cpuMs } = await exporter.measureRequest(path);
        run.record(`${name} (CPU ms)`, `${cpuMs} (+ ${before.cpuMs})`);
      };
      // The first scrapes compile the code.
      for (const _ of listIntegers(2)) await exporter.measureRequest();
      await measure('scrape, nothing has changed');
      proxmox.statusOverrides.set(100, { state: 'migrate', target: 'node1' });
      await measure('scrape, one guest migrates');
      const failed = `node${NODE_COUNT}`;
      proxmox.failedNodes.add(failed);
      // The poll loop can get to the change before the scrape does.
      const { cpuMs } = await exporter.measure(async () => {
        await proxmox.publish();
        await exporter.changeCluster({ members: listIntegers(NODE_COUNT - 1, 1) });
        return exporter.fetch('/metrics');
      });
      run.record('scrape, one node has failed (CPU ms)', cpuMs);
      await measure('page, one node has failed', '/');
      for (const [i, vmid] of proxmox.listGuests(failed).entries())
        proxmox.moveGuest(vmid, `node${1 + (i % (NODE_COUNT - 1))}`);
      await measure('scrape, its guests are recovered');
    },
  }),
);
