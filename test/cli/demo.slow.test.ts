import { type ChildProcess, execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, mkdirSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import {
  createDemoSocketDirectory,
  findDemoSocketDirectory,
} from '../../exporter/cli/serve/demo-directory.ts';
import { readConfig } from '../../exporter/config/config.ts';
import { log } from '../../exporter/util/log.ts';
import { EXPORTER_PATH } from '../lab/exporter.ts';
import { pollUntil, WAIT_TIMEOUT_MS } from '../lab/processes.ts';
import { findFreePort } from '../support/free-port.ts';
import { tempDir } from '../support/temp-dir.ts';

const ADDRESS = `127.0.0.1:${await findFreePort()}`;
const ADDRESS_FLAG = `--web.listen-address=${ADDRESS}`;
const PRINT_URL = `${process.execPath} --no-warnings -e 'fetch(process.argv[1]).then((r) => r.text()).then(console.log)'`;
const env = {
  ...process.env,
  TMPDIR: tempDir,
  STATE_DIRECTORY: join(tempDir, 'none'),
  NO_COLOR: '',
  TERM: 'xterm',
};

/** Keeps the demo in its first phase, however slow this machine is. */
const HOLD_FIRST_PHASE = `
  import timers from 'node:timers/promises';
  import { syncBuiltinESMExports } from 'node:module';
  const sleep = timers.setTimeout;
  timers.setTimeout = (ms, ...rest) => sleep(ms >= 60000 ? 1e9 : ms, ...rest);
  syncBuiltinESMExports();`;

let server: ChildProcess;
beforeAll(async () => {
  const preload = `data:text/javascript,${encodeURIComponent(HOLD_FIRST_PHASE)}`;
  server = spawn(EXPORTER_PATH, ['--demo', ADDRESS_FLAG], {
    env: {
      ...env,
      NODE_OPTIONS: `${process.env.NODE_OPTIONS ?? ''} --import=${preload}`,
    },
    stdio: 'ignore',
  });
  const isReady = () =>
    fetch(`http://${ADDRESS}/-/ready`).then(
      ({ ok }) => ok,
      () => false,
    );
  expect(await pollUntil(isReady)).toBe(true);
});
afterAll(() => void server.kill());

async function runShell(
  command: string,
): Promise<{ code: number; stdout: string; stderr: string }> {
  return promisify(execFile)('bash', ['-o', 'pipefail', '-c', command], { env }).then(
    (output) => ({ code: 0, ...output }),
    (error) => error,
  );
}

const run = (args: string) => runShell(`${EXPORTER_PATH} ${args} ${ADDRESS_FLAG}`);
const readJson = async (args: string) => JSON.parse((await run(args)).stdout);

test('the demo starts healthy, and its commands and routes agree', async () => {
  await expect
    .poll(() => readJson('status --json --demo'))
    .toMatchObject({
      simulated: true,
      health: { level: 'ok' },
      checks: [],
      pastChecks: [],
      services: Array(3).fill({ level: 'ok', failover: 'ready' }),
    });
  for (const name of ['status', 'history'])
    await vi.waitFor(async () => {
      const body = await (await fetch(`http://${ADDRESS}/api/v1/${name}`)).json();
      expect(body).toEqual({
        ...(await readJson(`${name} --json --demo`)),
        time: expect.any(String),
      });
    }, WAIT_TIMEOUT_MS);
  await expect
    .poll(() => readJson('check --now --json --demo'))
    .toMatchObject({
      status: 'OK',
      pendingChecks: [],
    });
});

test('every command that the manual lists for the demo succeeds', async () => {
  const [, section = ''] = readFileSync('docs/commands.md', 'utf8').split('## Demo');
  const commands = section.match(/^ {4}(?!npm ).+/gm) ?? [];
  expect(commands.length).toBeGreaterThanOrEqual(5);
  for (const command of commands) {
    const local = command
      .replace('--demo', `--demo ${ADDRESS_FLAG}`)
      // The unit tests do not require curl.
      .replace('curl -s localhost:15405', `${PRINT_URL} http://${ADDRESS}`);
    await expect
      .poll(() => runShell(local), { message: command })
      .toMatchObject({
        code: 0,
        stdout: expect.stringMatching(/\w/),
        stderr: '',
      });
  }
});

test('the commands ask the running demo, so they share its reboot lock', async () => {
  // node2 and node3 run the database, whose check only their own commands can run.
  await expect
    .poll(() => run('may-reboot node4 --demo'))
    .toMatchObject({
      code: 0,
      stdout: expect.not.stringContaining('too old'),
    });
  await expect
    .poll(async () => (await run('status --demo')).stdout)
    .toMatch(/^Reboot lock: held by node4/m);
  await expect
    .poll(() => run('may-reboot node5 --demo'))
    .toMatchObject({
      code: 1,
      stdout: expect.stringMatching(/^Do not reboot node5\. .*node4/),
    });
  await expect
    .poll(() => run('may-reboot --release --demo'))
    .toMatchObject({ code: 0 });
});

test('without --demo, the demo never answers, but the command points to the flag', async () => {
  for (const command of ['may-reboot', 'history'])
    expect(await run(command)).toMatchObject({
      code: 1,
      stderr: expect.stringContaining('add --demo'),
    });
});

test('status uses color on a terminal, unless NO_COLOR is set', async () => {
  const command = `${EXPORTER_PATH} status --demo ${ADDRESS_FLAG}`;
  const onTerminal = `python3 -c 'import pty, sys; pty.spawn(sys.argv[1:])' ${command} </dev/null`;
  expect((await runShell(onTerminal)).stdout).toContain('\u001b[0m - ');
  for (const plain of [`NO_COLOR=1 ${onTerminal}`, command])
    expect((await runShell(plain)).stdout).toMatch(/^Health: +[A-Z]+ - /m);
});

test('a directory that other users can write to is not used for the socket', async () => {
  const config = await readConfig({ 'web.listen-address': ':1' });
  const parent = join(tempDir, 'shared');
  mkdirSync(parent);
  vi.stubEnv('TMPDIR', parent);
  const warn = vi.spyOn(log, 'warn').mockReturnValue();
  const directory = createDemoSocketDirectory(config) ?? '';
  expect(findDemoSocketDirectory(config)).toBe(directory);
  chmodSync(directory, 0o777);
  expect(findDemoSocketDirectory(config)).toBeUndefined();
  expect(createDemoSocketDirectory(config)).toBeUndefined();
  expect(warn).toHaveBeenCalledOnce();
});

test('the demo removes its socket when it stops, and the commands then simulate a healthy cluster', async () => {
  const listDemoDirectories = () =>
    readdirSync(tempDir).filter((name) => name.includes('demo'));
  expect(listDemoDirectories()).toHaveLength(1);
  server.kill();
  await once(server, 'exit');
  expect(listDemoDirectories()).toEqual([]);
  await expect
    .poll(() => readJson('status --json --demo'))
    .toMatchObject({
      health: { level: 'ok' },
      checks: [],
    });
});
