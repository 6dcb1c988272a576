import { spawnSync } from 'node:child_process';
import { expect, test } from 'vitest';
import { SKIPS_PYTHON } from './python.ts';

test('Python runs, or the output says which tests are skipped', () => {
  // A reporter can hide the console output of a test that passes.
  if (SKIPS_PYTHON)
    process.stderr.write(
      'Not run: the tests that need Python, because python3 is not installed.\n',
    );
  else expect(spawnSync('python3', ['--version']).error).toBeUndefined();
});
