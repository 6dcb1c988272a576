// Runs the system tests that inject faults, and writes their observations to
// docs/reports/faults.md: npm run faults
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { table, writeReport } from './report.ts';

const directory = mkdtempSync(join(tmpdir(), 'corosync-faults-'));
const FAULTS = join(directory, 'notes');
// Only the tests that import this module record observations.
const testFiles = readdirSync('test', { recursive: true, encoding: 'utf8' })
  .filter((name) => name.endsWith('.system.test.ts'))
  .map((name) => join('test', name))
  .filter((path) => readFileSync(path, 'utf8').includes('/lab/fault-report.ts'));
const { status } = spawnSync(
  'npx',
  ['vitest', 'run', '--project', 'system', ...testFiles],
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
    'Each fault was injected into a real cluster by the system tests.',
    table(['fault', 'what the exporter showed', 'how it recovered'], rows),
  ]);
}
rmSync(directory, { recursive: true });
process.exitCode = status ?? 1;
