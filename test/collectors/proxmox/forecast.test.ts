import { writeFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { forecastOf } from '../../../exporter/collectors/proxmox/failover.ts';
import { ProxmoxReader } from '../../../exporter/collectors/proxmox/reader.ts';
import type { ProxmoxState } from '../../../exporter/collectors/proxmox/state.ts';
import { type Files, file, seconds, status, textOf, three } from './pve.ts';

test('a forecast is kept while only times change, and follows everything else', () => {
  const proxmox = new ProxmoxReader(file);
  let time = seconds();
  const forecast = (files: Files, quorate = true) => {
    time += 1;
    writeFileSync(file, textOf(files, time));
    return forecastOf(proxmox.read([1, 2, 3]) as ProxmoxState, () => ({ quorate }));
  };
  const at = (timestamp: number, more = {}) => status(three, { timestamp, ...more });
  const first = forecast(at(time));
  expect(forecast(at(time))).toBe(first);

  const reasonFor = (files: Files, quorate?: boolean) =>
    forecast(files, quorate).get('node1')?.get('vm:100')?.[0];
  const rules = 'node-affinity: a\n\tresources vm:100\n\tnodes node1\n\tstrict 1\n';
  expect(reasonFor(at(time))).toBeUndefined();
  expect(reasonFor(at(time), false)).toMatch('quorum');
  expect(reasonFor({ ...at(time), 'ha/rules.cfg': rules })).toMatch('rule a');
  expect(reasonFor(at(time, { disarm: {} }))).toMatch('disarmed');
  const broken = { ...three, 'vm:100': { node: 'node1', state: 'error' } };
  expect(reasonFor(status(broken))).toMatch('given up');
});
