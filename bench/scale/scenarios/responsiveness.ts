import type { ChildProcess } from 'node:child_process';
import { setTimeout as sleep } from 'node:timers/promises';
import { listHistoryLines } from '../../../test/support/history-lines.ts';
import { listIntegers } from '../fixtures.ts';
import type { ScaleScenario } from '../scenario.ts';
import { SimulatedProxmoxCluster } from '../simulated-proxmox.ts';

const PAGE_COUNT = 200;

const readCorosyncUp = (metrics: string): string =>
  /^corosync_up (.*)/m.exec(metrics)?.[1] ?? 'absent';

const concurrentPages: ScaleScenario = {
  id: 'pages',
  title: `${PAGE_COUNT} concurrent page loads`,
  method:
    '16 nodes and 3,000 guests. The scrape starts 200 ms after the page loads. Corosync is healthy, and takes 1 ms for each call.',
  async measure(run) {
    const node = { directory: run.createNodeDirectory(), nodeCount: 16 };
    const proxmox = new SimulatedProxmoxCluster(run, { ...node, guestCount: 3_000 });
    await proxmox.publish();
    const exporter = await run.startExporter(node);
    await exporter.changeCluster({ corosyncDelayMs: 1 });
    for (const _ of listIntegers(2)) await exporter.measureRequest();
    await proxmox.publish();
    const pages = Promise.allSettled(
      listIntegers(PAGE_COUNT).map(() => exporter.fetch('/')),
    );
    const scrape = await exporter.measure(() =>
      sleep(200).then(() => exporter.fetch('/metrics')),
    );
    run.record('CPU time until the scrape is answered (ms)', scrape.cpuMs);
    run.record('duration of the scrape (ms)', scrape.elapsedMs - 200);
    run.record('`corosync_up`', readCorosyncUp(scrape.body));
    const served = (await pages).filter(
      (page) => page.status === 'fulfilled' && page.value.status === 200,
    );
    run.record('pages served', served.length);
    const lines = listHistoryLines((await exporter.fetch('/api/v1/history')).body);
    const outages = lines.filter(({ text }) =>
      /not responding|Cannot connect/.test(text),
    );
    run.record('false outages of Corosync in the history', outages.length);
  },
};

const starvedHost: ScaleScenario = {
  id: 'starved',
  title: 'A slow Corosync on a starved host',
  method:
    '16 nodes and 1,000 guests, one of which has just changed. A slow Corosync takes 400 ms for each call, and has reloaded its configuration. A starved exporter is stopped with SIGSTOP for 90 of every 100 ms. These are durations, so other load on the machine adds to them.',
  async measure(run) {
    const node = { directory: run.createNodeDirectory(), nodeCount: 16 };
    const proxmox = new SimulatedProxmoxCluster(run, { ...node, guestCount: 1_000 });
    await proxmox.publish();
    const exporter = await run.startExporter(node);
    for (const _ of listIntegers(3)) await exporter.measureRequest();
    const cases = [
      ['slow Corosync', 400, false],
      ['starved exporter', 0, true],
      ['both', 400, true],
    ] as const;
    for (const [i, [name, corosyncDelayMs, isStarved]] of cases.entries()) {
      proxmox.statusOverrides.set(100 + i, { state: 'migrate', target: 'node1' });
      await proxmox.publish();
      // Only after a pause does a read begin with a CPG message.
      await exporter.changeCluster({ corosyncDelayMs });
      await sleep(1_100);
      await exporter.changeCluster({ cmapKeys: { 'totem.config_version': 10 + i } });
      const request = exporter.measureRequest();
      if (isStarved) await starveUntilSettled(exporter.child, request);
      const { elapsedMs, body } = await request;
      run.record(`${name}: duration of the scrape (ms)`, elapsedMs);
      run.record(`${name}: \`corosync_up\``, readCorosyncUp(body));
      await exporter.changeCluster({ corosyncDelayMs: 0 });
      await sleep(1_000);
      await exporter.measureRequest();
    }
  },
};

/** The scenarios in which the exporter is overloaded, and must still answer a scrape. */
export const responsivenessScenarios: readonly ScaleScenario[] = [
  concurrentPages,
  starvedHost,
];

/** Leaves a process a tenth of the time, as a load of 20 on two cores does. */
async function starveUntilSettled(
  child: ChildProcess,
  task: Promise<unknown>,
): Promise<void> {
  let isSettled = false;
  void Promise.allSettled([task]).then(() => {
    isSettled = true;
  });
  while (!isSettled) {
    child.kill('SIGSTOP');
    await sleep(90);
    child.kill('SIGCONT');
    await sleep(10);
  }
}
