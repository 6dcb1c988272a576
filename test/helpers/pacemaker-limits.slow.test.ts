import { execFileSync } from 'node:child_process';
import { expect, test } from 'vitest';

// Receives SIGXCPU in code that runs as a part of the module that the argument names.
const script = `
import sys
from pacemaker_status.limits import LimitExceeded, limit_prediction
limit_prediction(30)
code = 'import os, signal, time; os.kill(os.getpid(), signal.SIGXCPU); time.sleep(0.1)'
try:
    exec(code, vars(__import__(sys.argv[1])))
    print('continues')
except LimitExceeded:
    print('is interrupted')
`;

test.each([
  ['json', 'is interrupted'],
  ['subprocess', 'continues'],
])('at its CPU limit, a prediction in the module %s %s', (module, outcome) => {
  const output = execFileSync('python3', ['-B', '-c', script, module], {
    cwd: 'helpers',
    encoding: 'utf8',
  });
  expect(output).toBe(`${outcome}\n`);
});
