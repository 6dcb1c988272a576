import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { program } from '../lab/exporter.ts';
import { tempDir } from '../support/temp-dir.ts';

const run = (...args: string[]) =>
  spawnSync(program, args, { encoding: 'utf8', cwd: tempDir });

test('--help names every flag, and --version the version', () => {
  expect(run('--help').stdout).toMatch(
    /--web\.listen-address=ADDRESS .*--config\.file=FILE .*--once /s,
  );
  expect(run('-h').stdout).toBe(run('--help').stdout);
  expect(run('--version').stdout).toMatch(/^corosync-exporter \d+\.\d+\.\d+\n$/);
});

test.each([
  ['--foo', "Unknown option '--foo'. See corosync-exporter --help"],
  ['start', 'unknown command start. See corosync-exporter --help'],
  ['constructor', 'unknown command constructor. See corosync-exporter --help'],
  [
    '--dispatch.interval=5',
    '--dispatch.interval: write a time between 100ms and 15s, such as 1s, not "5"',
  ],
  [
    '--web.listen-address=db1',
    '--web.listen-address: write HOST:PORT or :PORT, such as 192.0.2.1:15405, not "db1"',
  ],
  [
    '--config.file=none.yml',
    'none.yml: cannot be read (ENOENT). Check the path and the permissions',
  ],
  ['--config.file=/dev/zero', '/dev/zero: too large. Write at most 128 KiB'],
])('a mistake is one line on stderr and exit status 2: %s', (mistake, message) => {
  const stderr = `corosync-exporter: ${message}\n`;
  expect(run(mistake, '--config.check')).toMatchObject({
    status: 2,
    stdout: '',
    stderr,
  });
});

test('may-reboot says whether a node may reboot, and why not', () => {
  const ask = (...args: string[]) => run('may-reboot', '--demo', ...args);
  expect(ask('node5')).toMatchObject({
    status: 0,
    stdout: 'The other nodes can do without node5.\n',
  });
  expect(ask()).toMatchObject({
    status: 1,
    stdout: expect.stringMatching(/^web cannot fail over: a ban /),
  });
  expect(ask('node1', 'node2')).toMatchObject({ status: 2, stdout: '' });
});

test('check is a plugin for monitoring systems', () => {
  const check = (...args: string[]) => run('check', '--demo', ...args);
  expect(check()).toMatchObject({
    status: 1,
    stdout: expect.stringMatching(/^WARNING - web cannot fail over \| .*\nweb /),
  });
  expect(check('node5')).toMatchObject({
    status: 0,
    stdout: expect.stringMatching(/^OK - /),
  });
  expect(check('node6')).toMatchObject({
    status: 3,
    stdout: expect.stringMatching(/^UNKNOWN - No node is called/),
  });
  // Elsewhere, a mistake is status 2, which would be CRITICAL.
  expect(check('--config.file=none.yml')).toMatchObject({
    status: 3,
    stdout: expect.stringMatching(/^UNKNOWN - none.yml/),
  });
});

test('it also runs if Node was started without the flags of its first line', () => {
  // V8 collects garbage all the time then, and aborts if its threads are taken away.
  const args = ['--stress-incremental-marking', program, '--config.check'];
  expect(
    spawnSync(process.execPath, args, { encoding: 'utf8', cwd: tempDir }),
  ).toMatchObject({ status: 0, stderr: '' });
});

test('the log shows an address that a browser understands, and who gets in', async () => {
  const exporter = spawn(program, ['--demo', '--web.listen-address=[::1]:0']);
  const [line] = await once(exporter.stderr, 'data');
  exporter.kill();
  expect(String(line)).toContain(
    ' url=http://[::1]:0/ access="HTTP, open to everybody who reaches the port" ',
  );
});

test('the file can be a pipe', () => {
  const check = (text: string) =>
    spawnSync(
      'bash',
      ['-c', '"$0" --config.check --config.file=<(echo "$1")', program, text],
      { encoding: 'utf8' },
    );
  expect(check('cpg.join: false')).toMatchObject({
    status: 0,
    stdout:
      'The configuration is valid\nHTTP, open to everybody who reaches the port\n',
  });
  expect(check('cpg.join: maybe').stderr).toMatch(
    /: cpg.join: write true or false, not "maybe"$/m,
  );
});

test.each([
  ['a long list', `a: [${'a,'.repeat(65_000)}]`, /: unknown setting/],
  [
    'many keys',
    Array.from({ length: 14_000 }, (_, i) => `k${i}: `).join('\n'),
    /: unknown setting/,
  ],
  ['many levels', '['.repeat(10_000), /: not valid YAML/],
  ['much text', `# ${'much '.repeat(140_000)}`, /: too large/],
])(
  '%s in a file is refused within seconds',
  { timeout: 15_000 },
  (_, text, message) => {
    writeFileSync(join(tempDir, 'large.yml'), text);
    expect(run('--config.file=large.yml').stderr).toMatch(message);
  },
);

test('without bcrypt in the libcrypt of the system, passwords are refused at once', () => {
  for (const name of ['libcrypt.so.1', 'libcrypt.so.2'])
    writeFileSync(join(tempDir, name), '');
  writeFileSync(
    join(tempDir, 'web.yml'),
    `basic_auth_users:\n  me: $2y$10$${'a'.repeat(53)}`,
  );
  const args = [
    process.execPath,
    program,
    '--web.config.file=web.yml',
    '--config.check',
  ];
  const env = { ...process.env, LD_LIBRARY_PATH: tempDir };
  expect(spawnSync('env', args, { encoding: 'utf8', cwd: tempDir, env })).toMatchObject(
    {
      status: 2,
      stdout: '',
      stderr: expect.stringMatching(
        /^corosync-exporter: web.yml:2: basic_auth_users.me: .* Install libcrypt1 .*\n$/,
      ),
    },
  );
});
