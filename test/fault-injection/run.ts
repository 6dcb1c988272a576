// npm run soak -- faults [PATTERN] [--parallel N]
// Injects faults into real clusters, and verifies the alerts of a real Prometheus with the
// shipped rules. With CLOUD=1, the clusters have the long timeouts of a cloud.
import { setTimeout as sleep } from 'node:timers/promises';
import { CLOUD_TIMEOUTS } from '../lab/corosync-conf.ts';
import { pollUntil } from '../lab/processes.ts';
import { formatAlertName, matchesAlertName } from '../lab/prometheus.ts';
import { findCheckId, findTextDefects, formatAlertText } from './alert-text.ts';
import { corosyncFaults } from './corosync-faults.ts';
import type { Fault } from './fault.ts';
import {
  type MonitoredCluster,
  parseFiringCheckIds,
  runCheckCommand,
  saveLogs,
  withMonitoredCluster,
} from './monitored-cluster.ts';
import { pacemakerFaults } from './pacemaker-faults.ts';
import { proxmoxFaults } from './proxmox-faults.ts';
import { exitWithSummary, parseRunOptions, runScenarios } from './scheduler.ts';

/** A fault with a scrape interval, and the time limits for that interval. */
interface FaultCase extends Fault {
  readonly intervalSeconds: number;
  readonly hasCloudTimeouts: boolean;
  readonly firesWithinSeconds: number;
  readonly resolvesWithinSeconds: number;
}

interface Outcome {
  /** The seconds from the injection until each alert fired. */
  readonly firedAfterSeconds: ReadonlyMap<string, number>;
  /** The seconds from the repair until the alerts had resolved. */
  readonly resolvedAfterSeconds: number;
  readonly failures: readonly string[];
}

const isNodeVanished = (alert: string): boolean =>
  matchesAlertName(alert, 'CorosyncNodeVanished');

/** These alerts report a past event, so they last beyond the repair. */
const outlastsRepair = (alert: string): boolean =>
  [
    'CorosyncNodeVanished',
    'CorosyncQuorumInterrupted',
    'PacemakerResourceRanTwice',
  ].some((name) => matchesAlertName(alert, name));

/** How long the alert of a check outlasts its fault. */
const HOLD_SECONDS = 180;

const getAlertname = (alert: string): string => alert.split(' ')[0] ?? '';

/** Returns the time from the repair within which an alert must resolve. */
function getResolutionSeconds(fault: FaultCase, alert: string): number {
  const checkId = findCheckId(getAlertname(alert));
  const isHeld = checkId !== undefined && checkId !== 'CorosyncNodeWithoutQuorum';
  return fault.resolvesWithinSeconds + (isHeld ? HOLD_SECONDS : 0);
}

/** Lists the checks that have stopped firing so recently that their alerts can still last. */
async function listEndedChecks({ prometheus }: MonitoredCluster): Promise<string[]> {
  const firing = 'corosync_health_check{state="firing"}';
  const samples = await prometheus.query(
    `last_over_time(${firing}[${HOLD_SECONDS}s]) unless on (check) ${firing}`,
  );
  return samples.map(({ labels }) => `${labels.check}`);
}

const hasCloudTimeouts = process.env.CLOUD === '1';
/** Corosync needs the token and the consensus timeout to notice a fault, and knet one token timeout to connect. */
const { tokenSeconds, consensusSeconds } = hasCloudTimeouts
  ? CLOUD_TIMEOUTS
  : { tokenSeconds: 0, consensusSeconds: 0 };

function createCase(fault: Fault, hasSlowScrapes: boolean): FaultCase {
  // A scrape and an evaluation can each be a minute away.
  const extraSeconds = hasSlowScrapes ? 120 : 0;
  return {
    ...fault,
    name: hasSlowScrapes ? `${fault.name}, scraped once a minute` : fault.name,
    hasCloudTimeouts,
    allowedAlerts: [
      ...(fault.allowedAlerts ?? []),
      ...(hasCloudTimeouts ? (fault.allowedInCloud ?? []) : []),
    ],
    intervalSeconds: hasSlowScrapes ? 60 : 15,
    firesWithinSeconds:
      (fault.firesWithinSeconds ?? 60) + extraSeconds + tokenSeconds + consensusSeconds,
    resolvesWithinSeconds:
      (fault.resolvesWithinSeconds ?? 90) + extraSeconds + tokenSeconds,
  };
}

/** Lists the required alerts that have not fired by `deadlineMs`. */
function findMissingAlerts(
  { requiredAlerts }: Fault,
  { recorder }: MonitoredCluster,
  deadlineMs: number,
): readonly string[] {
  return requiredAlerts.filter(
    (alert) => (recorder.findFirstFiredAtMs(alert) ?? Infinity) > deadlineMs,
  );
}

/** Lists the alerts that have fired without reason. CorosyncProblem is always one of them. */
function findUnexpectedAlerts(
  {
    requiredAlerts,
    requiredAfterRepair = [],
    allowedAlerts = [],
    allowedAfterRepair = [],
  }: Fault,
  { recorder }: MonitoredCluster,
  repairedAtMs: number,
): readonly string[] {
  const listExpected = (atMs: number): readonly string[] => [
    ...requiredAlerts,
    ...allowedAlerts,
    ...(atMs > repairedAtMs ? [...requiredAfterRepair, ...allowedAfterRepair] : []),
  ];
  return [...recorder.firstFiredAtMs]
    .filter(
      ([alert, atMs]) =>
        !listExpected(atMs).some((each) => matchesAlertName(alert, each)) &&
        !(requiredAlerts.length > 0 && isNodeVanished(alert)),
    )
    .map(([alert]) => alert);
}

/** Verifies that `check`, over all nodes, names the same checks as the firing alerts. */
async function compareWithCheckCommand(
  { intervalSeconds }: FaultCase,
  cluster: MonitoredCluster,
): Promise<readonly string[]> {
  const { site, recorder } = cluster;
  const formatIds = (ids: readonly string[]): string =>
    [...new Set(ids)].sort().join(', ') || 'nothing';
  let inCheck = '';
  let inPrometheus = '';
  const agree = async (): Promise<boolean> => {
    const running = site.exporters.filter(
      ({ process }) => process.exitCode === null && process.signalCode === null,
    );
    const results = await Promise.all(
      running.map(({ nodeid }) => runCheckCommand(site, nodeid)),
    );
    inCheck = formatIds(results.flatMap(({ stdout }) => parseFiringCheckIds(stdout)));
    const ended = await listEndedChecks(cluster);
    inPrometheus = formatIds(
      recorder.firing
        .flatMap((alert) => findCheckId(getAlertname(alert)) ?? [])
        .filter((id) => !ended.includes(id)),
    );
    return inCheck === inPrometheus;
  };
  // Prometheus lags by a scrape and up to two evaluations.
  return (await pollUntil(agree, 3_000 * intervalSeconds, 5_000))
    ? []
    : [`check names ${inCheck}, but Prometheus has ${inPrometheus}`];
}

async function testFault(
  fault: FaultCase,
  cluster: MonitoredCluster,
): Promise<Outcome> {
  const { site, recorder } = cluster;
  const injectedAtMs = Date.now();
  const deadlineMs = injectedAtMs + 1000 * fault.firesWithinSeconds;
  await fault.inject(site);
  // Waiting beyond the deadline shows whether an alert is late or absent.
  const haveAllFired = (): boolean =>
    findMissingAlerts(fault, cluster, Date.now()).length === 0;
  await pollUntil(haveAllFired, deadlineMs + 30_000 - Date.now(), 250);
  // Gives unexpected alerts the time to fire.
  await sleep(fault.requiredAlerts.length > 0 ? 20_000 : 60_000);
  const disagreements = await compareWithCheckCommand(fault, cluster);

  await fault.repair?.(site);
  const repairedAtMs = Date.now();
  const lateAlerts = new Set<string>();
  const haveResolved = (): boolean => {
    const remaining = recorder.firing.filter((alert) => !outlastsRepair(alert));
    for (const alert of remaining)
      if (Date.now() > repairedAtMs + 1000 * getResolutionSeconds(fault, alert))
        lateAlerts.add(alert);
    return remaining.every((alert) => lateAlerts.has(alert));
  };
  await pollUntil(haveResolved, Infinity, 250);
  let resolvedAtMs = Date.now();
  // The repair itself can raise an alert, after a scrape and an evaluation.
  if (fault.repair && (await pollUntil(() => !haveResolved(), 30_000, 250))) {
    await pollUntil(haveResolved, Infinity, 250);
    resolvedAtMs = Date.now();
  }
  // Only required alerts must last. After a split, the merged history can clear the nodes
  // that one partition had reported as failed.
  const lasting = [
    ...fault.requiredAlerts,
    ...(fault.requiredAfterRepair ?? []),
  ].filter(outlastsRepair);
  let absent: readonly string[] = [];
  const areAllPresent = async (): Promise<boolean> => {
    const ended = await listEndedChecks(cluster);
    absent = lasting.filter(
      (alert) => !recorder.isFiring(alert) || ended.includes(getAlertname(alert)),
    );
    return absent.length === 0;
  };
  await pollUntil(areAllPresent, 90_000, 1_000);

  const failures = [
    ...findMissingAlerts(fault, cluster, deadlineMs).map(
      (alert) => `${alert} did not fire within ${fault.firesWithinSeconds} s`,
    ),
    ...findUnexpectedAlerts(fault, cluster, repairedAtMs).map(
      (alert) => `${alert} was not expected`,
    ),
    ...disagreements,
    ...new Set(recorder.alerts.flatMap(findTextDefects)),
    ...Array.from(
      lateAlerts,
      (alert) =>
        `${alert} did not resolve within ${getResolutionSeconds(fault, alert)} s`,
    ),
    ...absent.map((alert) => `${alert} was not firing after the repair`),
  ];
  const outcome: Outcome = {
    firedAfterSeconds: new Map(
      Array.from(recorder.firstFiredAtMs, ([alert, atMs]) => [
        alert,
        Math.round((atMs - injectedAtMs) / 1000),
      ]),
    ),
    resolvedAfterSeconds: Math.round((resolvedAtMs - repairedAtMs) / 1000),
    failures,
  };
  printOutcome(fault, outcome, cluster);
  return outcome;
}

const formatFiringTimes = ({ firedAfterSeconds }: Outcome): string[] =>
  Array.from(firedAfterSeconds, ([alert, seconds]) => `${alert}: ${seconds} s`);

function printOutcome(
  { name }: Fault,
  outcome: Outcome,
  { site, recorder }: MonitoredCluster,
): void {
  const lines = [
    ...formatFiringTimes(outcome),
    `resolved after ${outcome.resolvedAfterSeconds} s`,
    // The last text of each alert.
    ...new Map(
      recorder.alerts.map((alert) => [formatAlertName(alert), formatAlertText(alert)]),
    ).values(),
    ...outcome.failures.map((failure) => `FAILED ${failure}`),
    ...(outcome.failures.length > 0 ? [`logs: ${saveLogs(site)}`] : []),
  ];
  console.log(`${[name, ...lines].join('\n').replaceAll('\n', '\n  ')}\n`);
}

const options = parseRunOptions();
const allFaults: readonly Fault[] = [
  corosyncFaults,
  pacemakerFaults,
  proxmoxFaults,
].flatMap((group) => Object.values(group));
const skipped = allFaults.filter(({ skipInCloud }) => hasCloudTimeouts && skipInCloud);
for (const { name, skipInCloud } of skipped)
  if (options.pattern.test(name)) console.log(`SKIPPED ${name}: ${skipInCloud}\n`);
const faults = allFaults.filter((fault) => !skipped.includes(fault));
const cases = [
  ...faults.map((fault) => createCase(fault, false)),
  ...faults
    .filter(({ repeatWithSlowScrapes }) => repeatWithSlowScrapes)
    .map((fault) => createCase(fault, true)),
];
const outcomes = await runScenarios(
  cases.map((fault) => ({
    name: fault.name,
    estimatedSeconds: fault.firesWithinSeconds + fault.resolvesWithinSeconds,
    run: () => withMonitoredCluster(fault, (cluster) => testFault(fault, cluster)),
  })),
  options,
);
exitWithSummary(
  [...outcomes].flatMap(([name, outcome]) =>
    (outcome instanceof Error ? [outcome.message] : outcome.failures).map(
      (failure) => `${name}: ${failure}`,
    ),
  ),
);
