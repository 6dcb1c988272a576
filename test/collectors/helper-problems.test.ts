import { accessSync } from 'node:fs';
import { expect, test, vi } from 'vitest';
import { createMissingStatusHelperProblem } from '../../exporter/collectors/daemon.ts';
import { buildCluster } from '../support/states.ts';

// The tests run as root, which may read any directory.
vi.mock('node:fs', async (importOriginal) => {
  const fs = await importOriginal<typeof import('node:fs')>();
  return { ...fs, accessSync: vi.fn(fs.accessSync) };
});

const daemon = {
  name: 'Pacemaker',
  group: 'crmd',
  service: 'pacemaker',
  helper: 'corosync-exporter-pacemaker',
};

/** Reports the missing helper while access to its directory fails with this error code. */
function report(code: string, members: Record<number, number> = { 1: 1, 2: 1 }) {
  vi.mocked(accessSync).mockImplementationOnce(() => {
    throw Object.assign(new Error(code), { code });
  });
  return createMissingStatusHelperProblem(
    daemon,
    buildCluster({ groups: [{ name: 'crmd', members }] }),
  );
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
