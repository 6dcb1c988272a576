import { expect, test } from 'vitest';
import { proxmoxMetrics } from '../../../exporter/collectors/proxmox/metrics.ts';
import { buildCluster } from '../../support/states.ts';
import { buildPinRule, type Files, readState, started, status } from './pve.ts';

const readMetric = (name: string, files: Files) =>
  proxmoxMetrics
    .find((metric) => metric.name === name)
    ?.read(buildCluster({ proxmox: readState(files) }));

test('a node reports its own guests, and those that are down anywhere', () => {
  const guests = {
    'vm:100': { node: 'node1', state: 'started' },
    'vm:101': started('node2'),
    'vm:102': { node: 'node2', state: 'error' },
  };
  const files = status(guests, { disarm: { mode: 'ignore' } });
  const local = { guest: 'vm:100', node: 'node1' };
  expect(readMetric('proxmox_ha_guest_running', files)).toEqual([
    [local, true],
    [{ guest: 'vm:102', node: 'node2' }, false],
  ]);
  expect(readMetric('proxmox_ha_failover_ready', files)).toEqual([[local, false]]);
});

test('HA is not armed if it has guests but no active manager', () => {
  const withGuest = { ...status({}), 'ha/resources.cfg': 'vm: 100\n' };
  const isArmed = (files: Files) => readMetric('proxmox_ha_armed', files);
  expect(isArmed({ ...withGuest, 'ha/manager_status': '' })).toBe(false);
  expect(isArmed(withGuest)).toBe(true);
  expect(isArmed(status({}, { timestamp: 0 }))).toBeUndefined();
});

test('a pinned guest has no failover readiness', () => {
  const guests = status({ 'vm:100': started('node1'), 'vm:101': started('node1') });
  const files = { ...guests, ...buildPinRule('vm:100', 'node1') };
  expect(readMetric('proxmox_ha_failover_ready', files)).toEqual([
    [{ guest: 'vm:101', node: 'node1' }, true],
  ]);
});
