import { test } from 'vitest';
import { hasPromtool } from './promtool.ts';

test('the tests of the alert rules run, or the output says why not', () => {
  // A reporter can hide the console output of a test that passes.
  if (!hasPromtool)
    process.stderr.write(
      'Not run: the tests of the alert rules, because promtool is not installed.\n',
    );
});
