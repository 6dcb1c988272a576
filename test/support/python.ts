import { spawnSync } from 'node:child_process';
import { test } from 'vitest';
import { IS_QUICK_RUN } from './quick-run.ts';

/** Whether the tests that need Python are skipped. Only `npm test` may do so: other runs fail. */
export const SKIPS_PYTHON =
  IS_QUICK_RUN && spawnSync('python3', ['--version']).status !== 0;

/** Declares a test that needs Python. */
export const pythonTest = test.skipIf(SKIPS_PYTHON);
