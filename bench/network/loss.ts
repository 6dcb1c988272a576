import type { Lab } from '../../test/lab/lab.ts';
import { buildRelease } from '../../test/lab/releases.ts';
import { startPacemakerHelper } from '../../test/lab/services.ts';
import { table } from '../report.ts';
import { startScraping } from '../scraping.ts';
import {
  findLargestMessageBytes,
  recordCpgMessages,
  startExporters,
  withCluster,
} from './cluster.ts';
import {
  formatHistoryAgreement,
  type HistoryAgreement,
  waitForSameHistory,
} from './history.ts';
import {
  MOVING_RESOURCE_COUNT,
  RESOURCE_COUNT,
  startPacemakerWithManyResources,
  waitUntilPacemakerIsIdle,
} from './pacemaker.ts';
import {
  FLAP_COUNT,
  flapRepeatedly,
  LOSS_PERCENT,
  measureTrafficUnderLoss,
  NODE_COUNT,
  type TrafficUnderLoss,
} from './packet-loss.ts';
import { formatRatio, type Part, type PartOptions } from './part.ts';

interface RunOptions extends PartOptions {
  readonly hasPacemaker: boolean;
}

/** The result on the cluster with exporters. */
interface ExporterResult extends TrafficUnderLoss {
  /** The messages in the exporters' CPG group during the loss. */
  readonly messageCount: number;
  /** The largest message since the exporters started. */
  readonly largestMessageBytes: number;
  readonly history: HistoryAgreement;
}

/** The results on two clusters that ran side by side. */
interface Run {
  readonly baseline: TrafficUnderLoss;
  readonly withExporters: ExporterResult;
}

export const lossPart: Part = {
  name: 'loss',
  title: 'Packet loss',
  runsInBackground: false,
  async measure(options) {
    const runs = Array.from({ length: options.runs }, () =>
      measureRun({ ...options, hasPacemaker: false }),
    );
    return [
      `One of ${NODE_COUNT} nodes is disconnected ${FLAP_COUNT} times. Then it loses ${LOSS_PERCENT} % of its incoming packets for ${options.lossSeconds} s, in which the traffic of all nodes is counted. After the repair, \`/api/v1/history\` of every node must list the same events about nodes, with a departure for each disconnection. All runs take place at the same time.`,
      ...formatRuns(await Promise.all(runs)),
    ];
  },
};

export const pacemakerLossPart: Part = {
  name: 'loss-pacemaker',
  title: 'Packet loss with Pacemaker',
  runsInBackground: false,
  async measure(options) {
    const runs: Run[] = [];
    while (runs.length < options.runs)
      runs.push(await measureRun({ ...options, hasPacemaker: true }));
    return [
      `The same faults, with ${options.lossSeconds} s of loss. Both clusters run Pacemaker with ${RESOURCE_COUNT} Dummy resources, without fencing, probes or monitors, and pacemaker-status runs beside each exporter. ${MOVING_RESOURCE_COUNT} resources prefer the node that is disconnected, so they move away and back. The loss begins when Pacemaker is idle again.`,
      ...formatRuns(runs),
    ];
  },
};

async function measureRun(options: RunOptions): Promise<Run> {
  const cluster = { name: 'loss', nodes: NODE_COUNT };
  const [baseline, withExporters] = await Promise.all([
    withCluster(cluster, (lab) => measureBaseline(lab, options)),
    withCluster(cluster, (lab) => measureWithExporters(lab, options)),
  ]);
  console.log(JSON.stringify({ baseline, withExporters }));
  return { baseline, withExporters };
}

async function measureBaseline(
  lab: Lab,
  { hasPacemaker, lossSeconds }: RunOptions,
): Promise<TrafficUnderLoss> {
  if (hasPacemaker) await startPacemakerWithManyResources(lab);
  await flapRepeatedly(lab);
  if (hasPacemaker) await waitUntilPacemakerIsIdle(lab);
  return measureTrafficUnderLoss(lab, lossSeconds);
}

async function measureWithExporters(
  lab: Lab,
  { release, hasPacemaker, lossSeconds }: RunOptions,
): Promise<ExporterResult> {
  const messages = await recordCpgMessages(lab);
  if (hasPacemaker) {
    await startPacemakerWithManyResources(lab);
    const { pacemakerHelper } = buildRelease(release);
    for (const { nodeid } of lab.nodes)
      await startPacemakerHelper(lab, nodeid, [], pacemakerHelper);
  }
  const exporters = await startExporters(lab, release);
  startScraping(lab);
  if (hasPacemaker)
    for (const exporter of exporters)
      await exporter.scrapeUntil(({ body }) =>
        body.includes(`"service${RESOURCE_COUNT}"`),
      );
  const flaps = await flapRepeatedly(lab);
  if (hasPacemaker) await waitUntilPacemakerIsIdle(lab);
  const countBefore = messages.length;
  const traffic = await measureTrafficUnderLoss(lab, lossSeconds);
  const messageCount = messages.length - countBefore;
  const history = await waitForSameHistory(exporters, flaps);
  const largestMessageBytes = findLargestMessageBytes(messages);
  return { ...traffic, messageCount, largestMessageBytes, history };
}

function formatRuns(runs: readonly Run[]): string[] {
  const header = [
    'run',
    'without exporters (KB/s)',
    'with exporters (KB/s)',
    'ratio',
    'membership changes without, with',
    "exporters' messages during the loss",
    'largest message (bytes)',
    'same history after',
  ];
  const rows = runs.map(({ baseline, withExporters }, index) => [
    index + 1,
    (baseline.bytesPerSecond / 1000).toFixed(1),
    (withExporters.bytesPerSecond / 1000).toFixed(1),
    formatRatio(withExporters.bytesPerSecond, baseline.bytesPerSecond),
    `${baseline.membershipChanges}, ${withExporters.membershipChanges}`,
    withExporters.messageCount,
    withExporters.largestMessageBytes,
    formatHistoryAgreement(withExporters.history),
  ]);
  const ratios = runs.map(
    ({ baseline, withExporters }) =>
      withExporters.bytesPerSecond / baseline.bytesPerSecond,
  );
  return [
    table(header, rows),
    `In the worst run, the cluster with exporters sent ${Math.max(...ratios).toFixed(2)} times as many bytes.`,
  ];
}
