import { expect, test } from 'vitest';
import { encodeLockGroupMessage } from '../../exporter/formats/lock-messages.ts';
import { describeEvent } from '../../exporter/model/event-text.ts';
import { REBOOT_LOCK_CPG_GROUP } from '../../exporter/model/peers.ts';
import { corosync, pass, read } from '../support/simulation.ts';

test('a node that leaves before the grant of its lock is known was shut down for a reboot', async () => {
  corosync.startExporter(3);
  await pass(2);
  const request = encodeLockGroupMessage({
    kind: 'request',
    requestId: 'a',
    nodeId: 3,
  });
  corosync.deliver(3, request, REBOOT_LOCK_CPG_GROUP);
  await pass(2);
  corosync.stopExporter(3, 2);
  corosync.configure({ 'runtime.services.cfg.2.rx': 1 });
  corosync.join([1, 2, 4, 5]);
  await pass(15);
  const titles = (await read()).events.map((event) => describeEvent(event)[0]);
  expect(titles).toContain('node3 was shut down for a reboot');
});
