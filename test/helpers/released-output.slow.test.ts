import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { beforeAll, expect, test } from 'vitest';
import { tempDir } from '../support/temp-dir.ts';

// The files named "expected" were written by the helpers of release 2.0.0. Never record
// them again from the current code: a helper and an exporter can differ in version.
const DATA_DIRECTORY = resolve('test/helpers/released-output');

/** Runs one iteration of a helper, at a fixed time. */
const RUN_ONCE = `import runpy, sys, time
time.time = lambda: 1800000000
real_sleep = time.sleep
time.sleep = lambda seconds: real_sleep(seconds) if seconds < 10 else sys.exit()
del sys.argv[0]
runpy.run_path(sys.argv[0], run_name='__main__')`;

beforeAll(() => {
  execFileSync('node', ['helpers/build.mjs', tempDir]);
  writeFileSync(join(tempDir, 'drbdsetup'), '#!/bin/sh\ncat "drbdsetup-$1"\n', {
    mode: 0o755,
  });
});

/** Runs a built helper in the directory of a case, and returns its output file. */
function runOnce(name: 'drbd' | 'proxmox', cwd: string, ...args: string[]): string {
  const output = mkdtempSync(join(tempDir, 'output-'));
  const helper = join(tempDir, `${name}-status`);
  const env = { ...process.env, PATH: `${tempDir}:${process.env.PATH}` };
  execFileSync('python3', ['-c', RUN_ONCE, helper, output, ...args], { cwd, env });
  return readFileSync(join(output, name), 'utf8');
}

test.each(['8.4', '9'])(
  'drbd-status only adds its format to the bytes of the release for DRBD %s',
  (version) => {
    const directory = join(DATA_DIRECTORY, `drbd-${version}`);
    const stateFile = join(tempDir, `state-${version}`);
    // The exporter of the release skips the lines before the JSON.
    expect(runOnce('drbd', directory, stateFile, 'proc-drbd')).toBe(
      readFileSync(join(directory, 'expected'), 'utf8').replace('\n', '\nformat 1\n'),
    );
    expect(readFileSync(stateFile, 'utf8')).toBe(
      readFileSync(join(directory, 'expected-state'), 'utf8'),
    );
  },
);

test('proxmox-status only adds a column and two sections to the bytes of the release', () => {
  const directory = join(DATA_DIRECTORY, 'proxmox');
  const output = runOnce('proxmox', directory, 'pve', 'replication-state');
  // The exporter of the release reads columns by position, and sections by name.
  expect(output).toBe(
    readFileSync(join(directory, 'expected'), 'utf8')
      .replace('100 node2 3 failed', '$& 5000')
      .replace('==> disks', '==> macs\n\n$&')
      .replace(/==> \d+$/, '==> format\n1\n$&'),
  );
});
