import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { EXPORTER_PATH } from '../lab/exporter.ts';
import { tempDir } from '../support/temp-dir.ts';

// Each test starts the program several times, which is slow on a busy machine.
vi.setConfig({ testTimeout: 120_000 });

const run = (...args: string[]) =>
  spawnSync(EXPORTER_PATH, args, {
    encoding: 'utf8',
    cwd: tempDir,
    // The commands must not find a demo that the developer is running.
    env: { ...process.env, TMPDIR: tempDir },
  });

/** Returns a flag with which the healthy demo cluster raises a warning at once. */
function createConfigWithFiringAlert(): string {
  writeFileSync(
    join(tempDir, 'alert.yml'),
    'collector.stats: ^nothing\nchecks:\n  CorosyncExporterEmptySelection: 0',
  );
  return '--config.file=alert.yml';
}

test('--help lists the flags, and --version prints the version', () => {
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
    '--dispatch.interval: write a duration between 100ms and 15s, such as 1s, not "5"',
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
])(
  'an invalid argument causes one line on stderr and exit status 2: %s',
  (mistake, message) => {
    const stderr = `corosync-exporter: ${message}\n`;
    expect(run(mistake, '--config.check')).toMatchObject({
      status: 2,
      stdout: '',
      stderr,
    });
  },
);

test('may-reboot approves or refuses a reboot, and gives the reason', () => {
  const ask = (...args: string[]) => run('may-reboot', '--demo', ...args);
  expect(ask('node5')).toMatchObject({
    status: 0,
    stdout: expect.stringMatching(
      /^node5 may reboot\.\nThe reboot lock expires at \d\d:\d\d:\d\d UTC/,
    ),
  });
  expect(ask('--dry-run')).toMatchObject({ status: 0 });
  expect(ask('node6')).toMatchObject({
    status: 1,
    stdout: expect.stringMatching(/^Unknown node/),
  });
  expect(ask('node1', 'node2')).toMatchObject({ status: 2, stdout: '' });
});

test.each([
  'may-reboot --force',
  'may-reboot --release --dry-run',
  '--once --release',
  '--dry-run',
])('"%s" is a usage error', (args) => {
  expect(run('--demo', ...args.split(' '))).toMatchObject({ status: 2, stdout: '' });
});

test('check uses the exit statuses of a monitoring plugin', () => {
  const check = (...args: string[]) => run('check', '--demo', ...args);
  expect(check()).toMatchObject({
    status: 0,
    stdout: 'OK - no firing alerts | critical=0;;0 warning=0;0\n',
  });
  expect(check(createConfigWithFiringAlert())).toMatchObject({
    status: 1,
    stdout: expect.stringMatching(
      /^WARNING - .* \[CorosyncExporterEmptySelection\] \| .*\nCorosyncExporterEmptySelection /,
    ),
  });
  expect(check('node5')).toMatchObject({
    status: 0,
    stdout: expect.stringMatching(/^OK - /),
  });
  expect(check('node6')).toMatchObject({
    status: 3,
    stdout: expect.stringMatching(/^UNKNOWN - Unknown node/),
  });
  // Other commands exit with status 2 for this error, which would mean CRITICAL.
  expect(check('--config.file=none.yml')).toMatchObject({
    status: 3,
    stdout: expect.stringMatching(/^UNKNOWN - none.yml/),
  });
});

test('check --json has the same exit statuses, and prints an error as JSON too', () => {
  const check = (argument: string) => {
    const { status, stdout } = run('check', '--demo', '--json', argument);
    return [status, JSON.parse(stdout).status];
  };
  expect(check(createConfigWithFiringAlert())).toEqual([1, 'WARNING']);
  expect(check('node6')).toEqual([3, 'UNKNOWN']);
  expect(check('--config.file=none.yml')).toEqual([3, 'UNKNOWN']);
});

test('the flags that Ansible roles pass to other exporters are accepted', () => {
  const flags = [
    '--web.telemetry-path',
    '/ha',
    '--log.level',
    'warn',
    '--log.format=json',
  ];
  expect(run(...flags, '--config.check').status).toBe(0);
});

test('the program also runs if Node.js was started without the flags in its first line', () => {
  // This flag keeps the garbage collector busy, so V8 would abort if it lost its threads.
  const args = ['--stress-incremental-marking', EXPORTER_PATH, '--config.check'];
  expect(
    spawnSync(process.execPath, args, { encoding: 'utf8', cwd: tempDir }),
  ).toMatchObject({ status: 0, stderr: '' });
});

test('the log shows the URL and the required credentials', async () => {
  const exporter = spawn(EXPORTER_PATH, ['--demo', '--web.listen-address=[::1]:0']);
  const [line] = await once(exporter.stderr, 'data');
  exporter.kill();
  expect(String(line)).toMatch(
    / url=http:\/\/\[::1\]:\d+\/ access="HTTP, without authentication" /,
  );
});

test('the exporter notices an edit of web.yml without a request, and tells doctor', async () => {
  const file = join(tempDir, 'watched.yml');
  writeFileSync(file, '');
  const flags = [
    '--demo',
    '--web.listen-address=127.0.0.1:15496',
    `--web.config.file=${file}`,
  ];
  const exporter = spawn(EXPORTER_PATH, flags, {
    env: { ...process.env, TMPDIR: tempDir },
  });
  onTestFinished(() => void exporter.kill());
  let log = '';
  exporter.stderr.on('data', (text) => (log += text));
  await expect.poll(() => log).toContain('Listening');
  writeFileSync(file, `basic_auth_users:\n  me: $2y$10$${'a'.repeat(53)}`);
  await expect.poll(() => log).toContain('Reloaded');
  writeFileSync(file, '');
  await expect
    .poll(() => run('doctor', ...flags).stdout)
    .toMatch(/^FAIL +Web server: HTTP, with a password$/m);
});

test('a repeated --web.listen-address opens every address', async () => {
  const urls = ['127.0.0.1', '127.0.0.2'].map((host) => `${host}:15498`);
  const flags = urls.map((address) => `--web.listen-address=${address}`);
  const exporter = spawn(EXPORTER_PATH, ['--demo', ...flags]);
  onTestFinished(() => void exporter.kill());
  let log = '';
  exporter.stderr.on('data', (text) => (log += text));
  await expect.poll(() => log.match(/Listening/g), { timeout: 10_000 }).toHaveLength(2);
  for (const address of urls)
    expect((await fetch(`http://${address}/-/healthy`)).status).toBe(200);
});

test('--log.format=json writes JSON, and --log.level omits lower levels', () => {
  // The second address is the first one in IPv6 notation, so the server logs an error and exits.
  const readLog = (level: string) =>
    run(
      '--demo',
      '--web.listen-address=127.0.0.1:15497',
      '--web.listen-address=[::ffff:127.0.0.1]:15497',
      '--log.format=json',
      `--log.level=${level}`,
    )
      .stderr.trim()
      .split('\n')
      .map((line) => JSON.parse(line));
  expect(readLog('debug')).toMatchObject([
    { level: 'info', msg: 'Listening' },
    { level: 'error', error: 'EADDRINUSE' },
  ]);
  expect(readLog('warn')).toMatchObject([{ level: 'error' }]);
});

test('--config.check says that names in the settings need the running cluster', () => {
  const validate = (key: string) => {
    writeFileSync(join(tempDir, 'checks.yml'), `checks:\n  ${key}: never`);
    return run('--config.check', '--config.file=checks.yml');
  };
  expect(validate('PacemakerUnattended Node3')).toMatchObject({
    status: 0,
    stdout: expect.stringMatching(/running cluster.*corosync-exporter doctor/),
  });
  expect(validate('PacemakerUnattended').stdout).not.toContain('doctor');
  expect(run('--config.check', '--usually-off=Node3').stdout).toContain('doctor');
});

test('a repeated --usually-off adds to the first', () => {
  const { stdout } = run(
    '--once',
    '--demo',
    '--usually-off=node3',
    '--usually-off=node4',
  );
  expect(stdout.match(/(?<=usually_off\{.*node=")\w+(?=.* 1$)/gm)).toEqual([
    'node3',
    'node4',
  ]);
});

test('the configuration file can be a pipe', () => {
  const check = (text: string) =>
    spawnSync(
      'bash',
      ['-c', '"$0" --config.check --config.file=<(echo "$1")', EXPORTER_PATH, text],
      { encoding: 'utf8' },
    );
  expect(check('cpg.join: false')).toMatchObject({
    status: 0,
    stdout: 'The configuration is valid\nHTTP, without authentication\n',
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
  ['deep nesting', '['.repeat(10_000), /: not valid YAML/],
  ['128 KiB of [', '['.repeat(131_072), /: not valid YAML: nested too deeply/],
  ['128 KiB of ]', ']'.repeat(131_072), /: not valid YAML/],
  ['a long comment', `# ${'much '.repeat(140_000)}`, /: too large/],
])(
  'a file with %s is refused within seconds, without exhausting the heap',
  { timeout: 30_000 },
  (_, text, message) => {
    writeFileSync(join(tempDir, 'large.yml'), text);
    expect(run('--config.file=large.yml').stderr).toMatch(message);
  },
);

test('passwords are refused at startup if libcrypt lacks bcrypt', () => {
  for (const name of ['libcrypt.so.1', 'libcrypt.so.2'])
    writeFileSync(join(tempDir, name), '');
  writeFileSync(
    join(tempDir, 'web.yml'),
    `basic_auth_users:\n  me: $2y$10$${'a'.repeat(53)}`,
  );
  const args = [
    process.execPath,
    EXPORTER_PATH,
    '--web.config.file=web.yml',
    '--config.check',
  ];
  const env = { ...process.env, LD_LIBRARY_PATH: tempDir };
  expect(spawnSync('env', args, { encoding: 'utf8', cwd: tempDir, env })).toMatchObject(
    {
      status: 2,
      stdout: '',
      stderr: expect.stringMatching(
        /^corosync-exporter: web.yml:2: basic_auth_users: .* Install libcrypt1 .*\n$/,
      ),
    },
  );
});
