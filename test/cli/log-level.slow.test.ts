import { spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { EXPORTER_PATH } from '../lab/exporter.ts';
import { tempDir } from '../support/temp-dir.ts';

test('a command logs debug lines with the flag, but not with the setting of the service', () => {
  const file = join(tempDir, 'exporter.yml');
  writeFileSync(file, 'log.level: debug\n');
  const check = (flag) =>
    spawnSync(EXPORTER_PATH, ['check', '--demo', flag], {
      encoding: 'utf8',
      env: { ...process.env, TMPDIR: tempDir },
    });
  expect(check(`--config.file=${file}`)).toMatchObject({ status: 0, stderr: '' });
  expect(check('--log.level=debug').stderr).toContain('level=debug');
});
