// Runs the suites that inject faults, and writes what they saw to
// docs/reports/faults.md: npm run faults
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { table, writeReport } from './report.ts';

const folder = mkdtempSync(join(tmpdir(), 'corosync-faults-'));
const FAULTS = join(folder, 'notes');
const { status } = spawnSync(
  'npx',
  ['vitest', 'run', '--project', 'system', 'corosync', 'cluster', 'access'],
  {
    env: { ...process.env, FAULTS },
    stdio: 'inherit',
  },
);
if (status === 0) {
  const rows = readFileSync(FAULTS, 'utf8')
    .trim()
    .split('\n')
    .sort()
    .map((line) => JSON.parse(line));
  writeReport('faults', 'Faults', [
    'Each fault was injected into a real cluster by the tests that run with every change.',
    table(['fault', 'what the exporter showed', 'how it recovered'], rows),
  ]);
}
rmSync(folder, { recursive: true });
process.exitCode = status ?? 1;
