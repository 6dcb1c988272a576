import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { loadavg, tmpdir } from 'node:os';
import { join } from 'node:path';
import { table, writeReport } from '../report.ts';
import { getCurrentVersion, type Version } from '../versions.ts';
import { SimulatedExporterProcess } from './exporter-process.ts';
import type { ScaleScenario } from './scenario.ts';
import { scaleScenarios } from './scenarios/index.ts';

/** The figures of one scenario and one version, by name, and what ended it early. */
interface Figures {
  readonly values: ReadonlyMap<string, string | number>;
  readonly failure: string | undefined;
}

/**
 * Measures large inputs with this version and, if given, a baseline. With `only`, it measures
 * the scenarios whose ID starts with that text, and prints the results. Otherwise it measures
 * all of them, and writes docs/reports/scale.md.
 */
export async function runScaleBenchmark(
  baseline: Version | undefined,
  only: string | undefined,
): Promise<void> {
  const versions = [...(baseline ? [baseline] : []), getCurrentVersion()];
  const selected = scaleScenarios.filter(({ id }) => id.startsWith(only ?? ''));
  if (selected.length === 0)
    throw new Error(
      `The scenarios are: ${scaleScenarios.map(({ id }) => id).join(', ')}`,
    );
  const sections: string[] = [];
  for (const scenario of selected) {
    const results: Figures[] = [];
    for (const version of versions)
      results.push(await measureScenario(scenario, version));
    const header = ['', ...versions.map(({ name }) => name)];
    const figures = table(header, listRows(results));
    sections.push(`## ${scenario.title}\n\n${scenario.method}\n\n${figures}`);
    console.log(`${sections.at(-1)}\n`);
  }
  if (only !== undefined) return;
  writeReport('scale', 'Large clusters', [
    `\`npm run bench -- --scale ${baseline?.name ?? ''}\` runs the real daemon and helpers of each version on a simulated Corosync, with generated input. Each figure comes from one run. CPU time covers all threads of the exporter, and excludes time spent waiting for a CPU; it varies up to twofold between runs. Peak memory is the exporter's highest resident size. The load average at the end was ${loadavg()[1]?.toFixed(1)}.`,
    ...sections,
  ]);
}

async function measureScenario(
  scenario: ScaleScenario,
  version: Version,
): Promise<Figures> {
  const values = new Map<string, string | number>();
  const exporters: SimulatedExporterProcess[] = [];
  const cleanUps: (() => unknown)[] = [];
  try {
    await scenario.measure({
      version,
      record: (name, value) => values.set(name, value),
      onEnd: (cleanUp) => cleanUps.unshift(cleanUp),
      createNodeDirectory() {
        const directory = mkdtempSync(join(tmpdir(), 'corosync-exporter-scale-'));
        for (const name of ['run', 'state']) mkdirSync(join(directory, name));
        cleanUps.unshift(() => rmSync(directory, { recursive: true, force: true }));
        return directory;
      },
      async startExporter(options) {
        const exporter = await SimulatedExporterProcess.start(version, options);
        exporters.push(exporter);
        cleanUps.unshift(() => exporter.stop());
        return exporter;
      },
    });
    const peaks = exporters.map(({ peakMemoryMb }) => peakMemoryMb).filter(Boolean);
    if (peaks.length > 0) values.set('peak memory (MB)', Math.max(...peaks));
    return { values, failure: undefined };
  } catch (error) {
    return { values, failure: (error as Error).message };
  } finally {
    for (const cleanUp of cleanUps) await cleanUp();
  }
}

/** Puts the figures of all versions side by side. A failure replaces the first missing one. */
function listRows(results: readonly Figures[]): (string | number)[][] {
  const names = [...new Set(results.flatMap(({ values }) => [...values.keys()]))];
  const findFirstMissing = ({ values }: Figures): string | undefined =>
    names.find((name) => !values.has(name));
  if (results.some((each) => each.failure && findFirstMissing(each) === undefined))
    names.push('next step');
  return names.map((name) => [
    name,
    ...results.map((each) => {
      const isFailure = each.failure !== undefined && name === findFirstMissing(each);
      return isFailure ? `**${each.failure}**` : (each.values.get(name) ?? '');
    }),
  ]);
}
