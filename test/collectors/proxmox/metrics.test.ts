import { expect, test } from 'vitest';
import { metrics as metricsOf } from '../../../exporter/collectors/proxmox/metrics.ts';
import { buildCluster } from '../../support/states.ts';
import { type Files, started, stateOf, status } from './pve.ts';

test('a node reports its own guests, and those that are down anywhere', () => {
  const all = {
    'vm:100': { node: 'node1', state: 'started' },
    'vm:101': started('node2'),
    'vm:102': { node: 'node2', state: 'error' },
  };
  const proxmox = stateOf(status(all, { disarm: { mode: 'ignore' } }));
  const metrics = metricsOf(buildCluster({ proxmox }));
  const here = { guest: 'vm:100', node: 'node1' };
  const there = { guest: 'vm:102', node: 'node2' };
  expect([metrics.proxmox_ha_guest_running?.[1]].flat(2)).toEqual([
    here,
    true,
    there,
    false,
  ]);
  expect([metrics.proxmox_ha_failover_ready?.[1]].flat(2)).toEqual([here, false]);
});

const samples = (files: Files, name: string) => {
  const [, found] = metricsOf(buildCluster({ proxmox: stateOf(files) }))[name] ?? [];
  return found;
};

test('HA is not armed if nobody runs the guests that it shall run', () => {
  const resources = { 'ha/resources.cfg': 'vm: 100\n' };
  const armed = (files: Files) => samples(files, 'proxmox_ha_armed');
  expect(armed({ ...status({}), ...resources, 'ha/manager_status': '' })).toBe(false);
  expect(armed({ ...status({}), ...resources })).toBe(true);
  expect(armed({ ...status({}, { timestamp: 0 }) })).toBeUndefined();
});

test('a guest that is meant for one node raises no alert', () => {
  const pinned = 'node-affinity: pin\n\tnodes node1\n\tresources vm:100\n\tstrict 1\n';
  const guests = status({ 'vm:100': started('node1'), 'vm:101': started('node1') });
  expect(
    samples({ ...guests, 'ha/rules.cfg': pinned }, 'proxmox_ha_failover_ready'),
  ).toEqual([[{ guest: 'vm:101', node: 'node1' }, true]]);
});
