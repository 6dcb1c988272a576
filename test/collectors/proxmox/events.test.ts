import { writeFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { ProxmoxHaStatusReader } from '../../../exporter/collectors/proxmox/reader.ts';
import type { ProxmoxState } from '../../../exporter/collectors/proxmox/state.ts';
import { file, formatHelperOutput, seconds, started, status } from './pve.ts';

test('a start or a failed start between two snapshots becomes an event', () => {
  const reader = new ProxmoxHaStatusReader(file);
  let time = seconds();
  const eventsAfter = (service: object) => {
    time += 10;
    const files = status({ 'vm:100': service }, { timestamp: time });
    writeFileSync(file, formatHelperOutput(files, time));
    const { events } = reader.read([1, 2]) as ProxmoxState;
    return events.map(({ time: at, ...event }) => (at === 1000 * time ? event : at));
  };
  const start = { kind: 'started', resource: 'vm:100', service: 'vm:100' };
  expect(eventsAfter(started('node3'))).toEqual([]);
  expect(eventsAfter({ node: 'node3', state: 'fence' })).toEqual([]);
  expect(eventsAfter({ node: 'node1', state: 'started' })).toEqual([]);
  const reason = 'the guest failed to start';
  expect(
    eventsAfter({ node: 'node1', state: 'relocate', failed_nodes: ['node1'] }),
  ).toEqual([{ kind: 'failed', node: 'node1', resource: 'vm:100', reason }]);
  expect(eventsAfter(started('node2'))).toEqual([{ ...start, node: 'node2' }]);
  // A virtual machine keeps running during a live migration.
  expect(eventsAfter({ node: 'node2', state: 'migrate', target: 'node1' })).toEqual([]);
  expect(eventsAfter({ node: 'node1', state: 'started' })).toEqual([
    { ...start, node: 'node1' },
  ]);
  expect(eventsAfter(started('node1'))).toEqual([]);
});
