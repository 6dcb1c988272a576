import { expect, test } from 'vitest';
import { summarizeHaGuestsAndNodes } from '../../../exporter/collectors/proxmox/services.ts';
import { assess, buildContext, readState, started, status } from './pve.ts';

test('a guest is unavailable if it should run, but does not run on an online node', () => {
  const guests = {
    'vm:100': started('node1'),
    'vm:101': started('node3'),
    'vm:102': { node: 'node1', state: 'stopped' },
  };
  const files = { ...status(guests), 'ha/resources.cfg': 'vm: 102\n\tstate stopped\n' };
  const { services } = assess(files, { members: [1, 2], keepsQuorum: true });
  expect(
    services.map(({ nodes, parts }) => [nodes[0], parts[0]?.isUnavailable]),
  ).toEqual([
    ['node1', false],
    ['node3', true],
    [undefined, false],
  ]);
});

test('a node in maintenance has a note', () => {
  const state = readState(status({}, {}, { node2: { mode: 'maintenance' } }));
  const { nodes } = summarizeHaGuestsAndNodes(state, buildContext(state));
  expect(nodes.map(({ note }) => note)).toEqual([undefined, 'maintenance', undefined]);
});
