import { writeFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { ProxmoxReader } from '../../../exporter/collectors/proxmox/reader.ts';
import type { ProxmoxState } from '../../../exporter/collectors/proxmox/state.ts';
import { file, seconds, started, status, textOf } from './pve.ts';

test('what has changed since the last status is an event', () => {
  const proxmox = new ProxmoxReader(file);
  let time = seconds();
  const eventsAfter = (service: object) => {
    time += 10;
    const files = status({ 'vm:100': service }, { timestamp: time });
    writeFileSync(file, textOf(files, time));
    const { events } = proxmox.read([1, 2]) as ProxmoxState;
    return events.map(({ time: at, ...event }) => (at === 1000 * time ? event : at));
  };
  const start = { kind: 'started', resource: 'vm:100' };
  expect(eventsAfter(started('node3'))).toEqual([]);
  expect(eventsAfter({ node: 'node3', state: 'fence' })).toEqual([]);
  expect(eventsAfter({ node: 'node1', state: 'started' })).toEqual([]);
  const reason = 'it could not start there';
  expect(
    eventsAfter({ node: 'node1', state: 'relocate', failed_nodes: ['node1'] }),
  ).toEqual([{ kind: 'failed', node: 'node1', resource: 'vm:100', reason }]);
  expect(eventsAfter(started('node2'))).toEqual([{ ...start, node: 'node2' }]);
  // It goes on meanwhile.
  expect(eventsAfter({ node: 'node2', state: 'migrate', target: 'node1' })).toEqual([]);
  expect(eventsAfter({ node: 'node1', state: 'started' })).toEqual([
    { ...start, node: 'node1' },
  ]);
  expect(eventsAfter(started('node1'))).toEqual([]);
});
