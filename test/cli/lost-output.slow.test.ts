import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { expect, test } from 'vitest';
import { EXPORTER_PATH } from '../lab/exporter.ts';
import { tempDir } from '../support/temp-dir.ts';

const options = { cwd: tempDir, env: { ...process.env, TMPDIR: tempDir } };

/** Runs a shell script in which `$0` is the program. */
const runScript = (script: string) =>
  spawnSync('sh', ['-c', script, EXPORTER_PATH], { ...options, encoding: 'utf8' });

test.each([
  ['--once', 1],
  ['status', 1],
  ['history --json', 1],
  ['may-reboot --dry-run node5', 1],
  ['doctor', 1],
  ['--config.check', 1],
  ['--help', 1],
  ['--version', 1],
  ['check', 3],
  ['check --json', 3],
])('%s reports a full disk in one line, and exits with %i', (args, status) => {
  expect(runScript(`"$0" --demo ${args} >/dev/full`)).toMatchObject({
    status,
    stderr: expect.stringMatching(/^corosync-exporter: .*ENOSPC.*\n$/),
  });
});

test('check exits with 3 if stderr is on the full disk too', () => {
  expect(runScript('"$0" --demo check >/dev/full 2>&1').status).toBe(3);
});

test('a command fails if only the first part of its output fits', () => {
  expect(runScript('ulimit -f 1; "$0" --demo --once >part')).toMatchObject({
    status: 1,
    stderr: expect.stringContaining('EFBIG'),
  });
});

test('the output follows what the file already contains', () => {
  expect(runScript('{ echo first; "$0" --version; } >both').status).toBe(0);
  expect(readFileSync(join(tempDir, 'both'), 'utf8')).toMatch(
    /^first\ncorosync-exporter \S+\n$/,
  );
});

test.each(['--once', 'check', '--help'])('%s ignores a closed pipe', async (action) => {
  const child = spawn(EXPORTER_PATH, ['--demo', action], options);
  child.stdout.destroy();
  const [stderr, [status]] = await Promise.all([
    text(child.stderr),
    once(child, 'exit'),
  ]);
  expect({ stderr, status }).toEqual({ stderr: '', status: 0 });
});
