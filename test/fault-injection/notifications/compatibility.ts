import { setTimeout as sleep } from 'node:timers/promises';
import type { Alert } from '../../lab/prometheus.ts';
import type { Release } from '../../lab/releases.ts';
import { corosyncFaults } from '../corosync-faults.ts';
import type { Fault } from '../fault.ts';
import { pacemakerFaults } from '../pacemaker-faults.ts';
import type { Scenario } from '../scheduler.ts';
import {
  createScenario,
  formatSeconds,
  listFailures,
  type Measurement,
  measureSeconds,
  type NotifyingCluster,
  waitForDelivery,
  waitForResolution,
} from './scenario.ts';

/** A combination of releases, and the one alert name under which each fault must arrive. */
interface Combination {
  /** The release of the rules and of the Alertmanager configuration. */
  readonly rules: Release;
  /** The releases of the exporters on node1, node2 and node3. */
  readonly exporters: readonly Release[];
  readonly quorumAlert: string;
  readonly resourceAlert: string;
}

/** A fault, and how to recognize its alerts under the rules of any release. */
interface RecognizableFault {
  readonly fault: Fault;
  readonly alertnames: readonly string[];
  /** The label `problem` of CorosyncProblem. */
  readonly phrase: string;
  /** How long the fault must last until the rules have reported it for a 0.5.0 exporter. */
  readonly slowestRuleSeconds: number;
}

const QUORUM_FAULT: RecognizableFault = {
  fault: corosyncFaults.allNodesIsolated,
  alertnames: ['CorosyncQuorumLost', 'CorosyncNodeWithoutQuorum'],
  phrase: 'has no quorum',
  slowestRuleSeconds: 60,
};

const RESOURCE_FAULT: RecognizableFault = {
  fault: pacemakerFaults.bannedEverywhere,
  alertnames: ['PacemakerResourceDown'],
  phrase: 'is down',
  // The fallback waits for five minutes, in a group that is evaluated once a minute.
  slowestRuleSeconds: 390,
};

/** 0.6.0 reports a problem for 90 s after its end. A scrape and an evaluation follow. */
const RESOLUTION_SECONDS_0_6_0 = 125;
/** A scrape, and an evaluation of the groups with an interval of one minute. */
const RESOLUTION_SECONDS = 75;

const onAllNodes = (release: Release): readonly Release[] => [
  release,
  release,
  release,
];

const COMBINATIONS: readonly Combination[] = [
  {
    rules: '0.5.0',
    exporters: onAllNodes('current'),
    quorumAlert: 'CorosyncQuorumLost',
    // These rules name each member of a group.
    resourceAlert: 'PacemakerResourceDown vip',
  },
  {
    rules: '0.6.0',
    exporters: onAllNodes('current'),
    quorumAlert: 'CorosyncProblem node1 has no quorum',
    resourceAlert: 'CorosyncProblem web is down',
  },
  {
    rules: '0.7.0',
    exporters: onAllNodes('current'),
    quorumAlert: 'CorosyncQuorumLost',
    resourceAlert: 'PacemakerResourceDown web',
  },
  {
    rules: '0.8.0',
    exporters: onAllNodes('current'),
    quorumAlert: 'CorosyncQuorumLost',
    resourceAlert: 'PacemakerResourceDown web',
  },
  {
    rules: 'current',
    exporters: onAllNodes('0.5.0'),
    quorumAlert: 'CorosyncQuorumLost',
    resourceAlert: 'CorosyncProblem web is down',
  },
  {
    rules: 'current',
    exporters: onAllNodes('0.6.0'),
    quorumAlert: 'CorosyncQuorumLost',
    resourceAlert: 'CorosyncProblem web is down',
  },
  {
    rules: 'current',
    exporters: onAllNodes('0.7.0'),
    quorumAlert: 'CorosyncQuorumLost',
    resourceAlert: 'PacemakerResourceDown web',
  },
  {
    rules: 'current',
    exporters: ['current', '0.6.0', '0.5.0'],
    quorumAlert: 'CorosyncQuorumLost',
    resourceAlert: 'PacemakerResourceDown web',
  },
];

/** Lists the problems, by their labels `about` and `problem`, that fired under several names. */
function findDuplicatedProblems(alerts: readonly Alert[]): string[] {
  const alertnames = new Map<string, Set<string | undefined>>();
  for (const { labels } of alerts) {
    if (labels.problem === undefined) continue;
    const problem = `${labels.about} ${labels.problem}`;
    alertnames.set(problem, new Set(alertnames.get(problem)).add(labels.alertname));
  }
  return [...alertnames]
    .filter(([, names]) => names.size > 1)
    .map(([problem, names]) => `"${problem}" fired as ${[...names].join(' and ')}`);
}

const describeExporters = ({ exporters }: Combination): string =>
  [...new Set(exporters)].join(', ');

async function measureCompatibility(
  cluster: NotifyingCluster,
  combination: Combination,
  { fault, alertnames, phrase, slowestRuleSeconds }: RecognizableFault,
  alert: string,
): Promise<Measurement> {
  const { site, recorder } = cluster;
  const { exporters } = combination;
  const injectedAtMs = Date.now();
  await fault.inject(site);
  const delivery = await waitForDelivery(cluster, alert, slowestRuleSeconds + 120);
  // A duplicate from the oldest exporter would fire long after the first alert.
  if (exporters.includes('0.5.0'))
    await sleep(Math.max(0, injectedAtMs + 1000 * slowestRuleSeconds - Date.now()));

  cluster.alertmanager.allowAllClear();
  await fault.repair?.(site);
  const repairedAtMs = Date.now();
  const resolvedAtMs = await waitForResolution(cluster, alert, 240);
  // A duplicate can also appear when the exporters resolve the fault at different times.
  const observedSeconds = exporters.includes('0.6.0')
    ? RESOLUTION_SECONDS_0_6_0
    : RESOLUTION_SECONDS;
  await sleep(Math.max(0, repairedAtMs + 1000 * observedSeconds - Date.now()));

  const reportsFault = ({ labels }: Alert): boolean =>
    alertnames.includes(labels.alertname ?? '') || labels.problem === phrase;
  const names = new Set(
    recorder.alerts.filter(reportsFault).map(({ labels }) => labels.alertname),
  );
  for (const name of fault.allowedAfterRepair ?? [])
    if ((recorder.findFirstFiredAtMs(name) ?? 0) > repairedAtMs) names.delete(name);
  const others = recorder.alerts.filter((each) => !reportsFault(each));
  return {
    result: `${alert} was delivered after ${formatSeconds(measureSeconds(injectedAtMs, delivery?.receivedAtMs))}, and resolved after ${formatSeconds(measureSeconds(repairedAtMs, resolvedAtMs))}`,
    failures: [
      ...listFailures({
        [`${alert} was not delivered`]: delivery !== undefined,
        [`${alert} did not resolve`]: resolvedAtMs !== undefined,
        [`the fault fired as ${[...names].join(' and ')}`]: names.size <= 1,
      }),
      ...findDuplicatedProblems(others),
    ],
  };
}

function createCompatibilityScenario(
  combination: Combination,
  recognizable: RecognizableFault,
  alert: string,
): Scenario<Measurement> {
  const { rules, exporters } = combination;
  const { fault, slowestRuleSeconds } = recognizable;
  const faultSeconds = Math.min(
    slowestRuleSeconds,
    exporters.includes('0.5.0') ? Infinity : 160,
  );
  return createScenario(
    `compatibility: rules ${rules}, exporters ${describeExporters(combination)}: ${fault.name}`,
    faultSeconds + (exporters.includes('0.6.0') ? 170 : 120),
    { ...fault, rules, releases: exporters },
    (cluster) => measureCompatibility(cluster, combination, recognizable, alert),
  );
}

/** A loss of quorum and a stopped resource, for each combination of rules and exporters. */
export const compatibilityScenarios: readonly Scenario<Measurement>[] =
  COMBINATIONS.flatMap((combination) => [
    createCompatibilityScenario(combination, QUORUM_FAULT, combination.quorumAlert),
    createCompatibilityScenario(combination, RESOURCE_FAULT, combination.resourceAlert),
  ]);
