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
import { readBugReportBlock } from '../support/manual.ts';
import { tempDir } from '../support/temp-dir.ts';

vi.setConfig({ testTimeout: 60_000 });

/** Runs the block of "Report a bug" on the given files, and returns the files of the report. */
function createReport(files: Record<string, string | Buffer>): Record<string, string> {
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
  const block = readBugReportBlock().replace(
    /(\/etc|\/run|\/var\/lib)\/corosync-exporter/g,
    `${root}$1`,
  );
  const directory = execFileSync('sh', ['-c', block], {
    encoding: 'utf8',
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
