import { writeFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { ProxmoxReader } from '../../../exporter/collectors/proxmox/reader.ts';
import type { ProxmoxState } from '../../../exporter/collectors/proxmox/state.ts';
import { file, seconds, started, stateOf, status, textOf } from './pve.ts';

const moving = { node: 'node1', state: 'migrate', target: 'node2' };
const runs = (id: string, service: object, report = '', more = {}) => {
  const files = { ...status({ [id]: service }, more), guests: `${id} node1 ${report}` };
  return stateOf(files).guests[0]?.running;
};

test('a guest runs if the HA manager says so, and its node does not deny it', () => {
  const unconfirmed = { node: 'node1', state: 'started' };
  expect(runs('vm:100', started('node1'))).toBe(true);
  expect(runs('vm:100', started('node1'), 'running')).toBe(true);
  expect(runs('vm:100', started('node1'), 'stopped')).toBe(false);
  expect(runs('vm:100', started('node1'), 'io-error')).toBe(false);
  expect(runs('vm:100', unconfirmed, 'running')).toBe(false);
  expect(runs('vm:100', unconfirmed, '', { disarm: {} })).toBe(true);
  expect(runs('vm:100', moving)).toBe(true);
  expect(runs('ct:100', moving, 'running')).toBe(false);
  expect(runs('vm:100', { node: 'node1', state: 'error' })).toBe(false);
  expect(runs('vm:100', { node: 'node1', state: 'error' }, 'running')).toBe(true);
});

test('a guest that has moved runs before the HA manager has seen it', () => {
  const proxmox = new ProxmoxReader(file);
  let time = seconds();
  const runsNow = (service: object) => {
    time += 1;
    writeFileSync(file, textOf(status({ 'vm:100': service }), time));
    return (proxmox.read([1, 2, 3]) as ProxmoxState).guests[0]?.running;
  };
  const arrived = { node: 'node2', state: 'started' };
  expect(runsNow(arrived)).toBe(false);
  expect([moving, arrived].map(runsNow)).toEqual([true, true]);
});
