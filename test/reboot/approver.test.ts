import { describe, expect, test } from 'vitest';
import { createDemoCorosync } from '../../exporter/demo/scenario.ts';
import type { CephDaemon } from '../../exporter/model/ceph.ts';
import { REBOOT_LOCK_CPG_GROUP } from '../../exporter/model/peers.ts';
import { ClusterMonitor } from '../../exporter/monitor/cluster-monitor.ts';

const AGREED = { daemons: ['osd.0'] };

/** Monitors node1 of the simulated cluster, whose other exporters are older than 0.6.0. */
function createMonitor(
  listCephDaemons: () => CephDaemon[] = () => [{ type: 'osd', id: '0' }],
) {
  const corosync = createDemoCorosync();
  const monitor = new ClusterMonitor({ corosync, joinsGroups: true, listCephDaemons });
  return { corosync, monitor, reboots: monitor.reboots };
}

describe.each([false, true])(
  'on a node with Ceph daemons, with dryRun %s',
  (dryRun) => {
    test("only a request that brings Ceph's approval is approved", async () => {
      const { reboots } = createMonitor();
      expect(await reboots.decide({ dryRun, ceph: AGREED })).toMatchObject({
        yes: true,
      });
      expect(await reboots.decide({ dryRun })).toMatchObject({
        yes: false,
        permanent: true,
      });
      const ceph = { ...AGREED, refusal: 'Ceph is recovering.' };
      expect(await reboots.decide({ dryRun, ceph })).toMatchObject({
        yes: false,
        permanent: false,
      });
    });

    test('a node whose exporter cannot check for Ceph is refused', async () => {
      const answer = await createMonitor().reboots.decide({
        node: 'node2',
        dryRun,
        ceph: AGREED,
      });
      expect(answer).toMatchObject({
        yes: false,
        reason: expect.stringContaining('Ceph'),
      });
    });

    test('a failure to list the daemons is a refusal', async () => {
      const { reboots } = createMonitor(() => expect.fail('unreadable'));
      expect(await reboots.decide({ dryRun, ceph: AGREED })).toMatchObject({
        yes: false,
      });
    });
  },
);

test("another node's request is refused, even just after Ceph has agreed to a local one", async () => {
  const { corosync, monitor, reboots } = createMonitor();
  expect(await reboots.decide({ ceph: AGREED })).toMatchObject({ yes: true });
  const sent: string[] = [];
  const deliver = corosync.deliver.bind(corosync);
  corosync.deliver = (nodeId, text, group) => {
    sent.push(text);
    deliver(nodeId, text, group);
  };
  deliver(2, '{"question":"a","reboot":1}', REBOOT_LOCK_CPG_GROUP);
  await monitor.read();
  await expect
    .poll(() => sent.find((text) => text.startsWith('{"question":"a"')))
    .toMatch(/It runs Ceph.*"permanent":true/);
});
