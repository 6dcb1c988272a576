import type { Release } from '../../lab/releases.ts';
import {
  LATEST_RELEASE,
  PAST_RELEASES,
  type PastRelease,
} from '../../support/releases.ts';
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

/** With the current rules, a fault must be one alert, whichever releases report it. */
const createMixedExportersScenario = (
  releases: readonly Release[],
  fault: Fault,
  alert: string,
): NotificationScenario => ({
  name: `compatibility: exporters ${[...new Set(releases)].join(', ')}: ${fault.name}`,
  estimatedSeconds: 400,
  setup: { ...fault, releases },
  async play(cluster) {
    const { site, recorder, findings } = cluster;
    await fault.inject(site);
    await expectDelivery(cluster, alert, 300);
    // A duplicate would follow within a scrape and an evaluation.
    await waitSeconds(45);
    await fault.repair?.(site);
    await expectResolution(cluster, alert, 300);
    const [name] = alert.split(' ');
    const labelSets = new Set(
      recorder.alerts
        .filter(({ labels }) => [name, 'CorosyncProblem'].includes(labels.alertname))
        .map(({ labels }) => JSON.stringify(labels)),
    );
    findings.push({
      text: `the fault fired as ${[...labelSets].join(' and ')}`,
      isViolation: labelSets.size !== 1,
    });
  },
});

/** Tests the rules and routes of a release, with the current exporter and templates. */
const createOldRulesScenario = (rules: PastRelease): NotificationScenario => ({
  name: `compatibility: rules and routes of ${rules}`,
  estimatedSeconds: 120,
  setup: { rules },
  async play(cluster) {
    const { site, alertmanagers } = cluster;
    const expectMessage = (pattern: RegExp, limitSeconds: number): Promise<void> =>
      expectWithin(cluster, limitSeconds, `a message that matches ${pattern}`, () =>
        (alertmanagers.get('shipped')?.listMessages('telegram') ?? []).some(
          ({ fields }) => pattern.test(`${fields.text}`),
        ),
      );
    site.lab.partition([1], [2], [3]);
    await expectDelivery(cluster, QUORUM_LOST, 180);
    await expectMessage(/^\[CRITICAL\] production: quorum lost\n.*Next step/s, 10);
    site.lab.heal();
    await expectResolution(cluster, QUORUM_LOST, 240);
    await expectMessage(/^\[RESOLVED\] production: /, 120);
  },
});

const MIXED: readonly Release[] = ['current', LATEST_RELEASE, LATEST_RELEASE];

/** The rules of each release with the current exporter, and a mixed cluster with the current rules. */
export const compatibilityScenarios: readonly NotificationScenario[] = [
  ...PAST_RELEASES.map(createOldRulesScenario),
  createMixedExportersScenario(MIXED, corosyncFaults.allNodesIsolated, QUORUM_LOST),
  createMixedExportersScenario(
    MIXED,
    pacemakerFaults.bannedEverywhere,
    'PacemakerResourceDown web',
  ),
];
