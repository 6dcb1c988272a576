import { Lab } from '../../test/lab/lab.ts';
import {
  startPacemakerWithResources,
  waitForResources,
} from '../../test/lab/services.ts';
import {
  type Contender,
  describeBaseline,
  describeCurrentExporter,
  describeHaClusterExporter,
} from './contenders.ts';
import { type ClusterResult, formatClusterResult } from './format.ts';
import { measureStandby, startHelpers, stopHelpers } from './helpers.ts';
import type { Part, PartOptions } from './part.ts';
import {
  type Measurement,
  measureWithExporters,
  measureWithoutExporters,
} from './phase.ts';

/** Creates the part that measures one real cluster with each kind of exporter in turn. */
export function createClusterPart(
  stack: 'corosync' | 'pacemaker',
  nodes: number,
): Part {
  const hasPacemaker = stack === 'pacemaker';
  return {
    name: `${stack}-${nodes}`,
    title: `${nodes} nodes, ${hasPacemaker ? 'Corosync and Pacemaker' : 'Corosync only'}`,
    async measure(options) {
      const lab = await Lab.up({ nodes, links: 2 });
      try {
        if (hasPacemaker) {
          await startPacemakerWithResources(lab);
          await waitForResources(lab);
        }
        return formatClusterResult(await measurePhases(lab, hasPacemaker, options));
      } finally {
        await lab.down();
      }
    },
  };
}

async function measurePhases(
  lab: Lab,
  hasPacemaker: boolean,
  { baseline, timing, metricsOnlyFlag }: PartOptions,
): Promise<ClusterResult> {
  const startHelpersFor = async ({ helper }: Contender) =>
    hasPacemaker && helper !== undefined
      ? startHelpers(lab, helper, timing.stablePredictionSeconds)
      : [];
  const measure = async (contender: Contender): Promise<Measurement> => {
    console.log(`Measuring ${contender.name} on ${lab.nodes.length} nodes`);
    return measureWithExporters(lab, contender, timing.scrapeIntervalMs);
  };
  const runPhase = async (contender: Contender): Promise<Measurement> => {
    const helpers = await startHelpersFor(contender);
    const measurement = await measure(contender);
    await stopHelpers(lab, helpers);
    return measurement;
  };

  const metricsOnly = await runPhase(
    describeCurrentExporter(
      `\`${metricsOnlyFlag}\``,
      [metricsOnlyFlag],
      timing.metricsOnly,
    ),
  );
  const earlier =
    baseline && (await runPhase(describeBaseline(baseline, timing.withPeers)));
  const competitor = await runPhase(
    describeHaClusterExporter(hasPacemaker, timing.other),
  );
  // An idle Corosync's CPU time drifts by as much as the exporter adds, so it is measured on
  // both sides of the exporter's phase.
  const before = await measureWithoutExporters(lab, timing);
  const current = describeCurrentExporter('corosync-exporter', [], timing.withPeers);
  const own = await runPhase(current);
  const after = await measureWithoutExporters(lab, timing);
  // The standby comes last, as it changes the cluster.
  await startHelpersFor(current);
  const standbyCpuMs = hasPacemaker
    ? await measureStandby(lab, timing.standbySeconds)
    : undefined;
  return {
    withoutExporters: [before, after],
    own,
    metricsOnly,
    competitor,
    earlier,
    standbyCpuMs,
  };
}
