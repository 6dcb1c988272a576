// @module-tag soak/databases

import { expect, test } from 'vitest';
import { isRelease } from '../lab/releases.ts';
import { playSequence } from './sequence.ts';

// Short sequences. run.ts plays many random ones. RELEASE selects an earlier release.

const { RELEASE = '' } = process.env;

test('the exporters call a database down only while it has no primary', async () => {
  const { log, violations, sampleCount } = await playSequence(
    { nodes: 2, hasFencing: false, database: 'promotable' },
    () => [
      { name: 'crash a replica', nodeid: 2, slowAction: 'start' },
      { name: 'crash a serving instance', nodeid: 1, slowAction: 'promote' },
      { name: 'switch over', nodeid: 2, restartedExporter: 2 },
    ],
    isRelease(RELEASE) ? RELEASE : 'current',
  );
  expect(violations, log.join('\n')).toEqual([]);
  expect(sampleCount).toBeGreaterThanOrEqual(3);
});

test('an address that returns to a node before its instance has started is an outage', async () => {
  const { log, violations } = await playSequence(
    { nodes: 2, hasFencing: false, database: 'address' },
    () => [
      { name: 'begin a standby', nodeid: 2 },
      { name: 'prefer a node for the address', nodeid: 2 },
      { name: 'end a standby', nodeid: 2, slowAction: 'start' },
    ],
    isRelease(RELEASE) ? RELEASE : 'current',
  );
  const text = log.join('\n');
  expect(violations, text).toEqual([]);
  expect(text).toContain('vip needs db on node2, and db is starting on node2');
});

test('beside a PostgreSQL replica that does not replicate, only a harmless reboot is approved', async () => {
  const { log, violations } = await playSequence(
    { nodes: 3, hasFencing: true, database: 'postgres' },
    () => [
      { name: 'break the replication', nodeid: 2 },
      { name: 'reboot if approved', nodeid: 3 },
      { name: 'reboot if approved', nodeid: 2 },
    ],
    isRelease(RELEASE) ? RELEASE : 'current',
  );
  const text = log.join('\n');
  expect(violations, text).toEqual([]);
  expect(text).toMatch(/Do not reboot node3.*node2 may reboot.*Lost rows: 0/s);
});
