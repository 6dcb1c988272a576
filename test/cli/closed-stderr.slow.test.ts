import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { expect, test } from 'vitest';

test('a process that logs keeps running after the reader of its stderr has gone', async () => {
  const script = `import { log } from './exporter/util/log.ts';
    for (const delayMs of [0, 50, 100]) setTimeout(log.info, delayMs, 'Still running');`;
  const child = spawn(process.execPath, ['--input-type=module', '-e', script]);
  child.stderr.destroy();
  expect(await once(child, 'exit')).toEqual([0, null]);
});
