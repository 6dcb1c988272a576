import { setTimeout as sleep } from 'node:timers/promises';
import { getQuantile } from '../../measure.ts';
import { listIntegers } from '../fixtures.ts';
import { writeGeneratedHistory } from '../history-file.ts';
import type { ScaleScenario, ScaleScenarioRun } from '../scenario.ts';

/** The CPU time of each task in milliseconds, by the name of the task. */
type Costs = Readonly<Record<string, number>>;

async function measureCosts(
  run: ScaleScenarioRun,
  fencingCount: number,
): Promise<Costs> {
  const node = { directory: run.createNodeDirectory(), nodeCount: 2 };
  const earlierRingCount = writeGeneratedHistory(node.directory, {
    ...node,
    fencingCount,
    movedCount: 3,
    resourceCount: 10,
  });
  const exporter = await run.startExporter({ ...node, earlierRingCount });
  await exporter.fetch('/metrics');
  const start = exporter.totalCpuMs;
  const changes: number[] = [];
  const pages: number[] = [];
  for (const i of listIntegers(5)) {
    // Work that the exporter postpones would count for the next change.
    await sleep(2_000);
    const { cpuMs } = await exporter.measure(async () => {
      await exporter.changeCluster({ members: i % 2 ? [1, 2] : [1] });
      return exporter.fetch('/metrics');
    });
    changes.push(cpuMs);
    pages.push((await exporter.measureRequest('/')).cpuMs);
  }
  return {
    'start and first scrape': start,
    'membership change and scrape': getQuantile(changes, 0.5),
    'page after the change': getQuantile(pages, 0.5),
  };
}

/** The scenario that shows how the cost grows with the history. */
export const fencingsScenario: ScaleScenario = {
  id: 'fencings',
  title: 'A history with 33 and with 330 fencings',
  method:
    'One of two nodes is fenced every ten minutes. 330 times are just below the limit of 1,000 membership records. Apart from the start, each figure is the median of 5.',
  async measure(run) {
    const few = await measureCosts(run, 33);
    const many = await measureCosts(run, 330);
    for (const [name, fewMs] of Object.entries(few)) {
      const manyMs = many[name] ?? Number.NaN;
      run.record(
        `${name} (CPU ms)`,
        `${fewMs} and ${manyMs}: ${(manyMs / fewMs).toFixed(1)} times`,
      );
    }
  },
};
