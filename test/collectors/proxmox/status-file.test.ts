import { rmSync, utimesSync, writeFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { ProxmoxReader } from '../../../exporter/collectors/proxmox/reader.ts';
import { file, status, textOf, three } from './pve.ts';

const complete = textOf(status(three));

test('a text that is still being written does not count', () => {
  const proxmox = new ProxmoxReader(file);
  writeFileSync(file, complete);
  const state = proxmox.read([1, 2, 3]);
  expect(state).toMatchObject({ guests: [{}, {}, {}] });
  writeFileSync(file, complete.slice(0, -5));
  expect(proxmox.read([1, 2, 3])).toBe(state);
});

test('an old text is no answer, and without one there is no Proxmox VE', () => {
  const proxmox = new ProxmoxReader(file);
  writeFileSync(file, complete);
  const old = Date.now() / 1000 - 60;
  utimesSync(file, old, old);
  expect(proxmox.read()).toBe('silent');
  rmSync(file);
  expect(proxmox.read()).toBe('absent');
});
