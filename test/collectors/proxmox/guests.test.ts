import { writeFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { ProxmoxHaStatusReader } from '../../../exporter/collectors/proxmox/reader.ts';
import type { ProxmoxState } from '../../../exporter/collectors/proxmox/state.ts';
import {
  file,
  formatHelperOutput,
  readState,
  seconds,
  started,
  status,
} from './pve.ts';

const moving = { node: 'node1', state: 'migrate', target: 'node2' };
const isRunning = (id: string, service: object, report = '', overrides = {}) => {
  const files = {
    ...status({ [id]: service }, overrides),
    guests: `${id} node1 ${report}`,
  };
  return readState(files).guests[0]?.running;
};

test('a guest is running if the HA manager says so and its node reports nothing else', () => {
  const unconfirmed = { node: 'node1', state: 'started' };
  expect(isRunning('vm:100', started('node1'))).toBe(true);
  expect(isRunning('vm:100', started('node1'), 'running')).toBe(true);
  expect(isRunning('vm:100', started('node1'), 'stopped')).toBe(false);
  expect(isRunning('vm:100', started('node1'), 'io-error')).toBe(false);
  expect(isRunning('vm:100', unconfirmed, 'running')).toBe(false);
  expect(isRunning('vm:100', unconfirmed, '', { disarm: {} })).toBe(true);
  expect(isRunning('vm:100', moving)).toBe(true);
  expect(isRunning('ct:100', moving, 'running')).toBe(false);
  expect(isRunning('vm:100', { node: 'node1', state: 'error' })).toBe(false);
  expect(isRunning('vm:100', { node: 'node1', state: 'error' }, 'running')).toBe(true);
});

test('a live-migrated guest is running before the HA manager has confirmed it', () => {
  const reader = new ProxmoxHaStatusReader(file);
  let time = seconds();
  const isRunningAfter = (service: object) => {
    time += 1;
    writeFileSync(file, formatHelperOutput(status({ 'vm:100': service }), time));
    return (reader.read([1, 2, 3]) as ProxmoxState).guests[0]?.running;
  };
  const arrived = { node: 'node2', state: 'started' };
  expect(isRunningAfter(arrived)).toBe(false);
  expect([moving, arrived].map(isRunningAfter)).toEqual([true, true]);
});
