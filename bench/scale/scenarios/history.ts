import type { ScaleScenario } from '../scenario.ts';
import { SimulatedProxmoxCluster } from '../simulated-proxmox.ts';

/** The scenarios in which hundreds of guests fail over, and fill the event history. */
export const historyScenarios: readonly ScaleScenario[] = [333, 1_666].map(
  (lostCount) => ({
    id: `history-${lostCount}`,
    title: `${lostCount.toLocaleString('en')} guests fail over`,
    method:
      'A guest fails to start. Then one of three nodes fails, and all its guests start on another node.',
    async measure(run) {
      const node = { directory: run.createNodeDirectory(), nodeCount: 3 };
      const proxmox = new SimulatedProxmoxCluster(run, {
        ...node,
        guestCount: 3 * lostCount,
      });
      await proxmox.publish();
      const exporter = await run.startExporter(node);
      const request = async (path?: string) => {
        await proxmox.publish();
        return exporter.measureRequest(path);
      };
      await request();
      proxmox.statusOverrides.set(proxmox.listGuests('node1')[0] ?? 0, {
        failed_nodes: ['node1'],
      });
      await request();
      proxmox.failedNodes.add('node3');
      await exporter.changeCluster({ members: [1, 2] });
      await request();
      await request();
      for (const vmid of proxmox.listGuests('node3')) proxmox.moveGuest(vmid, 'node2');
      run.record('scrape, the guests are recovered (CPU ms)', (await request()).cpuMs);
      run.record('next scrape (CPU ms)', (await request()).cpuMs);
      const page = await request('/');
      run.record('page (CPU ms)', page.cpuMs);
      const history = page.body.replace(/^.*<section id="history">/s, '');
      run.record(
        'guests that the history counts',
        /(\d+) services (down|away)/.exec(history)?.[1] ?? 'none',
      );
      const isKept = (await request('/api/v1/history')).body.includes(' failed on ');
      run.record('the earlier failure is kept', isKept ? 'yes' : 'no');
    },
  }),
);
