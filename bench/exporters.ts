import { execFileSync } from 'node:child_process';
import { createOptionsWithStateDir, Exporter, isUp } from '../test/lab/exporter.ts';
import type { Lab } from '../test/lab/lab.ts';
import { buildRelease, type Release } from '../test/lab/releases.ts';

/** Returns `--metrics-only`, or for a release without it, the flag that comes closest. */
export function findMetricsOnlyFlag(release: Release): string {
  const { exporter } = buildRelease(release);
  const help = execFileSync(exporter, ['--help'], { encoding: 'utf8' });
  return help.includes('metrics-only') ? '--metrics-only' : '--cpg.join=false';
}

/** Starts an exporter with a state directory on every node, and waits until each has read Corosync. */
export async function startExportersWithFlags(
  lab: Lab,
  release: Release,
  flags: readonly string[],
): Promise<Exporter[]> {
  const appendFlags = ['sh', '-c', `exec "$@" ${flags.join(' ')}`, 'exporter'];
  const exporters = lab.nodes.map(({ nodeid }) => {
    const options = createOptionsWithStateDir(lab, nodeid);
    return new Exporter(lab, nodeid, options, appendFlags, release);
  });
  for (const exporter of exporters) await exporter.scrapeUntil(isUp);
  return exporters;
}
