import { linkSync, mkdirSync, mkdtempSync, symlinkSync, writeFileSync } from 'node:fs';
import { endianness } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, test, vi } from 'vitest';
import {
  createConfigFileReaders,
  MAX_CONFIG_FILE_BYTES,
  readConfigFile,
} from '../../../exporter/collectors/corosync/config/config-file.ts';
import { ConfigPathFinder } from '../../../exporter/collectors/corosync/config/config-path.ts';
import { UNKNOWN_FILE } from '../../../exporter/corosync/client.ts';
import { parseUdpTable } from '../../../exporter/corosync/udp-sockets.ts';
import { tempDir } from '../../support/temp-dir.ts';

const DEFAULT_PATH = '/etc/corosync/corosync.conf';
const ACTIVE_UNIT = { 'run/systemd/units/invocation:corosync.service': '' };
const DROP_IN = 'etc/systemd/system/corosync.service.d/override.conf';

function createRoot(files: Readonly<Record<string, string>>): string {
  const root = mkdtempSync(join(tempDir, 'root-'));
  for (const [path, content] of Object.entries(files)) {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), content);
  }
  return root;
}

test.each([
  ['-f', DEFAULT_PATH],
  ['-f -c /srv/a.conf', '/srv/a.conf'],
  ['-fc /srv/a.conf', '/srv/a.conf'],
  ['-c /srv/b.conf -c/srv/a.conf', '/srv/a.conf'],
  ['-c a.conf', undefined],
])('corosync %s reads %s', async (args, expected) => {
  const root = createRoot({
    // This Corosync runs in a container.
    'proc/10/comm': 'corosync\n',
    'proc/10/cmdline': 'corosync\0-c\0/container.conf\0',
    'proc/10/status': 'Uid:\t0\t0\t0\t0\n',
    'proc/10/net/unix': '',
    // A local user has started this one.
    'proc/15/comm': 'corosync\n',
    'proc/15/cmdline': 'corosync\0-c\0/etc/shadow\0',
    'proc/15/status': 'Uid:\t1000\t1000\t1000\t1000\n',
    'proc/15/net/udp': '',
    'proc/20/comm': 'corosync\n',
    'proc/20/status': 'Uid:\t0\t0\t0\t0\n',
    'proc/20/cmdline': `corosync ${args} `.replaceAll(' ', '\0'),
    'proc/20/net/unix': '',
    'proc/self/net/udp': '',
  });
  linkSync(join(root, 'proc/20/net/unix'), join(root, 'proc/self/net/unix'));
  linkSync(join(root, 'proc/20/net/unix'), join(root, 'proc/15/net/unix'));
  expect(await new ConfigPathFinder(root).find()).toBe(expected);
});

test.each([
  [0, '/usr/sbin/corosync', '-f', '/a.conf'],
  [0, '/usr/sbin/corosync (deleted)', '-f', '/a.conf'],
  [0, '/usr/sbin/corosync', '-t', DEFAULT_PATH],
  [405, '/usr/sbin/corosync', '-f', DEFAULT_PATH],
  [0, '/usr/bin/su', '-f', DEFAULT_PATH],
])(
  'for root, a process of user %i that runs %s %s names %s',
  async (uid, exe, option, expected) => {
    const root = createRoot({
      'proc/20/comm': 'corosync\n',
      'proc/20/cmdline': `corosync\0${option}\0-c\0/a.conf\0`,
      'proc/20/status': `Name:\tcorosync\nUid:${`\t${uid}`.repeat(4)}\n`,
      'proc/20/net/unix': '',
      'proc/self/net/udp': '',
    });
    linkSync(join(root, 'proc/20/net/unix'), join(root, 'proc/self/net/unix'));
    symlinkSync(exe, join(root, 'proc/20/exe'));
    expect(await new ConfigPathFinder(root, { verifiesProgram: true }).find()).toBe(
      expected,
    );
  },
);

test.each([
  ['no systemd', {}, DEFAULT_PATH],
  ['the packaged unit', ACTIVE_UNIT, DEFAULT_PATH],
  ['an inactive unit', { 'run/systemd/units/invocation:ssh.service': '' }, undefined],
  [
    'an option that is commented out',
    { ...ACTIVE_UNIT, 'etc/default/corosync': '#COROSYNC_OPTIONS="-c /a.conf"\n' },
    DEFAULT_PATH,
  ],
  [
    'COROSYNC_OPTIONS',
    { ...ACTIVE_UNIT, 'etc/sysconfig/corosync': 'COROSYNC_OPTIONS="-c /a.conf"\n' },
    '/a.conf',
  ],
  [
    'Environment=',
    { ...ACTIVE_UNIT, [DROP_IN]: 'Environment="COROSYNC_OPTIONS=-c /a.conf"\n' },
    '/a.conf',
  ],
  [
    'ExecStart=',
    {
      ...ACTIVE_UNIT,
      [DROP_IN]: 'ExecStart=\nExecStart=corosync -f \\\n -c /a.conf\n',
    },
    '/a.conf',
  ],
  [
    'a shell as a wrapper',
    { ...ACTIVE_UNIT, [DROP_IN]: "ExecStart=/bin/sh -c '/usr/sbin/corosync -f'\n" },
    DEFAULT_PATH,
  ],
])('the file of a hidden process, with %s', async (_, files, expected) => {
  expect(await new ConfigPathFinder(createRoot(files)).find()).toBe(expected);
});

test('a file beyond the size limit is unknown, and so is a directory', async () => {
  const largest = '#'.repeat(MAX_CONFIG_FILE_BYTES);
  const root = createRoot({ largest, larger: `${largest}#` });
  expect(await readConfigFile(join(root, 'largest'))).toBe(largest);
  expect(await readConfigFile(join(root, 'larger'))).toBe(UNKNOWN_FILE);
  expect(await readConfigFile(root)).toBe(UNKNOWN_FILE);
  expect(await readConfigFile(join(root, 'missing'))).toBeUndefined();
});

test('the file of the running Corosync is unknown if it is missing, as in a container', async () => {
  const root = createRoot({ present: 'totem {\n}\n' });
  const find = vi.spyOn(ConfigPathFinder.prototype, 'find');
  const read = (path: string | undefined) => {
    find.mockResolvedValue(path);
    return createConfigFileReaders().readConfigFile();
  };
  const files = [
    await read(join(root, 'present')),
    await read(join(root, 'missing')),
    await read(undefined),
  ];
  find.mockRestore();
  expect(files).toEqual(['totem {\n}\n', UNKNOWN_FILE, UNKNOWN_FILE]);
});

test.runIf(endianness() === 'LE')(
  'the UDP sockets of both IP versions are parsed',
  () => {
    const table = `   sl  local_address rem_address   st
  101: 010200C0:151D 00000000:0000 07 00000000:00000000
12345: B80D0120000000000000000001000000:151E 00000000000000000000000000000000:0000 07
`;
    expect(parseUdpTable(table)).toEqual([
      { address: '192.0.2.1', port: 5405 },
      { address: '2001:db8::1', port: 5406 },
    ]);
  },
);
