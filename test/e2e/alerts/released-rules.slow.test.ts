import { vi } from 'vitest';
import {
  createDemoCorosync,
  setSimulatedLinkState,
} from '../../../exporter/demo/scenario.ts';
import type { SimulatedCorosync } from '../../../exporter/demo/simulated-corosync.ts';
import { createDemoPacemakerReader } from '../../../exporter/demo/simulated-pacemaker.ts';
import { ClusterMonitor } from '../../../exporter/monitor/cluster-monitor.ts';
import type { Release } from '../../lab/releases.ts';
import { createScraper } from '../../support/expose-text.ts';
import { PAST_RELEASES } from '../../support/releases.ts';
import { findAlertingFiles } from '../../support/rule-files.ts';
import { expectFiring, parseExposition, type Series, test } from './promtool.ts';

/** Returns the series of the demo's node1, after ten minutes with a fault. */
async function exposeDemo(
  inject: (corosync: SimulatedCorosync) => void,
): Promise<Series> {
  vi.useFakeTimers({ toFake: ['performance'] });
  const corosync = createDemoCorosync();
  const readers = [createDemoPacemakerReader(() => corosync.members)];
  const monitor = new ClusterMonitor({ corosync, readers, joinsGroups: true });
  await monitor.read();
  inject(corosync);
  for (let second = 0; second < 600; second += 15) {
    await monitor.read();
    vi.advanceTimersByTime(15_000);
  }
  const text = await createScraper(monitor)();
  vi.useRealTimers();
  return parseExposition(text, 'node1');
}

const RELEASES: readonly Release[] = ['current', ...PAST_RELEASES];

test.each(RELEASES)('the %s rules report a lost quorum once', async (release) => {
  const alerts = { CorosyncQuorumLost: 1 };
  expectFiring(
    findAlertingFiles(release).rules,
    await exposeDemo((corosync) => corosync.join([1, 2])),
    alerts,
  );
});

test.each(RELEASES)('the %s rules report a node that has crashed', async (release) => {
  const alerts = { CorosyncNodeMissing: 1, CorosyncNodeVanished: 1 };
  expectFiring(
    findAlertingFiles(release).rules,
    await exposeDemo((corosync) => corosync.join([1, 2, 3, 4])),
    alerts,
    25,
  );
});

test.each(RELEASES)(
  'the %s rules report two broken links as two alerts',
  async (release) => {
    const series = await exposeDemo((corosync) => {
      setSimulatedLinkState(corosync, 2, 0, false);
      setSimulatedLinkState(corosync, 3, 1, false);
    });
    expectFiring(findAlertingFiles(release).rules, series, { CorosyncLinkDown: 2 });
  },
);
