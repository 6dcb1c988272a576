import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { expect, test } from 'vitest';
import { isPacemaker20 } from '../lab/pacemaker-release.ts';
import { tempDir } from '../support/temp-dir.ts';

// The files named "expected-*" were written by pacemaker-status 2.0.0, with Pacemaker
// 2.1.5 and Python 3.11. Never record them again from the current code.
const cwd = resolve('test/helpers/released-output/pacemaker');
const env = { ...process.env, CIB_file: 'cib.xml', CIB_shadow_dir: tempDir };
const script = resolve('test/helpers/run_pacemaker_step.py');

const runStep = (...args: string[]): string =>
  execFileSync('python3', [script, ...args], { cwd, env, encoding: 'utf8' });

// Pacemaker 2.0 does not know the schema of the recorded CIB.
test.skipIf(isPacemaker20).each([
  ['configuration.xml', () => runStep('configuration')],
  ['reasons.xml', () => runStep('explain') + runStep('stops', 'node1')],
  ['losses.xml', () => runStep('explain', 'node1')],
])('pacemaker-status produces the same %s as the release', (name, produce) => {
  expect(produce()).toBe(readFileSync(join(cwd, `expected-${name}`), 'utf8'));
});
