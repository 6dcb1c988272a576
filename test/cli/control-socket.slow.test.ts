import { execFile, spawnSync } from 'node:child_process';
import { chownSync, existsSync, mkdtempSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterEach, describe, expect, test, vi } from 'vitest';
import {
  type ControlSocketHandlers,
  sendControlRequest,
  serveControlSocket,
} from '../../exporter/cli/control-socket.ts';
import { findUsableStateDirectory } from '../../exporter/cli/serve/state-directory.ts';
import { formatStopGuestCommand } from '../../exporter/collectors/proxmox/commands.ts';
import { log } from '../../exporter/util/log.ts';
import { EXPORTER_PATH } from '../lab/exporter.ts';
import { tempDir } from '../support/temp-dir.ts';

const createDirectory = () => mkdtempSync(join(tempDir, 'state-'));

/** Opens a control socket in a new state directory, and returns that directory. */
async function serve(handlers: Partial<ControlSocketHandlers>): Promise<string> {
  const directory = createDirectory();
  await serveControlSocket(directory, handlers as ControlSocketHandlers);
  return directory;
}

function run(directory: string, ...args: string[]) {
  const env = { ...process.env, STATE_DIRECTORY: directory };
  return promisify(execFile)(EXPORTER_PATH, args, { env }).catch((error) => error);
}

afterEach(() => {
  vi.unstubAllEnvs();
  vi.restoreAllMocks();
});

test('check prints the reply of the running exporter', async () => {
  const directory = await serve({
    check: async (node = 'all') => ({ status: 1, output: `WARNING - ${node}` }),
    'check-now': async () => ({ status: 2, output: 'CRITICAL - now' }),
  });
  const check = (...args: string[]) => run(directory, 'check', ...args);
  expect(await check()).toMatchObject({ code: 1, stdout: 'WARNING - all\n' });
  expect(await check('node 2')).toMatchObject({
    code: 1,
    stdout: 'WARNING - node 2\n',
  });
  expect(await check('--now')).toMatchObject({ code: 2, stdout: 'CRITICAL - now\n' });
});

test('if the exporter hangs, check evaluates alone and says so', {
  timeout: 20_000,
}, async () => {
  const directory = await serve({ check: () => new Promise(() => {}) });
  // No Corosync runs here, and its libraries may not even be installed.
  expect((await run(directory, 'check')).stdout).toMatch(
    /^CRITICAL - .*\[CorosyncDown\] \(evaluated without the service\) \|.* is not responding on |^UNKNOWN - .*\.so/s,
  );
});

test('check escapes the control characters of a reply', async () => {
  const directory = await serve({
    check: async () => ({ status: 0, output: 'OK\n\u001b[2J' }),
  });
  expect((await run(directory, 'check')).stdout).toBe('OK\n\\u001b[2J\n');
});

describe('may-reboot', () => {
  const getOutput = async (yes: boolean, reason: string) =>
    (
      await run(
        await serve({
          'may-reboot': async () => ({
            yes,
            reason,
            ...(!yes && { permanent: false }),
          }),
        }),
        'may-reboot',
      )
    ).stdout;

  test('escapes control characters, and prints a refusal in one line', async () => {
    expect(await getOutput(false, 'a\u001b[2J\r\nha-manager b')).toBe(
      'a\\u001b[2J\\u000d\\u000aha-manager b\nWaiting may help.\n',
    );
  });

  test('keeps each stop command of an approval on its own line', async () => {
    const command = formatStopGuestCommand('vm:101');
    expect(await getOutput(true, `a\u0007\n${command}`)).toBe(`a\\u0007\n${command}\n`);
  });

  test.each([
    { reason: 'a\nha-manager set vm:101 --state stopped; id' },
    { reason: 'ha-manager status' },
    { unmanagedGuests: 'ha-manager status #' },
    { services: [{ name: 'vm:101', effect: 'down', stopCommand: 'id' }] },
  ])(
    'refuses if the approval %j would make a playbook run another command',
    async (fields) => {
      const directory = await serve({
        'may-reboot': async () => ({ yes: true, reason: 'a', ...fields }),
      });
      const { stdout } = await run(directory, 'may-reboot', '--json');
      expect(JSON.parse(stdout)).toMatchObject({
        yes: false,
        code: 'ExporterReplyInvalid',
      });
    },
  );

  test.each(['--dry-run', '--release', '--release --force'])(
    '%s takes no lock through an exporter that knows only may-reboot',
    async (flags) => {
      const mayReboot = vi.fn(async () => ({ yes: true, reason: 'node1 may reboot.' }));
      const directory = await serve({ 'may-reboot': mayReboot });
      expect(await run(directory, 'may-reboot', ...flags.split(' '))).toMatchObject({
        code: 1,
        stdout: expect.stringContaining('older than this command'),
      });
      expect(mayReboot).not.toHaveBeenCalled();
    },
  );

  test.each([
    { outcome: 'accepted' },
    { outcome: 'timeout' },
    { outcome: 'untrusted', message: '/srv does not belong to root' },
  ] as const)('passes the outcome $outcome of corosync -t', async (corosyncTest) => {
    const mayReboot = vi.fn(async () => ({ yes: true, reason: '' }));
    const directory = await serve({ 'may-reboot': mayReboot });
    const input = { corosyncTest, acceptsUnknown: false };
    await sendControlRequest(directory, 'may-reboot', undefined, { input });
    expect(mayReboot.mock.calls).toEqual([[undefined, input]]);
  });

  test("passes the command's findings to the exporter, unless they are malformed", async () => {
    const mayReboot = vi.fn(async () => ({ yes: true, reason: '' }));
    const directory = await serve({ 'may-reboot': mayReboot });
    const input = {
      ceph: { daemons: ['osd.0'], refusal: 'a\tb\nc' },
      corosyncTest: { outcome: 'rejected', message: 'a\tb' },
      acceptsUnknown: true,
    } as const;
    await sendControlRequest(directory, 'may-reboot', undefined, { input });
    await sendControlRequest(directory, 'may-reboot', 'node2', {
      input: { ceph: {}, corosyncTest: {}, acceptsUnknown: 'no' } as never,
    });
    expect(mayReboot.mock.calls).toEqual([
      [undefined, input],
      ['node2', { acceptsUnknown: false }],
    ]);
  });

  test('--json tells a temporary refusal from a permanent one', async () => {
    const directory = await serve({
      'may-reboot': async (node) => ({
        yes: false,
        reason: 'No.',
        permanent: node === 'node2',
      }),
    });
    for (const node of ['node1', 'node2']) {
      const { code, stdout } = await run(directory, 'may-reboot', '--json', node);
      expect([code, JSON.parse(stdout)]).toEqual([
        1,
        { yes: false, reason: 'No.', permanent: node === 'node2' },
      ]);
    }
  });

  test('without a socket, refuses and names both possible causes', async () => {
    const directory = createDirectory();
    const { code, stdout } = await run(directory, 'may-reboot');
    expect(code).toBe(1);
    expect(stdout).toContain(`${directory}/socket does not exist`);
    expect(stdout).toMatch(/either not running, or .*STATE_DIRECTORY/);
  });
});

describe('the state directory of the server', () => {
  async function selectWithoutVariable(defaultDirectory: string) {
    vi.stubEnv('STATE_DIRECTORY', undefined);
    const warn = vi.spyOn(log, 'warn').mockReturnValue();
    const directory = await findUsableStateDirectory(defaultDirectory);
    return { directory, reason: warn.mock.calls[0]?.[1]?.reason };
  }

  test('is STATE_DIRECTORY if that is set', async () => {
    vi.stubEnv('STATE_DIRECTORY', tempDir);
    expect(await findUsableStateDirectory(createDirectory())).toBe(tempDir);
  });

  test('is not STATE_DIRECTORY if another exporter is using that', async () => {
    const directory = createDirectory();
    vi.stubEnv('STATE_DIRECTORY', directory);
    expect(await findUsableStateDirectory()).toBe(directory);
    const warn = vi.spyOn(log, 'warn').mockReturnValue();
    expect(await findUsableStateDirectory(createDirectory())).toBeUndefined();
    expect(warn.mock.lastCall?.[1]).toEqual({
      directory,
      reason: 'another exporter is using it',
    });
  });

  test('is STATE_DIRECTORY again after a crash', async () => {
    const directory = createDirectory();
    const crash =
      "net.createServer().listen('socket', () => process.kill(process.pid, 'SIGKILL'))";
    spawnSync(process.execPath, ['-e', crash], { cwd: directory });
    expect(existsSync(join(directory, 'socket'))).toBe(true);
    vi.stubEnv('STATE_DIRECTORY', directory);
    expect(await findUsableStateDirectory()).toBe(directory);
  });

  test('is STATE_DIRECTORY if its disk hangs', async () => {
    // Opening a FIFO blocks until it has a writer.
    const fifo = join(createDirectory(), 'fifo');
    spawnSync('mkfifo', [fifo]);
    vi.stubEnv('STATE_DIRECTORY', fifo);
    expect(await findUsableStateDirectory()).toBe(fifo);
    writeFileSync(fifo, '');
  });

  test('is otherwise the default directory', async () => {
    const directory = createDirectory();
    expect(await selectWithoutVariable(directory)).toEqual({ directory });
  });

  test('is logged as missing if the default directory does not exist', async () => {
    expect(await selectWithoutVariable(join(tempDir, 'missing'))).toEqual({
      reason: 'it does not exist',
    });
  });

  test('is not taken from a running exporter that has no lock', async () => {
    expect(await selectWithoutVariable(await serve({}))).toEqual({
      reason: 'another exporter is using it',
    });
  });

  test('goes to only one of two exporters that start together', async () => {
    const directory = createDirectory();
    const results = await Promise.all(
      [1, 2].map(() => selectWithoutVariable(directory)),
    );
    expect(results.filter((each) => each.directory)).toHaveLength(1);
  });

  test.runIf(process.getuid?.() === 0)('is not taken from another user', async () => {
    const directory = createDirectory();
    chownSync(directory, 65534, 65534);
    expect(await selectWithoutVariable(directory)).toEqual({
      reason: 'it belongs to another user',
    });
  });
});
