import { mkdirSync, writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { array, assert, asyncProperty, constantFrom, oneof, string } from 'fast-check';
import { describe, expect, test } from 'vitest';
import { readConfig } from '../../exporter/config/config.ts';
import { ConfigError } from '../../exporter/config/config-error.ts';
import { tempDir } from '../support/temp-dir.ts';

const file = join(tempDir, 'exporter.yml');

function read(text: string | Uint8Array) {
  writeFileSync(file, text);
  return readConfig({}, file);
}
const defaults = await readConfig({});

describe('in a settings file', () => {
  test.each([
    '',
    '# nothing\n',
    'web:\n# listen-address: :1\ndispatch: {}\n',
    'collector:\n  stats:\ncpg:\n  join: ~\n',
    "collector:\n  stats: ''\n",
  ])('what is empty has its default: %j', async (text) => {
    expect(await read(text)).toEqual(defaults);
  });

  test('a file with the marker of a document and only comments has the defaults', async () => {
    expect(await read('---\n#cpg:\n#  join: false\n')).toEqual(await readConfig({}));
  });

  test('an empty flag selects nothing, whatever the file says', async () => {
    writeFileSync(file, 'collector.stats: knet');
    expect(await readConfig({ 'collector.stats': '' }, file)).toEqual(defaults);
  });

  test('an alias stands for its value, and a number for its text', async () => {
    expect(await read('dispatch.interval: &a 2s\ncollector.stats: *a')).toEqual({
      ...defaults,
      'dispatch.interval': 2000,
      'collector.stats': /2s/,
    });
    expect(await read('collector.stats: 1.10')).toEqual({
      ...defaults,
      'collector.stats': /1.10/,
    });
  });

  test('problems have the words of the page, also when it puts names together', async () => {
    const text = `problems:
  db is starting: 20m
  node1, node2 and node3 are in standby: never
  'Link 0 between node1 and node2 is down': 1.5h
  cannot fail over: 2d
  vm:102 is down: 90s
  web and db would run twice: never
  differs:`;
    expect((await read(text)).problems).toMatchObject({
      'db is starting': 1200,
      'node1 is in standby': 'never',
      'node2 is in standby': 'never',
      'node3 is in standby': 'never',
      'Link 0 between node1 and node2 is down': 5400,
      'cannot fail over': 172800,
      'vm:102 is down': 90,
      'web would run twice': 'never',
      'db would run twice': 'never',
    });
  });

  test('a path begins at the folder of the file, or where it began in older versions', async () => {
    const web = join(tempDir, 'web', 'web.yml');
    mkdirSync(join(tempDir, 'web'), { recursive: true });
    writeFileSync(web, '');
    const old = relative('', web);
    for (const path of ['web/web.yml', web, old, relative('/', web)])
      expect((await read(`web.config.file: ${path}`))['web.config.file']).toBe(web);
  });

  test('a pattern can come from grep', async () => {
    const text = 'pacemaker.attributes: ^hana_.*_(sync_state\\|roles)$';
    expect((await read(text))['pacemaker.attributes']).toEqual(
      /^hana_.*_(sync_state|roles)$/,
    );
  });

  const text = 'cpg:\n  join: false\n# Ünicode\ncollector:\n  stats: ^ä';
  const utf16 = Buffer.from(`\uFEFF${text}`, 'utf16le');
  test.each([
    ['UTF-8 with a byte-order mark', `\uFEFF${text}`],
    ['UTF-16, little endian', utf16],
    ['UTF-16, big endian', Buffer.from(utf16).swap16()],
    ['line ends of Windows', text.replaceAll('\n', '\r\n')],
    ['spaces of web pages', text.replace(': ', ':\xA0')],
    ['line ends of old Macs', text.replaceAll('\n', '\r')],
  ])('%s', async (_, bytes) => {
    expect(await read(bytes)).toEqual({
      ...defaults,
      'cpg.join': false,
      'collector.stats': /^ä/,
    });
  });
});

test.each([
  ['cpg:\n  join: maybe', 'bad.yml:2: cpg.join: write true or false, not "maybe"'],
  ['speed: 5', /^bad.yml:1: speed: unknown setting. Use one of web.listen-address, /],
  [
    'dispatch:\ninterval: 5s',
    'bad.yml:2: interval: indent it below its group, or write dispatch.interval',
  ],
  ['dispatch: 5s', 'bad.yml:1: dispatch: indent the settings below it'],
  [
    'collector:\n  stats: [abc]',
    'bad.yml:2: collector.stats: write one value, in quotes if it starts with [',
  ],
  [
    'collector:\n  stats: {3}',
    'bad.yml:2: collector.stats.3: collector.stats takes one value. Put it in quotes',
  ],
  [
    'cpg:\n  join: true\n  join: false',
    'bad.yml:3: cpg.join: appears twice. Remove one',
  ],
  ['cpg.join: true\0', 'bad.yml: not a text file. Save it in UTF-8'],
  [
    Buffer.from('# Ü\ncollector.stats: ü', 'latin1'),
    'bad.yml:2: collector.stats: save the file in UTF-8',
  ],
  ['a: [1\nb: 2', /^bad.yml:\d: not valid YAML: /],
  [
    'web:\n  listen-address: [::1]:15405',
    /^bad.yml:2: not valid YAML: .* Put the value in quotes$/,
  ],
  [
    "web.config.file: ''",
    /^bad.yml:1: web.config.file: write the path of a file, not ""$/,
  ],
  [
    'web:\n  config.file: gone.yml',
    /^bad.yml:2: web.config.file: there is no file .*\/gone.yml\. Write the path of a file, not "gone.yml"$/,
  ],
  [
    'problems:\n  db is startng: 20m',
    /^bad.yml:2: problems.db is startng: no problem has these words. Copy them from /,
  ],
  [
    'problems:\n  db is starting: 20 minutes',
    'bad.yml:2: problems.db is starting: write a time such as 20m, or never, not "20 minutes"',
  ],
  [
    'problems:\n  - node3 is in standby: never',
    'bad.yml:1: problems: write the lines below it without -',
  ],
  [
    'cpg:\n\tjoin: true',
    'bad.yml:2: not valid YAML: Tabs are not allowed as indentation. Write spaces instead',
  ],
  [
    '```yaml\ncpg:\n  join: true\n```',
    /^bad.yml:1: not valid YAML: .* Remove the lines with ```$/,
  ],
  ['just text', 'bad.yml:1: write "key: value" lines'],
])(
  'a mistake in the file is one line that names the line, the key and the remedy: %j',
  async (text, message) => {
    const error = await read(text).catch((error) => error);
    expect(error).toBeInstanceOf(ConfigError);
    const expected =
      typeof message === 'string' ? message : expect.stringMatching(message);
    expect(error.message.replace(file, 'bad.yml')).toEqual(expected);
  },
);

test('whatever a file contains, it is read, or refused in one line that names it', async () => {
  const part = oneof(
    constantFrom(
      'problems:',
      'web:',
      'cpg.join:',
      '"a\\nb":',
      'collector:',
      'stats:',
      'true',
      '~',
    ),
    constantFrom(
      ' ',
      '  ',
      '\t',
      '\n',
      '\n  ',
      '\r',
      '- ',
      ': ',
      '[',
      '{',
      '&a',
      '*a',
      '!!',
    ),
    string({ unit: 'binary', maxLength: 4 }),
  );
  await assert(
    asyncProperty(array(part, { maxLength: 12 }), async (parts) => {
      const result = await read(parts.join('')).catch((error) => error);
      if (!(result instanceof Error)) return;
      expect(result).toBeInstanceOf(ConfigError);
      expect(result.message).toMatch(/^\S+exporter.yml:(\d+:)? [^\n\r]+$/);
    }),
    { seed: 1, numRuns: 500 },
  );
});
