import { execFile } from 'node:child_process';
import {
  chmodSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { afterEach, expect, test, vi } from 'vitest';
import { ConfigPathFinder } from '../../exporter/collectors/corosync/config/config-path.ts';
import { testCorosyncFiles } from '../../exporter/reboot/corosync-test.ts';
import { tempDir } from '../support/temp-dir.ts';

vi.mock(import('node:child_process'), { spy: true });
// Any user can run these tests, so that user's files count as root's.
vi.mock(import('../../exporter/util/root-only.ts'), async (importOriginal) => {
  const { explainForeignControl } = await importOriginal();
  return {
    explainForeignControl: (path) => explainForeignControl(path, process.getuid?.()),
  };
});

afterEach(() => {
  vi.restoreAllMocks();
  vi.unstubAllEnvs();
});

const QUORUM = 'quorum {\nprovider: corosync_votequorum\n}\n';
const VALID = QUORUM.replace('}', 'expected_votes: 3\n}');
const rejected = (message: unknown) => ({ outcome: 'rejected', message });

/** Writes a corosync.conf and a program `corosync`, poses as root, and returns their directory. */
function install(text: string, script: string): string {
  const directory = mkdtempSync(join(tempDir, 'corosync-'));
  const file = join(directory, 'corosync.conf');
  writeFileSync(file, text, { mode: 0o644 });
  writeFileSync(join(directory, 'corosync'), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  vi.stubEnv('PATH', `${directory}:${process.env.PATH}`);
  vi.spyOn(process, 'geteuid').mockReturnValue(0);
  vi.spyOn(ConfigPathFinder.prototype, 'find').mockResolvedValue(file);
  return directory;
}

// The script stands in for `corosync -t -c FILE`. rejoin.system.test.ts uses the real program.
test.each([
  ['accepts the file', 0, VALID, 'exit 0', { outcome: 'accepted' }],
  ['is not asked without root', 1, VALID, 'exit 0', undefined],
  ['lacks the option -c', 0, VALID, 'echo "usage:" >&2; exit 1', undefined],
  ['is killed', 0, VALID, 'kill -KILL $$', rejected('exit status SIGKILL')],
  [
    'rejects the file',
    0,
    VALID,
    'printf "error [MAIN  ] No key.\\nerror [MAIN  ] Engine exiting\\n" >&2; exit 8',
    rejected('No key'),
  ],
  [
    'accepts a file with which votequorum would end it',
    0,
    QUORUM,
    'exit 0',
    rejected(expect.stringContaining('expected_votes')),
  ],
  [
    '2 accepts such a file in a syntax that Corosync 3 rejects',
    0,
    `${QUORUM}totem { # the protocol\n}\n`,
    'exit 0',
    rejected(expect.stringContaining('expected_votes')),
  ],
  [
    'tests a copy that logs only to the terminal',
    0,
    `${VALID}logging {\n  to_logfile: yes\n  to_stderr: no\n}\n`,
    'echo $(grep to_ "$3"); exit 8',
    rejected('to_logfile: no to_stderr: yes to_syslog: no'),
  ],
  [
    'names the original file in its message, not the copy',
    0,
    VALID,
    'echo "Bad line in $3"; exit 8',
    rejected(expect.stringMatching(/\/corosync-\w{6}\/corosync.conf$/)),
  ],
  [
    'reports its own error before a conflict of the quorum options',
    0,
    QUORUM,
    'echo No key; exit 8',
    rejected('No key'),
  ],
  [
    'tests the original if it cannot test a copy',
    0,
    VALID,
    '[ -L "$(dirname "$3")/uidgid.d" ] && echo usage: >&2; exit 1',
    rejected('exit status 1'),
  ],
])('Corosync %s', async (_, uid, text, script, result) => {
  install(text, script);
  vi.spyOn(process, 'geteuid').mockReturnValue(uid);
  expect(await testCorosyncFiles()).toEqual(result);
});

test('a test that hangs has timed out, and does not count as not run', async () => {
  install(VALID, 'exec sleep 60');
  expect(await testCorosyncFiles(50)).toEqual({ outcome: 'timeout' });
});

test('the copy is deleted, because it can contain the key', async () => {
  const directory = install(VALID, 'exit 0');
  vi.stubEnv('TMPDIR', directory);
  await testCorosyncFiles();
  expect(readdirSync(directory)).toEqual(['corosync', 'corosync.conf']);
});

test('the copy gets the uidgid.d beside the file, also if `..` follows a link in its path', async () => {
  const directory = install(VALID, '[ -d "$(dirname "$3")/uidgid.d" ]');
  mkdirSync(join(directory, 'uidgid.d'));
  const link = join(mkdtempSync(join(tempDir, 'other-')), 'link');
  symlinkSync(join(directory, 'uidgid.d'), link);
  vi.spyOn(ConfigPathFinder.prototype, 'find').mockResolvedValue(
    `${link}/../corosync.conf`,
  );
  expect(await testCorosyncFiles()).toEqual({ outcome: 'accepted' });
});

test('a file at an unknown path is not tested', async () => {
  install(VALID, 'exit 0');
  vi.spyOn(ConfigPathFinder.prototype, 'find').mockResolvedValue(undefined);
  expect(await testCorosyncFiles()).toBeUndefined();
});

test.each(['corosync.conf', '.'])(
  'the file is not tested if another user can write %s',
  async (name) => {
    const path = join(install(VALID, 'exit 0'), name);
    chmodSync(path, 0o777);
    const corosyncTest = await testCorosyncFiles();
    expect(corosyncTest).toEqual({
      outcome: 'untrusted',
      message: `${path} is writable by its group or by others`,
    });
  },
);

test('a missing file is rejected without a test, before another user can create it', async () => {
  const file = join(install(VALID, 'exit 0'), 'corosync.conf');
  rmSync(file);
  expect(await testCorosyncFiles()).toEqual(rejected(`cannot read ${file}: ENOENT`));
});

test.each([
  ['/proc/1/cmdline', '/proc shows what the user of a process has chosen'],
  ['/proc/1/root/etc/passwd', '/proc shows what the user of a process has chosen'],
  ['/etc', '/etc is not a regular file'],
])('%s is not tested', async (path, message) => {
  install(VALID, 'exit 0');
  vi.spyOn(ConfigPathFinder.prototype, 'find').mockResolvedValue(path);
  expect(await testCorosyncFiles()).toEqual({ outcome: 'untrusted', message });
});

test("without the program, a file that only Corosync's host has is not called missing", async () => {
  rmSync(install(VALID, 'exit 0'), { recursive: true });
  vi.mocked(execFile).mockImplementationOnce((_, ...rest) =>
    execFile('/missing/corosync', ...rest),
  );
  expect(await testCorosyncFiles()).toBeUndefined();
});
