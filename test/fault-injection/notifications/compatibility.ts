import type { Alert } from '../../lab/prometheus.ts';
import type { Release } from '../../lab/releases.ts';
import { isBefore, PAST_RELEASES, type PastRelease } from '../../support/releases.ts';
import { corosyncFaults } from '../corosync-faults.ts';
import type { Fault } from '../fault.ts';
import { pacemakerFaults } from '../pacemaker-faults.ts';
import {
  expectDelivery,
  expectResolution,
  expectWithin,
  type NotificationScenario,
  waitSeconds,
} from './scenario.ts';

const QUORUM_LOST = 'CorosyncQuorumLost';

/** A fault, and how to recognize its alerts from the exporters of any release. */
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
  alertnames: [QUORUM_LOST, 'CorosyncNodeWithoutQuorum'],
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
const REPORTED_AFTER_REPAIR_SECONDS = 125;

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

/** With the current rules, a fault must arrive as `alert`, and under no other name. */
const createOldExportersScenario = (
  releases: readonly Release[],
  { fault, alertnames, phrase, slowestRuleSeconds }: RecognizableFault,
  alert: string,
): NotificationScenario => ({
  name: `compatibility: exporters ${[...new Set(releases)].join(', ')}: ${fault.name}`,
  estimatedSeconds: slowestRuleSeconds + 180,
  setup: { ...fault, releases },
  lacksTexts: true,
  async play(cluster) {
    const { site, recorder, findings } = cluster;
    await fault.inject(site);
    await Promise.all([
      expectDelivery(cluster, alert, slowestRuleSeconds + 120),
      // A duplicate from the oldest exporter would fire long after the first alert.
      releases.includes('0.5.0') && waitSeconds(slowestRuleSeconds),
    ]);
    await fault.repair?.(site);
    const repairedAtMs = Date.now();
    await Promise.all([
      expectResolution(cluster, alert, REPORTED_AFTER_REPAIR_SECONDS + 240),
      // A duplicate can also appear when the exporters resolve the fault at different times.
      waitSeconds(releases.includes('0.6.0') ? REPORTED_AFTER_REPAIR_SECONDS : 75),
    ]);

    const reportsFault = ({ labels }: Alert): boolean =>
      alertnames.includes(labels.alertname ?? '') || labels.problem === phrase;
    const names = new Set(
      recorder.alerts.filter(reportsFault).map(({ labels }) => labels.alertname),
    );
    for (const name of fault.allowedAfterRepair ?? [])
      if ((recorder.findFirstFiredAtMs(name) ?? 0) > repairedAtMs) names.delete(name);
    findings.push({
      text: `the fault fired as ${[...names].join(' and ')}`,
      isViolation: names.size > 1,
    });
    const others = recorder.alerts.filter((each) => !reportsFault(each));
    for (const text of findDuplicatedProblems(others))
      findings.push({ text, isViolation: true });
  },
});

/** Tests the rules and routes of a release, and the current templates if it has used any. */
const createOldRulesScenario = (rules: PastRelease): NotificationScenario => ({
  name: `compatibility: rules and routes of ${rules}`,
  estimatedSeconds: 120,
  setup: { rules },
  lacksTexts: true,
  async play(cluster) {
    const { site, alertmanagers } = cluster;
    const alert =
      rules === '0.6.0' ? 'CorosyncProblem node1 has no quorum' : QUORUM_LOST;
    const usesTemplates = !isBefore(rules, '0.8.0');
    const expectMessage = (pattern: RegExp, limitSeconds: number): Promise<void> =>
      expectWithin(cluster, limitSeconds, `a message that matches ${pattern}`, () =>
        (alertmanagers.get('shipped')?.listMessages('telegram') ?? []).some(
          ({ fields }) => pattern.test(`${fields.text}`),
        ),
      );
    site.lab.partition([1], [2], [3]);
    await expectDelivery(cluster, alert, 180);
    if (usesTemplates)
      await expectMessage(/^\[CRITICAL\] production: quorum lost\n.*Next step/s, 10);
    site.lab.heal();
    await expectResolution(cluster, alert, 240);
    if (usesTemplates) await expectMessage(/^\[RESOLVED\] production: /, 120);
  },
});

const onAllNodes = (release: Release): readonly Release[] => [
  release,
  release,
  release,
];
const MIXED: readonly Release[] = ['current', '0.6.0', '0.5.0'];

/** The rules of each release with the current exporter, and old exporters with the current rules. */
export const compatibilityScenarios: readonly NotificationScenario[] = [
  ...PAST_RELEASES.map(createOldRulesScenario),
  // The rules have one fallback for exporters before 0.6.0, and one for 0.6.0. Later exporters
  // have health checks, and 0.7.0 stands for them here. The rolling upgrades of test:packages
  // run each of them with the current rules.
  ...[onAllNodes('0.5.0'), onAllNodes('0.6.0'), onAllNodes('0.7.0'), MIXED].map(
    (releases) => createOldExportersScenario(releases, QUORUM_FAULT, QUORUM_LOST),
  ),
  createOldExportersScenario(
    onAllNodes('0.6.0'),
    RESOURCE_FAULT,
    'CorosyncProblem web is down',
  ),
  createOldExportersScenario(MIXED, RESOURCE_FAULT, 'PacemakerResourceDown web'),
];
