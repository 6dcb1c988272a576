import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { Lab } from '../../test/lab/lab.ts';
import { readTotalCpuMs } from '../cpu-time.ts';
import { scrapeOrThrow } from '../measure.ts';
import { table } from '../report.ts';
import { getCurrentVersion, type Version } from '../versions.ts';
import type { Part } from './part.ts';

const WARM_UP_SCRAPES = 30;
const PACED_SCRAPES = 12;
const FIRST_PORT = 20_000;
const STARTUP_MS = 15_000;
const SIMULATOR = fileURLToPath(new URL('../simulated-exporter.mjs', import.meta.url));

interface Simulation {
  readonly name: string;
  readonly nodes: number;
  readonly resources: number;
}

const SIMULATIONS: readonly Simulation[] = [
  { name: 'Node.js and Express with a constant response', nodes: 0, resources: 0 },
  { name: '3 nodes', nodes: 3, resources: 0 },
  { name: '16 nodes', nodes: 16, resources: 0 },
  { name: '3 nodes with 1,000 Pacemaker resources', nodes: 3, resources: 1_000 },
];

/** Measures the exporter's own code, without the cost of talking to Corosync. */
export const simulatedPart: Part = {
  name: 'simulated',
  title: 'Simulated clusters',
  async measure({ baseline, timing }) {
    const versions = [getCurrentVersion(), ...(baseline ? [baseline] : [])];
    const cpuMs = await measureSimulations(versions, timing.scrapeIntervalMs);
    return [
      `CPU time of one exporter alone, per 15 seconds with one scrape, as the mean of ${PACED_SCRAPES} scrapes. Calls to the simulated Corosync cost almost nothing.`,
      table(
        ['cluster', ...versions.map(({ name }) => `${name} (ms)`)],
        SIMULATIONS.map(({ name }) => [
          name,
          ...cpuMs.splice(0, versions.length).map((ms) => ms.toFixed(1)),
        ]),
      ),
    ];
  },
};

/** Returns the CPU time per interval of each version, for one simulation after another. */
async function measureSimulations(
  versions: readonly Version[],
  intervalMs: number,
): Promise<number[]> {
  const runs = SIMULATIONS.flatMap((simulation) =>
    versions.map((version) => ({ simulation, version })),
  );
  const lab = await Lab.up({ nodes: 1 });
  try {
    return await Promise.all(
      runs.map(async ({ simulation, version }, index) => {
        const target = { nodeid: 1, port: FIRST_PORT + index };
        const pid = startSimulator(lab, version, simulation, target.port);
        // The offset keeps the scrapes from overlapping.
        await sleep(STARTUP_MS + (intervalMs / runs.length) * index);
        await scrapeOrThrow(lab, target, WARM_UP_SCRAPES, 0);
        const before = readTotalCpuMs([pid]);
        await scrapeOrThrow(lab, target, PACED_SCRAPES, intervalMs);
        return (readTotalCpuMs([pid]) - before) / PACED_SCRAPES;
      }),
    );
  } finally {
    await lab.down();
  }
}

/** Starts a version with the Node.js flags from its shebang line, and returns its PID. */
function startSimulator(
  lab: Lab,
  { main }: Version,
  { nodes, resources }: Simulation,
  port: number,
): number {
  const flags = readFileSync(main, 'utf8').split('\n')[0]?.match(/--\S+/g) ?? [];
  const args = [...flags, SIMULATOR, main, port, nodes, resources].map(String);
  return lab.spawn(1, process.execPath, args, {
    env: { ...process.env, TMPDIR: lab.node(1).runDir },
    stdio: ['ignore', 'ignore', 'inherit'],
  }).pid as number;
}
