import type { ChildProcess } from 'node:child_process';
import { dirname, resolve } from 'node:path';
import { createOptionsWithStateDir } from '../../test/lab/exporter.ts';
import { Lab } from '../../test/lab/lab.ts';
import { readProcessCpuMs } from '../cpu-time.ts';
import { runScraper } from '../measure.ts';
import { table } from '../report.ts';
import { EXPORTER_PORT } from '../scraping.ts';
import { Contender } from './contender.ts';
import { measurePhase } from './phase.ts';

/** V8 optimizes only code that has run often, so the scrapes of two hours come first. */
const WARM_UP_SCRAPES = 480;
const WARM_UP_INTERVALS = 6;
const MEASURED_INTERVALS = 12;

/**
 * Measures exporters side by side, each on its own node of one idle Corosync cluster. A runtime
 * is the path of `node`, optionally followed by a colon and another built checkout.
 */
export async function compareRuntimes(
  runtimes: readonly string[],
  intervalMs: number,
): Promise<string[]> {
  if (runtimes.length < 2) throw new Error('--runtimes needs at least two arguments');
  const lab = await Lab.up({ nodes: runtimes.length, links: 2 });
  try {
    const contender = await Contender.start(
      lab,
      {
        name: 'corosync-exporter',
        port: EXPORTER_PORT,
        readySample: 'corosync_up 1',
        warmUpScrapes: 1,
        start: async (nodeid) => ({
          exporter: startExporter(lab, nodeid, runtimes[nodeid - 1] ?? ''),
        }),
      },
      intervalMs,
    );
    const warmUpCpuMs = await Promise.all(
      lab.nodes.map(({ nodeid }) =>
        warmUp(lab, nodeid, Number(contender.listExporterPids(nodeid)[0]), intervalMs),
      ),
    );
    const phases = await Promise.all(
      lab.nodes.map((node) =>
        measurePhase([node], contender, MEASURED_INTERVALS, intervalMs),
      ),
    );
    const header = [
      'runtime',
      'Node.js',
      'CPU per scrape of the warm-up (ms)',
      'CPU per scrape interval (ms)',
      'memory (MB)',
    ];
    const rows = phases.map(({ scrapes, exporterCpuMs, exporterMemoryMb }, i) => [
      runtimes[i] ?? '',
      scrapes[0]?.body?.match(/node_version="(.*?)"/)?.[1] ?? '',
      warmUpCpuMs[i]?.toFixed(1) ?? '',
      exporterCpuMs.toFixed(1),
      exporterMemoryMb.toFixed(1),
    ]);
    return [table(header, rows)];
  } finally {
    await lab.down();
  }
}

/** Selects Node.js through PATH, so that the flags in the first line of main.js apply. */
function startExporter(lab: Lab, nodeid: number, runtime: string): ChildProcess {
  const [node = '', checkout = '.'] = runtime.split(':');
  const PATH = `${dirname(resolve(node))}:${process.env.PATH}`;
  return lab.spawn(nodeid, resolve(checkout, 'dist/exporter/main.js'), [], {
    stdio: 'ignore',
    env: { ...createOptionsWithStateDir(lab, nodeid).env, PATH },
  });
}

/** Scrapes an exporter in quick succession, and returns its CPU time per scrape. */
async function warmUp(
  lab: Lab,
  nodeid: number,
  pid: number,
  intervalMs: number,
): Promise<number> {
  const beforeMs = readProcessCpuMs(pid);
  const { durationsMs } = await runScraper(
    lab,
    { nodeid, port: EXPORTER_PORT },
    WARM_UP_SCRAPES,
    (WARM_UP_INTERVALS * intervalMs) / WARM_UP_SCRAPES,
  );
  if (durationsMs.includes(null)) throw new Error('A scrape failed');
  return (readProcessCpuMs(pid) - beforeMs) / WARM_UP_SCRAPES;
}
