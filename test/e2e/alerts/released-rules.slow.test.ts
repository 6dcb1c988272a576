import { vi } from 'vitest';
import { createDemoCorosync } from '../../../exporter/demo/scenario.ts';
import { createDemoPacemakerReader } from '../../../exporter/demo/simulated-pacemaker.ts';
import { ClusterMonitor } from '../../../exporter/monitor/cluster-monitor.ts';
import type { Release } from '../../lab/releases.ts';
import { createScraper } from '../../support/expose-text.ts';
import { PAST_RELEASES } from '../../support/releases.ts';
import { findAlertingFiles } from '../../support/rule-files.ts';
import { expectFiring, parseExposition, type Series, test } from './promtool.ts';

/** Returns the series of the demo's node1, after ten minutes with only these members. */
async function exposeDemo(...members: number[]): Promise<Series> {
  vi.useFakeTimers({ toFake: ['performance'] });
  const corosync = createDemoCorosync();
  const readers = [createDemoPacemakerReader(() => corosync.members)];
  const monitor = new ClusterMonitor({ corosync, readers, joinsGroups: true });
  await monitor.read();
  corosync.join(members);
  for (let second = 0; second < 600; second += 15) {
    await monitor.read();
    vi.advanceTimersByTime(15_000);
  }
  const text = await createScraper(monitor)();
  vi.useRealTimers();
  return parseExposition(text, 'node1');
}

/** The number of firing alerts by name, for the releases whose rules differ from today's. */
type EarlierAlerts = Readonly<
  Partial<Record<Release, Readonly<Record<string, number>>>>
>;

const RELEASES: readonly Release[] = ['current', ...PAST_RELEASES];

const EARLIER_QUORUM_ALERTS: EarlierAlerts = { '0.6.0': { CorosyncProblem: 1 } };

test.each(RELEASES)('the %s rules report a lost quorum once', async (release) => {
  const alerts = EARLIER_QUORUM_ALERTS[release] ?? { CorosyncQuorumLost: 1 };
  expectFiring(findAlertingFiles(release).rules, await exposeDemo(1, 2), alerts);
});

const NODE_ALERTS = { CorosyncNodeMissing: 1, CorosyncNodeVanished: 1 };
const EARLIER_NODE_ALERTS: EarlierAlerts = {
  '0.1.0': { CorosyncNodeMissing: 1 },
  '0.2.0': { CorosyncNodeMissing: 1, PacemakerFailoverNotReady: 1 },
  '0.3.0': { ...NODE_ALERTS, PacemakerFailoverNotReady: 1 },
  '0.4.0': { ...NODE_ALERTS, PacemakerFailoverNotReady: 1 },
  '0.5.0': { ...NODE_ALERTS, PacemakerFailoverNotReady: 1 },
  '0.6.0': { CorosyncProblem: 2 },
};

test.each(RELEASES)('the %s rules report a node that has crashed', async (release) => {
  const alerts = EARLIER_NODE_ALERTS[release] ?? NODE_ALERTS;
  expectFiring(
    findAlertingFiles(release).rules,
    await exposeDemo(1, 2, 3, 4),
    alerts,
    25,
  );
});
