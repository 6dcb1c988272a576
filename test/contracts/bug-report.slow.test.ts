import { execFileSync } from 'node:child_process';
import {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, test, vi } from 'vitest';
import { HISTORY_FILE_NAME } from '../../exporter/formats/history-file.ts';
import { EXPORTER_PATH } from '../lab/exporter.ts';
import { readBugReportScript } from '../support/manual.ts';
import { tempDir } from '../support/temp-dir.ts';

vi.setConfig({ testTimeout: 60_000 });

/** Runs the script on the given files, and returns the files of the report. */
function createReport(
  files: Record<string, string | Buffer>,
  ...args: string[]
): Record<string, string> {
  const root = mkdtempSync(join(tempDir, 'root-'));
  const programs = {
    'bin/corosync-exporter': `#!/bin/sh\n[ "$1" != --config.check ] || exec ${EXPORTER_PATH} "$@" --config.file=${root}/etc/exporter.yml`,
    'bin/curl': '#!/bin/sh',
    'bin/journalctl': '#!/bin/sh',
    'bin/pgrep': '#!/bin/sh',
    'bin/systemctl': '#!/bin/sh',
  };
  for (const [path, content] of Object.entries({ ...programs, ...files })) {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), content, { mode: 0o755 });
  }
  const script = readBugReportScript().replace(
    /(\/etc|\/run|\/var\/lib)\/corosync-exporter/g,
    `${root}$1`,
  );
  const directory = execFileSync('sh', ['-c', script, 'bug-report', ...args], {
    encoding: 'utf8',
    stdio: 'pipe',
    timeout: 30_000,
    env: { PATH: `${root}/bin:${process.env.PATH}`, TMPDIR: root, LANG: 'C.UTF-8' },
  }).replace('.tar.gz\n', '');
  return Object.fromEntries(
    readdirSync(directory, { recursive: true, encoding: 'utf8' })
      .filter((name) => statSync(join(directory, name)).isFile())
      .map((name) => [name, readFileSync(join(directory, name), 'latin1')]),
  );
}

const listFilesWith = (text: string, report: Record<string, string>): string[] =>
  Object.keys(report).filter((name) =>
    report[name]?.replaceAll('\0', '').includes(text),
  );

test('a report has the documented outputs of the helpers and the state, and no other file', () => {
  const outputs = (
    readFileSync('helpers/README.md', 'utf8').match(/(?<=\.service` \|).*/g) ?? []
  )
    .flatMap((cell) => cell.match(/[\w.-]+/g) ?? [])
    // This is a socket.
    .filter((name) => name !== 'questions');
  const state = [HISTORY_FILE_NAME, 'problems', 'reboot-lock', 'drbd'];
  const others = ['private/shadow.reboot', 'private/status.xml', 'cib.xml', '.cib'];
  const report = createReport(
    Object.fromEntries([
      ...outputs.map((name) => [`run/${name}`, 'published']),
      ...state.map((name) => [`var/lib/${name}`, 'published']),
      ...[...others, 'web.yml', ...[...outputs, ...state].map((name) => `${name}.raw`)]
        .flatMap((name) => [`run/${name}`, `var/lib/${name}`, `etc/${name}`])
        .map((path) => [path, 'secret']),
    ]),
  );
  expect(listFilesWith('secret', report)).toEqual([]);
  expect(listFilesWith('published', report).sort()).toEqual(
    [
      ...outputs.map((name) => `helpers/${name}`),
      ...state.map((name) => `state/${name}`),
    ].sort(),
  );
});

const SETTINGS = '# für secret\npacemaker.attributes: ^#health # secret\n';

test.each([
  ['UTF-8', Buffer.from(`\uFEFF${SETTINGS}`)],
  ['Latin-1', Buffer.from(SETTINGS, 'latin1')],
])('a report has exporter.yml without its comments, in %s', (_, content) => {
  const report = createReport({ 'etc/exporter.yml': content });
  expect(listFilesWith('attributes: ^#health', report)).toEqual(['exporter.yml']);
  expect(listFilesWith('secret', report)).toEqual([]);
});

test('a report has only the error of an exporter.yml with the settings of web.yml', () => {
  const report = createReport({ 'etc/exporter.yml': 'basic_auth_users: {me: secret}' });
  expect(report['errors.txt']).toContain('exporter.yml:1: unknown setting');
  expect(listFilesWith('secret', report)).toEqual([]);
});

const PRINT_ARGUMENTS = '#!/bin/sh\necho "$@"';

test.each([
  [[], '--since=-3d', 'localhost:15405/metrics'],
  [['10'], '--since=-10d', 'localhost:15405/metrics'],
  [['3', '--cacert', 'ca.pem', 'URL'], '--since=-3d', '* --cacert ca.pem URL\n'],
])('the arguments %j select the journal and the metrics', (args, since, request) => {
  const report = createReport(
    { 'bin/curl': PRINT_ARGUMENTS, 'bin/journalctl': PRINT_ARGUMENTS },
    ...args,
  );
  expect(report['journal.txt']).toContain(since);
  expect(report['metrics.txt']).toContain(request);
});

test('a report lacks the messages of curl, which can repeat a password', () => {
  const files = { 'bin/curl': `${PRINT_ARGUMENTS} >&2` };
  const report = createReport(files, '3', '--user', 'me:secret', 'URL');
  expect(listFilesWith('secret', report)).toEqual([]);
});

test('a report has no link or FIFO that another user has put among the files', () => {
  const plant =
    '#!/bin/sh\ncd "$TMPDIR/var/lib" && ln -s ../../etc/secret story && mkfifo problems';
  const report = createReport({
    'bin/curl': plant,
    'etc/secret': 'secret',
    'var/lib/drbd': '',
  });
  expect(Object.keys(report).filter((name) => name.startsWith('state/'))).toEqual([
    'state/drbd',
  ]);
  expect(report['errors.txt']).toContain('state/story is not a regular file');
});

test('an argument that is no number of days prints the usage', () => {
  expect(() => createReport({}, '--help')).toThrow('Usage: bug-report [DAYS');
});
