import { spawnSync } from 'node:child_process';
import { mkdtempSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { expect } from 'vitest';
import { parseSavedServices } from '../../exporter/collectors/pacemaker/parse/settings.ts';
import { tempDir } from '../support/temp-dir.ts';

interface Step {
  readonly cib?: string;
  /** The file that gets `cib`. The default is cib.xml. */
  readonly file?: string;
  readonly delete?: readonly string[];
  readonly hasStatus?: boolean;
}

/** Lets the helper see each step, and returns what it publishes and how often it has read the CIB. */
export function publish(...steps: Step[]) {
  const { status, stdout, stderr } = spawnSync(
    'python3',
    [resolve('test/helpers/run_saved_cib_steps.py')],
    {
      cwd: mkdtempSync(join(tempDir, 'private-')),
      input: JSON.stringify(steps),
      encoding: 'utf8',
    },
  );
  expect(status, stderr).toBe(0);
  expect(stdout + stderr).not.toContain('hunter2');
  const { outputs, reads } = JSON.parse(stdout);
  return { results: outputs.map(parseSavedServices), reads };
}
