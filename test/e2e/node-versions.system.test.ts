import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { EXPORTER_PATH, Exporter, isUp } from '../lab/exporter.ts';
import { Lab } from '../lab/lab.ts';
import { tempDir } from '../support/temp-dir.ts';

/** The oldest supported Node.js release, and a recent release of each later LTS line. */
const versions = ['18.19.1', '22.23.3', '24.21.0', '26.10.0'];

let lab: Lab;
beforeAll(async () => {
  // The Node.js binaries are available as npm packages.
  const packages = versions.map(
    (version) => `node-${version}@npm:node-linux-${process.arch}@${version}`,
  );
  execFileSync('npm', [
    'install',
    '--prefix',
    tempDir,
    '--ignore-scripts',
    '--no-audit',
    '--no-fund',
    ...packages,
  ]);
  lab = await Lab.up({ nodes: 1 });
});
afterAll(() => lab?.down());

test.each(versions)('the exporter runs on Node.js %s', async (version) => {
  const PATH = `${join(tempDir, 'node_modules', `node-${version}`, 'bin')}:${process.env.PATH}`;
  const exporter = new Exporter(lab, 1, { env: { ...process.env, PATH } });
  const { body } = await exporter.scrapeUntil(isUp);
  expect(body).toContain(`node_version="${version}"`);
  expect((await exporter.scrape('/')).body).toContain('<h1>Quorate</h1>');
  await expect
    .poll(() => lab.exec(1, 'env', [`PATH=${PATH}`, EXPORTER_PATH, 'status']))
    .toMatchObject({ code: 0, stdout: expect.stringMatching(/^Quorum: +quorate/m) });
  await exporter.stop('SIGTERM');
});
