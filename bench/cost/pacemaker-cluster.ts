import { setTimeout as sleep } from 'node:timers/promises';
import type { CorosyncNode } from '../../test/lab/corosync-node.ts';
import type { Lab } from '../../test/lab/lab.ts';
import { Pacemaker } from '../../test/lab/pacemaker.ts';
import { LATEST_RELEASE } from '../../test/support/releases.ts';
import { sum } from '../cpu-time.ts';
import { table } from '../report.ts';
import { withCluster, withStableMembership } from './cluster.ts';
import { Contender } from './contender.ts';
import { defineHaClusterExporter, defineOwnExporter } from './contenders.ts';
import { formatComparison, formatCpuRows } from './format.ts';
import {
  findNodeToCrash,
  RESOURCES_IN_CIB,
  startChangingScore,
  startPacemaker,
  waitUntilIdle,
} from './pacemaker.ts';
import { getCpuMs, measurePhase, type Phase } from './phase.ts';

/** The durations of the phases, in scrape intervals. */
const INTERVALS = {
  /** The first prediction is then so long ago that exactly one repeat falls into `steady`. */
  settle: 2,
  steady: 40,
  crash: 4,
  /** The helper simulates the reboot up to 130 s after a node has been fenced, or has joined. */
  postponed: 10,
  hour: 240,
} as const;

/**
 * Measures this exporter, its latest release and ha_cluster_exporter at the same time, on three
 * nodes: for ten minutes, and then on the survivors while a node crashes. In the smallest cluster, that node
 * also returns.
 */
export const measurePacemakerCluster = (
  resources: number,
  situation: 'idle' | 'changing score',
  intervalMs: number,
): Promise<string[]> =>
  withCluster(3, async (lab) => {
    const pacemakers = await startPacemaker(lab, resources);
    const contenders = await startContenders(lab, intervalMs);
    const victim = lab.node(await findNodeToCrash(lab));
    const survivors = lab.nodes.filter((node) => node !== victim);
    const measure = (
      nodes: readonly CorosyncNode[],
      duration: number | Promise<unknown>,
    ): Promise<Phase[]> =>
      Promise.all(
        contenders.map((each) => measurePhase(nodes, each, duration, intervalMs)),
      );
    // node1 is the primary.
    const replica = lab.node(victim.nodeid === 2 ? 3 : 2);
    using _score =
      situation === 'changing score'
        ? startChangingScore(lab, replica.nodeid, (2 * intervalMs) / 3)
        : undefined;
    await sleep(INTERVALS.settle * intervalMs);

    const steady = await withStableMembership(lab, () =>
      measure(lab.nodes, INTERVALS.steady),
    );
    // Otherwise Corosync could still report the end of the exporters to the other nodes.
    victim.freeze();
    for (const each of contenders) each.killOnNode(victim.nodeid);
    const awaitSimulation = (): Promise<void> =>
      sleep(INTERVALS.postponed * intervalMs);
    const recovery = Promise.resolve(pacemakers[victim.nodeid - 1]?.killNode())
      .then(() => waitUntilIdle(lab, [replica.name]))
      .then(awaitSimulation);
    const [crash, absence] = await Promise.all([
      measure(survivors, INTERVALS.crash),
      sleep(INTERVALS.crash * intervalMs).then(() => measure(survivors, recovery)),
      recovery,
    ]);
    const tables = [
      formatComparison(situation, steady),
      formatComparison('the minute of a crash', crash),
      formatComparison('the rest of the absence', absence),
      formatHour('an hour with one crash', steady, [crash, absence]),
    ];
    // A join makes Pacemaker replace the generated history, and so start all those resources.
    if (resources > RESOURCES_IN_CIB) return tables;
    const rejoin = await measure(
      survivors,
      bootNode(lab, victim, contenders).then(awaitSimulation),
    );
    return [
      ...tables,
      formatComparison('the return', rejoin),
      formatHour('an hour with one crash and the return', steady, [
        crash,
        absence,
        rejoin,
      ]),
    ];
  });

function startContenders(lab: Lab, intervalMs: number): Promise<Contender[]> {
  const definitions = [
    defineOwnExporter(lab, 'current', true),
    defineOwnExporter(lab, LATEST_RELEASE, true),
    defineHaClusterExporter(lab, true),
  ];
  return Promise.all(definitions.map((each) => Contender.start(lab, each, intervalMs)));
}

async function bootNode(
  lab: Lab,
  node: CorosyncNode,
  contenders: readonly Contender[],
): Promise<void> {
  node.reboot();
  await node.start();
  new Pacemaker(lab, node.nodeid);
  for (const each of contenders) await each.startOnNode(node.nodeid);
  await waitUntilIdle(lab);
}

/**
 * Formats the calculated cost of an hour: the parts of an incident, and the steady rate for the
 * rest. `steady` and each part have a phase for each exporter.
 */
function formatHour(
  title: string,
  steady: readonly Phase[],
  incidentParts: readonly (readonly Phase[])[],
): string {
  const timesMs = steady.map((steadyPhase, i) => {
    const incident = incidentParts.flatMap((phases) => phases[i] ?? []);
    const incidentMs = sum(incident.map((phase) => phase.intervals * getCpuMs(phase)));
    const rest = INTERVALS.hour - sum(incident.map(({ intervals }) => intervals));
    return (incidentMs + rest * getCpuMs(steadyPhase)) / INTERVALS.hour;
  });
  return table(
    [`${title}, calculated from the phases above`, ...steady.map(({ name }) => name)],
    formatCpuRows('CPU per node and scrape interval', timesMs),
  );
}
