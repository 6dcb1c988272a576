import { vi } from 'vitest';
import { createDemoCorosync } from '../../../exporter/demo/scenario.ts';
import { createDemoPacemakerReader } from '../../../exporter/demo/simulated-pacemaker.ts';
import { ClusterMonitor } from '../../../exporter/monitor/cluster-monitor.ts';
import { createScraper } from '../../support/expose-text.ts';
import { alertingFiles } from '../../support/rule-files.ts';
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

test.each([
  ['current', { CorosyncQuorumLost: 1 }],
  ['1.2.0', { CorosyncQuorumLost: 1 }],
  ['1.1.0', { CorosyncQuorumLost: 1 }],
  ['1.0.2', { CorosyncQuorumLost: 1 }],
  ['1.0.1', { CorosyncQuorumLost: 1 }],
  ['1.0.0', { CorosyncQuorumLost: 1 }],
  ['0.9.0', { CorosyncQuorumLost: 1 }],
  ['0.8.0', { CorosyncQuorumLost: 1 }],
  ['0.7.0', { CorosyncQuorumLost: 1 }],
  ['0.6.0', { CorosyncProblem: 1 }],
  ['0.5.0', { CorosyncQuorumLost: 1 }],
] as const)('the %s rules report a lost quorum once', async (release, alerts) => {
  expectFiring(alertingFiles[release].rules, await exposeDemo(1, 2), alerts);
});

const NODE_ALERTS = { CorosyncNodeMissing: 1, CorosyncNodeVanished: 1 };

test.each([
  ['current', NODE_ALERTS],
  ['1.2.0', NODE_ALERTS],
  ['1.1.0', NODE_ALERTS],
  ['1.0.2', NODE_ALERTS],
  ['1.0.1', NODE_ALERTS],
  ['1.0.0', NODE_ALERTS],
  ['0.9.0', NODE_ALERTS],
  ['0.8.0', NODE_ALERTS],
  ['0.7.0', NODE_ALERTS],
  ['0.6.0', { CorosyncProblem: 2 }],
  ['0.5.0', { ...NODE_ALERTS, PacemakerFailoverNotReady: 1 }],
] as const)('the %s rules report a node that has crashed', async (release, alerts) => {
  expectFiring(alertingFiles[release].rules, await exposeDemo(1, 2, 3, 4), alerts, 25);
});
