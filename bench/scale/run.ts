import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { runPart, table } from '../report.ts';
import { SimulatedExporterProcess } from './exporter-process.ts';
import type { ScaleScenario } from './scenario.ts';
import { scaleScenarios } from './scenarios/index.ts';

/** Measures the large inputs whose ID starts with one of the prefixes, or else all of them. */
export async function runScaleBenchmark(prefixes: readonly string[]): Promise<void> {
  const selected = scaleScenarios.filter(
    ({ id }) =>
      prefixes.length === 0 || prefixes.some((prefix) => id.startsWith(prefix)),
  );
  if (selected.length === 0)
    throw new Error(
      `The scenarios are: ${scaleScenarios.map(({ id }) => id).join(', ')}`,
    );
  for (const scenario of selected)
    await runPart(scenario.title, () => measureScenario(scenario));
}

async function measureScenario(scenario: ScaleScenario): Promise<string[]> {
  const values = new Map<string, string | number>();
  const exporters: SimulatedExporterProcess[] = [];
  const cleanUps: (() => unknown)[] = [];
  try {
    await scenario.measure({
      record: (name, value) => values.set(name, value),
      onEnd: (cleanUp) => cleanUps.unshift(cleanUp),
      createNodeDirectory() {
        const directory = mkdtempSync(join(tmpdir(), 'corosync-exporter-scale-'));
        for (const name of ['run', 'state']) mkdirSync(join(directory, name));
        cleanUps.unshift(() => rmSync(directory, { recursive: true, force: true }));
        return directory;
      },
      async startExporter(options) {
        const exporter = await SimulatedExporterProcess.start(options);
        exporters.push(exporter);
        cleanUps.unshift(() => exporter.stop());
        return exporter;
      },
    });
    const peaks = exporters.map(({ peakMemoryMb }) => peakMemoryMb).filter(Boolean);
    if (peaks.length > 0) values.set('peak memory (MB)', Math.max(...peaks));
    return [scenario.method, table(['figure', 'value'], [...values])];
  } finally {
    for (const cleanUp of cleanUps) await cleanUp();
  }
}
