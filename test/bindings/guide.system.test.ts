import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { expect, test } from 'vitest';
import { Lab } from '../lab/lab.ts';

test('the example in src/README.md prints the documented output', async () => {
  const guide = readFileSync('src/README.md', 'utf8');
  const [code = '', output] = [
    /^```ts\n(.*?)^```$/ms,
    /prints:\n\n```\n(.*?)^```$/ms,
  ].map((pattern) => pattern.exec(guide)?.[1]);
  // The file is inside the project, so that it can import the package by name.
  const file = resolve('dist/example.mjs');
  writeFileSync(file, code);
  const lab = await Lab.up({ nodes: 3 });
  try {
    expect(await lab.exec(1, process.execPath, [file])).toEqual({
      code: 0,
      stdout: output,
      stderr: '',
    });
  } finally {
    await lab.down();
    rmSync(file);
  }
});
