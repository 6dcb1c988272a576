import { setTimeout as sleep } from 'node:timers/promises';
import { Lab } from '../../test/lab/lab.ts';
import type { Pacemaker } from '../../test/lab/pacemaker.ts';
import { readLoggedRings } from '../../test/lab/traffic.ts';
import {
  type Contender,
  startHaClusterExporter,
  startOwnExporter,
} from './contenders.ts';
import { formatComparison } from './format.ts';
import { findNodeToCrash, startPacemaker, withChangingScore } from './pacemaker.ts';
import { measurePhase, type Phase } from './phase.ts';

/** A cluster without resources runs no Pacemaker. */
export interface ClusterSize {
  readonly nodes: number;
  readonly resources: number;
}

export interface Timing {
  /** The scrape interval, which is the unit of all durations. */
  readonly intervalMs: number;
  /** Multiplies the duration of each phase. */
  readonly length: number;
}

/**
 * Durations in scrape intervals. They are even, because every 30 seconds have three changes of
 * the score, and one round of knet's MTU probes.
 */
interface Durations {
  readonly idle: number;
  readonly score: number;
}

const BASELINE_INTERVALS: Durations = { idle: 4, score: 2 };
/** ha_cluster_exporter does the same work in every scrape, so it needs less time. */
const OTHER_INTERVALS: Durations = { idle: 2, score: 2 };
const OWN_INTERVALS: Durations = { idle: 4, score: 8 };
const SETTLE_INTERVALS = 2;
const CRASH_INTERVALS = 3;

/**
 * Measures one cluster without exporters, and then with each kind on every node. They take
 * turns, so that the CPU time that each causes inside the daemons can be told apart.
 */
export async function measureCluster(
  { nodes, resources }: ClusterSize,
  timing: Timing,
): Promise<string[]> {
  const { intervalMs, length } = timing;
  const hasPacemaker = resources > 0;
  const lab = await Lab.up({ nodes, links: 2 });
  const measureTurn = async (durations: Durations, contender?: Contender) => {
    const measure = (intervals: number): Promise<Phase> =>
      measurePhase(lab.nodes, contender, length * intervals, intervalMs);
    const ringCount = readLoggedRings(lab, 1).count;
    const idle = await measure(durations.idle);
    const score = hasPacemaker
      ? await withChangingScore(lab, (2 * intervalMs) / 3, () =>
          measure(durations.score),
        )
      : undefined;
    if (readLoggedRings(lab, 1).count !== ringCount)
      throw new Error('The membership changed during the measurement');
    return { idle, score };
  };
  try {
    const pacemakers = hasPacemaker ? await startPacemaker(lab, resources) : [];
    const baseline = await measureTurn(BASELINE_INTERVALS);

    const otherExporter = await startHaClusterExporter(lab, hasPacemaker, intervalMs);
    const other = await measureTurn(OTHER_INTERVALS, otherExporter);
    otherExporter.stop();

    const ownExporter = await startOwnExporter(lab, hasPacemaker, intervalMs);
    await sleep(length * SETTLE_INTERVALS * intervalMs);
    const own = await measureTurn(OWN_INTERVALS, ownExporter);

    const tables = [formatComparison('idle', own.idle, other.idle, baseline.idle)];
    if (own.score && other.score)
      tables.push(
        formatComparison('changing score', own.score, other.score, baseline.score),
        await measureCrash(lab, pacemakers, ownExporter, timing),
      );
    return tables;
  } finally {
    await lab.down();
  }
}

/** No two failovers are alike, so both exporters see the same one. Only the survivors count. */
async function measureCrash(
  lab: Lab,
  pacemakers: readonly Pacemaker[],
  own: Contender,
  { intervalMs, length }: Timing,
): Promise<string> {
  const victim = await findNodeToCrash(lab);
  const survivors = lab.nodes.filter(({ nodeid }) => nodeid !== victim);
  const other = await startHaClusterExporter(lab, true, intervalMs);
  const measure = (contender: Contender): Promise<Phase> =>
    measurePhase(survivors, contender, length * CRASH_INTERVALS, intervalMs);
  const [ownPhase, otherPhase] = await Promise.all([
    measure(own),
    measure(other),
    pacemakers[victim - 1]?.killNode(),
  ]);
  return formatComparison('across a crash', ownPhase, otherPhase);
}
