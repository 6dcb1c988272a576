import { execFileSync, spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { beforeAll, expect, test } from 'vitest';
import { tempDir } from '../support/temp-dir.ts';

const helper = join(tempDir, 'pacemaker-status');
beforeAll(() => void execFileSync('node', ['helpers/build.mjs', tempDir]));

/** Returns the resident memory of Python after it has run some code, in MB. */
function measureMemoryMb(code: string): number {
  const program = `${code}\nprint(open('/proc/self/status').read())`;
  const status = execFileSync('python3', ['-IS', '-c', program], { encoding: 'utf8' });
  return (Number(/VmRSS:\s*(\d+)/.exec(status)?.[1]) * 1024) / 1e6;
}

test('pacemaker-status needs little more memory than the standard modules that it uses', () => {
  const modulesMb = measureMemoryMb(
    'import runpy, shutil, socket, subprocess, typing, xml.etree.ElementTree',
  );
  const helperMb = measureMemoryMb(
    `import runpy; helper = runpy.run_path('${helper}')`,
  );
  expect(helperMb - modulesMb).toBeLessThan(5);
});

test('a traceback of pacemaker-status shows the line that has failed', () => {
  const { stderr } = spawnSync(helper, [join(tempDir, 'missing')], {
    encoding: 'utf8',
  });
  expect(stderr).toMatch(/in enter_private_directory\n +os\.mkdir\(/);
});
