import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { expect, test } from 'vitest';
import { tempDir } from '../support/temp-dir.ts';

test('the source in CONTRIBUTING.md works', async () => {
  const [, code = ''] =
    /```ts\n(.*?)```/s.exec(readFileSync('CONTRIBUTING.md', 'utf8')) ?? [];
  const file = join(tempDir, 'dlm.ts');
  writeFileSync(file, code.replaceAll("'../", `'${resolve('exporter')}/`));
  const { dlm, stopped } = await import(file);

  const problems = () => dlm.managerOf({ dlm: stopped(join(tempDir, 'dlm')) }).problems;
  expect(problems()).toEqual([]);
  for (const [name, status] of Object.entries({ a: 'ff\n', b: '0\n' })) {
    mkdirSync(join(tempDir, 'dlm', name), { recursive: true });
    writeFileSync(join(tempDir, 'dlm', name, 'recover_status'), status);
  }
  expect(problems()).toMatchObject([{ about: 'Lockspace b', what: 'is stopped' }]);
});
