import { rmSync, utimesSync, writeFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { ProxmoxHaStatusReader } from '../../../exporter/collectors/proxmox/reader.ts';
import { file, formatHelperOutput, status, THREE_GUESTS } from './pve.ts';

const complete = formatHelperOutput(status(THREE_GUESTS));

test('a partially written file is ignored', () => {
  const reader = new ProxmoxHaStatusReader(file);
  writeFileSync(file, complete);
  const state = reader.read([1, 2, 3]);
  expect(state).toMatchObject({ guests: [{}, {}, {}] });
  writeFileSync(file, complete.slice(0, -5));
  expect(reader.read([1, 2, 3])).toBe(state);
});

test('an expired file means unresponsive, and a missing one means absent', () => {
  const reader = new ProxmoxHaStatusReader(file);
  writeFileSync(file, complete);
  const old = Date.now() / 1000 - 60;
  utimesSync(file, old, old);
  expect(reader.read()).toBe('silent');
  rmSync(file);
  expect(reader.read()).toBe('absent');
});
