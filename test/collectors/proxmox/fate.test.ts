import { expect, test } from 'vitest';
import { fateOf } from '../../../exporter/collectors/proxmox/service-status.ts';
import { managerOf } from '../../../exporter/collectors/proxmox/services.ts';
import type { Guest } from '../../../exporter/collectors/proxmox/state.ts';
import { type Files, started, stateOf, status, textsOf } from './pve.ts';

const vm = started('node1');
const tank: Files = { 'storage.cfg': 'zfspool: tank\n' };
const disk: Files = { ...tank, '100.conf': 'scsi0: tank:' };
/** The HA manager tries one node, and two have the device. */
const gpu: Files = {
  'ha/resources.cfg': 'vm: 100\n\tmax_relocate 0\n',
  'mapping/pci.cfg': 'gpu\n\tmap node=node2\n\tmap node=node3\n',
  '100.conf': 'hostpci0: mapping=gpu',
};
const away = { node2: { mode: 'maintenance' }, node3: { mode: 'maintenance' } };

test.each<[says: string, service: object, files?: Files, members?: number[]]>([
  ['', vm],
  [
    'vm:100 cannot fail over: node2 and node3 are in maintenance.',
    vm,
    status({}, {}, away),
  ],
  ['vm:100 cannot fail over: no other node is online.', vm, {}, [1]],
  [
    'vm:100 cannot fail over: it is frozen until the LRM of node1 is back.',
    { ...vm, state: 'freeze' },
  ],
  [
    'vm:100 cannot fail over: hostpci0 is gpu, which only node2 and node3 have.',
    started('node3'),
    gpu,
  ],
  ['vm:100 is in error: the HA manager has given up on it.', { ...vm, state: 'error' }],
  [
    'vm:100 is down: it is frozen until the LRM of node1 is back.',
    { ...vm, state: 'freeze' },
    { guests: 'vm:100 node1 stopped' },
  ],
  // It still runs.
  [
    'vm:100 cannot fail over: the HA manager has given up on it.',
    { ...vm, state: 'error' },
    { guests: 'vm:100 node1 running' },
  ],
  [
    'vm:100 is in error: the HA manager has given up on it, and ide2 is on gone, a storage that does not exist.',
    { ...vm, state: 'error' },
    { '100.conf': 'ide2: gone:' },
  ],
  [
    'vm:100 is down: it is paused, because its disk has failed or is full.',
    vm,
    { guests: 'vm:100 node1 io-error' },
  ],
  [
    'vm:100 is starting: it is being started on node1.',
    vm,
    { guests: 'vm:100 node1 stopped' },
  ],
  [
    'vm:100 is down: no LRM runs on node1.',
    vm,
    { ...status({}, {}, { node1: { timestamp: 0 } }), guests: 'vm:100 node1 stopped' },
  ],
  [
    'vm:100 is down: its configuration is gone, which can stop the HA manager.',
    started('node4'),
    { 'ha/resources.cfg': 'vm: 100\n', guests: 'vm:101 node1 running' },
  ],
  [
    'vm:100 is down: its configuration is gone, which can stop the HA manager.',
    { node: null, state: 'request_stop' },
    { 'ha/resources.cfg': 'vm: 100\n\tstate stopped\n' },
  ],
  // Somebody has deleted it, and the HA manager forgets it within seconds.
  ['', started('node1'), { guests: 'vm:101 node1 running' }],
  // It had lost the others for a minute, and is back before its watchdog has reset it.
  [
    'vm:100 is down: node1 is being fenced, and others take over its guests within four minutes.',
    { node: 'node1', state: 'fence' },
  ],
  [
    'vm:100 is starting: it is being started on node2.',
    { node: 'node1', state: 'request_start_balance', target: 'node2' },
  ],
  ['', { node: 'node1', state: 'migrate', target: 'node2' }],
])('%s', (says, service, files = {}, members = [1, 2, 3]) => {
  const all = { ...status({ 'vm:100': service }), ...files };
  const manager = JSON.parse(all['ha/manager_status'] ?? '');
  const text = JSON.stringify({ ...manager, service_status: { 'vm:100': service } });
  const texts = textsOf(
    { ...all, 'ha/manager_status': text },
    { members, outlook: { quorate: true } },
  );
  expect(texts.filter((each) => each.startsWith('vm:100')).join()).toBe(says);
});

test('a container is down while it moves', () => {
  const moving = { node: 'node1', state: 'migrate', target: 'node2' };
  expect(textsOf(status({ 'ct:101': moving }))).toEqual([
    'ct:101 is down: it is shut down while it moves to node2.',
  ]);
});

test('a guest that is meant for one node is no fault', () => {
  const fateWith = (rules: Files) => {
    const state = stateOf({ ...status({ 'vm:100': vm }), ...rules });
    return managerOf(state, () => ({ quorate: true })).services[0]?.status;
  };
  const rule = 'node-affinity: pin\n\tnodes node1\n\tresources vm:100\n\tstrict 1\n';
  const group = 'group: pin\n\tnodes node1\n\trestricted 1\n';
  expect(fateWith({ 'ha/rules.cfg': rule })).toEqual({
    level: 'off',
    text: 'meant for one node',
    why: 'the rule pin allows it only on node1',
    command:
      'ha-manager set vm:100 --state stopped   # stops it, so that its node can go. Afterwards: --state started',
  });
  // The only node was removed from the cluster.
  expect(fateWith({ 'ha/rules.cfg': rule.replace('node1', 'node4') })).toMatchObject({
    text: 'would not run again',
    why: 'the rule pin allows it only on node4',
  });
  const resources = 'vm: 100\n\tgroup pin\n';
  expect(
    fateWith({ 'ha/resources.cfg': resources, 'ha/groups.cfg': group })?.level,
  ).toBe('off');
});

test('a guest in error can need its old node', () => {
  const error = { node: 'node2', state: 'error', failed_nodes: ['node2'] };
  const { guests, ...state } = stateOf({ ...status({ 'vm:100': error }), ...disk });
  expect(fateOf(guests[0] as Guest, state, undefined)).toMatchObject({
    why: 'the HA manager has given up on it. Has node2 all that it needs? Otherwise it has to go back to its old node',
    command: 'ssh node2 journalctl -u pve-ha-lrm --since -1h',
  });
});
