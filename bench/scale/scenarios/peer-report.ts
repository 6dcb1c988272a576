import { listIntegers } from '../fixtures.ts';
import type { ScaleScenario } from '../scenario.ts';
import { SimulatedProxmoxCluster } from '../simulated-proxmox.ts';

/** The scenario in which one exporter's report to its peers is larger than 16 KB. */
export const peerReportScenario: ScaleScenario = {
  id: 'peer-report',
  title: 'A peer report above 16 KB',
  method:
    'Three nodes and 5,000 guests with local disks, none of which can fail over. The exporter of node1 lists its guests in its report, and its messages are passed to the exporter of node2.',
  async measure(run) {
    const node = { directory: run.createNodeDirectory(), nodeCount: 3 };
    const options = { ...node, guestCount: 5_000, hasLocalDisks: true };
    const proxmox = new SimulatedProxmoxCluster(run, options);
    await proxmox.publish();
    const sender = await run.startExporter(node);
    for (const _ of listIntegers(3)) await sender.measureRequest();
    const messages = await sender.changeCluster();
    const receiver = await run.startExporter({
      directory: run.createNodeDirectory(),
      nodeCount: 3,
      localId: 2,
    });
    await receiver.measureRequest();
    await receiver.changeCluster({ peerMessages: { 1: messages } });
    for (const [name, exporter] of [
      ['node1', sender],
      ['node2', receiver],
    ] as const) {
      const { views } = JSON.parse(
        (await exporter.measureRequest('/api/v1/state')).body,
      );
      const count = views[1]?.notReady?.length ?? 'unknown';
      run.record(`guests of node1 that cannot fail over, according to ${name}`, count);
    }
    run.record(
      'largest message (bytes)',
      Math.max(...messages.map(({ length }) => length)),
    );
  },
};
