import { writeFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { ProxmoxHaStatusReader } from '../../../exporter/collectors/proxmox/reader.ts';
import { explainWhetherWatchdogResetsNode } from '../../../exporter/collectors/proxmox/watchdog.ts';
import { file, formatHelperOutput, IDLE_LRM, status, THREE_GUESTS } from './pve.ts';

/** Describes node1's watchdog from the state that remains after a loss of quorum. */
function describeAfterQuorumLoss(
  lrm: object,
  manager: object = {},
): string | undefined {
  const reader = new ProxmoxHaStatusReader(file);
  writeFileSync(
    file,
    formatHelperOutput(status(THREE_GUESTS, manager, { node1: lrm })),
  );
  reader.read([1, 2, 3]);
  return explainWhetherWatchdogResetsNode(reader.last, 1);
}

test('an active LRM or the HA manager arms the watchdog', () => {
  expect(describeAfterQuorumLoss({})).toBe(
    'node1 runs 2 HA guests, and its watchdog resets it after 60 s without quorum or /etc/pve',
  );
  expect(describeAfterQuorumLoss(IDLE_LRM)).toBe(
    'This node runs the HA manager, and its watchdog resets it if Corosync hangs for 60 s',
  );
  expect(describeAfterQuorumLoss(IDLE_LRM, { master_node: 'node2' })).toBe(
    'This node will not reset itself, because it runs no HA guests',
  );
});

// Operators disarm HA before they work on the network.
test('the HA manager keeps its watchdog until disarming has finished', () => {
  const describeWhile = (state: string) =>
    describeAfterQuorumLoss(IDLE_LRM, { disarm: { state } });
  expect(describeWhile('disarming')).toContain('its watchdog resets it');
  expect(describeWhile('disarmed')).toContain('will not reset itself');
});

test('a crashed LRM leaves the watchdog armed, but a cleanly stopped one does not', () => {
  const crashed = { timestamp: 1 };
  expect(describeAfterQuorumLoss(crashed)).toContain(
    '2 HA guests, and its watchdog resets it',
  );
  const stopped = { ...crashed, mode: 'restart' };
  expect(describeAfterQuorumLoss(stopped, { master_node: 'node2' })).toContain(
    'will not reset itself',
  );
});
