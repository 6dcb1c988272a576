import { accessSync } from 'node:fs';
import { expect, test, vi } from 'vitest';
import { pacemakerCollector } from '../../exporter/collectors/pacemaker/collector.ts';
import { buildCluster } from '../support/states.ts';
import { runCollectorChecks } from './run-collector-checks.ts';

// The tests run as root, which may read any directory.
vi.mock('node:fs', async (importOriginal) => {
  const fs = await importOriginal<typeof import('node:fs')>();
  return { ...fs, accessSync: vi.fn(fs.accessSync) };
});

/** Reports the missing helper while access to its directory fails with this error code. */
function report(code: string, members: Record<number, number> = { 1: 1, 2: 1 }) {
  const cluster = buildCluster({
    groups: [{ name: 'crmd', members }],
    pacemaker: 'unwatched',
  });
  vi.mocked(accessSync).mockImplementationOnce(() => {
    throw Object.assign(new Error(code), { code });
  });
  return runCollectorChecks(pacemakerCollector, cluster).failing[0];
}

test('a helper that has published nothing is to be enabled', () => {
  expect(report('ENOENT')).toMatchObject({
    severity: 'unknown',
    labels: { software: 'Pacemaker', node: 'node1' },
    command: expect.stringMatching(
      /^systemctl enable --now corosync-exporter-pacemaker /,
    ),
    blocksRebootOf: ['node1', 'node2'],
  });
});

test("a user who may not read the helpers' directory is not asked to enable the helper", () => {
  expect(report('EACCES')).toMatchObject({
    cause: expect.stringContaining('may not read /run/corosync-exporter'),
    command: 'ls -ld /run/corosync-exporter',
  });
});

test('a missing helper is informational if its daemon runs on other nodes only', () => {
  expect(report('ENOENT', { 2: 1 })).toMatchObject({
    severity: 'info',
    blocksRebootOf: [],
  });
});
