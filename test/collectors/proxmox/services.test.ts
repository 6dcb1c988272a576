import { expect, test } from 'vitest';
import { managerOf } from '../../../exporter/collectors/proxmox/services.ts';
import { started, stateOf, status } from './pve.ts';

test('a guest is away if it should run, and does not run on a node that is there', () => {
  const guests = {
    'vm:100': started('node1'),
    'vm:101': started('node3'),
    'vm:102': { node: 'node1', state: 'stopped' },
  };
  const resources = 'vm: 102\n\tstate stopped\n';
  const files = { ...status(guests), 'ha/resources.cfg': resources };
  const { services } = managerOf(stateOf(files, [1, 2]), () => ({ quorate: true }));
  expect(
    services.map(({ nodes, parts }) => [nodes[0], parts[0]?.isUnavailable]),
  ).toEqual([
    ['node1', false],
    ['node3', true],
    [undefined, false],
  ]);
});

test('a node in maintenance says so', () => {
  const state = stateOf(status({}, {}, { node2: { mode: 'maintenance' } }));
  const { nodes } = managerOf(state, () => ({ quorate: true }));
  expect(nodes.map(({ note }) => note)).toEqual([undefined, 'maintenance', undefined]);
});
