import { execFile, spawn } from 'node:child_process';
import { renameSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { assert, property } from 'fast-check';
import { expect, onTestFinished, test, vi } from 'vitest';
import { findSecretParts, mistypedWebConfig } from '../config/mistyped-web-config.ts';
import { EXPORTER_PATH } from '../lab/exporter.ts';
import { findFreePort } from '../support/free-port.ts';
import { tempDir } from '../support/temp-dir.ts';

vi.setConfig({ testTimeout: 300_000 });

const options = { cwd: tempDir, env: { ...process.env, TMPDIR: tempDir } };

interface Demo {
  readLog(): string;
  /** Runs the program with the address of this demo, and returns all its output. */
  run(...args: string[]): Promise<string>;
}

async function startDemo(...flags: string[]): Promise<Demo> {
  const common = ['--demo', `--web.listen-address=127.0.0.1:${await findFreePort()}`];
  const exporter = spawn(EXPORTER_PATH, [...common, ...flags], options);
  onTestFinished(() => void exporter.kill());
  let log = '';
  exporter.stderr.on('data', (text) => (log += text));
  const run = (...args: string[]): Promise<string> =>
    new Promise((resolve) =>
      execFile(EXPORTER_PATH, [...args, ...common], options, (_, stdout, stderr) =>
        resolve(stdout + stderr),
      ),
    );
  await expect
    .poll(() => run('doctor'), { timeout: 60_000 })
    .toContain('service is responding');
  return { readLog: () => log, run };
}

function write(name: string, text: string): void {
  writeFileSync(join(tempDir, 'new'), text);
  renameSync(join(tempDir, 'new'), join(tempDir, name));
}

test('--config.check, doctor, the start and a reload print no secret of a mistyped web.yml', async () => {
  write('web.yml', '');
  const flag = `--web.config.file=${tempDir}/web.yml`;
  const { run, readLog } = await startDemo(flag);
  await assert(
    property(mistypedWebConfig, async (text) => {
      write('web.yml', text);
      // doctor causes a reload. With a valid file, the start ends because the port is in use.
      for (const action of ['--config.check', 'doctor', 'serve'])
        expect(findSecretParts(await run(action, flag))).toEqual([]);
    }),
    { seed: 1, numRuns: 10, endOnFailure: true },
  );
  expect(readLog()).toContain('Cannot reload the web configuration');
  expect(findSecretParts(readLog())).toEqual([]);
});

test('the log names the settings file, and doctor notes if it has checked another one', async () => {
  for (const name of ['used.yml', 'edited.yml']) write(name, '');
  symlinkSync('used.yml', join(tempDir, 'link.yml'));
  const { run, readLog } = await startDemo('--config.file=used.yml');
  expect(readLog()).toContain(`config_file=${tempDir}/used.yml`);
  expect(await run('doctor', '--config.file=edited.yml')).toContain(
    `note  The running exporter uses ${tempDir}/used.yml, but doctor has checked ${tempDir}/edited.yml`,
  );
  for (const name of ['used.yml', 'link.yml'])
    expect(await run('doctor', `--config.file=${name}`)).not.toContain('has checked');
});

test('the log and doctor say if the exporter has read no settings file', async () => {
  write('edited.yml', '');
  const { run, readLog } = await startDemo();
  expect(readLog()).toContain('config_file=none');
  expect(await run('doctor')).not.toContain('has checked');
  expect(await run('doctor', '--config.file=edited.yml')).toContain(
    'uses no settings file',
  );
});
